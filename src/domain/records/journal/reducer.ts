/**
 * The state machine of an execution. It computes the next journal (`status.steps`) from the current one, the
 * observations of its running steps, and how long they have been running. Pure.
 *
 *   Pending ──needs met──► Running ──done────────► Succeeded
 *      │                     │  ▲ └─blocked/waiting─┘ (until the timeout)
 *      │                     └──failed, timed out─► Failed
 *      └──a need failed or was skipped────────────► Skipped
 *
 * Crash safety depends on one rule in the controller: a step runs only if the *published* journal marks it Running.
 * After a crash, the journal therefore lists every step that may have had an effect. Running those steps again is
 * safe because they are idempotent.
 */

import { truncate } from '../../../api/truncate.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Findings } from '../../../api/v1alpha1/dr-execution-report.ts';
import { firstFew, firstLines } from '../../base/first-few.ts';
import { formatDuration, type Instant, type Millis, millis, toRfc3339 } from '../../base/time.ts';
import type { Conflicts } from './conflicts.ts';
import { applyControl, isCancelled, isOpen, isUnsuccessful, isWaived, type Request } from './control.ts';
import { SOURCE_STEP_LIMIT } from './pacing.ts';
import type { ExecutionPlan } from './plan-kind.ts';
import { effectiveRequest, withRollback } from './rollback.ts';
import { PREPARE, STEP_KINDS, type Steps, subjectOf } from './step-kinds.ts';

/** The result of running or checking one step. */
export type Observation = StepResult & { readonly findings?: Findings };

type StepResult =
  /** The step is complete. The prepare step also returns the conflicts that it found. */
  | {
      readonly kind: 'done';
      readonly message: string;
      readonly notes?: readonly string[];
      readonly conflicts?: Conflicts;
      readonly token?: string | undefined;
      /** For the final capture: the plan and steps that replace the current ones. */
      readonly replanned?: { readonly plan: ExecutionPlan; readonly steps: Steps };
    }
  /** The step has just been applied, and has yet to take effect. */
  | {
      readonly kind: 'applied';
      readonly message: string;
      readonly token?: string | undefined;
      readonly notes?: readonly string[];
    }
  /** The step was applied earlier and has not taken effect yet, or a precondition is still missing. */
  | {
      readonly kind: 'waiting';
      readonly message: string;
      /** Volume data is being copied or restored, which does not count against the step's timeout. */
      readonly isProgressing?: true;
      /** It waits for an administrator. */
      readonly isManual?: true;
      /** Why the previous attempt failed, while the step waits for the next one. */
      readonly lastError?: string;
    }
  /** The attempt failed and should be retried. */
  | { readonly kind: 'blocked'; readonly message: string }
  /** The step failed permanently. */
  | { readonly kind: 'failed'; readonly message: string; readonly cause?: string };

export interface Limits {
  /** For one prepare or restore step. */
  readonly step: Millis;
  /** For one DNS step. */
  readonly dns: Millis;
  /** For one check. Each check also has its own timeout, which is never longer. */
  readonly check: Millis;
}

const LIMIT_FIELDS = { step: 'failover.stepTimeout', dns: 'dns.timeout', check: 'verification.checks' };

export interface Pass {
  /** By step ID, for the running steps that were run or checked in this pass. */
  readonly observations: ReadonlyMap<string, Observation>;
  /**
   * How long each step has been running, by step ID, on this process's monotonic clock. Time spent waiting for a
   * concurrency slot is excluded. The journal's timestamps are never used: they may come from another machine, and
   * a clock jump must not fail a step.
   */
  readonly ages?: ReadonlyMap<string, Millis>;
  /** Default: no step times out. */
  readonly limits?: Limits;
  /** The user's requests, if any. */
  readonly request?: Request;
  /** Written into the journal; never compared. */
  readonly now: Instant;
}

/** The schema's limit. It also keeps the status of an execution with many steps writable. */
const MAX_MESSAGE = 1024;
const MAX_NOTES = 8;

/** Records the observations, skips the dependants of failed steps, and starts steps whose dependencies are met. */
export function reduce(steps: Steps, pass: Pass): Steps {
  const recorded = steps.map((step) =>
    step.phase === 'Running' ? (step.optional ? recordOptional : record)(step, pass) : step,
  );
  const prepared = pass.observations.get(PREPARE);
  const conflicts = prepared?.kind === 'done' ? prepared.conflicts : undefined;
  const open = conflicts === undefined ? recorded : withConflicts(recorded, conflicts, pass.now);
  const { now } = pass;
  const request = effectiveRequest(open, pass.request ?? {});
  const settled = skip(withoutUnfencedCapture(applyControl(open, request, now), now), now);
  // A cancelled execution is cleaned up even while it is paused.
  return request.paused === true && request.cancelled !== true
    ? settled
    : start(withRollback(settled, now, request), request, now);
}

