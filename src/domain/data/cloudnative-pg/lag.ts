/**
 * Measures the lag of a PostgreSQL replica on the operator's clock. The primary's WAL position is sampled, and the data
 * is safe as of the newest sample that the replica has received. That is also right for an idle database. Pure.
 */
import { z } from 'zod';
import type { Instant } from '../../base/time.ts';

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
export function hasReachedTimeline(
  { timeLineID, lastArchivedWAL = '' }: InstanceStatus,
  timeline: number | undefined,
): boolean {
  const [, received = ''] = /^([0-9A-F]{8})[0-9A-F]{16}$/.exec(lastArchivedWAL) ?? [];
  return timeline !== undefined && (timeLineID === timeline || Number.parseInt(received, 16) === timeline);
}

export interface Sample {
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
