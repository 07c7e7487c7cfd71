/** Summarises the placement and fence state that earlier moves have left for a new one. Pure. */

import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { AttemptedPlacement, Placement, Reversed, Side } from '../../../api/v1alpha1/placement.ts';
import { nextEpoch } from '../../../domain/executions/fencing/epochs.ts';
import { type Executed, placementAfter } from '../../../domain/executions/fencing/placement.ts';
import { attemptedAfter, unfencedSides } from '../../../domain/executions/fencing/unfenced-regions.ts';
import { reversalOf } from '../../../domain/records/scenario/reverse-replication.ts';

export interface MoveHistory {
  /** The epoch of the new move. */
  readonly epoch: number;
  readonly placement?: Placement | undefined;
  readonly attempted?: AttemptedPlacement | undefined;
  readonly fences?: readonly FenceStatus[];
  readonly reversed?: Reversed | undefined;
  /** Every region in which an earlier move may have left the application running. */
  readonly unfenced?: readonly Side[];
}

export function moveHistoryOf(
  status: DRScenarioStatus,
  others: readonly Executed[],
  scenarioUid: string | undefined,
): MoveHistory {
  const { acceptedSpec, gates = [] } = status;
  const placement = placementAfter(status.placement, others, scenarioUid);
  const reversed = acceptedSpec && reversalOf(acceptedSpec, status.placement);
  const attempted = attemptedAfter({ ...status, placement }, others, scenarioUid);
  return {
    unfenced: unfencedSides(placement, attempted),
    epoch: nextEpoch([
      { epoch: status.inheritedEpoch },
      placement,
      attempted,
      ...gates,
      ...others.map((other) => other.status.plan?.move),
    ]),
    placement,
    attempted,
    fences: gates,
    reversed,
  };
}