/** A final capture of a source that still writes would not be final. */
function withoutUnfencedCapture(steps: Steps, now: Instant): Steps {
  if (!steps.some((step) => step.kind === 'Close' && isWaived(step))) return steps;
  const message = 'the application is not known to have stopped';
  return steps.map((step) =>
    step.kind === 'Capture' && step.phase === 'Pending'
      ? { ...step, phase: 'Skipped', finishedAt: toRfc3339(now), reason: 'Omitted', message }
      : step,
  );
}

/** Applied in the same write that ends the prepare step, so that a conflicting unit never starts. */
function withConflicts(steps: Steps, { failed, held }: Conflicts, now: Instant): Steps {
  const finishedAt = toRfc3339(now);
  return steps.map((step) => {
    if (step.kind !== 'Restore' || step.phase !== 'Pending') return step;
    const unit = subjectOf(step);
    const [conflict, wait] = [failed.get(unit), held.get(unit)];
    if (conflict !== undefined) return { ...step, phase: 'Failed', finishedAt, message: clip(conflict) };
    return wait === undefined ? step : { ...step, phase: 'Skipped', finishedAt, message: clip(wait) };
  });
}

function record(step: StepStatus, pass: Pass): StepStatus {
  const observation = pass.observations.get(step.id);
  // Do not time out a step that was not checked in this pass, because it may have finished.
  if (observation === undefined) return step;
  const moment = toRfc3339(pass.now);
  const updated = observe(step, observation, moment);
  if (updated.phase !== 'Running') return { ...updated, finishedAt: moment };
  const { limit: of = 'step' } = STEP_KINDS[step.kind];
  const limit = pass.limits?.[of];
  if (limit === undefined || (pass.ages?.get(step.id) ?? 0) < limit) return updated;
  // More time does not help a step whose attempts fail.
  const isFailing = observation.kind === 'blocked' || lastErrorOf(observation) !== undefined;
  const advice =
    isFailing || (observation.kind === 'waiting' && observation.isManual)
      ? ''
      : `; if it is only slow, increase ${LIMIT_FIELDS[of]}`;
  const message = clip(`timed out after ${formatDuration(limit)}: ${describe(observation)}${advice}`);
  return { ...updated, phase: 'Failed', finishedAt: moment, reason: 'TimedOut', message };
}

/** A failover goes without what its source cannot give in time. */
function recordOptional(step: StepStatus, { observations, ages, limits, now }: Pass): StepStatus {
  const observation = observations.get(step.id);
  if (observation === undefined) return step;
  const finishedAt = toRfc3339(now);
  const updated = observe(step, observation, finishedAt);
  if (updated.phase === 'Succeeded') return { ...updated, finishedAt };
  const limit = millis(Math.min(SOURCE_STEP_LIMIT, limits?.step ?? SOURCE_STEP_LIMIT));
  if (updated.phase === 'Running' && (ages?.get(step.id) ?? 0) < limit) return updated;
  const late = updated.phase === 'Running' ? `not done within ${formatDuration(limit)}: ` : '';
  return {
    ...updated,
    phase: 'Skipped',
    finishedAt,
    reason: 'Omitted',
    message: clip(late + describe(observation)),
  };
}

const lastErrorOf = (observation: Observation): string | undefined =>
  observation.kind === 'waiting' ? observation.lastError : undefined;

function describe(observation: Observation): string {
  const error = lastErrorOf(observation);
  return error === undefined
    ? observation.message
    : `${truncate(observation.message, MAX_MESSAGE / 4)}; the previous attempt failed: ${error}`;
}

/** Carries the error of a failed attempt through the waits of the next one, until that has a result. */
export function withLastError(observation: Observation, previous: Observation | undefined): Observation {
  const lastError = previous?.kind === 'blocked' ? previous.message : previous && lastErrorOf(previous);
  return observation.kind === 'waiting' && lastError !== undefined
    ? { ...observation, lastError }
    : observation;
}

export const hasTimedOut = (step: StepStatus): boolean => step.reason === 'TimedOut';

