/** The quiet time after a move: regions that fail by turns must not throw an application back and forth. Pure. */
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { fromRfc3339, type Instant, laterBy, parseDuration, toRfc3339 } from '../time.ts';
import { hasEnded } from './ended.ts';
import { isMove } from './plan-kind.ts';

export interface EndedMove {
  /** Of its execution. */
  readonly name: string;
  readonly endedAt: Instant;
}

/**
 * Whatever came of it: one that failed has touched the other region too.
 * @param executions of one scenario name
 * @param scenarioUid one of another scenario of that name moved another workload
 */
export function lastEndedMove(
  executions: readonly { readonly name: string; readonly status: DRExecutionStatus }[],
  scenarioUid: string | undefined,
): EndedMove | undefined {
  return executions
    .filter(hasEnded)
    .flatMap(({ name, status: { plan, finishedAt = '' } }) => {
      const endedAt = fromRfc3339(finishedAt);
      const isOwn = plan !== undefined && plan.scenarioUid === scenarioUid && isMove(plan);
      return isOwn && endedAt !== undefined ? [{ name, endedAt }] : [];
    })
    .toSorted((a, b) => a.endedAt - b.endedAt)
    .at(-1);
}

/** @returns why no failover starts by itself yet, in words that stay the same while it lasts; undefined when one may */
export function tooSoonAfter(
  move: EndedMove | undefined,
  { failover: { waitPeriod = '' } }: Pick<DRScenarioSpec, 'failover'>,
  now: Instant,
): string | undefined {
  const period = parseDuration(waitPeriod);
  if (move === undefined || period === undefined || now >= move.endedAt + period) return undefined;
  const until = toRfc3339(laterBy(move.endedAt, period));
  return `no failover starts by itself until ${until}, which is failover.waitPeriod (${waitPeriod}) after the last move, DRExecution ${move.name}: create a DRExecution by hand to move it sooner`;
}
