/** The cooldown after a move. It stops alternating region failures from moving an application back and forth. Pure. */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { fromRfc3339, type Instant, laterBy, parseDuration, toRfc3339 } from '../../base/time.ts';
import { hasEnded } from '../../records/journal/ended.ts';
import { isMoveOf } from '../../records/journal/plan-kind.ts';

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
