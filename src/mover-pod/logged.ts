/**
 * Finds out whether a database's log has all changes of its volume. It lacks those of configuration files, and of other
 * programs' files. Only the mover sees all of them, because a container may mount just a part of the volume.
 */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { isSmallCopy } from '../domain/data/mover/daily-read.ts';
import type { BackupOperation, MoverResult } from '../domain/data/mover/task.ts';
import { USUAL_VARIATION } from '../domain/data/points/volume-destruction.ts';
import type { BackupPlace } from './backup.ts';
import { findMissingPacks } from './check.ts';
import { type Volume, walk } from './files.ts';
import { contentDigestOf, metadataOf } from './fingerprint.ts';
import { unlessStaleIndex } from './prune.ts';
import { asSource } from './server-folders.ts';

/** @param copy makes a new snapshot */
export async function unlessOnlyLogged(
  { logged, exclude = [], integrity }: BackupOperation,
  { volume, restic }: BackupPlace,
  copy: () => Promise<MoverResult>,
): Promise<MoverResult> {
  if (logged === undefined) return copy();
  // Taken before the copy, so that a change during it counts as a later one.
  const unloggedDigest = digestOf(asSource(volume, [...exclude, ...logged.paths]));
  if (logged.base === undefined) {
    const result = await copy();
    return result.kind === 'BackedUp' ? { ...result, unloggedDigest } : result;
  }
  const { snapshot, digest, files = 0 } = logged.base;
  if (integrity === 'Repair' || digest !== unloggedDigest) return { kind: 'Differs' };
  // The log has a mass deletion at once. If only a later base showed it, a point with the loss would count as the last good one.
  const present = walk(asSource(volume, exclude)).reduce((sum, { stats }) => sum + Number(stats.isFile()), 0);
  if (present * USUAL_VARIATION < files) return { kind: 'Differs' };
  // Unlike a copy, this uploads nothing again that the index has lost.
  const problem = await findMissingPacks(restic, snapshot);
  const cause = problem && (await unlessStaleIndex(problem, restic));
  // A new base gets past a pruned snapshot or a stale index, and reports any other cause itself.
  if (cause?.kind === 'Failed' && cause.reason === 'ResticFailed') return { kind: 'Differs' };
  return cause ?? { kind: 'BackedUp', snapshot, bytes: 0, bytesUploaded: 0, wasFullRead: false };
}

/** It covers the content, because a write through mmap may change no timestamp. Undefined if there is too much to read. */
function digestOf(volume: Volume): string | undefined {
  const hash = createHash('sha256').update(volume.skipped.join('\0') + metadataOf(statSync(volume.root)));
  let [bytes, entries] = [0, 0];
  for (const { path, stats } of walk(volume)) {
    [bytes, entries] = [bytes + stats.size, entries + 1];
    if (!isSmallCopy(bytes, entries)) return undefined;
    hash.update(path).update(metadataOf(stats));
  }
  const content = contentDigestOf(volume);
  return content && hash.update(content).digest('base64');
}
