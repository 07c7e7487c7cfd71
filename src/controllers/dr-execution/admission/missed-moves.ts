/**
 * Keeps an execution from repeating or undoing what happened without this objective cluster, which may have been
 * restored from a backup or cut off. It asks the store and the target's fence, and waits only briefly for either.
 */
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { seconds } from '../../../domain/base/time.ts';
import { inStoreOf } from '../../../domain/data/points/point-data.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { isFenceAfterMove, nextEpoch } from '../../../domain/executions/fencing/epochs.ts';
import { isAfterMove } from '../../../domain/executions/fencing/recorded-moves.ts';
import { type ExecutionPlan, hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import { readFence } from '../../../recovery/fencing/fence.ts';
import { readMoveRecord } from '../../../replication/points/move-records.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { unlessForbidden } from '../../../system/kube/requests.ts';
import { type Answer, answerWithin } from '../../optional-read.ts';
import type { Waiting } from '../decide.ts';
import type { ExecutionDeps } from '../deps.ts';
import { type ActWorld, scenarioIdentity } from '../gather.ts';
import { hasReportedRun } from './earlier-run.ts';
import type { AdmissionPass } from './gather-admission.ts';

const TIMEOUT = seconds(3);

/** @returns why a new execution has to wait until its scenario has read a later move */
export async function waitForMissedMove(
  plan: ExecutionPlan,
  { world: { facts, whereabouts }, execution, deps }: AdmissionPass,
  signal: AbortSignal,
): Promise<Waiting | undefined> {
  const { epoch = 0, placement, fences = [] } = whereabouts ?? {};
  const spec = facts.scenario?.acceptedSpec;
  if (spec === undefined || !hasTrait(plan, 'changesProduction')) return undefined;
  const scenario = scenarioIdentity(execution, plan);
  const writers = ['operator', 'recover'] as const;
  const [records, fence] = await Promise.all([
    answerWithin(deps.clock, TIMEOUT, signal, (bounded) =>
      Promise.all(writers.map((writer) => readMoveRecord(deps.store(spec), scenario, writer, bounded))),
    ),
    fenceInTarget(scenario, plan, deps, signal),
  ]);
  const seen = fences.find(({ region }) => region === plan.recoveryRegion);
  const isInFence =
    seen !== undefined &&
    fence.kind === 'answered' &&
    nextEpoch([fence.value]) > nextEpoch([placement, seen]);
  if (!isInFence && (records.kind === 'failed' || nextEpoch(records.value) <= epoch)) return undefined;
  const message = `waiting: ${isInFence ? `the fence in ${plan.recoveryRegion}` : 'the store'} records a later move of ${scenario.name}, which the operator is checking`;
  return { kind: 'waiting', reason: 'LastMoveUnsettled', message, retryAfter: seconds(1) };
}

/**
 * Checks a journal that this process did not start. Its steps would overwrite newer data if the execution has ended
 * since, or another one has replaced it.
 * @returns `unknown` if the check has to be repeated, because the target did not respond
 */
export async function checkJournal(
  { execution, plan, acceptedSpec }: ActWorld,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Refusal | 'current' | 'unknown'> {
  const scenario = scenarioIdentity(execution, plan);
  const { move } = plan;
  const hasEndedInStore = async (bounded: AbortSignal): Promise<boolean> => {
    if (move === undefined)
      return hasReportedRun(execution, deps.store(inStoreOf(acceptedSpec, plan.store)), bounded);
    const record = await readMoveRecord(deps.store(acceptedSpec), scenario, 'operator', bounded);
    return record !== undefined && isAfterMove(record, move.epoch);
  };
  const [stored, fence] = await Promise.all([
    answerWithin(deps.clock, TIMEOUT, signal, hasEndedInStore),
    move && fenceInTarget(scenario, plan, deps, signal),
  ]);
  const isInFence = move !== undefined && fence?.kind === 'answered' && isFenceAfterMove(fence.value, move);
  if (!isInFence && (stored.kind === 'failed' || !stored.value))
    return fence?.kind === 'failed' ? 'unknown' : 'current';
  return refuse(
    'AlreadyRun',
    `${isInFence ? `the fence in ${plan.recoveryRegion}` : 'the store'} shows that this execution has ended or was superseded, so it is not resumed. This happens after an etcd restore or antipode recover. See where the application runs: kubectl dr status ${scenario.name} -n ${scenario.namespace}`,
  );
}

async function fenceInTarget(
  scenario: ScenarioIdentity,
  { recoveryRegion }: ExecutionPlan,
  { clusters, clock }: ExecutionDeps,
  signal: AbortSignal,
): Promise<Answer<Placement | undefined>> {
  const access = clusters.region(recoveryRegion);
  if (access.kind === 'unavailable') return { kind: 'failed', problem: access.message };
  return answerWithin(clock, TIMEOUT, signal, (bounded) =>
    // Fencing is optional.
    unlessForbidden(readFence({ cluster: access.cluster, scenario }, bounded), undefined),
  );
}
