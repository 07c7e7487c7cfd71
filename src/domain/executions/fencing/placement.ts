/** Computes where an application runs, from its ended executions or an administrator's decision. Pure. */

import { definedFields } from '../../../api/fields.ts';
import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  type AttemptedPlacement,
  type Departure,
  MAX_REMEMBERED_MOVES,
  type Placement,
} from '../../../api/v1alpha1/placement.ts';
import { hasEnded } from '../../records/journal/ended.ts';
import type { ExecutionPlan } from '../../records/journal/plan-kind.ts';
import { hasBegun, hasSucceeded, returnsToSource, sourceStop } from '../../records/journal/rollback.ts';
import { rolledBackWrites } from '../../records/journal/rollback-writes.ts';
import { isServing } from '../../records/journal/serving.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import { oriented, reversalOf } from '../../records/scenario/reverse-replication.ts';
import { selectsAll } from '../../records/scenario/selection.ts';
import { isOpenIn, placementAt } from './epochs.ts';

export interface Executed {
  readonly name: string;
  readonly spec: Pick<DRExecutionSpec, 'leaveOut'>;
  readonly status: DRExecutionStatus;
}

/** Returns the first placement with the highest epoch. */
export const newestOf = (placements: readonly (Placement | undefined)[]): Placement | undefined =>
  placements.filter((placement) => placement !== undefined).toSorted((a, b) => b.epoch - a.epoch)[0];

/** Since when the application has been in the region, according to the first of `moves` that brought it there. */
export function arrivalIn(
  region: string,
  moves: readonly (AttemptedPlacement | undefined)[],
): Pick<Placement, 'arrivedAt'> {
  const move = moves.find((one) => one?.active.region === region);
  return move === undefined ? {} : { arrivedAt: move.arrivedAt ?? move.startedAt };
}

/** @param known the placement in the scenario's status, which outlives executions */
export function placementAfter(
  known: Placement | undefined,
  executions: readonly Executed[],
  scenarioUid: string | undefined,
): Placement | undefined {
  const own = executions.filter(({ status }) => status.plan?.scenarioUid === scenarioUid);
  return newestOf([known, ...own.map(placementBy)]);
}

/** Returns undefined while the execution runs, or if it neither moved nor fenced the application. */
export function placementBy(execution: Executed): Placement | undefined {
  const { plan, steps = [], phase } = execution.status;
  const reached = intendedPlacement(execution);
  if (plan?.move === undefined || reached === undefined || !hasEnded(execution)) return undefined;
  const { move } = plan;
  const direction = move.reversed === undefined ? {} : { reversed: move.reversed };
  if (returnsToSource(plan, steps)) {
    if (!hasBegun(steps, 'Close')) return undefined;
    const { startedAt } = reached;
    const { left, ...back } = placementAt('back', { move, execution: execution.name, startedAt });
    const hasRun = move.returns === true || hasBegun(steps, 'Open');
    const there = hasRun ? { left, ...(move.departure && { departure: move.departure }) } : {};
    const writes = rolledBackWrites(steps);
    const kept = writes && { rolledBackWrites: writes };
    return { ...back, state: 'Whole', settled: true, ...there, ...kept, ...direction };
  }
  if (move.planned === true || phase === 'Succeeded') return reached;
  if (!isServing(execution.status)) return undefined;
  // A source that has neither failed nor been fenced still serves the parts that were not recovered.
  const { left, ...partial } = reached;
  const isLeft =
    sourceStop(steps) !== undefined ||
    (plan.sourceVerdict === 'Failed' &&
      steps.every((step) => step.kind !== 'DNS' || step.phase === 'Succeeded'));
  return { ...partial, state: 'Partial', ...(isLeft ? { left } : {}), ...direction };
}

/** Returns the placement that a move was meant to reach. */
export function intendedPlacement(execution: Executed): Placement | undefined {
  const { plan, startedAt } = execution.status;
  if (plan?.move === undefined || startedAt === undefined) return undefined;
  const over = placementAt('over', { move: plan.move, execution: execution.name, startedAt });
  return { ...over, state: 'Whole', departure: departureOf(execution, plan) };
}

function departureOf({ spec, status: { steps = [], report } }: Executed, plan: ExecutionPlan): Departure {
  const { recoveryPoint, store, transforms, exclude, excludeKinds } = plan;
  const missing = steps.filter(({ kind, phase }) => kind === 'Restore' && phase !== 'Succeeded');
  const isPlanned = plan.move?.planned === true;
  const hasCapture = !isPlanned && hasSucceeded(steps, 'Capture');
  // For example, Pods ran behind the fence after the final capture.
  const isLossUnknown =
    report?.lossless === false && report.achievedRpoMillis === undefined && !report.emptyVolumes;
  return {
    recoveryPoint,
    leaveOut: [...(spec.leaveOut ?? []), ...missing.map(subjectOf)],
    // A failover restores an older copy in place of a damaged one, and does not wait for a replicator.
    ...((isPlanned ? !isLossUnknown : hasCapture && report?.lossless === true) && { lossless: true }),
    ...(hasCapture && { failoverCapture: true }),
    ...definedFields({ store, transforms, exclude, excludeKinds }),
  };
}

/**
 * Applies an administrator's `<region>@<epoch>` to the newest move. Returns undefined if the epoch is outdated or the
 * region is not part of that move.
 * @param known the placements from the status, the fences and all executions, whatever their result
 */
export function requestedPlacement(
  request: string | undefined,
  known: readonly (Placement | undefined)[],
  spec: DRScenarioSpec,
): Placement | undefined {
  const [, region = '', digits] = /^(.+)@(\d{1,9})$/.exec(request?.trim() ?? '') ?? [];
  const epoch = Number(digits ?? 0);
  const last = newestOf(known.filter((placement) => placement?.left !== undefined));
  if (last?.left === undefined || epoch <= (newestOf(known)?.epoch ?? 0)) return undefined;
  const { execution: _by, closedAt: _at, standby: _standby, reversed, ...rest } = last;
  const { dnsOutdated: _dns, unconfirmed: _unconfirmed, ...kept } = rest;
  const direction = reversed?.away === region ? { reversed } : {};
  if (isOpenIn(last, region)) return { ...kept, epoch, state: 'Whole', ...direction };
  if (last.left.region !== region) return undefined;
  // A first move lists only the workloads that arrived. The reversal has shown whether the others are the application's.
  const isAllOwn = reversalOf(spec, last) !== undefined && selectsAll(oriented(spec, last).resources);
  const { members: _members, tooMany: _tooMany, ...whole } = last.active;
  return {
    epoch,
    state: 'Whole',
    startedAt: last.startedAt,
    active: last.left,
    left: isAllOwn ? whole : last.active,
    ...(last.earlier && { earlier: last.earlier }),
    ...direction,
  };
}
/** Merges lists of execution names, keeping the newest. The later lists decide the order. */
export function mergedMoves(lists: readonly (readonly string[] | undefined)[]): string[] | undefined {
  const newestFirst = new Set(lists.flatMap((names) => names ?? []).toReversed());
  return newestFirst.size === 0 ? undefined : [...newestFirst].slice(0, MAX_REMEMBERED_MOVES).toReversed();
}
