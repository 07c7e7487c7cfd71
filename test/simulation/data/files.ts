/**
 * What the mover computes from the files of a volume. From the samples of two copies, the product reports a volume as:
 *
 * - Emptied, if it has under 2% of its bytes left, and at most 5 files or a tenth of them. A volume of fewer than 10
 *   files must have had 1 MiB, and have none left.
 * - Encrypted, if it has hardly shrunk, over 80% of the files have another name, size or time, and at
 *   least 75% look encrypted, where at most 25% did. A file looks so if its `content` starts with `encrypted`.
 *   Only files of at least 256 bytes are sampled, and one is enough.
 */
import { basename } from 'node:path/posix';
import { crc32 } from 'node:zlib';
import { type ContentSample, SAMPLE_SIZE } from '../../../src/domain/objects/point-format/copy-records.ts';
import { WORK_FOLDER } from '../../../src/mover-pod/files.ts';
import type { DiskFile, Files } from './disk.ts';
import { digestOf } from './records.ts';

const MIN_SAMPLED_BYTES = 256;
/** A file of this size stands for a folder with that many. */
export const FOLDER = { bytes: 30_000_000, files: 2_000 };

export const looksEncrypted = ({ content }: DiskFile): boolean => content.startsWith('encrypted');

export const looksUnchanged = (a: DiskFile, b: DiskFile): boolean =>
  a.bytes === b.bytes && a.modifiedAt === b.modifiedAt;

export const sizeOf = (items: Iterable<{ readonly bytes: number }>): number =>
  [...items].reduce((sum, { bytes }) => sum + bytes, 0);

/** The files outside `skipped` and `lost+found`, in restic's order: `a/z` comes before `a.txt`. */
export function walk(files: Files, skipped: readonly string[] = []): Files {
  const folders = ['lost+found', WORK_FOLDER, ...skipped];
  return new Map(
    [...files]
      .filter(([path]) => !folders.some((folder) => `${path}/`.startsWith(`${folder}/`)))
      .toSorted(([a], [b]) => (a.replaceAll('/', '\0') < b.replaceAll('/', '\0') ? -1 : 1)),
  );
}

/** It does not cover content. @param files as `walk` returns them */
export const fingerprintOf = (files: Files): string =>
  digestOf([...files].map(([path, { bytes, modifiedAt }]) => [path, bytes, modifiedAt]));

export function sampleOf(files: Files): ContentSample {
  const lowest = [...files]
    .filter(([, { bytes }]) => bytes >= MIN_SAMPLED_BYTES)
    .map(([path, file]) => ({ file, hash: crc32(`/${basename(path)}/${file.bytes}/${file.modifiedAt}`) }))
    .toSorted((a, b) => a.hash - b.hash)
    .slice(0, SAMPLE_SIZE);
  const times = lowest.map(({ file }) => file.modifiedAt).toSorted((a, b) => a - b);
  return {
    files: files.values().reduce((sum, { bytes }) => sum + (bytes === FOLDER.bytes ? FOLDER.files : 1), 0),
    hashes: lowest.map(({ hash }) => hash),
    encrypted: lowest.filter(({ file }) => looksEncrypted(file)).length,
    modifiedAt: times[Math.floor(times.length / 2)] ?? 0,
  };
}
