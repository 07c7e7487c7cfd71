/** Finds the region to which the scenario's executions last moved the application. */
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { isMoveOf } from '../records/journal/plan-kind.ts';
import { isServing } from '../records/journal/serving.ts';

export interface Move {
  readonly region: string;
  /** Whether the whole application was recovered. Otherwise only the parts that serve traffic were. */
  readonly isWhole: boolean;
}

/**
 * Returns the last move that left the application serving, if any.
 * @param executions the executions with one scenario name
 * @param scenarioUid excludes executions of an earlier scenario with the same name
 * @param placement undefined if all executions were planned by a release without epochs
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
    .filter(({ plan }) => isMoveOf(scenarioUid, plan))
    .filter(isServing)
    .toSorted((a, b) => (b.finishedAt ?? '').localeCompare(a.finishedAt ?? ''));
  return last?.plan === undefined
    ? undefined
    : { region: last.plan.recoveryRegion, isWhole: last.phase === 'Succeeded' };
}
