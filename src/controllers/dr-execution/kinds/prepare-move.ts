/** The prepare step of a failover or a planned move. */
import { seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { placementAt } from '../../../domain/executions/fencing/epochs.ts';
import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { fencesSource } from '../../../domain/records/journal/rollback.ts';
import { readFence, writeFence } from '../../../recovery/fencing/fence.ts';
import { moverMismatch } from '../../../replication/volumes/mover/access.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { answerWithin } from '../../optional-read.ts';
import { discardedData } from '../../preflight/checks/dry-run.ts';
import { settleLeftRegion } from '../../settle-left-region.ts';
import { deployerNotes } from '../steps/deployers.ts';
import { detectConflicts } from '../steps/detect-conflicts.ts';
import type { RestoreContext } from '../steps/in-region.ts';
import { checkMovePreflight } from '../steps/move-preflight.ts';
import { recordOverwritten } from '../steps/record-overwritten.ts';

export async function prepareMove(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { plan, steps, execution, isDryRun } = context.world;
  if (isDryRun === true) return dryRun(context, signal);
  const isForced = execution.spec.skipPreflight === true || execution.spec.control?.skip !== undefined;
  const mayFence = fencesSource(steps) || steps.some(({ kind }) => kind === 'SelfFence');
  const stopsSource = hasTrait(plan, 'isUrgent') && plan.move?.continues !== true && mayFence;
  const stopsHealthySource = stopsSource && plan.sourceVerdict === 'Healthy';
  const mayWait = (stopsSource || hasTrait(plan, 'isOptional')) && !isForced;
  const mismatch = mayWait && (await moverMismatch(context.point.manifest, context.target, signal));
  if (mismatch) return { kind: 'failed', message: `nothing was changed: ${mismatch}` };
  const notes = await settleTarget(context, signal);
  const result = await detectConflicts(context, signal);
  if (result.kind !== 'done') return result;
  if (result.conflicts !== undefined && stopsHealthySource && !isForced)
    return {
      kind: 'failed',
      message: `${plan.sourceRegion} is Healthy and was not fenced. To fail over the other units anyway, use --skip-preflight. ${result.message}`,
    };
  // These checks can still refuse the move. They include the deployers, and need a region without conflicts.
  const isChecked = hasTrait(plan, 'isOptional') && result.conflicts === undefined;
  const obstacle = isChecked ? await checkMovePreflight(context, signal) : undefined;
  if (obstacle !== undefined) return obstacle;
  const deployers = plan.move === undefined || isChecked ? [] : await deployerNotes(context, signal);
  const overwritten = await recordOverwritten(context, result.conflicts, signal);
  const reloads = discardedData(context).map(({ object, message }) => `${object}: ${message}.`);
  if (reloads.length > 0) context.record({ notes: reloads, mayLackWrites: true });
  await markTarget(context, signal);
  return { ...result, notes: [...deployers, ...notes, ...overwritten, ...(result.notes ?? [])] };
}

/** Only the checks of the prepare step, for a group that admits connected scenarios together. */
async function dryRun(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  // Until the target is settled, the application's own leftovers look like conflicts.
  const isSettled = context.world.plan.move?.unsettledSince === undefined;
  const result: Observation = isSettled
    ? await detectConflicts(context, signal)
    : { kind: 'done', message: '' };
  if (result.kind !== 'done' || result.conflicts !== undefined) return result;
  return (await checkMovePreflight(context, signal)) ?? result;
}

/**
 * Takes over the application's leftovers in a target region that has returned but was never fenced, which happens if
 * the active region fails first.
 * @returns notes for the step
 */
async function settleTarget(
  { world, identity, target, deps }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { move } = world.plan;
  if (move?.unsettledSince === undefined || move.departure === undefined) return [];
  const leaving = {
    scenario: identity,
    spec: world.acceptedSpec,
    placement: {
      epoch: move.epoch - 1,
      startedAt: move.unsettledSince,
      departure: move.departure,
      closedAt: toRfc3339(deps.clock.now()),
    },
    left: move.to,
    place: { cluster: target, scenario: identity },
    active: undefined,
    isReleased: (label: string) => deps.isReleased(label, signal),
  };
  const divergence = await settleLeftRegion(leaving, deps, signal);
  return divergence === undefined
    ? []
    : [`unreplicated changes in ${target.name} are recorded in the store: ${divergence.file}`];
}

const MARK_TIMEOUT = seconds(2);

/**
 * Records a first failover in its target, as an open fence. The status and the store know it only under its scenario's
 * name, so another scenario of the application would miss it after a restore of etcd. Later moves have an `open` step.
 * A failure does not hold up the recovery. The fence reconciler writes the fence afterwards.
 */
async function markTarget(
  { world, identity, target, deps }: RestoreContext,
  signal: AbortSignal,
): Promise<void> {
  const { execution } = world;
  const { move } = world.plan;
  if (move === undefined || move.planned === true || move.returns === true) return;
  const place = { cluster: target, scenario: identity };
  const moving = { move, execution: execution.name, startedAt: execution.status.startedAt ?? '' };
  const answer = await answerWithin(deps.clock, MARK_TIMEOUT, signal, async (bounded) => {
    if ((await readFence(place, bounded)) === undefined)
      await writeFence(place, placementAt('over', moving), move.to, bounded);
  });
  if (answer.kind === 'failed')
    deps.log.warn(
      { scenario: keyText(identity), problem: answer.problem },
      `cannot record the failover in ${target.name} before it starts workloads`,
    );
}
