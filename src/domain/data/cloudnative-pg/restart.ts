/**
 * A promotion changes `archive_mode`, so CloudNativePG restarts PostgreSQL after it has begun to accept writes. Its
 * smart shutdown refuses new connections until the open ones end, for up to three minutes. Clients that start before
 * the restart would therefore cause an outage just after the move has succeeded. Pure.
 */
import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { elapsed, fromRfc3339, type Instant, seconds } from '../../base/time.ts';
import { conditionOf } from '../../objects/status-conditions.ts';
import { currentTimeline, type InstanceStatus } from './lag.ts';

/** A restart that has not begun by then is held up, and the database is usable in the meantime. */
const RESTART_TIMEOUT = seconds(60);

/**
 * - `Imminent`: it is under way, or may begin at any moment.
 * - `Deferred`: it waits for other instances, for an administrator or for CloudNativePG.
 * - `None`: none is pending. Shortly after the promotion, that can also mean that the settings are not reloaded yet.
 */
export type Restart = 'Imminent' | 'Deferred' | 'None';

/** @param primary the status of the Cluster's promoted instance */
export function restartOf(cluster: KubeObject, primary: InstanceStatus, now: Instant): Restart {
  if (primary.mightBeUnavailable === true) return 'Imminent';
  const isAtOnce =
    (at(cluster, 'spec', 'instances') ?? 1) === 1 &&
    textAt(cluster, 'spec', 'primaryUpdateStrategy') !== 'supervised' &&
    elapsed(unreadySince(cluster) ?? now, now) < RESTART_TIMEOUT;
  if (primary.pendingRestart === true) return isAtOnce ? 'Imminent' : 'Deferred';
  return isAtOnce && isBeforeFirstCheckpoint(primary) ? 'Imminent' : 'None';
}

function unreadySince(cluster: KubeObject): Instant | undefined {
  const ready = conditionOf(cluster, 'Ready');
  return ready?.status === 'False' ? fromRfc3339(ready.lastTransitionTime ?? '') : undefined;
}

/** The settings are reloaded only after a checkpoint on the new timeline. */
const isBeforeFirstCheckpoint = (primary: InstanceStatus): boolean =>
  primary.timeLineID !== undefined && primary.timeLineID < (currentTimeline(primary) ?? 0);
