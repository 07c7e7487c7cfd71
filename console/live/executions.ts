/** Selects the executions of a scenario. Pure. */

import type { Instant } from '../../src/domain/base/time.ts';
import type { ExecutionObject, ScenarioObject } from '../../src/domain/records/scenario/facts.ts';

export interface ConsoleExecution extends ExecutionObject {
  readonly createdAt: Instant;
  readonly isScheduled?: boolean;
}

/** Newest first. */
export const executionsOf = (
  { namespace, name }: Pick<ScenarioObject, 'namespace' | 'name'>,
  executions: readonly ConsoleExecution[],
): readonly ConsoleExecution[] =>
  executions
    .filter((one) => one.namespace === namespace && one.spec.scenario === name)
    .toSorted((a, b) => b.createdAt - a.createdAt);
