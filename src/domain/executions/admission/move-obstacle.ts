/**
 * Finds what a scenario's status holds against a Switchover or Failback, and predicts its downtime. The operator and
 * the CLI share it. Pure.
 */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { FencingStateName } from '../../../api/v1alpha1/placement.ts';
import { findCondition } from '../../base/conditions.ts';
import { formatDuration, type Millis, millis, parseDuration } from '../../base/time.ts';
import { DEFAULT_MAX_PODS } from '../../data/mover/settings.ts';
import {
  changedSinceBase,
  copyTime,
  predictDownload,
  sizeOf,
  usesMover,
} from '../../data/volumes/transfer-time.ts';
import { describeUncopied } from '../../data/volumes/uncopied-data.ts';
import { dnsStateOf } from '../../graph/dns/state.ts';
import { fencingStateOf } from '../fencing/state.ts';
import { type Violation, violation } from './violation.ts';

/** @param skipPreflight ignores signs that the move would fail, but not those that make it unsafe */
export const moveObstacleOf = (status: DRScenarioStatus, skipPreflight: boolean): Violation | undefined =>
  fencingObstacle(status) ??
  violation('PreflightFailed', status.unsettledRestore?.obstacle) ??
  violation('VolumeDataMissing', describeUncopied(status.uncopiedData)) ??
  (skipPreflight ? undefined : preflightObstacle(status));

/** These states concern a risk that a move does not increase. */
const TOLERATED_STATES: readonly FencingStateName[] = [
  'Fenced',
  'Unfenceable',
  'FormerRegionUnfenced',
  'NodesUnconfirmed',
  'StandbyPending',
];

function fencingObstacle(status: DRScenarioStatus): Violation | undefined {
  const { conditions, placement } = status;
  const closable = findCondition(conditions, 'Closable');
  const fenced = fencingStateOf(status);
  if (closable === undefined || closable.status === 'Unknown') {
    const message = 'the operator has not yet checked whether both regions can be fenced';
    return violation('CannotFence', message, true);
  }
  if (closable.status !== 'True') {
    const summary = 'a region cannot be fenced: a permission is missing';
    return { rule: 'CannotFence', message: `both regions must allow fencing: ${closable.message}`, summary };
  }
  // The move itself clears what a failed first failover has left in the target.
  const isAfterFailedFailover =
    fenced?.kind === 'Undecided' && placement === undefined && status.attemptedPlacement?.fromStore !== true;
  if (fenced !== undefined && !TOLERATED_STATES.includes(fenced.kind) && !isAfterFailedFailover) {
    const message = `fencing after the last move is not complete: ${fenced.message}`;
    return violation('LastMoveUnsettled', message, fenced.kind === 'InProgress');
  }
  const dns = dnsStateOf(status);
  // A rollback would fence the region that the DNS records point to.
  return dns?.kind === 'Diverted' ? { rule: 'LastMoveUnsettled', message: dns.message } : undefined;
}

export const SKIP_PREFLIGHT_HINT = 'To move anyway, use --skip-preflight (spec.skipPreflight)';

function preflightObstacle(status: DRScenarioStatus): Violation | undefined {
  const { conditions, replication, recoveryPoint: { unmetNeeds } = {} } = status;
  // If the source lacks the object too, not even a rollback could start the stopped Pods again.
  if (unmetNeeds !== undefined)
    return violation('PreflightFailed', `${unmetNeeds}. Then run kubectl dr capture. ${SKIP_PREFLIGHT_HINT}`);
  const replicated = findCondition(conditions, 'Replicated');
  // The region may be back already, and the move contacts both regions before it stops anything.
  if (replicated?.status === 'False' && replication?.wasUnreachable !== true) {
    const message = `the last capture failed, so the final capture is likely to fail too: ${replicated.message}. ${SKIP_PREFLIGHT_HINT}`;
    // One failure may be transient, and its retry is due soon.
    return violation('PreflightFailed', message, replication?.consecutiveFailures === 1);
  }
  const dns = dnsStateOf(status);
  if (dns === undefined || dns.kind === 'Served' || dns.kind === 'NoRecords') return undefined;
  const message = `DNS may not be switched: ${dns.message}. ${SKIP_PREFLIGHT_HINT}`;
  // external-dns needs a moment to publish a record, and the next check another. A failed request is retried.
  const isPending = dns.kind === 'Unchecked' || dns.kind === 'NotServed' || dns.kind === 'NotPublished';
  return violation('DNSStuck', message, isPending);
}

// Predicts how long a planned move stops the application, and whether its final capture can finish at all.

export interface Downtime {
  readonly capture: Millis;
  readonly restore: Millis;
  /** The size of the volumes of which the final capture reads every file. */
  readonly bytesRead: number;
  /** The size of the volumes that are not pre-filled, and of the changes that the others have only as a log. */
  readonly bytesDownloaded: number;
}

/** @returns undefined until a capture has been timed and the failover time has been predicted */
export function predictDowntime(
  { volumes = [], replication, rto }: DRScenarioStatus,
  spec: DRScenarioSpec,
): Downtime | undefined {
  const [lastCapture, start] = [replication?.lastCaptureMillis, rto?.predictedP50Millis];
  if (lastCapture === undefined || start === undefined) return undefined;
  const copied = volumes.filter(usesMover);
  const changed = copied.map(changedSinceBase).filter(({ bytes }) => bytes !== 0);
  const read = spec.replication.volumes.mover?.fullReadOnMove === false ? changed : copied;
  const { bytes, time: download } = predictDownload(volumes);
  // No failover downloads these, so the predicted RTO never includes them.
  const refreshed = changed.filter(({ prefill }) => prefill?.state === 'Ready');
  const refresh = Math.max(0, ...refreshed.map(copyTime));
  return {
    // Measured times may include the same copies, so they are lower bounds and are not added.
    capture: millis(Math.max(lastCapture, timeInPods(read.map(copyTime)))),
    restore: millis(Math.max(start + refresh, download + (rto?.basis === 'measured' ? 0 : start))),
    bytesRead: sizeOf(read),
    bytesDownloaded: bytes + sizeOf(refreshed),
  };
}

/** Each copy starts when a Pod becomes free. The region's own limit on Pods is not in the status. */
function timeInPods(copies: readonly number[]): number {
  const freeAt = Array.from({ length: DEFAULT_MAX_PODS }, () => 0);
  for (const copy of copies) {
    const earliest = Math.min(...freeAt);
    freeAt[freeAt.indexOf(earliest)] = earliest + copy;
  }
  return Math.max(...freeAt);
}

/** Returns why the final capture would time out, with the remedy. A running mover extends the timeout. */
export function describeSlowCapture(
  { failover: { stepTimeout } }: DRScenarioSpec,
  lastCaptureMillis = 0,
  volumes: readonly VolumeStatus[] = [],
): string | undefined {
  const limit = parseDuration(stepTimeout) ?? Infinity;
  if (lastCaptureMillis <= limit || volumes.some(usesMover)) return undefined;
  return `the last capture took ${formatDuration(millis(lastCaptureMillis))}, so the final capture would exceed failover.stepTimeout (${stepTimeout}) while the application is stopped. Raise the timeout, or wait for a faster capture`;
}
