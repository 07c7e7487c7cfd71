/**
 * Runs the steps of one reconcile pass concurrently and collects their observations. An error or timeout becomes
 * the observation of that step and never hides the results of the others. No further step is started once the
 * pass has used its time budget. The remaining steps run first in the next pass.
 */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { MAX_CONCURRENT_UNITS } from '../../domain/execution/concurrency.ts';
import { backoffBefore, type Observation } from '../../domain/execution/reducer.ts';
import { subjectOf } from '../../domain/execution/step-kinds.ts';
import { InvalidRulesError } from '../../domain/graph/user-rules/compiled.ts';
import { between, formatDuration, seconds, type Tick } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../kube/deadline.ts';
import { KubeError } from '../../kube/errors.ts';
import { describeError } from '../../kube/log.ts';
import { ScenarioTooLargeError } from '../../memory/size-limits.ts';
import { PointDamagedError } from '../../replication/engine.ts';
import { InvalidTransformsError } from '../../replication/points/transformed-point.ts';
import { StoreError } from '../../store/store.ts';
import { ReadTimeoutError } from '../background-read.ts';
import { ageOf, type Cache, type ExecutionDeps, recordAttempt } from './deps.ts';
import type { ActWorld } from './gather.ts';
import { createPassReader, type PassReader } from './pass-reader.ts';
import type { StepContext } from './steps/step.ts';
import { STEPS } from './steps/steps.ts';

/** No further step is started after this much of the pass has elapsed. */
const PASS_BUDGET = seconds(3);
/**
 * The deadline for one step in one pass. Together with PASS_BUDGET and the reads and writes of the pass, it must
 * stay below RUN_DEADLINE, because an aborted pass loses all of its observations.
 */
const EFFECT_DEADLINE = seconds(75);

/** Returns the steps whose backoff has elapsed, least recently tried first. Ties keep the order of `status.steps`. */
export function dueSteps(steps: readonly StepStatus[], cache: Cache, tick: Tick): readonly StepStatus[] {
  const triedAt = ({ id }: StepStatus): number => cache.lastTried.get(id) ?? Number.NEGATIVE_INFINITY;
  return steps
    .filter((step) => tick - triedAt(step) >= backoffBefore(step))
    .toSorted((a, b) => (triedAt(a) === triedAt(b) ? 0 : triedAt(a) - triedAt(b)));
}

/** @throws only what `assertLeading` throws, or the signal's reason when it is aborted */
export async function act(
  steps: readonly StepStatus[],
  world: ActWorld,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Observation>> {
  const observations = new Map<string, Observation>();
  const startedAt = deps.clock.tick();
  const queue = [...steps];
  const readers = new Map<Cluster, PassReader>();
  const readerFor = (target: Cluster): PassReader => {
    const reader = readers.get(target) ?? createPassReader(target, pendingObjectKeys(steps, cache));
    readers.set(target, reader);
    return reader;
  };
  const work = async (): Promise<void> => {
    for (let step = queue.shift(); step !== undefined; step = queue.shift()) {
      if (between(startedAt, deps.clock.tick()) > PASS_BUDGET) return;
      signal.throwIfAborted();
      deps.assertLeading();
      recordAttempt(cache, step.id, deps.clock.tick());
      const age = ageOf(cache, step.id, deps.clock.tick());
      const observation = await observe({ step, world, readerFor, cache, deps, age }, signal);
      cache.lastTried.set(step.id, deps.clock.tick());
      if (extendsTimeout(step, observation)) cache.triedSince.set(step.id, deps.clock.tick());
      observations.set(step.id, observation);
    }
  };
  // Wait for every worker even if one throws, so that no step outlives the pass that started it.
  const ended = await Promise.allSettled(Array.from({ length: MAX_CONCURRENT_UNITS }, work));
  for (const end of ended) if (end.status === 'rejected') throw end.reason;
  return observations;
}

/** A restore that fails again and again also makes progress each time, and must still time out. */
const ATTEMPTS_WITH_EXTENSION = 3;

const extendsTimeout = ({ attempts = 0 }: StepStatus, observation: Observation): boolean =>
  observation.kind === 'waiting' && observation.isProgressing === true && attempts < ATTEMPTS_WITH_EXTENSION;

/** Returns the keys of the objects that these steps were still waiting for at their last check. */
const pendingObjectKeys = (steps: readonly StepStatus[], { unready }: Cache): readonly string[] =>
  steps.flatMap((step) => (step.appliedAt === undefined ? [] : (unready.get(subjectOf(step)) ?? [])));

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
    if (error instanceof DeadlineExceededError)
      return { kind: retryKind, message: describeSlowStep(actions.where(world.plan)) };
    if (error instanceof KubeError || error instanceof StoreError)
      return { kind: retryKind, message: error.message };
    const { namespace, name, spec } = world.execution;
    const fields = { scenario: `${namespace}/${spec.scenario}`, execution: name, step: step.id };
    deps.log.error({ ...fields, error: describeError(error) }, 'step failed with an unexpected error');
    return { kind: retryKind, message: `internal error, see the operator's log: ${describeError(error)}` };
  }
}

/** Work done before the deadline is kept, so the next attempt gets further. */
const describeSlowStep = (where: string): string =>
  `${where} did not complete the step within ${formatDuration(EFFECT_DEADLINE)}; retrying. Check why ${where} is slow`;

const isPermanentError = (error: unknown): error is Error =>
  error instanceof PointDamagedError ||
  error instanceof ReadTimeoutError ||
  error instanceof ScenarioTooLargeError ||
  error instanceof InvalidRulesError ||
  error instanceof InvalidTransformsError;
