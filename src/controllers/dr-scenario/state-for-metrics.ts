/** Derives the state of a scenario that metrics expose. */

import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { hasSteps } from '../../domain/records/journal/plan-kind.ts';
import { wasRolledBack } from '../../domain/records/journal/rollback.ts';
import { observedAsConditions } from '../../domain/records/scenario/observed-problems.ts';
import type { ScenarioState } from '../../reporting/metrics/state-metrics.ts';
import type { ExecutionView } from '../executions.ts';

/** @param executions the scenario's executions; deleting a failed one marks it as dealt with */
export function stateForMetrics(
  executions: readonly ExecutionView[],
  scenario: DRScenarioStatus,
): ScenarioState {
  const { phase = 'Pending', conditions = [] } = scenario;
  // DR tests have their own metrics. No test, capture or rolled-back move changes what a failed failover left.
  const last = executions
    .filter(
      ({ spec, status }) =>
        spec.kind !== 'Test' &&
        hasSteps(spec.kind) &&
        status.startedAt !== undefined &&
        !wasRolledBack(status),
    )
    .toSorted((a, b) => (a.status.startedAt ?? '').localeCompare(b.status.startedAt ?? ''))
    .at(-1);
  const lastExecution = last && { kind: last.spec.kind, phase: last.status.phase ?? 'Pending' };
  return { phase, lastExecution, conditions: [...conditions, ...observedAsConditions(scenario)] };
}
