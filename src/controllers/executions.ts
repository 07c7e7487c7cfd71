/** Reads the executions of a scenario for other controllers, and determines which recovery points they need. */
import type { KubeObject } from '../api/object.ts';
import {
  type DRExecutionSpec,
  type DRExecutionStatus,
  drExecutionKind,
} from '../api/v1alpha1/dr-execution.ts';
import { parseResource } from '../api/v1alpha1/parse.ts';
import { isScheduledTest } from '../api/v1alpha1/scheduled-test.ts';
import { storedExecution } from '../api/v1alpha1/stored.ts';
import type { TestView } from '../domain/executions/dr-test/results.ts';
import { hasEnded } from '../domain/records/journal/ended.ts';
import { isPlannedMove, MOVES } from '../domain/records/journal/plan-kind.ts';
import type { PointUse } from '../replication/kept-points.ts';
import type { ScenarioName } from '../replication/scenario.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { EXECUTIONS } from '../system/kube/resource-types.ts';

export interface ExecutionView extends TestView {
  readonly spec: DRExecutionSpec;
}

/** Whether the execution is moving the application or is about to. A Restore in the active region blocks nothing. */
export const isFailingOver = (execution: ExecutionView): boolean =>
  isPlannedMove(execution.spec.kind)
    ? execution.status.phase === 'Running'
    : execution.spec.kind === 'Failover' && !hasEnded(execution);

/** Skips executions that cannot be parsed. @throws KubeError */
export async function executionsOf(
  { namespace, name }: ScenarioName,
  objective: Cluster,
  signal: AbortSignal,
): Promise<readonly ExecutionView[]> {
  // Without the selector, every scenario would repeatedly read all journals in its namespace.
  const own = { ...(namespace !== '' && { namespace }), fieldSelector: `spec.scenario=${name}` };
  const { items } = await objective.list(EXECUTIONS, own, signal);
  return items
    .filter((execution) => storedExecution(execution).spec?.scenario === name)
    .flatMap(executionView);
}

export function executionView(object: KubeObject): readonly ExecutionView[] {
  const parsed = parseResource(object, drExecutionKind);
  if (parsed.kind === 'invalid') return [];
  const { spec, status } = parsed;
  return [{ name: object.metadata.name, isScheduled: isScheduledTest(object), spec, status }];
}

/** Determines which of the available points the unfinished executions need. */
export function pointsUsedBy(executions: readonly ExecutionView[], offered: readonly string[]): PointUse {
  const inUse = new Map<string, string>();
  let undecided: string | undefined;
  for (const execution of executions) {
    if (hasEnded(execution)) continue;
    const { name, spec, status } = execution;
    const chosen =
      spec.kind === 'Capture' ? status.capturedPoint : (status.plan?.recoveryPoint ?? spec.recoveryPoint);
    if (chosen === undefined) continue;
    // A time has a colon, and no name has one.
    if (status.plan === undefined && (chosen === 'latest' || chosen.includes(':')))
      undecided = `DRExecution ${name}`;
    else inUse.set(chosen, `DRExecution ${name}`);
  }
  return { inUse, offered: new Set(offered), undecided };
}

/** Finds an execution of these kinds that started after the one with this status. */
export const startedSince = (
  { startedAt = '' }: DRExecutionStatus,
  others: readonly ExecutionView[],
  kinds = MOVES,
): ExecutionView | undefined =>
  others.find(({ spec, status }) => kinds.includes(spec.kind) && (status.startedAt ?? '') >= startedAt);
