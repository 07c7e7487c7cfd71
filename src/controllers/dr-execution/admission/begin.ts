/**
 * Admits a new execution and freezes its plan, without changing anything in a region:
 *
 *   gather ─► admit ─► read the recovery point ─► plan ─► publish
 *
 * Reads that outlast a pass continue in the background. Until they finish, the execution stays Pending and every
 * pass starts over. An automatic execution also stays Pending while it is blocked by a transient condition.
 */

import { withConditions } from '../../../domain/base/conditions.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  parseDuration,
  seconds,
} from '../../../domain/base/time.ts';
import { inStoreOf } from '../../../domain/data/points/point-data.ts';
import {
  isAutomatic,
  isTransientRefusal,
  type Refusal,
  refuse,
} from '../../../domain/executions/admission/admit.ts';
import {
  availablePoints,
  newerDataWarnings,
  type StoreFacts,
} from '../../../domain/executions/admission/available-points.ts';
import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import { reduce } from '../../../domain/records/journal/reducer.ts';
import { fencesSource } from '../../../domain/records/journal/rollback.ts';
import { PointDamagedError } from '../../../replication/engine.ts';
import { after, done, type Next } from '../../../system/kube/controller/reconciler.ts';
import { EXECUTIONS } from '../../../system/kube/resource-types.ts';
import { StoreError } from '../../../system/store/store.ts';
import { storeSpecKey } from '../../../system/store/stores.ts';
import { RELEASE_SERIES } from '../../../system/version.ts';
import { readInBackground } from '../../background-read.ts';
import { hasFinalizer, setFinalizer } from '../../resources.ts';
import { type AdmissionState, type Cache, endAdmission } from '../cache.ts';
import { refusedStatus, startedStatus, type Waiting } from '../decide.ts';
import type { ExecutionDeps } from '../deps.ts';
import { type Execution, gather, scenarioIdentity } from '../gather.ts';
import type { Planned } from '../kinds/kind.ts';
import { addScenarioFinalizer } from '../move/finalizers.ts';
import { readPoint, reasonOf, waitingFor, waitingToRead } from '../open-point.ts';
import { condition, requestOf } from '../running/running-status.ts';
import { publish } from '../status.ts';
import { regionalCopyWarnings, withRegionalCopy } from '../store-or-region.ts';
import { decideAdmission, referToOtherPoint } from './admission.ts';
import { checkStore } from './check-store.ts';
import { checkNotRunBefore, runsOnlyOnce } from './earlier-run.ts';
import { type AdmissionPass, type AdmissionWorld, gatherAdmission } from './gather-admission.ts';
import { waitForMissedMove } from './missed-moves.ts';
import { type Admitted, planExecution } from './plan-execution.ts';

const REQUEUE_NOW = after(millis(0));
const RETRY_INTERVAL = seconds(5);
/** This interval is long because each retry reads the whole recovery point again. */
const DAMAGED_RETRY_INTERVAL = seconds(30);

type Decision = Planned | Waiting | Refusal;

/** @param known the execution as it was before the admission lock was acquired */
export async function beginExecution(
  known: Execution,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  // An automatic failover is admitted on facts that this process has written. A user, in contrast, may have changed
  // the scenario a moment before creating the execution.
  const objective = isAutomatic(known.object) ? deps.cachedObjective : deps.objective;
  const key = { namespace: known.namespace, name: known.name };
  const found = await gather(key, objective, signal);
  if (found.kind !== 'new') return REQUEUE_NOW;
  const { execution } = found;
  const world = await gatherAdmission(execution, { ...deps, objective }, signal);
  const pass = { world, execution, cache, deps };
  const createdAt = fromRfc3339(execution.object.metadata.creationTimestamp) ?? world.facts.now;
  const age = elapsed(createdAt, world.facts.now);
  const decision = await decideStart(pass, age, signal);
  const now = deps.clock.now();
  const wait = (waiting: Waiting): Promise<Next> => keepPending(execution, waiting, now, deps, signal);
  if (decision.kind === 'refused') return refuseExecution(execution, decision, deps, signal);
  if (decision.kind === 'waiting') return wait(decision);
  const { stuck } = decision;
  const plan = { ...decision.plan, series: RELEASE_SERIES };
  const { approval, control } = execution.spec;
  // Approval is requested last, so that the execution can start as soon as it is approved.
  if (approval === 'Required' && control?.approved !== true) {
    const action = `${plan.move?.planned ? 'move to' : `restore ${plan.recoveryPoint} in`} ${plan.recoveryRegion}`;
    return wait(waitForApproval(execution, action));
  }
  const queued = deps.turns.requestStart(key, world.facts);
  if (queued !== undefined) return wait(queued);
  if (plan.move !== undefined && !hasFinalizer(execution.object)) {
    await addScenarioFinalizer(execution, objective, signal);
    if (fencesSource(decision.steps)) {
      await setFinalizer(deps.objective, EXECUTIONS, execution.object, true, signal);
      return REQUEUE_NOW;
    }
  }
  const missed = deps.mayMissMoves ? await waitForMissedMove(plan, pass, signal) : undefined;
  if (missed !== undefined) return wait(missed);
  cache.run.isJournalCurrent = true;
  // Publish the plan and mark the first step Running in a single write.
  const steps = reduce(decision.steps, { observations: new Map(), request: requestOf(plan, control), now });
  await publish(execution, startedStatus(execution, plan, steps, now, stuck), deps, signal);
  endAdmission(cache);
  return REQUEUE_NOW;
}

