/** Which snapshots a prune deletes. The answer does not depend on when its Pod runs. Pure. */
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Millis, minutes, parseDuration } from '../../base/time.ts';
import type { ForgetOperation, PruneOperation } from './task.ts';

/** Another operator that shares the bucket may not have published its recovery point yet. */
const OTHER_OWNERS_GRACE = minutes(24 * 60);

export interface StoredSnapshot {
  readonly id: string;
  /** Epoch milliseconds. */
  readonly time: number;
  /** Undefined for a snapshot that was created manually, which is kept. */
  readonly point: string | undefined;
  readonly owner: string | undefined;
}

export function expiredSnapshots(
  stored: readonly StoredSnapshot[],
  operation: ForgetOperation | PruneOperation,
): readonly string[] {
  const keep = new Set(operation.keep);
  const { snapshots, asOf } = operation.kind === 'Forget' ? operation : beforeNewestKept(stored, keep);
  const named = new Set(snapshots);
  return stored
    .filter(({ id, point }) => named.has(id) && point !== undefined && !keep.has(point))
    .filter(({ owner, time }) => owner === operation.owner || asOf - time > OTHER_OWNERS_GRACE)
    .map(({ id }) => id);
}

/** A task that names no snapshots can only have known of those up to the newest one that it keeps. */
function beforeNewestKept(stored: readonly StoredSnapshot[], keep: ReadonlySet<string>) {
  const kept = stored.filter(({ point }) => point !== undefined && keep.has(point));
  const asOf = Math.max(0, ...kept.map(({ time }) => time));
  return { asOf, snapshots: stored.filter(({ time }) => time < asOf).map(({ id }) => id) };
}

export const pruneIntervalOf = ({ mover }: VolumesSpec): Millis =>
  parseDuration(mover?.pruneInterval ?? '') ?? minutes(60);
