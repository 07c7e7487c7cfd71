/**
 * Waits until snapshots are taken or ready. It polls instead of watching: a watch on a failing cluster looks the same
 * as one without changes, and a capture of a failing region must end quickly.
 */
import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import {
  between,
  type Clock,
  formatDuration,
  type Millis,
  millis,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';

const INITIAL_POLL_INTERVAL = millis(100);
const MAX_POLL_INTERVAL = millis(1000);
/** An urgent wait backs off only after this many polls. */
const QUICK_POLLS = 30;
/** The storage retries automatically, so an error is reported only after it has lasted this long. */
const ERROR_GRACE_PERIOD = seconds(10);

/** `cut`: the snapshot is taken, so later writes do not affect it. `ready`: volumes can be provisioned from it. */
export type Milestone = 'cut' | 'ready';

export interface SnapshotWait {
  /** Returns the current snapshot objects by key, e.g. the PVC's key. Objects that do not exist are omitted. */
  readonly read: (signal: AbortSignal) => Promise<ReadonlyMap<string, KubeObject>>;
  /** The keys to wait for. */
  readonly keys: readonly string[];
  readonly milestone: Milestone;
  /** An application cannot write until the wait ends. */
  readonly isUrgent?: boolean;
  /** When the timeout started. */
  readonly since: Tick;
  readonly timeout: Millis;
  /** A longer timeout for snapshots that are taken and report no error. */
  readonly readyTimeout?: Millis;
  /** Upper bounds on both, by key. */
  readonly limits?: ReadonlyMap<string, Millis> | undefined;
  readonly clock: Pick<Clock, 'tick' | 'sleep'>;
}

export interface SnapshotWaitResult {
  /** The snapshots that have reached the milestone. */
  readonly reached: ReadonlyMap<string, KubeObject>;
  /** By key, why a snapshot has not. */
  readonly problems: ReadonlyMap<string, string>;
}

/** Returns when every snapshot has reached the milestone or failed. @throws what the read throws */
export function waitForSnapshots(wait: SnapshotWait, signal: AbortSignal): Promise<SnapshotWaitResult> {
  const { read, keys, since, clock } = wait;
  const failingSince = new Map<string, Tick>();
  const everSeen = new Set<string>();
  let polls = 0;
  const quick = wait.isUrgent === true ? QUICK_POLLS : 0;
  const interval = (): Millis =>
    millis(Math.min(INITIAL_POLL_INTERVAL * 1.5 ** Math.max(0, polls++ - quick), MAX_POLL_INTERVAL));
  return pollUntil({ clock, interval }, signal, async () => {
    const current = await read(signal);
    const now = clock.tick();
    const reached = new Map<string, KubeObject>();
    const problems = new Map<string, string>();
    for (const key of keys) {
      const object = current.get(key);
      if (object !== undefined) everSeen.add(key);
      if (object !== undefined && hasReached(object, wait.milestone)) {
        reached.set(key, object);
        continue;
      }
      const error = errorOf(object);
      const timeout = millis(
        Math.min(timeoutFor(object, wait), wait.limits?.get(key) ?? Number.POSITIVE_INFINITY),
      );
      const overdue = between(since, now) >= timeout;
      if (error === undefined) failingSince.delete(key);
      else if (!failingSince.has(key)) failingSince.set(key, now);
      const isPersistent = between(failingSince.get(key) ?? now, now) >= ERROR_GRACE_PERIOD;
      if (error !== undefined && (isPersistent || overdue)) problems.set(key, error);
      else if (overdue) {
        const what = object === undefined ? describeAbsent(everSeen.has(key)) : describeNotReached(object);
        problems.set(key, `${what} after ${formatDuration(timeout)}`);
      }
    }
    return reached.size + problems.size >= keys.length ? { reached, problems } : undefined;
  });
}

function timeoutFor(
  object: KubeObject | undefined,
  { timeout, readyTimeout = timeout }: SnapshotWait,
): Millis {
  const isInProgress = object !== undefined && hasReached(object, 'cut') && errorOf(object) === undefined;
  return isInProgress ? millis(Math.max(timeout, readyTimeout)) : timeout;
}

export function hasReached(object: KubeObject, milestone: Milestone): boolean {
  if (at(object, 'status', 'readyToUse') === true) return true;
  if (milestone === 'ready') return false;
  const time = at(object, 'status', 'creationTime');
  return time !== undefined && time !== null;
}

export const errorOf = (object: KubeObject | undefined): string | undefined =>
  textAt(object, 'status', 'error', 'message');

const describeAbsent = (existed: boolean): string =>
  existed
    ? 'its VolumeSnapshot was deleted externally and is still missing'
    : 'no VolumeSnapshot was created for it (check that the snapshot controller and the CSI snapshotter are running)';

const describeNotReached = (object: KubeObject): string =>
  hasReached(object, 'cut')
    ? 'its snapshot was taken, but is not ready to use'
    : 'no snapshot was taken (check that the CSI driver and its snapshotter are running)';