/** Admits and plans, without publishing. @param age how long the execution has waited. @throws KubeError */
export async function decideStart(pass: AdmissionPass, age: Millis, signal: AbortSignal): Promise<Decision> {
  return waitIfTransient(pass.world, age, await admitAndPlan(pass, signal).catch(classifyError));
}

export const CANCELLED_BEFORE_START = refuse(
  'Cancelled',
  'the execution was cancelled before it started; nothing was changed',
);

/** Publishes why the execution has not started, and schedules the next check. */
export async function keepPending(
  execution: Execution,
  waiting: Waiting,
  now: Instant,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { reason, message, waitsFor, retryAfter } = waiting;
  const admitted = condition('Admitted', 'Unknown', reason, message);
  const conditions = withConditions(execution.status.conditions ?? [], [admitted], execution.generation, now);
  const status = { phase: 'Pending' as const, message, conditions, ...(waitsFor && { waitsFor }) };
  await publish(execution, status, deps, signal);
  return after(retryAfter);
}

/** Ends the execution as Refused. It has changed nothing. */
export async function refuseExecution(
  execution: Execution,
  refusal: Refusal,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  await publish(execution, refusedStatus(execution, refusal, deps.clock.now()), deps, signal);
  return done;
}

/** @throws KubeError, and the errors that `classifyError` handles */
async function admitAndPlan(pass: AdmissionPass, signal: AbortSignal): Promise<Decision> {
  const { world, execution, cache, deps } = pass;
  if (execution.spec.control?.cancelled === true) return CANCELLED_BEFORE_START;

  const store = await checkStore(pass, signal);
  if (store === undefined) return waitingFor(undefined, 'checking the store for newer recovery points');
  for (;;) {
    const known = { ...pass, world: withPoints(world, store, [...cache.admission.damaged.keys()]) };
    const admitted = await decideAdmission(known, signal);
    if (admitted.kind === 'refused' && cache.admission.damaged.size > 0)
      return afterDamage(admitted, cache.admission);
    if (admitted.kind !== 'admitted') return admitted;
    if (store.locked !== undefined && mayFallBack(execution))
      throw new StoreError(
        'StoreMisconfigured',
        `${store.locked}. To restore older data instead, fail over with --point ${admitted.point.name}`,
      );
    try {
      const decision = await readAndPlan(admitted, store, known, signal);
      return withWarnings(decision, newerDataWarnings(world.facts, store, admitted.point.name));
    } catch (error) {
      if (!(error instanceof PointDamagedError) || !mayFallBack(execution)) throw error;
      deps.log.warn({ execution: execution.name, point: admitted.point.name }, error.message);
      cache.admission.damaged.set(admitted.point.name, error.message);
    }
  }
}

/** A user who names a point wants that one. */
const mayFallBack = ({ spec }: Execution): boolean =>
  hasTrait(spec, 'mayUseOlderPoint') && spec.recoveryPoint === 'latest';

function withWarnings(decision: Decision, warnings: readonly string[]): Decision {
  if (decision.kind !== 'planned' || warnings.length === 0) return decision;
  const { plan } = decision;
  return { ...decision, plan: { ...plan, storeWarnings: [...(plan.storeWarnings ?? []), ...warnings] } };
}

function withPoints(world: AdmissionWorld, store: StoreFacts, damaged: readonly string[]): AdmissionWorld {
  const { facts } = world;
  const scenario = facts.scenario && { ...facts.scenario, points: availablePoints(facts, store), damaged };
  return { ...world, facts: { ...facts, scenario } };
}

/** Names the damage as the cause. The next attempt reads those points again, because they may have been repaired. */
function afterDamage(refusal: Refusal, state: AdmissionState): Refusal {
  const { damaged } = state;
  state.damaged = new Map();
  if (refusal.rule !== 'NoVerifiedRecoveryPoint' && refusal.rule !== 'MaxDataLoss') return refusal;
  const alternative =
    refusal.rule === 'MaxDataLoss' ? refusal.message : 'no other verified recovery point is intact';
  state.blockingDamage = `${firstFew([...damaged.values()], 2, '; ')}; ${alternative}`;
  return refuse('RecoveryPointDamaged', state.blockingDamage);
}

