/** Builds status.replication: the result of the last capture, and the time and reason of the next. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { counted } from '../../../domain/base/first-few.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  instant,
  seconds,
  toRfc3339,
} from '../../../domain/base/time.ts';
import type { Decision } from '../decide.ts';
import { type CaptureState, REPORT_START_AFTER } from './capture-queue.ts';
import type { CaptureOutcome } from './outcome.ts';

export function replicationStatus(
  { replication: before }: DRScenarioStatus,
  { capture: plan }: Decision,
  ended: CaptureOutcome | undefined,
  state: CaptureState,
  now: Instant,
): DRScenarioStatus['replication'] {
  const latest = { ...before, ...(ended && lastRun(before, ended, now)) };
  const { nextAt: _nextAt, nextReason: _nextReason, ...known } = latest;
  const plannedAt = ended === undefined ? fromRfc3339(before?.nextAt ?? '') : undefined;
  switch (state.kind) {
    case 'running':
      if (plannedAt !== undefined && elapsed(state.since, now) < REPORT_START_AFTER) return before;
      return { ...known, lastStartedAt: toRfc3339(state.since) };
    case 'waiting': {
      // The longer the queue, the less often each position is written, or these writes would slow the queue down.
      const writeInterval = seconds(5 + state.ahead * Math.max(1, state.ahead / 20));
      if (plannedAt !== undefined && elapsed(plannedAt, now) < writeInterval) return before;
      return { ...known, nextAt: toRfc3339(now), nextReason: waitingReason(state.ahead) };
    }
    case 'idle':
      break;
  }
  // Server-side apply turns an object that loses its last field into null, and then rejects the whole status.
  if (plan.kind !== 'wait') return Object.keys(known).length === 0 ? undefined : known;
  // The calculated time varies slightly between reconciles, which must not cause a write.
  const dueAt = instant(Math.round((now + plan.delay) / 1000) * 1000);
  const nextAt = plannedAt !== undefined && Math.abs(dueAt - plannedAt) <= seconds(1) ? plannedAt : dueAt;
  return { ...known, nextAt: toRfc3339(nextAt), nextReason: plan.because };
}

const waitingReason = (ahead: number): string =>
  ahead === 0
    ? 'starting now'
    : `${ahead} captures of the same region are queued ahead, because their recovery points expire earlier`;

function lastRun(
  before: DRScenarioStatus['replication'],
  capture: CaptureOutcome,
  now: Instant,
): NonNullable<DRScenarioStatus['replication']> {
  const succeeded = capture.kind !== 'failed';
  return {
    lastStartedAt: toRfc3339(instant(now - capture.took)),
    lastFinishedAt: toRfc3339(now),
    lastDurationMillis: Math.round(capture.took),
    ...(capture.kind === 'succeeded'
      ? { lastCaptureMillis: Math.round(capture.took), wasFirstCopy: capture.isInitialCopy === true }
      : {}),
    lastResult: succeeded ? ('Succeeded' as const) : ('Failed' as const),
    wasUnreachable:
      !succeeded && (capture.reason === 'SourceUnavailable' || capture.reason === 'RecoveryUnavailable'),
    lastMessage: [resultOf(capture), capture.stored?.problem].filter(Boolean).join('; '),
    consecutiveFailures: succeeded ? 0 : (before?.consecutiveFailures ?? 0) + 1,
  };
}

function resultOf(capture: CaptureOutcome): string {
  if (capture.kind === 'failed') return capture.message;
  const { name, objects } = capture.point.manifest;
  return capture.kind === 'succeeded'
    ? `${counted(objects.length, 'object')} captured and verified`
    : `nothing has changed since ${name}`;
}
