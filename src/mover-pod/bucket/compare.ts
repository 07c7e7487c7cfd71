/**
 * Compares two buckets by flat listings. Under KMS and for multipart uploads, an object and its copy have different
 * ETags. The target therefore keeps a digest of each such pair from the time of the copy.
 */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { REPLICATOR_FOLDER } from '../../domain/data/mover/task.ts';
import { type Rclone, succeeding } from './rclone.ts';
import { lineOf, Spool } from './spool.ts';

export const PAIRS_KEY = `${REPLICATOR_FOLDER}/equal`;

/** Its key, size, MD5 if it seems to have one, and time in seconds. */
const version = z.tuple([z.string(), z.number(), z.string(), z.number()]);
export type Version = z.infer<typeof version>;

/** An object, and the one in the target that it replaces. */
export const change = z.tuple([version, version.nullable()]);

const entry = z.object({
  Path: z.string(),
  Size: z.number(),
  ModTime: z.string(),
  Hashes: z.object({ md5: z.string().optional() }).optional(),
});

/** @throws MoverError */
export const listObjects = (
  rclone: Rclone,
  args: readonly string[],
  onObject: (object: Version) => void,
): Promise<void> =>
  succeeding(
    rclone(
      ['lsjson', '-R', '--files-only', '--no-mimetype', '--use-server-modtime', '--hash-type=md5', ...args],
      (line) => {
        if (!line.startsWith('{')) return;
        const { Path, Size, ModTime, Hashes } = entry.parse(JSON.parse(line.replace(/,$/, '')));
        // With a filter, rclone would list each folder on its own.
        if (!Path.startsWith(`${REPLICATOR_FOLDER}/`))
          onObject([Path, Size, Hashes?.md5 ?? '', Math.floor(Date.parse(ModTime) / 1000)]);
      },
    ),
  );

export const hasSameChecksum = ([, size, md5]: Version, [, copySize, copyMd5]: Version): boolean =>
  size === copySize && md5 === copyMd5 && md5 !== '';

/** One part of the keys is in memory at a time. */
const PARTS = 64;
const partOf = ([key]: Version): number => crc32(key) % PARTS;

/** The same in both directions, so that a reversal copies only what has changed. */
export const pairOf = (a: Version, b: Version): string =>
  `${partOf(a)} ${createHash('sha256').update([a, b].map(lineOf).toSorted().join()).digest('base64').slice(0, 16)}`;

export interface Differences {
  /** Lines of `change`. */
  readonly changed: Spool;
  /** The keys of those that the target has, and of the objects that only it has, as JSON. */
  readonly replaced: Spool;
  readonly extra: Spool;
  /** The pairs that still hold. */
  readonly pairs: Spool;
  readonly unchanged: number;
}

export interface Buckets {
  readonly rclone: Rclone;
  readonly from: string;
  readonly to: string;
  readonly scratch: string;
}

/** @param isReversed whether the source may have pairs from copies in the other direction. @throws MoverError */
export async function compareBuckets(
  { rclone, from, to, scratch }: Buckets,
  isReversed: boolean,
): Promise<Differences> {
  const spool = (name: string): Spool => new Spool(scratch, name);
  const parts = Array.from({ length: PARTS }, (_, index) => ({
    objects: spool(`from-${index}`),
    copies: spool(`to-${index}`),
    known: spool(`known-${index}`),
  }));
  await Promise.all([
    listObjects(rclone, [from], (object) => parts[partOf(object)]?.objects.add(lineOf(object))),
    listObjects(rclone, [to], (object) => parts[partOf(object)]?.copies.add(lineOf(object))),
    ...(isReversed ? [to, from] : [to]).map((bucket) =>
      succeeding(
        rclone(['cat', `${bucket}/${PAIRS_KEY}`], (line) =>
          parts[Number.parseInt(line, 10)]?.known.add(line),
        ),
      ),
    ),
  ]);
  const found = {
    changed: spool('changed'),
    replaced: spool('replaced'),
    extra: spool('extra'),
    pairs: spool('pairs'),
    unchanged: 0,
  };
  const versionsIn = async (listing: Spool): Promise<readonly Version[]> =>
    (await listing.lines()).map((line) => version.parse(JSON.parse(line)));
  for (const part of parts) {
    const copies = new Map((await versionsIn(part.copies)).map((copy) => [copy[0], copy]));
    const known = new Set(await part.known.lines());
    for (const object of await versionsIn(part.objects)) {
      const [key] = object;
      const copy = copies.get(key);
      copies.delete(key);
      if (copy !== undefined && hasSameChecksum(object, copy)) found.unchanged += 1;
      else if (copy !== undefined && known.has(pairOf(object, copy))) found.pairs.add(pairOf(object, copy));
      else {
        found.changed.add(lineOf([object, copy]));
        if (copy !== undefined) found.replaced.add(lineOf(key));
      }
    }
    for (const key of copies.keys()) found.extra.add(lineOf(key));
  }
  return { ...found, unchanged: found.unchanged + found.pairs.count };
}
