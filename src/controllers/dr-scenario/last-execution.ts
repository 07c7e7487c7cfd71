/** What the status of a scenario says of its executions. Pure. */
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { ExecutionView } from '../executions.ts';
import type { ScenarioWorld } from './world.ts';

/** One that still waits for its start comes after all others. */
const beginningOf = ({ status: { startedAt, finishedAt } }: ExecutionView): string =>
  startedAt ?? finishedAt ?? '~';

/** The newest execution, and what the newest successful one achieved. */
export function lastExecution(world: ScenarioWorld, before: DRScenarioStatus) {
  const ordered = world.executions.toSorted((a, b) => beginningOf(a).localeCompare(beginningOf(b)));
  const last = ordered.at(-1);
  // A failed run has a report too, but achieved nothing to measure.
  const report = ordered.findLast(
    ({ spec, status }) =>
      spec.kind === 'Failover' && status.phase === 'Succeeded' && status.report !== undefined,
  )?.status.report;
  return {
    lastExecution:
      last === undefined
        ? before.lastExecution
        : { name: last.name, kind: last.spec.kind, phase: last.status.phase ?? 'Pending' },
    rpo: report === undefined ? before.rpo : { achievedMillis: report.achievedRpoMillis },
    rto: report === undefined ? before.rto : { ...before.rto, achievedMillis: report.achievedRtoMillis },
  };
}
