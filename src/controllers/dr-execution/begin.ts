/**
 * Admits a new execution and freezes its plan, without changing anything in a region:
 *
 *   gather ─► admit ─► read the recovery point ─► plan ─► publish
 *
 * Reads that outlast a pass continue in the background. Until they finish, the execution stays Pending and every
 * pass starts over. An automatic execution also stays Pending while it is blocked by a transient condition.
 */
import { isTransientRefusal, type Refusal, refuse } from '../../domain/execution/admit.ts';
import type { ExecutionPlan } from '../../domain/execution/plan-kind.ts';
import { reduce } from '../../domain/execution/reducer.ts';
import { inStoreOf } from '../../domain/protection/point-store.ts';
import { millis, seconds } from '../../domain/time.ts';
import { after, done, type Key, type Next } from '../../kube/reconciler.ts';
import { hasFinalizer } from '../fencing-finalizer.ts';
import { decideAdmission } from './admission.ts';
import { limitsOf, refusedStatus, startedStatus, type Waiting, waitingStatus } from './decide.ts';
import type { Cache, ExecutionDeps } from './deps.ts';
import { type Execution, gather } from './gather.ts';
import { type AdmissionWorld, gatherAdmission } from './gather-admission.ts';
import { addMoveFinalizers } from './move/finalizers.ts';
import { readPoint, reasonOf, waitingToRead } from './open-point.ts';
import { type Planned, planExecution } from './plan-execution.ts';
import { requestOf } from './running-status.ts';
import { publish } from './status.ts';

const REQUEUE_NOW = after(millis(0));
const RETRY_INTERVAL = seconds(5);
/** This interval is long because each retry reads the whole recovery point again. */
const DAMAGED_RETRY_INTERVAL = seconds(30);

type Decision = Planned | Waiting | Refusal;

export async function beginExecution(
  key: Key,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const found = await gather(key, deps.objective, signal);
  if (found.kind !== 'new') return REQUEUE_NOW;
  const { execution } = found;
  const world = await gatherAdmission(execution, deps, signal);
  const decision = waitIfTransient(
    world,
    await admitAndPlan(world, execution, cache, deps, signal).catch(classifyError),
  );
  const now = deps.clock.now();
  switch (decision.kind) {
    case 'refused':
      return refuseExecution(execution, decision, deps, signal);
    case 'waiting':
      await publish(execution, waitingStatus(execution, decision, now), deps, signal);
      return after(decision.retryAfter);
    case 'planned':
      break;
  }
  const { plan, stuck } = decision;
  const { approval, control } = execution.spec;
  // Approval is requested last, so that the execution can start as soon as it is approved.
  if (approval === 'Required' && control?.approved !== true) {
    await publish(execution, waitingStatus(execution, waitForApproval(execution, plan), now), deps, signal);
    return after(RETRY_INTERVAL);
  }
  const queued = deps.turns?.requestStart(key, world.facts);
  if (queued !== undefined) {
    await publish(execution, waitingStatus(execution, queued, now), deps, signal);
    return after(queued.retryAfter);
  }
  deps.assertLeading();
  if (plan.move?.planned === true && !hasFinalizer(execution.object)) {
    await addMoveFinalizers(execution, deps.objective, signal);
    return REQUEUE_NOW;
  }
  // Publish the plan and mark the first step Running in a single write.
  const unobserved = {
    observations: new Map(),
    ages: new Map(),
    limits: limitsOf(plan),
    request: requestOf(plan, control),
    now,
  };
  const steps = reduce(decision.steps, unobserved);
  await publish(execution, startedStatus(execution, plan, steps, now, stuck), deps, signal);
  return REQUEUE_NOW;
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
async function admitAndPlan(
  world: AdmissionWorld,
  execution: Execution,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Decision> {
  if (execution.spec.control?.cancelled === true)
    return refuse('Cancelled', 'the execution was cancelled before it started; nothing was changed');
  const admitted = await decideAdmission(world, execution, cache, deps, signal);
  if (admitted.kind !== 'admitted') return admitted;
  const queued = deps.turns?.requestPreparation(execution, world.facts);
  if (queued !== undefined) return queued;
  const { spec, point } = admitted;
  const store = deps.storePlace(inStoreOf(spec, point.store));
  const source = { engine: deps.engine(inStoreOf(spec, store)), store };
  const reading = await readPoint(point, source, cache, deps, signal);
  return reading.kind === 'reading'
    ? waitingToRead(reading.problem, point.name)
    : planExecution(world, admitted, reading.value, store);
}

const waitForApproval = (
  { namespace, name }: Execution,
  { recoveryPoint, recoveryRegion, move }: ExecutionPlan,
): Waiting => ({
  kind: 'waiting',
  reason: 'WaitsForApproval',
  message: `waiting for approval to ${move?.planned ? 'move to' : `restore ${recoveryPoint} in`} ${recoveryRegion}: kubectl dr approve ${name} -n ${namespace}`,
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

/** An automatic execution waits for a transient condition to clear instead of being refused. */
function waitIfTransient({ facts }: AdmissionWorld, decision: Decision): Decision {
  if (decision.kind !== 'refused' || !isTransientRefusal(facts, decision)) return decision;
  const { rule: reason, message } = decision;
  const retryAfter = reason === 'RecoveryPointDamaged' ? DAMAGED_RETRY_INTERVAL : RETRY_INTERVAL;
  return { kind: 'waiting', reason, message, retryAfter };
}
