/**
 * Runs the due steps of one reconcile pass concurrently and collects their observations. An error or timeout becomes
 * the observation of that step. The pass waits only briefly: a step that takes longer keeps running, and triggers the
 * pass that collects its observation.
 */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Findings } from '../../../api/v1alpha1/dr-execution-report.ts';
import { formatDuration, type Millis, millis, seconds, type Tick } from '../../../domain/base/time.ts';
import { MAX_CONCURRENT_UNITS } from '../../../domain/executions/concurrency.ts';
import { mergeFindings } from '../../../domain/executions/findings.ts';
import {
  batchTime,
  plannedMovePoll,
  SINGLE_STEP_WAIT,
  VERIFY_INTERVAL,
  WATCHED_POLL_INTERVAL,
} from '../../../domain/records/journal/pacing.ts';
import { backoffBefore, type Observation, runningSteps } from '../../../domain/records/journal/reducer.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { classifyFailure } from '../../../system/request-outcome.ts';
import { waitAtMost, withinDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { isPermanentError } from '../../background-read.ts';
import { ageOf, type Cache, endWatches, type StepState, stepState } from '../cache.ts';
import type { Pass, StepContext } from '../steps/step.ts';
import { STEPS } from '../steps/steps.ts';
import { createPassReader, type PassReader } from './pass-reader.ts';

/** The deadline for one run of a step. It must stay below RUN_DEADLINE, because some passes wait for a run to end. */
const EFFECT_DEADLINE = seconds(75);

/** Returns the steps whose backoff has elapsed, least recently tried first. Ties keep the order of `status.steps`. */
export function dueSteps(
  steps: readonly StepStatus[],
  cache: Cache,
  tick: Tick,
  isPlannedMove = false,
): readonly StepStatus[] {
  const triedAt = (step: StepStatus): number => stepState(cache, step).lastTried ?? Number.NEGATIVE_INFINITY;
  const pollOf = (step: StepStatus) =>
    isPlannedMove ? plannedMovePoll(ageOf(cache, step.id, tick)) : undefined;
  return steps
    .filter(
      (step) =>
        !cache.run.runs.has(step.id) && tick - triedAt(step) >= pauseBefore(step, cache, pollOf(step)),
    )
    .toSorted((a, b) => (triedAt(a) === triedAt(b) ? 0 : triedAt(a) - triedAt(b)));
}

function pauseBefore(step: StepStatus, cache: Cache, poll: Millis | undefined): Millis {
  if (stepState(cache, step).watches?.some(({ hasSettled }) => hasSettled()) === true) return millis(0);
  if (isWatched(step, cache)) return WATCHED_POLL_INTERVAL;
  if (step.kind === 'Verify' || step.kind === 'VerifyData') return VERIFY_INTERVAL;
  return poll !== undefined && (step.attempts ?? 0) <= 1 ? poll : backoffBefore(step);
}

/** Whether watches will report when the objects of the step are ready. */
export const isWatched = (step: StepStatus, cache: Cache): boolean =>
  stepState(cache, step).watches?.every(({ isLive }) => isLive()) === true;

/**
 * Starts as many of `steps` as time and the concurrency limit allow. The others run first in the next pass.
 * @returns the observations of all runs that have ended, including those that earlier passes started
 * @throws only the signal's reason when it is aborted
 */
export async function act(
  steps: readonly StepStatus[],
  { world, cache, deps }: Pass,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Observation>> {
  const { runs } = cache.run;
  const queue = [...steps];
  // What these steps were still waiting for at their last check.
  const pending = steps.flatMap((step) =>
    step.appliedAt === undefined ? [] : (stepState(cache, step).unready ?? []),
  );
  const readers = new Map<Cluster, PassReader>();
  const readerFor = (target: Cluster) =>
    readers.getOrInsertComputed(target, () => createPassReader(target, pending));
  const batch = batchTime(world.steps.length);
  let isPassOver = false;
  const work = async (): Promise<void> => {
    for (let step = queue.shift(); step !== undefined; step = queue.shift()) {
      signal.throwIfAborted();
      const context = { step, world, readerFor, cache, deps };
      await runs.start(step.id, (runSignal) => run(context, runSignal), deps.lifetime);
      if (!isPassOver) continue;
      deps.executions.addAfter(keyText(world.execution), runs.active() === 0 ? millis(0) : batch);
      return;
    }
  };
  try {
    const length = Math.min(steps.length, MAX_CONCURRENT_UNITS - runs.active());
    const workers = Array.from({ length }, work);
    const isAlone = runningSteps(world.steps).length === 1;
    await waitAtMost(deps.clock, isAlone ? SINGLE_STEP_WAIT : batch, Promise.all(workers), signal);
  } finally {
    isPassOver = true;
  }
  const replanning = world.steps.filter(({ kind }) => STEPS[kind].replacesJournal);
  await runs.settle(replanning, signal);
  return runs.collect();
}

/** @throws only the signal's reason */
async function run(context: Omit<StepContext, 'age' | 'record'>, signal: AbortSignal): Promise<Observation> {
  const { step, cache, deps } = context;
  const state = stepState(cache, step);
  state.triedSince ??= deps.clock.tick();
  // A run that fails must not leave the step due at once.
  endWatches(state);
  const recorded: Findings[] = [];
  const record = (found: Findings): void => void recorded.push(found);
  const age = ageOf(cache, step.id, deps.clock.tick());
  const observation = await observe({ ...context, record, age }, signal);
  state.lastTried = deps.clock.tick();
  if (observation.kind === 'waiting' && observation.isProgressing === true && step.optional !== true)
    extendTimeout(step, state, deps.clock.tick());
  const findings = mergeFindings(recorded);
  return { ...observation, ...(findings && { findings }) };
}

/** A copy that fails again and again also makes progress each time, and must still time out. */
const ATTEMPTS_WITH_EXTENSION = 3;

/** Attempts that failed before they moved any data do not count, or a brief outage would end a long copy. */
function extendTimeout({ attempts = 0 }: StepStatus, state: StepState, now: Tick): void {
  state.progressedIn = (state.progressedIn ?? new Set<number>()).add(attempts);
  if (state.progressedIn.size <= ATTEMPTS_WITH_EXTENSION) state.triedSince = now;
}

async function observe(context: StepContext, signal: AbortSignal): Promise<Observation> {
  const { step, world, deps } = context;
  const isApplied = step.appliedAt !== undefined;
  const actions = STEPS[step.kind];
  const perform = isApplied ? (actions.observe ?? actions.act) : actions.act;
  try {
    return await withinDeadline(deps.clock, EFFECT_DEADLINE, signal, (bounded) => perform(context, bounded));
  } catch (error) {
    signal.throwIfAborted();
    if (isPermanentError(error)) return { kind: 'failed', message: error.message };
    const retryKind = isApplied ? 'waiting' : 'blocked';
    const failure = classifyFailure(error);
    const where = actions.where?.(world.plan) ?? world.plan.recoveryRegion;
    if (failure?.from === 'deadline') return { kind: retryKind, message: describeSlowStep(where) };
    // A refusal is retried too: an administrator can grant the permission while a failover waits.
    if (failure !== undefined) return { kind: retryKind, message: failure.error.message };
    const { namespace, name, spec } = world.execution;
    const fields = { scenario: `${namespace}/${spec.scenario}`, execution: name, step: step.id };
    deps.log.error({ ...fields, error: describeError(error) }, 'step failed with an unexpected error');
    return { kind: retryKind, message: `internal error, see the operator's log: ${describeError(error)}` };
  }
}

/** Work done before the deadline is kept, so the next attempt gets further. */
const describeSlowStep = (where: string): string =>
  `${where} did not complete the step within ${formatDuration(EFFECT_DEADLINE)}; retrying. Check why ${where} is slow`;