/** @throws the errors that `classifyError` handles */
async function readAndPlan(
  admitted: Admitted,
  { problem: storeProblem, inRegion }: StoreFacts,
  pass: AdmissionPass,
  signal: AbortSignal,
): Promise<Decision> {
  const { world, execution, cache, deps } = pass;
  const queued = deps.turns.requestPreparation(execution, world.facts);
  if (queued !== undefined) return queued;
  const { spec, point } = admitted;
  const store = deps.storePlace(inStoreOf(spec, point.store));
  const inStore = inStoreOf(spec, store);
  const use = {
    scenario: scenarioIdentity(execution, world),
    region: spec.recovery.region,
    digest: point.digest,
    // An unfinished failover has already taken some of the volumes.
    mustBeComplete:
      mayFallBack(execution) && world.facts.scenario?.unfinished?.plan.pointDigest !== point.digest,
    storeProblem,
  };
  const points = hasTrait(execution.spec, 'mayUseRegionalCopy')
    ? withRegionalCopy(inStore, use, deps)
    : deps.points(inStore);
  const reading = await readPoint(point, { points, store }, pass, signal);
  if (reading.kind === 'reading') {
    const waiting = waitingToRead(reading.problem, point.name);
    const { blockingDamage: message } = cache.admission;
    return message === undefined || waiting.reason === 'StoreUnavailable'
      ? waiting
      : { ...waiting, reason: 'RecoveryPointDamaged', message };
  }
  cache.admission.blockingDamage = undefined;
  // With a healthy source, a Failover that was left in Git does more harm than waiting for the store.
  const isUrgent =
    hasTrait(execution.spec, 'isUrgent') &&
    (world.facts.source.verdict !== 'Healthy' || execution.spec.skipPreflight === true);
  const isStoreDown = storeProblem !== undefined && (reading.value.storeProblem ?? inRegion) !== undefined;
  if (runsOnlyOnce(world.facts) && !(isUrgent && isStoreDown)) {
    const what = `the earlier reports of ${execution.spec.scenario}`;
    const read = (readSignal: AbortSignal) => checkNotRunBefore(execution, deps.store(inStore), readSignal);
    const request = { id: storeSpecKey(store), what, read };
    const earlier = await readInBackground(cache.admission.earlierRun, request, deps, signal);
    if (earlier.kind === 'reading') return waitingFor(earlier.problem, `reading ${what}`);
    if (earlier.value !== undefined) return earlier.value;
  }
  const pullSecret = deps.probePullSecret?.name;
  const guard = { image: deps.probeImage, ...(pullSecret !== undefined && { pullSecret }) };
  // The point may have been read long before the execution was approved, under other rules.
  const opened = { ...reading.value, access: points.access };
  const planned = planExecution(world, admitted, opened, store, guard);
  if (planned.kind === 'planned' || planned.rule !== 'ObjectUnknown')
    return withWarnings(planned, regionalCopyWarnings(opened, use.region));
  return (await referToOtherPoint(opened, spec, pass, signal)) ?? planned;
}

export const waitForApproval = ({ namespace, name }: Execution, action: string): Waiting => ({
  kind: 'waiting',
  reason: 'WaitsForApproval',
  message: `waiting for approval to ${action}: kubectl dr approve ${name} -n ${namespace}`,
  retryAfter: RETRY_INTERVAL,
});

/** Converts a store or recovery point error into a wait or a refusal. @throws any other error */
function classifyError(error: unknown): Waiting | Refusal {
  const reason = error instanceof Error ? reasonOf(error) : undefined;
  if (!(error instanceof Error) || reason === undefined) throw error;
  const { message } = error;
  return reason === 'StoreUnavailable'
    ? { kind: 'waiting', reason, message, retryAfter: RETRY_INTERVAL }
    : refuse(reason, message);
}

/**
 * An automatic execution waits for a transient condition to clear instead of being refused. A planned move waits for
 * the operator's own work, but only for `failover.stepTimeout`, so that it does not start when nobody expects it.
 */
function waitIfTransient({ facts }: AdmissionWorld, age: Millis, decision: Decision): Decision {
  if (decision.kind !== 'refused') return decision;
  const timeout = parseDuration(facts.scenario?.acceptedSpec?.failover.stepTimeout) ?? 0;
  const { rule: reason, message } = decision;
  if (decision.isTemporary === true && age < timeout)
    return { kind: 'waiting', reason, message: `waiting: ${message}`, retryAfter: seconds(1) };
  if (!isTransientRefusal(facts, decision)) return decision;
  const retryAfter = reason === 'RecoveryPointDamaged' ? DAMAGED_RETRY_INTERVAL : RETRY_INTERVAL;
  return { kind: 'waiting', reason, message, retryAfter };
}
