/** Where the executions of a scenario have brought its workload. */
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { type Placement } from '../../api/v1alpha1/placement.ts';
import { isMove } from './plan-kind.ts';
import { isServing } from './serving.ts';

export interface Move {
  readonly region: string;
  /** Whether all of it came up there; else what users ask for did. */
  readonly isWhole: boolean;
}

/**
 * By the last one that has brought it up somewhere; undefined when none has.
 * @param executions of one scenario name
 * @param scenarioUid one of another scenario of that name moved another workload
 * @param placement undefined when all were planned without epochs, by an earlier release
 */
export function lastMove(
  executions: readonly { readonly status: DRExecutionStatus }[],
  scenarioUid: string | undefined,
  placement: Placement | undefined,
): Move | undefined {
  if (placement !== undefined)
    return { region: placement.active.region, isWhole: placement.state === 'Whole' };
  const [last] = executions
    .map(({ status }) => status)
    .filter(({ phase }) => phase === 'Succeeded' || phase === 'Failed')
    .filter(({ plan }) => plan !== undefined && plan.scenarioUid === scenarioUid && isMove(plan))
    .filter(isServing)
    .toSorted((a, b) => (b.finishedAt ?? '').localeCompare(a.finishedAt ?? ''));
  return last?.plan === undefined
    ? undefined
    : { region: last.plan.recoveryRegion, isWhole: last.phase === 'Succeeded' };
}
