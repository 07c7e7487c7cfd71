/**
 * Reconciles one DRExecution from creation to completion, one pass at a time. The journal is `status.steps`.
 * A pass acts only on steps that the published journal marks as Running. It publishes their results together
 * with the steps that start next:
 *
 *   gather (journal as published) ─► act (its running steps) ─► reduce ─► publish
 *        ▲                                                                  │
 *        └──────────── at once when steps start, else after a moment ◄──────┘
 *
 * A slow step keeps running across passes, and is marked Running until its run has ended.
 * If the process is killed at any point, its successor finds every step that may have had an effect marked
 * Running, and runs it again.
 */

import { isDeepStrictEqual } from 'node:util';
import { drExecutionStatus, type StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { between, millis, seconds, type Tick } from '../../domain/base/time.ts';
import { drTestId } from '../../domain/data/transforms/test-namespaces.ts';
import { isAutomatic, refuse } from '../../domain/executions/admission/admit.ts';
import { mergeFindings, pvcDataStates } from '../../domain/executions/findings.ts';
import { restoresPvcData } from '../../domain/executions/pvc-restore.ts';
import { objectsOfUnit } from '../../domain/objects/point-format/point.ts';
import {
  isDeferrable,
  MAX_DEFERRAL,
  plannedMovePoll,
  WATCHED_POLL_INTERVAL,
} from '../../domain/records/journal/pacing.ts';
import { hasTrait } from '../../domain/records/journal/plan-kind.ts';
import { runningSteps } from '../../domain/records/journal/reducer.ts';
import type { Principal } from '../../system/kube/cluster.ts';
import {
  after,
  done,
  type Key,
  keyText,
  type Next,
  type Reconcile,
} from '../../system/kube/controller/reconciler.ts';
import { isKubeError } from '../../system/kube/errors.ts';
import { createSlots } from '../../system/runtime/slots.ts';
import type { IsForeign } from '../shard.ts';
import { beginExecution, keepPending, refuseExecution } from './admission/begin.ts';
import { checkJournal } from './admission/missed-moves.ts';
import { awaitedDependency, createDrTestSlots } from './admission/wait-for-turn.ts';
import { awaitCapture } from './await-capture.ts';
import { ageOf, type Cache, emptyCache, resetAttempts, stopBackgroundWork } from './cache.ts';
import { abandonedStatus, isOver, nextStatus, type Observed } from './decide.ts';
import { type ControllerDeps, depsFor, type ExecutionDeps } from './deps.ts';
import { type Execution, gather, type RunningWorld, regionFacts, scenarioOf, type World } from './gather.ts';
import { awaitsReport } from './group/group-status.ts';
import { checkMembership } from './group/members.ts';
import { runGroup } from './group/run-group.ts';
import { expireInspection, offerInspection } from './inspection.ts';
import { runningKind } from './kinds/kinds.ts';
import { removeMoveFinalizer } from './move/finalizers.ts';
import { openIfPrompt } from './open-point.ts';
import { isWatched } from './running/act.ts';
import { endHolds, type HoldsAtEnd } from './running/end-holds.ts';
import { type Journal, runSteps } from './running/run-steps.ts';
import { isPaused } from './running/running-status.ts';
import { publish } from './status.ts';
import type { Pass } from './steps/step.ts';

const REQUEUE_NOW = after(millis(0));
const REQUEUE_SOON = after(millis(500));
const REQUEUE_LATER = after(seconds(5));

export function drExecutionReconciler(
  deps: ControllerDeps & { readonly isForeign?: IsForeign | undefined },
): Reconcile {
  const caches = new Map<string, Cache>();
  const cacheOf = (key: Key): Cache => caches.getOrInsertComputed(keyText(key), emptyCache);
  const forget = async (key: Key): Promise<void> => {
    const cache = caches.get(keyText(key));
    if (cache !== undefined) await stopBackgroundWork(cache);
    caches.delete(keyText(key));
    deps.hooks.forget(key);
    deps.inspection?.downloads.withdraw(keyText(key));
    deps.workloadThrottle.leave(keyText(key));
    testSlots.end(keyText(key));
  };
  const admissions = createSlots();
  const testSlots = createDrTestSlots();
  return async (key, signal) => {
    if (await deps.isForeign?.(key, signal)) {
      await forget(key);
      return done;
    }
    const readScenario: typeof scenarioOf = async (...request) =>
      (cacheOf(key).scenario = await scenarioOf(...request));
    // A journal that is stale because a user has just changed the spec cannot be published, so no step starts from it.
    const world = await gather(key, deps.cachedObjective, signal, readScenario);
    switch (world.kind) {
      case 'gone':
        await forget(key);
        return done;
      case 'ended':
        await forget(key);
        if (world.owesEvidence) deps.evidence.add(keyText(key));
        if (world.expiresFrom !== undefined) return expireInspection(key, world.expiresFrom, deps, signal);
        if (world.held !== undefined && awaitsReport(world.held, deps.clock.now())) return REQUEUE_SOON;
        return world.held === undefined || (await removeMoveFinalizer(world.held, deps.objective, signal))
          ? done
          : REQUEUE_SOON;
      case 'invalid':
        return refuseInvalid(world, deps, signal);
      case 'new': {
        // An execution with the same name may have been deleted since the last pass.
        await cacheOf(key).run.runs.abort();
        cacheOf(key).run.deferred = undefined;
        const { namespace, spec } = world.execution;
        const principal = principalOf(world.execution);
        cacheOf(key).principal = principal;
        const confined = depsFor(principal, deps);
        if (spec.kind === 'Capture') return awaitCapture(world.execution, confined, signal);
        if (spec.inspect !== undefined)
          return offerInspection(world.execution, spec.inspect, confined, signal);
        if (spec.group !== undefined)
          return runGroup(world.execution, spec.group, cacheOf(key), deps, confined, signal);
        const foreign = await checkMembership(world.execution, confined, signal);
        if (foreign !== undefined) return refuseExecution(world.execution, foreign, confined, signal);
        const waiting = awaitedDependency(world.execution, confined) ?? testSlots.take(world.execution);
        if (waiting !== undefined)
          return keepPending(world.execution, waiting, deps.clock.now(), confined, signal);
        // Serialise admission per scenario, or two new executions would each see that no other is running.
        return admissions.run({ key: `${namespace}/${spec.scenario}`, limit: 1 }, signal, () =>
          beginExecution(world.execution, cacheOf(key), confined, signal),
        );
      }
      case 'running':
        testSlots.take(world.execution);
        break;
    }
    const cache = cacheOf(key);
    cache.principal ??= principalOf(world.execution);
    resumeUnpublished(world.execution, cache);
    const steps = cache.run.deferred?.steps ?? world.steps;
    return advance({ ...world, steps }, cache, depsFor(cache.principal, deps), signal);
  };
}

/** After a conflict with an edit, the steps that had ended do not run again. Another journal supersedes their results. */
function resumeUnpublished({ status }: Execution, cache: Cache): void {
  const { unpublished } = cache.run;
  cache.run.unpublished = undefined;
  if (unpublished === undefined || !isDeepStrictEqual(status, unpublished.base)) return;
  cache.run.deferred = unpublished.deferred;
  cache.run.runs.putBack(unpublished.observations);
}

const principalOf = ({ namespace, spec, object }: Execution): Principal => ({
  namespace,
  name: spec.scenario,
  // The volumes of a PVC restore are labelled like those of a test, to keep them apart from the pre-filled ones.
  execution: {
    drTestId:
      spec.kind === 'Test' || restoresPvcData(spec)
        ? drTestId(spec.partOf?.uid ?? object.metadata.uid ?? '')
        : undefined,
  },
});

/** Refuses an invalid object. The API server rejects new ones, so it was stored under an older schema. */
function refuseInvalid(
  { object, message }: Extract<World, { kind: 'invalid' }>,
  deps: ControllerDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { name, namespace = '', generation = 0 } = object.metadata;
  const status = drExecutionStatus.parse({});
  const spec = { scenario: name, kind: 'Failover' as const, recoveryPoint: 'latest', reason: '' };
  const execution: Execution = { object, namespace, name, generation, spec, status };
  const refusal = refuse('InvalidExecution', message);
  return refuseExecution(execution, refusal, depsFor(principalOf(execution), deps), signal);
}

/** Runs one pass over a running execution. */
async function advance(
  world: RunningWorld,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { execution, plan, scenario } = world;
  const scenarioKey = `${execution.namespace}/${execution.spec.scenario}`;
  if (scenario.kind === 'abandoned') {
    await cache.run.runs.abort();
    await publish(execution, abandonedStatus(world, scenario, deps.clock.now()), deps, signal);
    return done;
  }
  if (scenario.kind === 'unknown') {
    const fields = { scenario: scenarioKey, execution: execution.name };
    deps.log.warn(fields, 'waiting for the scenario to report status.acceptedSpec');
    return REQUEUE_LATER;
  }
  if (isAutomatic(execution.object))
    deps.workloadThrottle.join(keyText(execution), {
      region: plan.recoveryRegion,
      priority: deps.region?.order().get(scenarioKey)?.priority ?? scenario.spec.priority ?? 0,
    });
  const acting = { ...world, acceptedSpec: scenario.spec };
  if (deps.mayMissMoves && cache.run.isJournalCurrent !== true) {
    const journal = await checkJournal(acting, deps, signal);
    if (typeof journal !== 'string') {
      await cache.run.runs.abort();
      const unadmitted = { ...execution, status: { ...execution.status, conditions: [] } };
      return refuseExecution(unadmitted, journal, deps, signal);
    }
    cache.run.isJournalCurrent = journal === 'current';
  }
  const { control = {} } = execution.spec;
  const retries = Math.max(control.retry ?? 0, execution.status.retries ?? 0);
  const isRetry = retries > (execution.status.retries ?? 0);
  const journal = await runSteps({ world: acting, cache, deps }, isRetry, signal);
  const { steps, observations, replanned } = journal;
  const unpublished = { base: execution.status, deferred: cache.run.deferred, observations };
  const now = deps.clock.now();
  if (defer(acting, journal, cache, deps.clock.tick()))
    return nextPass(world, steps, cache, deps.clock.tick());
  if (isRetry) for (const step of steps) if (step.phase === 'Pending') resetAttempts(cache, step);
  if (isRetry) cache.run.ending?.memory.clear();
  const isDue = isOver(steps) && !isPaused(control);
  const { isJoining = false, ...held } = isDue
    ? await endHolds({ world: { ...acting, steps }, cache, deps }, signal)
    : {};
  const findings = isJoining ? mergeFindings([journal.findings, held]) : journal.findings;
  const isAtEnd = isDue && !isJoining;
  const observed = isAtEnd
    ? await conclude({ world: acting, cache, deps }, { ...journal, held }, signal)
    : { isJoining };
  const status = {
    ...nextStatus(world, steps, cache.point.opened?.manifest, now, observed),
    ...(!isAtEnd && findings && { findings }),
    ...(replanned && { plan: replanned.plan }),
    ...(retries === 0 ? {} : { retries }),
  };
  await publish(execution, status, deps, signal).catch((error: unknown) => {
    if (isKubeError(error, 'Conflict')) cache.run.unpublished = unpublished;
    throw error;
  });
  if (isJoining) return REQUEUE_SOON;
  return isAtEnd ? done : nextPass(world, steps, cache, deps.clock.tick());
}

/** Lets the kind of execution finish, and completes the input of the report. */
async function conclude(
  pass: Pass,
  { steps, findings = {}, held: { notes: lifted = [], ...loss } }: Journal & { readonly held: HoldsAtEnd },
  signal: AbortSignal,
): Promise<Observed> {
  const { world, cache, deps } = pass;
  const [{ plan }, { isRehearsal }] = [world, deps];
  // After a restart, an execution can end without another step that needs the point.
  if (cache.point.read.underWay === undefined) await openIfPrompt(pass, signal);
  // Read the verdict again: a source that failed just before the execution started has been marked Failed by now.
  const source = await regionFacts(plan.sourceRegion, deps.objective, signal);
  const concluded = await runningKind(world).conclude?.({ ...pass, world: { ...world, steps } }, signal);
  const { notes = [], network = [] } = findings;
  const dataNotes = [...new Set([...notes, ...lifted]), ...(concluded?.warnings ?? [])];
  const claims = pvcDataStates(findings);
  return { notes: concluded?.notes ?? [], dataNotes, claims, network, source, isRehearsal, ...loss };
}

/** Keeps the journal in memory if its changes can wait for a later write. @returns false if it must be published */
function defer(
  { execution, plan, steps: before }: RunningWorld,
  { steps, findings }: Journal,
  cache: Cache,
  now: Tick,
): boolean {
  const since = cache.run.deferred?.since ?? now;
  const objectsOf = (unit: string) => cache.point.opened && objectsOfUnit(cache.point.opened.manifest, unit);
  const canWait =
    between(since, now) < MAX_DEFERRAL &&
    execution.status.observedGeneration === execution.generation &&
    // Hooks would run again.
    plan.hooks === undefined &&
    isDeferrable(before, steps, objectsOf) &&
    !isDeepStrictEqual(steps, execution.status.steps);
  cache.run.deferred = canWait ? { steps, findings, since } : undefined;
  return canWait;
}

function nextPass(
  { steps: before, plan }: RunningWorld,
  steps: readonly StepStatus[],
  cache: Cache,
  now: Tick,
): Next {
  const wasRunning = new Set(runningSteps(before).map(({ id }) => id));
  const running = runningSteps(steps);
  if (running.some(({ id }) => !wasRunning.has(id))) return REQUEUE_NOW;
  const isAllWatched = running.length > 0 && running.every((step) => isWatched(step, cache));
  const untilPublished =
    cache.run.deferred === undefined ? Infinity : MAX_DEFERRAL - between(cache.run.deferred.since, now);
  if (isAllWatched) return after(millis(Math.min(WATCHED_POLL_INTERVAL, Math.ceil(untilPublished))));
  const youngest = millis(Math.min(...running.map(({ id }) => ageOf(cache, id, now))));
  return hasTrait(plan, 'stopsSourceFirst') ? after(plannedMovePoll(youngest)) : REQUEUE_SOON;
}
