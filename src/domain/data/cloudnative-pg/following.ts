/**
 * Decides whether a replica follows its primary's history, and when only a new clone can help.
 *
 * A point-in-time recovery or a local failover keeps the system ID and starts a new timeline, possibly at a lower
 * position. An active WAL receiver proves nothing, because it also runs while it waits at the end of an abandoned
 * timeline. Positions are therefore compared only if the timelines are equal, if the primary lists the replica as
 * streaming, or if the replica has received WAL since the primary began this timeline. Pure.
 */

import { z } from 'zod';
import { elapsed, type Instant, minutes } from '../../base/time.ts';

// Measures the lag of a PostgreSQL replica on the operator's clock. The primary's WAL position is sampled, and the data
// is safe as of the newest sample that the replica has received. That is also right for an idle database.

/** The response of an instance manager to `/pg/status`. */
export const instanceStatus = z.object({
  isPrimary: z.boolean(),
  systemID: z.string(),
  currentLsn: z.string().optional(),
  receivedLsn: z.string().optional(),
  replayLsn: z.string().optional(),
  isWalReceiverActive: z.boolean().optional(),
  pendingRestart: z.boolean().optional(),
  /** True while the instance manager restarts PostgreSQL. */
  mightBeUnavailable: z.boolean().optional(),
  currentWAL: z.string().optional(),
  /** A replica Cluster reports the files that it has received, even without an archive. */
  lastArchivedWAL: z.string().optional(),
  /** The timeline of the last checkpoint. */
  timeLineID: z.number().optional(),
  /** On a primary: the standbys whose application name is that of the Cluster with a number. */
  replicationInfo: z
    .array(z.object({ applicationName: z.string().optional(), state: z.string().optional() }))
    .optional(),
});
export type InstanceStatus = z.infer<typeof instanceStatus>;

export function parseLsn(text: string | undefined): bigint | undefined {
  const [, high, low] = /^([0-9A-F]{1,8})\/([0-9A-F]{1,8})$/i.exec(text ?? '') ?? [];
  return high === undefined || low === undefined
    ? undefined
    : (BigInt(`0x${high}`) << 32n) + BigInt(`0x${low}`);
}

/** WAL from an archive is replayed without being received. */
export function positionOf({ receivedLsn, replayLsn }: InstanceStatus): bigint {
  const [received, replayed] = [parseLsn(receivedLsn) ?? -1n, parseLsn(replayLsn) ?? -1n];
  return received > replayed ? received : replayed;
}

/** The name of a WAL file starts with it. */
export const currentTimeline = ({ currentWAL }: InstanceStatus): number | undefined =>
  currentWAL ? Number.parseInt(currentWAL.slice(0, 8), 16) : undefined;

/** A history file is no evidence, because a replica also fetches that of a timeline that it cannot follow. */
function hasReachedTimeline(replica: InstanceStatus, timeline: number | undefined): boolean {
  const { timeLineID, lastArchivedWAL = '' } = replica;
  const [, received = ''] = /^([0-9A-F]{8})[0-9A-F]{16}$/.exec(lastArchivedWAL) ?? [];
  return timeline !== undefined && (timeLineID === timeline || Number.parseInt(received, 16) === timeline);
}

interface Sample {
  /** No later than when the position was read. */
  readonly at: Instant;
  readonly lsn: bigint;
}

/** Dropping samples can only make the lag look larger. */
const MAX_SAMPLES = 1000;

/** @param samples oldest first. @returns the samples to keep, and undefined as `safeAsOf` if none has been reached */
export function measureLag(
  samples: readonly Sample[],
  received: bigint,
): { readonly safeAsOf: Instant | undefined; readonly pending: readonly Sample[] } {
  const reached = samples.findLastIndex(({ lsn }) => lsn <= received);
  const pending = samples.slice(reached + 1);
  return {
    safeAsOf: samples[reached]?.at,
    pending: pending.length > MAX_SAMPLES ? pending.filter((_, index) => index % 2 === 0) : pending,
  };
}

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
