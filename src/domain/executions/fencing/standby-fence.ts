/** The placement that keeps the recovery region fenced before any move, for `spec.gitOps.fenceStandby`. Pure. */

import { isDeepStrictEqual } from 'node:util';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_EARLIER_REGIONS, type Placement } from '../../../api/v1alpha1/placement.ts';
import { formatDuration, minutes } from '../../base/time.ts';
import { isProvided } from '../../records/scenario/facts.ts';
import { selectsAll } from '../../records/scenario/selection.ts';
import { sidesOf } from './epochs.ts';
import { membersOf, sideOf, withNewMembers } from './pod-membership.ts';
import type { FencingState } from './state.ts';
import { unfencedSides } from './unfenced-regions.ts';

/** Whether the application runs in its source region, and the recovery region is not fenced for its current namespaces. */
export function needsStandbyFence(spec: DRScenarioSpec, placement: Placement | undefined): boolean {
  if (spec.gitOps?.fenceStandby !== true) return false;
  if (placement === undefined) return true;
  const { state, active, left, standby } = placement;
  if (state !== 'Whole' || active.region !== spec.source.region) return false;
  if (left?.region !== spec.recovery.region) return true;
  return standby === true && !isDeepStrictEqual(left.namespaces, sidesOf(spec)[1].namespaces);
}

/** How long the fence waits for the preflight checks to find the recovery region's own add-on. */
export const MAX_PREFLIGHT_WAIT = minutes(10);

export function pendingStandbyFence(status: DRScenarioStatus): FencingState | undefined {
  const { acceptedSpec: spec, placement, ownership } = status;
  if (!spec || ownership || isProvided({ status }) || !needsStandbyFence(spec, placement)) return undefined;
  return {
    kind: 'StandbyPending',
    message: `${spec.recovery.region} is not fenced yet, so do not deploy the application there (split-brain risk). The fence needs a recovery point and both regions, and waits ${formatDuration(MAX_PREFLIGHT_WAIT)} at most for the preflight checks: see the Replicated and Feasible conditions`,
  };
}

/** @param objects the objects of the newest recovery point */
export function standbyPlacement(
  spec: DRScenarioSpec,
  before: Placement | undefined,
  objects: readonly { readonly key: string }[],
  { epoch, startedAt }: Pick<Placement, 'epoch' | 'startedAt'>,
): Placement {
  const [source, recovery] = sidesOf(spec);
  const { namespaces } = source;
  const isWhole = selectsAll(spec.resources);
  const active = sideOf(source.region, namespaces, isWhole ? undefined : membersOf(objects, namespaces));
  const standby = sideOf(recovery.region, recovery.namespaces, isWhole ? undefined : []);
  const earlier = unfencedSides(before, undefined)
    .filter(({ region }) => region !== source.region && region !== recovery.region)
    .slice(-MAX_EARLIER_REGIONS);
  return {
    epoch,
    state: 'Whole',
    startedAt,
    standby: true,
    active,
    left: withNewMembers(standby, active, objects),
    ...(earlier.length > 0 && { earlier }),
  };
}
