/**
 * Admits a new execution and freezes its plan; nothing is touched yet:
 *
 *   gather ─► admit ─► read the recovery point ─► plan ─► publish
 *
 * What takes longer than a pass goes on in the background. Until it is there the
 * execution is Pending, and each pass begins at the start. So does an automatic one
 * while something is in its way that may pass.
 */
import { mayPass, type Refusal, refuse } from '../../domain/execution/admit.ts';
import type { ExecutionPlan } from '../../domain/execution/plan-kind.ts';
import { reduce } from '../../domain/execution/reducer.ts';
import { inStoreOf } from '../../domain/protection/point-store.ts';
import { millis, seconds } from '../../domain/time.ts';
import { after, done, type Key, type Next } from '../../kube/reconciler.ts';
import { hasFinalizer } from '../fencing-finalizer.ts';
import { admission } from './admission.ts';
import { limitsOf, refusedStatus, startedStatus, type Waiting, waitingStatus } from './decide.ts';
import type { Cache, ExecutionDeps } from './deps.ts';
import { type Execution, gather } from './gather.ts';
import { type AdmissionWorld, gatherAdmission } from './gather-admission.ts';
import { hold } from './move/finalizers.ts';
import { readPoint, reasonOf, waitingToRead } from './open-point.ts';
import { type Planned, planExecution } from './plan-execution.ts';
import { publish } from './status.ts';
import { requestOf } from './unfinished.ts';

const AT_ONCE = after(millis(0));
const LATER = seconds(5);
/** To see whether the damage has passed, the whole point is read once more. */
const AFTER_DAMAGE = seconds(30);

type Answer = Planned | Waiting | Refusal;

export async function begin(key: Key, cache: Cache, deps: ExecutionDeps, signal: AbortSignal): Promise<Next> {
  const found = await gather(key, deps.objective, signal);
  if (found.kind !== 'new') return AT_ONCE;
  const { execution } = found;
  const world = await gatherAdmission(execution, deps, signal);
  const answer = patient(world, await planned(world, execution, cache, deps, signal).catch(explained));
  const now = deps.clock.now();
  switch (answer.kind) {
    case 'refused':
      return end(execution, answer, deps, signal);
    case 'waiting':
      await publish(execution, waitingStatus(execution, answer, now), deps, signal);
      return after(answer.again);
    case 'planned':
      break;
  }
  const { plan, stuck } = answer;
  const { approval, control } = execution.spec;
  // All is ready by then, so that nothing is waited for afterwards.
  if (approval === 'Required' && control?.approved !== true) {
    await publish(execution, waitingStatus(execution, approvalOf(execution, plan), now), deps, signal);
    return after(LATER);
  }
  const held = deps.turns?.toBegin(key, world.facts);
  if (held !== undefined) {
    await publish(execution, waitingStatus(execution, held, now), deps, signal);
    return after(held.again);
  }
  deps.assertLeading();
  if (plan.move?.planned === true && !hasFinalizer(execution.object)) {
    await hold(execution, deps.objective, signal);
    return AT_ONCE;
  }
  // The plan and the intent of the first step in one write.
  const unobserved = {
    observations: new Map(),
    ages: new Map(),
    limits: limitsOf(plan),
    request: requestOf(plan, control),
    now,
  };
  const steps = reduce(answer.steps, unobserved);
  await publish(execution, startedStatus(execution, plan, steps, now, stuck), deps, signal);
  return AT_ONCE;
}

/** Nothing has been touched, and nothing will be. */
export async function end(
  execution: Execution,
  refusal: Refusal,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  await publish(execution, refusedStatus(execution, refusal, deps.clock.now()), deps, signal);
  return done;
}

/** @throws what `explained` knows, and KubeError */
async function planned(
  world: AdmissionWorld,
  execution: Execution,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Answer> {
  if (execution.spec.control?.cancelled === true)
    return refuse('Cancelled', 'it was cancelled before it began, and nothing was touched');
  const admitted = await admission(world, execution, cache, deps, signal);
  if (admitted.kind !== 'admitted') return admitted;
  const held = deps.turns?.toPrepare(execution, world.facts);
  if (held !== undefined) return held;
  const { spec, point } = admitted;
  const store = deps.storePlace(inStoreOf(spec, point.store));
  const source = { engine: deps.engine(inStoreOf(spec, store)), store };
  const reading = await readPoint(point, source, cache, deps, signal);
  return reading.kind === 'reading'
    ? waitingToRead(reading.problem, point.name)
    : planExecution(world, admitted, reading.value, store);
}

const approvalOf = (
  { namespace, name }: Execution,
  { recoveryPoint, recoveryRegion, move }: ExecutionPlan,
): Waiting => ({
  kind: 'waiting',
  reason: 'WaitsForApproval',
  message: `waits for approval to ${move?.planned ? 'move to' : `restore ${recoveryPoint} in`} ${recoveryRegion}: kubectl dr approve ${name} -n ${namespace}`,
  again: LATER,
});

/** What a store, or what is in it, has to do with it. @throws anything else */
function explained(error: unknown): Waiting | Refusal {
  const reason = error instanceof Error ? reasonOf(error) : undefined;
  if (!(error instanceof Error) || reason === undefined) throw error;
  const { message } = error;
  return reason === 'StoreUnavailable'
    ? { kind: 'waiting', reason, message, again: LATER }
    : refuse(reason, message);
}

/** For an execution that nobody asked for, what may pass is waited for. */
function patient({ facts }: AdmissionWorld, answer: Answer): Answer {
  if (answer.kind !== 'refused' || !mayPass(facts, answer)) return answer;
  const { rule: reason, message } = answer;
  const again = reason === 'RecoveryPointDamaged' ? AFTER_DAMAGE : LATER;
  return { kind: 'waiting', reason, message, again };
}
