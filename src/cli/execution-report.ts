/** `antipode report EXECUTION`: prints the result of an execution from its status. */

import { hasEnded } from '../domain/execution/ended.ts';
import type { Cluster } from '../kube/cluster.ts';
import { recordOf } from '../report/build-report.ts';
import type { ExecutionRecord } from '../report/report.ts';
import { noExecution } from './find-namespace.ts';
import { type Outcome, problem } from './outcome.ts';
import { EXECUTIONS, executionOf, type ReadExecution } from './read-overview.ts';
import type { ScenarioKey } from './read-scenario.ts';
import { reportText } from './report-text.ts';
import { json } from './terminal-escape.ts';
import type { TextFormat } from './with-objective.ts';

/** @throws KubeError */
export async function showReport(
  objective: Cluster,
  key: ScenarioKey,
  output: TextFormat,
  signal: AbortSignal,
): Promise<Outcome> {
  const object = await objective.get(EXECUTIONS, key, signal);
  const place = `${key.namespace}/${key.name}`;
  if (object === undefined) return noExecution(key);
  const execution = executionOf(object);
  if (execution === undefined) return problem(`DRExecution ${place} cannot be parsed by this CLI version`);
  const { status } = execution;
  if (!hasEnded(execution))
    return problem(
      `DRExecution ${place} has not finished: ${status.progress ?? 'no'} steps are done; ${status.message ?? 'it is queued'}`,
    );
  return { kind: 'done', text: describeEnd(execution, output), notes: [] };
}

export function describeEnd(execution: ReadExecution, output: TextFormat): string {
  const record: ExecutionRecord = recordOf(execution, '');
  // Only the signed report records the operator version.
  const { versions: _versions, ...known } = record;
  return output === 'json' ? json(known) : reportText(record);
}
