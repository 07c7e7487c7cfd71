/**
 * Copies a bucket with rclone. Deletions are a separate step: `rclone sync --max-delete` would delete up to its limit
 * in every pass, and `--backup-dir` removes an object before its new version has arrived.
 */

import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { DEFAULT_MAX_DELETIONS } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { toRfc3339 } from '../../domain/base/time.ts';
import {
  type BucketTask,
  EPOCH_KEY,
  failure,
  type MoverResult,
  REPLICATOR_FOLDER,
} from '../../domain/data/mover/task.ts';
import { MoverError } from '../error.ts';
import type { MoverContext } from '../restic.ts';
import { createRclone, type Rclone, succeeding } from './rclone.ts';
import { lineOf, Spool } from './spool.ts';

// Compares two buckets by flat listings. Under KMS and for multipart uploads, an object and its copy have different
// ETags. The target therefore keeps a digest of each such pair from the time of the copy.

const PAIRS_KEY = `${REPLICATOR_FOLDER}/equal`;

/** Its key, size, MD5 if it seems to have one, and time in seconds. */
const version = z.tuple([z.string(), z.number(), z.string(), z.number()]);
export type Version = z.infer<typeof version>;

/** An object, and the one in the target that it replaces. */
const change = z.tuple([version, version.nullable()]);

const entry = z.object({
  Path: z.string(),
  Size: z.number(),
  ModTime: z.string(),
  Hashes: z.object({ md5: z.string().optional() }).optional(),
});