function observe(step: StepStatus, observation: Observation, moment: string): StepStatus {
  const message = clip(describe(observation));
  const tried = step.appliedAt === undefined ? { attempts: (step.attempts ?? 0) + 1 } : {};
  switch (observation.kind) {
    case 'done':
      return { ...step, ...tried, ...resultsOf(observation), message, phase: 'Succeeded' };
    case 'applied':
      return { ...step, ...tried, ...resultsOf(observation), message, appliedAt: moment };
    case 'blocked':
      return { ...step, ...tried, message };
    case 'waiting':
      return { ...(observation.isManual && { manualSince: moment }), ...step, message };
    case 'failed':
      break;
  }
  const { cause } = observation;
  return { ...step, ...tried, ...(cause !== undefined && { cause }), message, phase: 'Failed' };
}

/** Unlike the message, these are kept when later observations arrive. */
function resultsOf({ notes = [], token }: Extract<Observation, { kind: 'done' | 'applied' }>) {
  const kept = notes.length > MAX_NOTES ? firstLines(notes, MAX_NOTES - 1) : notes;
  return { ...(kept.length > 0 && { notes: kept.map(clip) }), ...(token !== undefined && { token }) };
}

const clip = (message: string): string => truncate(message, MAX_MESSAGE);

/** Skips the dependants of failed steps. Steps are not sorted by dependency, so it repeats until nothing changes. */
function skip(steps: Steps, now: Instant): Steps {
  const lost = steps.filter(isUnsuccessful);
  const next = steps.map((step): StepStatus => {
    const [cause] = step.phase === 'Pending' && !isInevitable(step) ? needsOf(step, lost) : [];
    if (cause === undefined) return step;
    const message = `not started: depends on ${cause.id}, which ${cause.phase === 'Failed' ? 'failed' : 'was skipped'}`;
    return { ...step, phase: 'Skipped', finishedAt: toRfc3339(now), reason: 'DependencyNotMet', message };
  });
  return next.every((step, index) => step === steps[index]) ? steps : skip(next, now);
}

function start(steps: Steps, { isHoldingNames = false }: Request, now: Instant): Steps {
  const unfinished = steps.filter((step) => step.phase !== 'Succeeded' && !isWaived(step));
  const open = unfinished.filter(isOpen);
  return steps.map((step) =>
    step.phase === 'Pending' &&
    !(isHoldingNames && step.kind === 'DNS') &&
    needsOf(step, isInevitable(step) ? open : unfinished).length === 0
      ? { ...step, phase: 'Running', startedAt: toRfc3339(now) }
      : step,
  );
}

const needsOf = (step: StepStatus, candidates: Steps): Steps => STEP_KINDS[step.kind].needs(step, candidates);

const isInevitable = ({ kind }: StepStatus): boolean => STEP_KINDS[kind].isInevitable === true;

/** Returns the steps that the controller may act on, given the published journal. */
export const runningSteps = (steps: Steps): Steps => steps.filter(({ phase }) => phase === 'Running');

/** How often an applied step is checked, in milliseconds. */
const POLL_INTERVAL = 500;
const MAX_BACKOFF = 10_000;

/** The delay between attempts doubles from 0.5s to 10s, to spare an overloaded or restarting cluster. */
export function backoffBefore({
  appliedAt,
  attempts = 0,
}: Pick<StepStatus, 'appliedAt' | 'attempts'>): Millis {
  const failures = appliedAt === undefined ? attempts : 0;
  return millis(Math.min(POLL_INTERVAL * 2 ** Math.max(0, failures - 1), MAX_BACKOFF));
}

export type Outcome =
  | { readonly kind: 'unfinished' }
  | { readonly kind: 'succeeded' }
  | { readonly kind: 'cancelled' }
  | { readonly kind: 'failed'; readonly message: string };

/** Whether the execution has ended, and how. */
export function outcomeOf(steps: Steps): Outcome {
  if (steps.some(isOpen)) return { kind: 'unfinished' };
  if (steps.some(isCancelled)) return { kind: 'cancelled' };
  const failed = steps.filter((step) => step.phase === 'Failed');
  if (failed.length === 0) return { kind: 'succeeded' };
  const skippedCount = steps.filter(
    (step) => step.phase === 'Skipped' && step.kind !== 'Report' && !isWaived(step),
  ).length;
  const failures = failed.map((step) => `${step.id} (${step.message ?? 'no message'})`);
  const message =
    `${failed.length} of ${steps.length} steps failed and ${skippedCount} were not started because of them: ` +
    firstFew(failures, 5, '; ');
  return { kind: 'failed', message };
}
