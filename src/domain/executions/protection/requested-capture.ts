/**
 * Follows a DRExecution of kind Capture through its scenario's status. The scenario does the capture, as for any other
 * point, so the execution needs no plan and no journal. Pure.
 */

import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../base/conditions.ts';
import { counted } from '../../base/first-few.ts';
import {
  formatDuration,
  fromRfc3339,
  type Instant,
  instant,
  minutes,
  parseDuration,
} from '../../base/time.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import { isIntact } from '../../data/points/point-data.ts';
import { recaptureStart } from '../../records/journal/restore-frame.ts';
import { ownershipDenial } from '../../records/scenario/ownership-states.ts';
import { isMovePhase } from '../../records/scenario/summary-conditions.ts';

export type CaptureProgress =
  | { readonly kind: 'captured'; readonly point: string }
  | { readonly kind: 'waiting' | 'failed'; readonly message: string };

const timeOf = (text = ''): number => fromRfc3339(text) ?? 0;
const failed = (message: string): CaptureProgress => ({ kind: 'failed', message });

/** The newest point, if it has everything that was written before the request. */
export function pointSince(
  requestedAt: Instant,
  { recoveryPoint: point }: DRScenarioStatus,
  now: Instant,
): DRScenarioStatus['recoveryPoint'] {
  const asOf = (point && isIntact(point) ? currentAsOf(point) : undefined) ?? 0;
  return asOf >= requestedAt && asOf <= now ? point : undefined;
}

/** A capture that was already running at the time of the request decides nothing. */
export function captureProgress(
  requestedAt: Instant,
  status: DRScenarioStatus,
  now: Instant,
): CaptureProgress {
  const { replication = {}, volumes = [], acceptedSpec } = status;
  const point = pointSince(requestedAt, status, now);
  if (point !== undefined) {
    const empty = (point.claims ?? 0) - (point.claimsWithData ?? 0);
    if (empty === 0) return { kind: 'captured', point: point.name };
    return failed(
      `recovery point ${point.name} lacks the data of ${counted(empty, 'PVC')}: see the scenario's status.volumes`,
    );
  }
  const { lastStartedAt, lastFinishedAt, lastDurationMillis = 0, lastResult, lastMessage = '' } = replication;
  if (timeOf(lastFinishedAt) - lastDurationMillis >= requestedAt) {
    const uncopied = volumes.find(({ copyError }) => copyError !== undefined);
    if (lastResult === 'Failed') return failed(lastMessage);
    if (uncopied !== undefined) return failed(`${uncopied.claim} was not copied: ${uncopied.copyError}`);
  }
  const notOwner = ownershipDenial(status, 'captures');
  if (notOwner !== undefined) return failed(notOwner);
  if (acceptedSpec?.suspend === true)
    return failed('the scenario is suspended: set its spec.suspend to false');
  const canCapture =
    !isMovePhase(status.phase) && status.phase !== 'FailedOver' && status.dnsState !== 'Diverted';
  if (canCapture && timeOf(lastStartedAt) > timeOf(lastFinishedAt))
    return { kind: 'waiting', message: 'capturing' };
  return untilStart(requestedAt, status, now);
}

function untilStart(requestedAt: Instant, status: DRScenarioStatus, now: Instant): CaptureProgress {
  const { replication, conditions, acceptedSpec } = status;
  const cause =
    replication?.nextReason ??
    findCondition(conditions, 'Replicated')?.message ??
    'see the conditions of the scenario';
  const timeout = parseDuration(acceptedSpec?.failover.stepTimeout) ?? minutes(5);
  return now - Math.max(requestedAt, timeOf(replication?.lastFinishedAt)) < timeout
    ? { kind: 'waiting', message: 'waiting for the capture to start' }
    : failed(`no capture started within ${formatDuration(timeout)}: ${cause}`);
}

export const isCaptureRequested = (
  executions: readonly { readonly spec: DRExecutionSpec; readonly status: DRExecutionStatus }[],
  scenario: DRScenarioStatus,
  now: Instant,
): boolean =>
  executions.some(({ spec, status }) => {
    if (hasJustFailedToCapture(status, scenario, now)) return true;
    if (status.phase !== 'Running') return false;
    const requestedAt = spec.kind === 'Capture' ? status.startedAt : recaptureStart({ status });
    if (requestedAt === undefined) return false;
    return captureProgress(instant(timeOf(requestedAt)), scenario, now).kind === 'waiting';
  });

/** A move's final capture may have found a loss, which only a capture of the scenario can put into its status. */
const hasJustFailedToCapture = (
  { steps = [] }: DRExecutionStatus,
  { replication }: DRScenarioStatus,
  now: Instant,
): boolean =>
  steps.some(
    ({ kind, phase, finishedAt }) =>
      kind === 'Capture' &&
      phase === 'Failed' &&
      timeOf(finishedAt) > timeOf(replication?.lastFinishedAt) &&
      timeOf(finishedAt) <= now,
  );