/** @throws MoverError */
const listObjects = (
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

const hasSameChecksum = ([, size, md5]: Version, [, copySize, copyMd5]: Version): boolean =>
  size === copySize && md5 === copyMd5 && md5 !== '';

/** One part of the keys is in memory at a time. */
const PARTS = 64;
const partOf = ([key]: Version): number => crc32(key) % PARTS;

/** The same in both directions, so that a reversal copies only what has changed. */
const pairOf = (a: Version, b: Version): string =>
  `${partOf(a)} ${createHash('sha256').update([a, b].map(lineOf).toSorted().join()).digest('base64').slice(0, 16)}`;

interface Buckets {
  readonly rclone: Rclone;
  readonly from: string;
  readonly to: string;
  readonly scratch: string;
}

/** @param isReversed whether the source may have pairs from copies in the other direction. @throws MoverError */
async function compareBuckets({ rclone, from, to, scratch }: Buckets, isReversed: boolean) {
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
    /** Lines of `change`. */
    changed: spool('changed'),
    /** The keys of those that the target has, and of the objects that only it has, as JSON. */
    replaced: spool('replaced'),
    extra: spool('extra'),
    /** The pairs that still hold. */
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

/** rclone holds a list of files in memory. */
const BATCH = 20_000;
/** These show whether the source's ETags are checksums, before much is transferred in vain. */
const TRIAL_OBJECTS = 16;
const ATTEMPTS = 3;
const COPY_FLAGS = ['--metadata', '--no-check-dest', '--s3-no-head'];

export async function copyBucket(
  task: BucketTask,
  scratch: string,
  context: MoverContext,
): Promise<MoverResult> {
  const buckets = {
    rclone: createRclone(task, scratch, context),
    from: `from:${task.from.path}`,
    to: `to:${task.to.path}`,
    scratch,
  };
  try {
    return await runPass(task, buckets, toRfc3339(context.clock.now()).replaceAll(/[-:]|\.\d+/g, ''));
  } catch (error) {
    if (error instanceof MoverError) return error.failure;
    throw error;
  }
}

async function runPass(task: BucketTask, buckets: Buckets, time: string): Promise<MoverResult> {
  const { rclone, from, to, scratch } = buckets;
  const folder = `${to}/${REPLICATOR_FOLDER}`;
  const read = async (path: string): Promise<string> => {
    let text = '';
    await succeeding(rclone(['cat', path], (line) => (text ||= line.trim())));
    return text;
  };
  const upload = (lines: Spool, path: string): Promise<void> => {
    lines.flush();
    return succeeding(rclone(['copyto', lines.path, path, '--no-check-dest']));
  };
  const setAside = async (command: 'copy' | 'move', keys: Spool, name: string): Promise<void> => {
    for await (const lines of keys.batches(BATCH)) {
      const batch = lines.map((line) => String(JSON.parse(line)));
      await succeeding(rclone([command, to, `${folder}/${name}/${time}`, ...only(batch, scratch)]));
    }
  };
  const marker = await read(`${to}/${EPOCH_KEY}`);
  if (Number.isNaN(Number(marker)))
    return failure(
      'RcloneFailed',
      `${EPOCH_KEY} in the target bucket is not a number: delete it, unless the application uses that bucket`,
    );
  if (Number(marker) > task.epoch) return failure('BucketPromoted', `epoch ${marker}`);
  const promoted = task.epoch === 0 ? '' : await read(`${from}/${EPOCH_KEY}`);
  const isReversed = promoted !== '' && promoted !== (await read(`${folder}/compared`));
  const { changed, replaced, extra, pairs, unchanged } = await compareBuckets(buckets, isReversed);
  // After a move, the target may have edits that were never replicated.
  if (isReversed) {
    await setAside('copy', replaced, 'replaced');
    if (pairs.count > 0) await upload(pairs, `${to}/${PAIRS_KEY}`);
    const epoch = new Spool(scratch, 'epoch');
    epoch.add(promoted);
    await upload(epoch, `${folder}/compared/epoch`);
  }
  const known = pairs.count;
  const error = await copyChanges(changed, pairs, buckets);
  if (pairs.count > known) await upload(pairs, `${to}/${PAIRS_KEY}`);
  if (error !== undefined) return failure('RcloneFailed', error);
  if (areDeletionsHeld(extra.count, unchanged, task))
    return { kind: 'BucketCopied', heldDeletions: extra.count };
  await setAside('move', extra, 'deleted');
  return { kind: 'BucketCopied', heldDeletions: 0 };
}

/** A small bucket never reaches the limit, so losing nine tenths of it counts too, unless the user has raised the limit. */
const areDeletionsHeld = (deleted: number, unchanged: number, { maxDeletions }: BucketTask): boolean =>
  deleted > maxDeletions || (maxDeletions <= DEFAULT_MAX_DELETIONS && deleted >= Math.max(10, 9 * unchanged));

/** The flags with which rclone lists nothing, and skips the keys that no longer exist. */
function only(keys: readonly string[], scratch: string): readonly string[] {
  writeFileSync(join(scratch, 'keys'), keys.map((key) => `${key}\n`).join(''));
  return ['--no-traverse', `--files-from-raw=${join(scratch, 'keys')}`];
}

/**
 * A copy fails if its object is deleted or replaced meanwhile, or if the server rejects an ETag as its Content-MD5.
 * Those that have not arrived are tried again.
 * @returns the error, if some still have not
 */
async function copyChanges(
  changed: Spool,
  pairs: Spool,
  { rclone, from, to, scratch }: Buckets,
): Promise<string | undefined> {
  let source = from;
  let problem: string | undefined;
  for await (const lines of changed.batches(BATCH))
    for (const some of [lines.slice(0, TRIAL_OBJECTS), lines.slice(TRIAL_OBJECTS)]) {
      const waiting = new Map(
        some.map((line) => change.parse(JSON.parse(line))).map((both) => [both[0][0], both]),
      );
      for (let attempt = 1; waiting.size > 0 && attempt <= ATTEMPTS; attempt += 1) {
        const selection = only([...waiting.keys()], scratch);
        const error = await rclone(['copy', source, to, ...COPY_FLAGS, ...selection]);
        await listObjects(rclone, [to, ...selection], (copy) => {
          const [object, before] = waiting.get(copy[0]) ?? [];
          if (object === undefined || lineOf(copy) === lineOf(before)) return;
          waiting.delete(copy[0]);
          if (!hasSameChecksum(object, copy) && object[1] === copy[1]) pairs.add(pairOf(object, copy));
        });
        if (error === undefined) break;
        if (attempt === ATTEMPTS) problem = error;
        if (/Digest/i.test(error)) source = from.replace('from:', 'opaque:');
      }
    }
  return problem;
}
