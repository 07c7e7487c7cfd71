/**
 * Finds the region to which the scenario's executions last moved the application, and the cooldown after that move,
 * which stops alternating region failures from moving it back and forth. Pure.
 */

import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { fromRfc3339, type Instant, laterBy, parseDuration, toRfc3339 } from '../base/time.ts';
import { hasEnded } from '../records/journal/ended.ts';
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

export interface EndedMove {
  /** The name of the execution. */
  readonly name: string;
  readonly endedAt: Instant;
}

/**
 * Returns the move that ended last. Failed moves count, because they have also changed the other region.
 * @param executions the executions with one scenario name
 * @param scenarioUid excludes executions of an earlier scenario with the same name
 */
export function lastEndedMove(
  executions: readonly { readonly name: string; readonly status: DRExecutionStatus }[],
  scenarioUid: string | undefined,
): EndedMove | undefined {
  return executions
    .filter(hasEnded)
    .flatMap(({ name, status: { plan, finishedAt = '' } }) => {
      const endedAt = fromRfc3339(finishedAt);
      return isMoveOf(scenarioUid, plan) && endedAt !== undefined ? [{ name, endedAt }] : [];
    })
    .toSorted((a, b) => a.endedAt - b.endedAt)
    .at(-1);
}

/** @returns why automatic failover is still suspended, in a message that is stable over time; otherwise undefined */
export function tooSoonAfter(
  move: EndedMove | undefined,
  { failover: { waitPeriod = '' } }: Pick<DRScenarioSpec, 'failover'>,
  now: Instant,
): string | undefined {
  const period = parseDuration(waitPeriod);
  if (move === undefined || period === undefined || now >= move.endedAt + period) return undefined;
  const until = toRfc3339(laterBy(move.endedAt, period));
  return `automatic failover is suspended until ${until}, which is failover.waitPeriod (${waitPeriod}) after DRExecution ${move.name} ended. To fail over sooner, create a DRExecution manually`;
}
