/**
 * Lists and reads files of a mover's snapshot with restic, beside the operator. That needs no region, and no user gets
 * the credentials of the store. restic reads only the index, the folders on the path, and the file.
 */
import { posix } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { parseJson } from '../api/fields.ts';
import { fileEntry } from '../domain/mover/file-list.ts';
import type { Connection } from '../domain/mover/task.ts';
import { InspectError } from './error.ts';

export interface SnapshotRequest {
  readonly command: 'ls' | 'dump';
  readonly connection: Connection;
  readonly snapshot: string;
  /** Absolute, from the top of the volume. */
  readonly path: string;
}

/** Yields the output of `restic ls --json` or `restic dump`. @throws InspectError */
export type ReadSnapshot = (request: SnapshotRequest, signal: AbortSignal) => AsyncIterable<Uint8Array>;

export interface FileSource extends Pick<SnapshotRequest, 'connection' | 'snapshot'> {
  readonly readSnapshot: ReadSnapshot;
}

const cleaned = (path: string): string => posix.resolve('/', path);

/** A folder is read as a tar archive. @throws InspectError */
export const readFile = (
  { readSnapshot, ...source }: FileSource,
  path: string,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> => readSnapshot({ ...source, command: 'dump', path: cleaned(path) }, signal);

/** @throws InspectError */
export async function* listFolder(
  { readSnapshot, ...source }: FileSource,
  path: string,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const folder = cleaned(path);
  let isFound = folder === '/';
  for await (const line of createInterface({
    input: Readable.from(readSnapshot({ ...source, command: 'ls', path: folder }, signal)),
  })) {
    const { data: entry } = fileEntry.safeParse(parseJson(line));
    if (entry === undefined) continue;
    isFound = true;
    if (entry.path !== folder || entry.type !== 'dir') yield Buffer.from(`${JSON.stringify(entry)}\n`);
  }
  if (!isFound)
    throw new InspectError(
      `${folder} is not in this recovery point. Paths start at the top of the volume, not at its mount point`,
    );
}
