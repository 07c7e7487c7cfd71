/**
 * Decides whether a replica follows its primary's history, and when only a new clone can help.
 *
 * A point-in-time recovery or a local failover keeps the system ID and starts a new timeline, possibly at a lower
 * position. An active WAL receiver proves nothing, because it also runs while it waits at the end of an abandoned
 * timeline. Positions are therefore compared only if the timelines are equal, if the primary lists the replica as
 * streaming, or if the replica has received WAL since the primary began this timeline. Pure.
 */
import { elapsed, type Instant, minutes } from '../../base/time.ts';
import {
  currentTimeline,
  hasReachedTimeline,
  type InstanceStatus,
  measureLag,
  parseLsn,
  positionOf,
  type Sample,
} from './lag.ts';

/** What is remembered between readings. Losing it only delays a result. */
export interface Trail {
  /** The primary's system ID and timeline. Samples of another history say nothing about this one. */
  readonly history: string;
  readonly samples: readonly Sample[];
  readonly position: bigint | undefined;
  readonly hasReceived?: boolean;
  /** When the replica last advanced or was current. */
  readonly progressAt: Instant;
}

export interface Reading {
  /** No later than when the primary was read. */
  readonly at: Instant;
  readonly primary: InstanceStatus;
  /** Undefined if it does not answer. */
  readonly replica: InstanceStatus | undefined;
  /** The primary's position after the replica was read. */
  readonly latest: bigint;
  readonly applicationName: string | undefined;
  readonly readsArchive: boolean;
}

export interface Following {
  /** Stuck: it has been Behind without progress for too long. Foreign: it has another system ID. */
  readonly kind: 'Streaming' | 'Behind' | 'Stuck' | 'Diverged' | 'Foreign';
  readonly safeAsOf?: Instant | undefined;
  readonly trail: Trail;
}

const STUCK_AFTER = minutes(2);
/** Twice CloudNativePG's `archive_timeout`, and long enough for a Pod to move to another node. */
const STUCK_AFTER_WAITING = minutes(10);

export function followingOf(earlier: Trail | undefined, reading: Reading): Following {
  const { at, primary, replica, latest, applicationName, readsArchive } = reading;
  const history = `${primary.systemID}/${currentTimeline(primary)}`;
  const fresh: Trail = { history, samples: [], position: undefined, progressAt: at };
  const before = earlier?.history === history ? earlier : fresh;
  if (replica !== undefined && replica.systemID !== primary.systemID)
    return { kind: 'Foreign', trail: fresh };
  const position = replica && positionOf(replica);
  if (position !== undefined && position > latest) return { kind: 'Diverged', trail: fresh };

  const hasAdvanced = position !== undefined && before.position !== undefined && position > before.position;
  const isReceiving = replica?.isWalReceiverActive === true;
  const isListed = (primary.replicationInfo ?? []).some(
    (sender) => sender.applicationName === applicationName && sender.state === 'streaming',
  );
  const isFed = isReceiving && (isListed || hasAdvanced);
  const isSameTimeline = replica !== undefined && hasReachedTimeline(replica, currentTimeline(primary));
  const hasReceived = before.hasReceived === true || (isReceiving && hasAdvanced);
  const { safeAsOf, pending } = measureLag(
    [...before.samples, { at, lsn: parseLsn(primary.currentLsn) ?? latest }],
    position !== undefined && (isFed || hasReceived || isSameTimeline) ? position : -1n,
  );
  const progressAt = hasAdvanced || safeAsOf !== undefined ? at : before.progressAt;
  const trail = { history, samples: pending, position: position ?? before.position, hasReceived, progressAt };
  // An idle replica shows its timeline only with its next WAL file or restart point.
  const isWaiting = replica === undefined || position === latest || (readsArchive && isSameTimeline);
  if (elapsed(progressAt, at) > (isWaiting ? STUCK_AFTER_WAITING : STUCK_AFTER))
    return { kind: 'Stuck', trail };
  return { kind: isFed || (isReceiving && safeAsOf !== undefined) ? 'Streaming' : 'Behind', safeAsOf, trail };
}
