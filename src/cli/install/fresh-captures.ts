/** Captures scenarios before their standby goes, because a capture checks the store, and a status may be hours old. */

import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { drExecutionKind } from '../../api/v1alpha1/dr-execution.ts';
import { MAX_SCENARIO_NAME } from '../../api/v1alpha1/dr-scenario.ts';
import { storedExecution } from '../../api/v1alpha1/stored.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createExecution } from '../commands/create-execution.ts';
import { executionName } from '../commands/start-execution.ts';
import { describe, liveObject, type Run, waitUntil } from './wait.ts';

/** @returns the failures. @throws InstallError, KubeError */
export async function captureAll(
  scenarios: readonly KubeObject[],
  objective: Cluster,
  run: Run,
): Promise<readonly string[]> {
  const executions = scenarios.map(({ metadata: { namespace = '', name } }) => ({
    apiVersion: API_VERSION,
    kind: drExecutionKind.kind,
    metadata: { namespace, name: executionName(name.slice(0, MAX_SCENARIO_NAME), run.clock.now()) },
    spec: { scenario: name, kind: 'Capture', reason: 'region disconnect' },
  }));
  for (const execution of executions) await createExecution(objective, execution, run.signal);
  const failures: string[] = [];
  for (const execution of executions)
    await waitUntil(run, async () => {
      const { status } = storedExecution((await liveObject(objective, execution, run.signal)) ?? execution);
      if (!isEndPhase(status?.phase)) return `${describe(execution)} has not ended`;
      if (status?.phase !== 'Succeeded')
        failures.push(
          `the store may lack good data, because ${describe(execution)} did not succeed (${status?.message})`,
        );
      return undefined;
    });
  return failures;
}
