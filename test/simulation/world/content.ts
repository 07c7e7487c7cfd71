/** The files on an application's volume: a set of documents that never change, and a ledger with the last row. Pure. */
import type { DiskFile, Files } from '../data/disk.ts';
import { walk } from '../data/files.ts';

export const LEDGER = 'ledger';
/** The folder that users edit and put back. */
export const NOTES = '/notes';
/** Enough for the product to report their deletion. */
const DOCUMENTS = Array.from({ length: 12 }, (_, index) => `document-${index}`);

export const documents = (set: string, modifiedAt: number, bytes = 200_000): Files =>
  new Map(DOCUMENTS.map((name) => [name, { content: `${set} ${name}`, bytes, modifiedAt }]));

export const withRow = (files: Files, row: number, modifiedAt: number): Files =>
  new Map(files).set(LEDGER, { content: `row ${row}`, bytes: 100, modifiedAt });

export const mapFiles = (files: Files, change: (file: DiskFile) => Partial<DiskFile>): Files =>
  new Map([...files].map(([name, file]) => [name, { ...file, ...change(file) }]));

/** The set of documents that is complete and intact, if any. */
export function documentSetOf(files: Files): string | undefined {
  const set = files.get('document-0')?.content.split(' ')[0];
  return DOCUMENTS.every((name) => files.get(name)?.content === `${set} ${name}`) ? set : undefined;
}

/** Each edit of the notes adds a row. Putting them back does not, and has its own check. */
export function describeFiles(files: Files): string {
  const content = documentSetOf(files) ?? `${walk(files, [NOTES.slice(1)]).size} other files`;
  return `${files.get(LEDGER)?.content ?? 'no row'}, ${content}`;
}
