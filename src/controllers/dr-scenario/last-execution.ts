/** Builds the status fields that summarise a scenario's executions. Pure. */

import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { hasSteps } from '../../domain/records/journal/plan-kind.ts';
import type { ExecutionView } from '../executions.ts';
import type { ScenarioInputs } from './inputs.ts';

/** Sorts an execution that has not started yet after all others. */
const startTimeOf = ({ status: { startedAt, finishedAt } }: ExecutionView): string =>
  startedAt ?? finishedAt ?? '~';

/** The newest execution, and the RPO and RTO that the newest successful failover achieved. */
export function lastExecution(inputs: ScenarioInputs, before: DRScenarioStatus) {
  // A requested capture must not hide a move that is running or has failed.
  const ordered = inputs.executions
    .filter(({ spec }) => hasSteps(spec.kind))
    .toSorted((a, b) => startTimeOf(a).localeCompare(startTimeOf(b)));
  const last = ordered.at(-1);
  // A failed execution also has a report, but it achieved no RPO or RTO.
  const report = ordered.findLast(
    ({ spec, status }) =>
      spec.kind === 'Failover' && status.phase === 'Succeeded' && status.report !== undefined,
  )?.status.report;
  return {
    lastExecution:
      last === undefined
        ? before.lastExecution
        : { name: last.name, kind: last.spec.kind, phase: last.status.phase ?? 'Pending' },
    rpo:
      report === undefined
        ? before.rpo
        : { achievedMillis: report.achievedRpoMillis, emptyVolumes: report.emptyVolumes || undefined },
    rto: report === undefined ? before.rto : { ...before.rto, achievedMillis: report.achievedRtoMillis },
  };
}
