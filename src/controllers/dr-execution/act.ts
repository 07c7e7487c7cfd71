/**
 * Carries out the effects of one pass, several at a time, and collects what
 * they showed. An effect that fails or takes too long is an observation of its
 * own step and never hides what the others achieved. Stops starting effects when
 * the pass has taken long enough; the steps left over come first in the next one.
 */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { UNITS_AT_ONCE } from '../../domain/execution/concurrency.ts';
import { type Observation, pauseBefore } from '../../domain/execution/reducer.ts';
import { subjectOf } from '../../domain/execution/step-kinds.ts';
import { InvalidRulesError } from '../../domain/graph/user-rules/compiled.ts';
import { between, formatDuration, seconds, type Tick } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../kube/deadline.ts';
import { KubeError } from '../../kube/errors.ts';
import { describeError } from '../../kube/log.ts';
import { PointDamagedError } from '../../replication/engine.ts';
import { InvalidTransformsError } from '../../replication/points/transformed-point.ts';
import { StoreError } from '../../store/store.ts';
import { ReadTimeoutError } from '../background-read.ts';
import { ageOf, type Cache, type ExecutionDeps, noteTried } from './deps.ts';
import type { ActWorld } from './gather.ts';
import { type Look, lookAt } from './look.ts';
import type { StepContext } from './steps/step.ts';
import { STEPS } from './steps/steps.ts';

/** After this no further effect is started in the pass. */
const PASS_BUDGET = seconds(3);
/**
 * Of one effect. With the budget and what the pass reads and publishes it is less
 * than RUN_DEADLINE: a pass that is cut off loses what all its effects have shown.
 */
const EFFECT_DEADLINE = seconds(75);

/** Steps whose pause since the last try is over, the longest untried first; among equals the order of the journal, which is that of the point. */
export function dueSteps(steps: readonly StepStatus[], cache: Cache, tick: Tick): readonly StepStatus[] {
  const triedAt = ({ id }: StepStatus): number => cache.lastTried.get(id) ?? Number.NEGATIVE_INFINITY;
  return steps
    .filter((step) => tick - triedAt(step) >= pauseBefore(step))
    .toSorted((a, b) => (triedAt(a) === triedAt(b) ? 0 : triedAt(a) - triedAt(b)));
}

/** @throws what `assertLeading` throws, and the signal's reason when it is aborted; nothing else */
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
  const looks = new Map<Cluster, Look>();
  const look = (target: Cluster): Look => {
    const known = looks.get(target) ?? lookAt(target, lookedFor(steps, cache));
    looks.set(target, known);
    return known;
  };
  const work = async (): Promise<void> => {
    for (let step = queue.shift(); step !== undefined; step = queue.shift()) {
      if (between(startedAt, deps.clock.tick()) > PASS_BUDGET) return;
      signal.throwIfAborted();
      deps.assertLeading();
      noteTried(cache, step.id, deps.clock.tick());
      const age = ageOf(cache, step.id, deps.clock.tick());
      const observation = await observe({ step, world, look, cache, deps, age }, signal);
      cache.lastTried.set(step.id, deps.clock.tick());
      if (extendsTimeout(step, observation)) cache.triedSince.set(step.id, deps.clock.tick());
      observations.set(step.id, observation);
    }
  };
  // Waits for all even when one gives up: no effect may outlive the pass that started it.
  const ended = await Promise.allSettled(Array.from({ length: UNITS_AT_ONCE }, work));
  for (const end of ended) if (end.status === 'rejected') throw end.reason;
  return observations;
}

/** A restore that fails again and again also makes progress each time, and must still time out. */
const ATTEMPTS_WITH_EXTENSION = 3;

const extendsTimeout = ({ attempts = 0 }: StepStatus, observation: Observation): boolean =>
  observation.kind === 'waiting' && observation.isProgressing === true && attempts < ATTEMPTS_WITH_EXTENSION;

/** Keys of the objects that the steps of a pass wait for, as far as they were looked at before. */
const lookedFor = (steps: readonly StepStatus[], { unready }: Cache): readonly string[] =>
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
    if (isHopeless(error)) return { kind: 'failed', message: error.message };
    const again = isApplied ? 'waiting' : 'blocked';
    if (error instanceof DeadlineExceededError)
      return { kind: again, message: late(actions.where(world.plan)) };
    if (error instanceof KubeError || error instanceof StoreError)
      return { kind: again, message: error.message };
    const { namespace, name, spec } = world.execution;
    const fields = { scenario: `${namespace}/${spec.scenario}`, execution: name, step: step.id };
    deps.log.error({ ...fields, error: describeError(error) }, 'a step failed in a way that is not foreseen');
    return { kind: again, message: `internal error, see the operator's log: ${describeError(error)}` };
  }
}

/** What was done before the deadline stays, so that the next attempt gets further. */
const late = (where: string): string =>
  `${where} did not get it done within ${formatDuration(EFFECT_DEADLINE)}, and it is tried again: see what makes ${where} slow`;

const isHopeless = (error: unknown): error is Error =>
  error instanceof PointDamagedError ||
  error instanceof ReadTimeoutError ||
  error instanceof InvalidRulesError ||
  error instanceof InvalidTransformsError;
