/** `antipode report EXECUTION`: prints the result of an execution from its status. */

import { hasEnded } from '../../domain/records/journal/ended.ts';
import { recordOf } from '../../reporting/report/build-report.ts';
import type { ExecutionRecord } from '../../reporting/report/report.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { noExecution } from '../connection/find-namespace.ts';
import { EXECUTIONS, executionOf, type ReadExecution } from '../connection/read-overview.ts';
import type { ScenarioKey } from '../connection/read-scenario.ts';
import type { TextFormat } from '../connection/with-objective.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { reportText } from '../output/report-text.ts';
import { json } from '../output/terminal-escape.ts';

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
  return done(describeEnd(execution, output));
}

export function describeEnd(execution: ReadExecution, output: TextFormat): string {
  const record: ExecutionRecord = recordOf(execution, '');
  // Only the signed report records the operator version.
  const { versions: _versions, ...known } = record;
  return output === 'json' ? json(known) : reportText(record);
}
