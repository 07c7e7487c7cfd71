/**
 * Reconciles one DRExecution from creation to completion, one pass at a time. The journal is `status.steps`.
 * A pass acts only on steps that the published journal marks as Running. It publishes their results together
 * with the steps that start next:
 *
 *   gather (journal as published) ─► act (its running steps) ─► reduce ─► publish
 *        ▲                                                                  │
 *        └──────────── at once when steps start, else after a moment ◄──────┘
 *
 * If the process is killed at any point, its successor finds every step that may have had an effect marked
 * Running, and runs it again.
 */

import { drExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { refuse } from '../../domain/execution/admit.ts';
import { reduce, runningSteps } from '../../domain/execution/reducer.ts';
import { STEP_KINDS } from '../../domain/execution/step-kinds.ts';
import { millis, seconds } from '../../domain/time.ts';
import { after, done, type Key, keyText, type Next, type Reconcile } from '../../kube/reconciler.ts';
import { cancelRead } from '../background-read.ts';
import { act, dueSteps } from './act.ts';
import { beginExecution, refuseExecution } from './begin.ts';
import { abandonedStatus, isOver, limitsOf, nextStatus, waitingStatus } from './decide.ts';
import { ageOf, type Cache, type ExecutionDeps, emptyCache, resetAttempts } from './deps.ts';
import { createDrTestSlots } from './dr-test-slots.ts';
import { drTestWarnings } from './dr-test-warnings.ts';
import { exclusively } from './exclusively.ts';
import { handOverFields } from './field-ownership.ts';
import { type Execution, gather, type RunningWorld, regionFacts, type World } from './gather.ts';
import { removeMoveFinalizer } from './move/finalizers.ts';
import { failIfTargetLost } from './move/target-lost.ts';
import { isPaused, requestOf } from './running-status.ts';
import { readOnChange } from './scenario-of.ts';
import { publish } from './status.ts';

const REQUEUE_NOW = after(millis(0));
const REQUEUE_SOON = after(millis(500));
const REQUEUE_LATER = after(seconds(5));

export function drExecutionReconciler(deps: ExecutionDeps): Reconcile {
  const caches = new Map<string, Cache>();
  const cacheOf = (key: Key): Cache => {
    const cache = caches.get(keyText(key)) ?? emptyCache();
    caches.set(keyText(key), cache);
    return cache;
  };
  const forget = (key: Key): void => {
    const cache = caches.get(keyText(key));
    if (cache !== undefined)
      for (const read of [
        cache.read,
        cache.storedPoints,
        cache.earlierRun,
        cache.backup,
        cache.finalCapture,
        cache.departure,
      ])
        cancelRead(read);
    caches.delete(keyText(key));
    deps.hooks.forget(key);
    testSlots.end(keyText(key));
  };
  const withAdmissionLock = exclusively();
  const testSlots = createDrTestSlots();
  return async (key, signal) => {
    const readScenario = readOnChange(cacheOf(key), deps.watched?.scenarios() ?? []);
    const world = await gather(key, deps.objective, signal, readScenario);
    switch (world.kind) {
      case 'gone':
        forget(key);
        return done;
      case 'ended':
        forget(key);
        if (world.owesEvidence) deps.evidence.add(keyText(key));
        return world.held === undefined || (await removeMoveFinalizer(world.held, deps.objective, signal))
          ? done
          : REQUEUE_SOON;
      case 'invalid':
        return refuseInvalid(world, deps, signal);
      case 'new': {
        const { namespace, spec } = world.execution;
        const waiting = testSlots.take(world.execution);
        if (waiting !== undefined) {
          await publish(
            world.execution,
            waitingStatus(world.execution, waiting, deps.clock.now()),
            deps,
            signal,
          );
          return after(waiting.retryAfter);
        }
        // Serialise admission per scenario, or two new executions would each see that no other is running.
        return withAdmissionLock(`${namespace}/${spec.scenario}`, () =>
          beginExecution(key, cacheOf(key), deps, signal),
        );
      }
      case 'running':
        testSlots.take(world.execution);
        break;
    }
    return advance(world, cacheOf(key), deps, signal);
  };
}

/** Refuses an invalid object. The API server rejects new ones, so it was stored under an older schema. */
function refuseInvalid(
  { object, message }: Extract<World, { kind: 'invalid' }>,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { name, namespace = '', generation = 0 } = object.metadata;
  const status = drExecutionStatus.parse({});
  const spec = { scenario: name, kind: 'Failover' as const, recoveryPoint: 'latest', reason: '' };
  const execution: Execution = { object, namespace, name, generation, spec, status };
  return refuseExecution(execution, refuse('InvalidExecution', message), deps, signal);
}

/** Runs one pass over a running execution. */
async function advance(
  world: RunningWorld,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { execution, plan, scenario } = world;
  if (scenario.kind === 'abandoned') {
    await publish(execution, abandonedStatus(world, scenario, deps.clock.now()), deps, signal);
    return done;
  }
  if (scenario.kind === 'unknown') {
    const fields = {
      scenario: `${execution.namespace}/${execution.spec.scenario}`,
      execution: execution.name,
    };
    deps.log.warn(fields, 'waiting for the scenario to report status.acceptedSpec');
    return REQUEUE_LATER;
  }
  const due = dueSteps(runningSteps(world.steps), cache, deps.clock.tick());
  const acting = { ...world, acceptedSpec: scenario.spec };
  const observations =
    (await failIfTargetLost(due, world, deps, signal)) ?? (await act(due, acting, cache, deps, signal));
  const now = deps.clock.now();
  const ages = new Map(world.steps.map(({ id }) => [id, ageOf(cache, id, deps.clock.tick())]));
  const { control = {} } = execution.spec;
  const retries = Math.max(control.retry ?? 0, execution.status.retries ?? 0);
  const isRetry = retries > (execution.status.retries ?? 0);
  const request = { ...requestOf(plan, control), isRetry };
  const copied = observations.get(STEP_KINDS.Capture.id);
  const replanned = copied?.kind === 'done' ? copied.replanned : undefined;
  const steps = reduce(replanned?.steps ?? world.steps, {
    observations,
    ages,
    limits: limitsOf(plan),
    request,
    now,
  });
  if (isRetry) for (const step of steps) if (step.phase === 'Pending') resetAttempts(cache, step);
  const isAtEnd = isOver(steps) && !isPaused(control);
  // Read the verdict again: a source that failed just before the execution started has been marked Failed by now.
  const source = isAtEnd ? await regionFacts(plan.sourceRegion, deps.objective, signal) : undefined;
  deps.assertLeading();
  const isHandedOver = isAtEnd && plan.drill === undefined;
  const ownershipWarnings = isHandedOver ? await handOverFields(acting, cache, deps, signal) : [];
  const findings = isAtEnd ? await drTestWarnings(acting, steps, cache, deps, signal) : [];
  const { claims, network } = cache;
  const observed = {
    dataNotes: [...cache.dataNotes, ...findings, ...ownershipWarnings],
    claims,
    network,
    source,
  };
  const status = {
    ...nextStatus(world, steps, cache.point?.manifest, now, observed),
    ...(replanned && { plan: replanned.plan }),
    ...(retries === 0 ? {} : { retries }),
  };
  await publish(execution, status, deps, signal);
  if (isAtEnd) return done;
  const running = new Set(world.steps.filter(({ phase }) => phase === 'Running').map(({ id }) => id));
  const started = steps.some(({ id, phase }) => phase === 'Running' && !running.has(id));
  return started ? REQUEUE_NOW : REQUEUE_SOON;
}
