/** Follows DRExecutions through kubectl, as a user would. */

import type { KubeObject } from '../../src/api/object.ts';
import type { DRExecutionStatus, StepStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import { drExecutionKind, drExecutionSpec, drExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import { parseResource } from '../../src/api/v1alpha1/parse.ts';
import type { Cluster } from '../lab/types.ts';
import { waitFor } from './wait.ts';

export interface ScenarioKey {
  readonly namespace: string;
  readonly scenario: string;
  /** The kind of execution to select. By default, every kind except Test. */
  readonly kind?: string;
}

export interface ExecutionSight {
  readonly name: string;
  readonly status: DRExecutionStatus;
}

const ENDED: readonly (string | undefined)[] = ['Succeeded', 'Failed', 'Refused'];

/** Lists a scenario's executions of the selected kind. */
export async function executionsOf(objective: Cluster, key: ScenarioKey): Promise<readonly ExecutionSight[]> {
  const text = await objective.kubectl(['-n', key.namespace, 'get', drExecutionKind.plural, '-o', 'json']);
  const list: { readonly items: readonly KubeObject[] } = JSON.parse(text);
  return list.items.flatMap((object) => {
    const parsed = parseResource(object, { spec: drExecutionSpec, status: drExecutionStatus });
    const isSelected =
      parsed.kind === 'valid' &&
      parsed.spec.scenario === key.scenario &&
      (key.kind === undefined ? parsed.spec.kind !== 'Test' : parsed.spec.kind === key.kind);
    return isSelected ? [{ name: object.metadata.name, status: parsed.status }] : [];
  });
}

/**
 * Waits for the scenario's execution to end.
 * @param onStep called once for each step that has ended, in the order seen
 * @throws DeadlineError when it has not ended within `seconds`
 */
export function untilExecuted(
  objective: Cluster,
  key: ScenarioKey,
  seconds: number,
  onStep: (step: StepStatus) => void = () => undefined,
): Promise<ExecutionSight> {
  const reported = new Set<string>();
  return waitFor(
    { what: `the execution for scenario ${key.scenario} to end`, seconds, every: 300 },
    async () => {
      const [execution] = await executionsOf(objective, key);
      if (execution === undefined) return undefined;
      const ended = (execution.status.steps ?? []).filter(({ finishedAt }) => finishedAt !== undefined);
      for (const step of ended.toSorted((a, b) => (a.finishedAt ?? '').localeCompare(b.finishedAt ?? ''))) {
        if (!reported.has(step.id)) onStep(step);
        reported.add(step.id);
      }
      return ENDED.includes(execution.status.phase) ? execution : undefined;
    },
  );
}
