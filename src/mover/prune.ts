/** Removes the snapshots of deleted recovery points from a repository, and the data that only they used. */
import { arrayAt, textAt } from '../api/fields.ts';
import type { MoverResult, PruneOperation } from '../domain/mover/task.ts';
import { elapsed, fromRfc3339, type Instant, minutes } from '../domain/time.ts';
import { OWNER_TAG, POINT_TAG } from './backup.ts';
import { withUnlock } from './locks.ts';
import { EXIT, failureOf, query, type Restic } from './restic.ts';

/** Another operator that shares the bucket may not have published its recovery point yet. */
const OTHER_OWNERS_GRACE = minutes(24 * 60);
/** Backups wait while pruning runs, so one run does a limited amount of work. */
const MAX_REPACK = '1G';
const MAX_FORGET = 5_000;

export async function prune(operation: PruneOperation, restic: Restic, now: Instant): Promise<MoverResult> {
  const { run, value } = await query(restic, ['snapshots']);
  if (run.code === EXIT.noRepository) return { kind: 'Pruned', forgotten: 0, remaining: 0 };
  if (run.code !== EXIT.ok || !Array.isArray(value)) return failureOf(run);
  const keep = new Set(operation.keep);
  const ids = value
    .filter((snapshot) => isExpired(snapshot, keep, operation.owner, now))
    .flatMap((snapshot) => textAt(snapshot, 'id') ?? [])
    .slice(0, MAX_FORGET);
  // A repository without snapshots may still have the data of an interrupted backup or prune.
  if (ids.length > 0 || value.length === 0) {
    const command = ids.length > 0 ? ['forget', ...ids, '--prune'] : ['prune'];
    const pruned = await withUnlock(restic, operation.endedHosts, () =>
      restic([...command, `--max-repack-size=${MAX_REPACK}`]),
    );
    if (pruned.code !== EXIT.ok) return failureOf(pruned);
  }
  return { kind: 'Pruned', forgotten: ids.length, remaining: value.length - ids.length };
}

/** A snapshot without a point tag was created manually, and is kept. */
function isExpired(snapshot: unknown, keep: ReadonlySet<string>, owner: string, now: Instant): boolean {
  const tags = arrayAt(snapshot, 'tags').map(String);
  const point = tags.find((tag) => tag.startsWith(POINT_TAG))?.slice(POINT_TAG.length);
  if (point === undefined || keep.has(point)) return false;
  const time = fromRfc3339(textAt(snapshot, 'time') ?? '') ?? now;
  return tags.includes(`${OWNER_TAG}${owner}`) || elapsed(time, now) > OTHER_OWNERS_GRACE;
}
