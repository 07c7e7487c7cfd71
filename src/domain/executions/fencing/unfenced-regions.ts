/** Tracks the regions in which the application may still be running, whatever became of the execution. Pure. */

import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { AttemptedPlacement, Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { uniqueBy } from '../../base/alike.ts';
import { hasBegun } from '../../records/journal/rollback.ts';
import { placementEpoch } from './epochs.ts';
import { type Executed, intendedPlacement, newestOf } from './placement.ts';

/** Returns the target of the newest failover that started workloads, unless a later placement has replaced it. */
export function attemptedAfter(
  { attemptedPlacement: known, placement }: Pick<DRScenarioStatus, 'attemptedPlacement' | 'placement'>,
  executions: readonly Executed[],
  scenarioUid: string | undefined,
): AttemptedPlacement | undefined {
  const attempts = executions
    .filter(
      ({ status: { plan, steps = [] } }) =>
        plan?.scenarioUid === scenarioUid && plan?.move?.planned !== true && hasBegun(steps, 'Restore'),
    )
    .map(intendedPlacement);
  const newest = newestOf([known && asPlacement(known), ...attempts]);
  // A partial placement without a previous region has not recorded its source, which still runs.
  const isSamePartial =
    placement?.epoch === newest?.epoch && placement?.state === 'Partial' && placement.left === undefined;
  if (newest === undefined || (newest.epoch <= (placement?.epoch ?? 0) && !isSamePartial)) return undefined;
  const { state: _state, departure: _departure, ...attempted } = newest;
  return known?.epoch === attempted.epoch && known.fromStore === true ? known : attempted;
}

export const asPlacement = ({ fromStore: _fromStore, ...attempted }: AttemptedPlacement): Placement => ({
  ...attempted,
  state: 'Whole',
});

/** The target of an interrupted move, if its fence shows that the move was clearing it or had withdrawn from it. */
export function abandonedTarget(status: DRScenarioStatus): Record<'region' | 'warning', string> | undefined {
  const { attemptedPlacement: move, gates = [] } = status;
  if (move?.left === undefined) return undefined;
  const { region } = move.active;
  const fence = gates.find((seen) => seen.region === region && seen.state !== 'Open');
  if (fence?.epoch !== placementEpoch('before', move) && fence?.epoch !== placementEpoch('back', move))
    return undefined;
  return {
    region,
    warning: `The current data is in ${move.left.region}: the move to ${region} did not complete, and may have removed the PVCs in ${region}`,
  };
}

/** Lists every side that a move has started or left and that was not fenced afterwards. */
export function unfencedSides(
  placement: Placement | undefined,
  attempted: AttemptedPlacement | undefined,
): readonly Side[] {
  const sides = [
    ...(placement?.earlier ?? []),
    placement?.closedAt === undefined ? placement?.left : undefined,
    placement?.active,
    attempted?.left,
    attempted?.active,
  ].filter((side) => side !== undefined);
  return uniqueBy(sides, ({ region }) => region);
}

/** Drops the regions that an administrator has retired. */
export function withoutRetired(placement: Placement, retired: readonly string[] = []): Placement {
  const remaining = withoutEarlier(placement, retired);
  if (!retired.includes(placement.left?.region ?? '')) return remaining;
  const { left: _left, departure: _departure, closedAt: _at, unconfirmed: _asks, ...alone } = remaining;
  return alone;
}

export function withoutEarlier(placement: Placement, regions: readonly string[]): Placement {
  const { earlier = [], ...rest } = placement;
  const remaining = earlier.filter(({ region }) => !regions.includes(region));
  return remaining.length === 0 ? rest : { ...rest, earlier: remaining };
}
