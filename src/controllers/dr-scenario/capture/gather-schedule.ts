/** Decides when the next capture of a scenario is due. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { fnv1a } from '../../../domain/base/fnv1a.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  millis,
  minutes,
  rpoOf,
  type Tick,
  tick,
} from '../../../domain/base/time.ts';
import { currentAsOf } from '../../../domain/data/points/point-age.ts';
import { snapshotLimit, snapshotWaitOf } from '../../../domain/data/volumes/snapshots.ts';
import { longestCopy } from '../../../domain/data/volumes/transfer-time.ts';
import {
  type CaptureHistory,
  captureBefore,
  type NextCapture,
  type nextCapture,
  requestedCapture,
  withinLimit,
} from '../../../domain/executions/protection/capture-schedule.ts';
import {
  captureDeadline,
  type Length,
  lengthOf,
} from '../../../domain/executions/protection/earliest-deadline.ts';
import {
  closedSince,
  firstOpen,
  type Window,
} from '../../../domain/executions/protection/exclusion-windows.ts';
import type { PastCaptures } from '../../../domain/executions/protection/past-captures.ts';
import { isCaptureRequested } from '../../../domain/executions/protection/requested-capture.ts';
import type { ScenarioInputs } from '../inputs.ts';

export type CaptureDecision =
  /** Due now. `deadline` and `length` determine its position in the queue. */
  | { readonly kind: 'now'; readonly deadline: Tick; readonly length: Length }
  /** `because` explains the planned time in the status. */
  | { readonly kind: 'wait'; readonly delay: Millis; readonly because: string }
  /** Blocked. Evaluated again when the scenario's inputs change. */
  | { readonly kind: 'held'; readonly reason: DRScenarioReason; readonly message: string };

export interface Now {
  /** Monotonic time, for ages. */
  readonly tick: Tick;
  /** Wall-clock time, for timestamps. */
  readonly instant: Instant;
}

export function scheduleNextCapture(
  inputs: ScenarioInputs,
  spec: DRScenarioSpec,
  pastCaptures: PastCaptures,
  now: Now,
  plan: typeof nextCapture,
): CaptureDecision {
  const rpo = rpoOf(spec);
  const { volumes = [] } = inputs.parsed.status;
  const history = {
    rpo,
    ...pastCaptures,
    spread: spreadOf(inputs.object.metadata.uid ?? ''),
    snapshotWait: snapshotWaitOf(volumes),
    longestCopy: longestCopy(volumes),
    now: now.tick,
  };
  const limit = snapshotLimit(spec.replication.volumes, volumes);
  const limited = (past: CaptureHistory) => withinLimit(plan(past), past, limit);
  const due = isCaptureRequested(inputs.executions, inputs.parsed.status, now.instant)
    ? withinLimit(requestedCapture(history), history, limit)
    : outsideWindows(spec.replication.schedule.exclusionWindows, history, now.instant, limited);
  if (due.delay > 0) return { kind: 'wait', ...due };
  // A due capture is ranked by when the current recovery point exceeds the RPO, and by its expected duration.
  const deadline = captureDeadline(
    pastCaptures,
    rpo,
    tick(now.tick + rpo - ageOfPoint(inputs, rpo, now.instant)),
  );
  return { kind: 'now', deadline, length: expectedLength(inputs, pastCaptures) };
}

function outsideWindows(
  windows: readonly Window[],
  history: CaptureHistory,
  now: Instant,
  plan: typeof nextCapture,
): NextCapture {
  const due = plan(history);
  const moment = instant(now + due.delay);
  const closed = closedSince(windows, moment);
  const before = closed === undefined ? undefined : captureBefore(elapsed(now, closed), history);
  if (before !== undefined) return before;
  const open = firstOpen(windows, moment);
  if (open === undefined)
    return { delay: minutes(60), because: 'the exclusion windows leave no time for captures' };
  return open > moment
    ? { delay: elapsed(now, open), because: 'waiting for an exclusion window to end' }
    : due;
}

/** A stable number from 0 to 1 that staggers scenarios. */
const spreadOf = (uid: string): number => fnv1a(uid) / 0xff_ff_ff_ff;

/** Only used for ranking, so wall-clock time will do. Without a point, the RPO counts as missed since creation. */
function ageOfPoint({ object, parsed }: ScenarioInputs, rpo: Millis, now: Instant): Millis {
  const current = parsed.status.recoveryPoint && currentAsOf(parsed.status.recoveryPoint);
  // A point dated in the future must not delay the next capture, which will establish its real age.
  if (current !== undefined) return millis(Math.max(0, elapsed(current, now)));
  const created = fromRfc3339(object.metadata.creationTimestamp ?? '') ?? now;
  return millis(rpo + Math.max(0, elapsed(created, now)));
}

/** Until this process has attempted a capture, uses the durations that an earlier process wrote to the status. */
function expectedLength({ parsed }: ScenarioInputs, { last, durations }: PastCaptures): Length {
  if (last !== undefined) return lengthOf(last.took, durations);
  const { lastDurationMillis: took } = parsed.status.replication ?? {};
  return lengthOf(took === undefined ? undefined : millis(took), lastCapture(parsed.status));
}

/** The one duration that an earlier process wrote to the status. */
export function lastCapture({ replication }: DRScenarioStatus): readonly Millis[] {
  const duration = replication?.lastCaptureMillis;
  return duration === undefined || replication?.wasFirstCopy === true ? [] : [millis(duration)];
}
