/** What metrics tell of the state of a scenario. */
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { wentBack } from '../../domain/execution/went-back.ts';
import type { ScenarioState } from '../../metrics/state-metrics.ts';
import type { ExecutionView } from '../executions.ts';

/** @param executions of the scenario; those that somebody has deleted are dealt with */
export function stateForMetrics(
  executions: readonly ExecutionView[],
  { phase = 'Pending', conditions = [] }: DRScenarioStatus,
): ScenarioState {
  // Tests have metrics of their own, and change nothing of what a failed failover has left; nor does a move that went back.
  const last = executions
    .filter(({ spec, status }) => spec.kind !== 'Test' && status.startedAt !== undefined && !wentBack(status))
    .toSorted((a, b) => (a.status.startedAt ?? '').localeCompare(b.status.startedAt ?? ''))
    .at(-1);
  const lastExecution = last && { kind: last.spec.kind, phase: last.status.phase ?? 'Pending' };
  return { phase, lastExecution, conditions };
}
