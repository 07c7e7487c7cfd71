/** The executions of a scenario, as other controllers see them, and what recovery points they need. */
import { textAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import {
  type DRExecutionSpec,
  type DRExecutionStatus,
  drExecutionKind,
  drExecutionSpec,
  drExecutionStatus,
} from '../api/v1alpha1/dr-execution.ts';
import { parseResource } from '../api/v1alpha1/parse.ts';
import { hasEnded } from '../domain/execution/ended.ts';
import { isPlannedMove } from '../domain/execution/move-kinds.ts';
import type { Cluster } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import type { Key } from '../kube/reconciler.ts';
import type { PointUse } from '../replication/kept-points.ts';
import { resourceOf } from './resources.ts';

/** On tests that were made by schedule. */
export const SCHEDULED_LABEL = 'antipode.dev/scheduled';

export interface ExecutionView {
  readonly name: string;
  /** Default: somebody has asked for it, or a region has failed. */
  readonly isScheduled?: boolean;
  readonly spec: DRExecutionSpec;
  readonly status: DRExecutionStatus;
}

/** That moves the application, or is about to; what is put back where it runs holds up nothing. */
export const isFailingOver = (execution: ExecutionView): boolean =>
  isPlannedMove(execution.spec.kind)
    ? execution.status.phase === 'Running'
    : execution.spec.kind === 'Failover' && !hasEnded(execution);

/** Without those that cannot be read. @throws KubeError */
export async function executionsOf(
  scenario: { readonly namespace: string; readonly name: string },
  objective: Cluster,
  signal: AbortSignal,
): Promise<readonly ExecutionView[]> {
  const { namespace, name } = scenario;
  const inNamespace = namespace === '' ? {} : { namespace };
  const type = resourceOf(drExecutionKind);
  // Else each scenario of a namespace reads the journals of all, again and again.
  const own = { ...inNamespace, fieldSelector: `spec.scenario=${name}` };
  const { items } = await objective.list(type, own, signal).catch((error: unknown) => {
    // The definition of an older release has no such selector.
    if (error instanceof KubeError && error.code === 'Invalid')
      return objective.list(type, inNamespace, signal);
    throw error;
  });
  return items.filter((one) => textAt(one, 'spec', 'scenario') === name).flatMap(executionView);
}

function executionView(object: KubeObject): readonly ExecutionView[] {
  const parsed = parseResource(object, { spec: drExecutionSpec, status: drExecutionStatus });
  return parsed.kind === 'invalid'
    ? []
    : [
        {
          name: object.metadata.name,
          isScheduled: object.metadata.labels?.[SCHEDULED_LABEL] === 'true',
          spec: parsed.spec,
          status: parsed.status,
        },
      ];
}

/** One by its name; undefined when there is none. @throws KubeError */
export async function executionNamed(
  key: Key,
  objective: Cluster,
  signal: AbortSignal,
): Promise<{ readonly uid: string | undefined; readonly isEnded: boolean } | undefined> {
  const object = await objective.get(resourceOf(drExecutionKind), key, signal);
  if (object === undefined) return undefined;
  return { uid: object.metadata.uid, isEnded: executionView(object).some(hasEnded) };
}

/** What executions of a scenario need, given the points they may choose from. */
export function useOf(executions: readonly ExecutionView[], offered: readonly string[]): PointUse {
  const inUse = new Map<string, string>();
  let undecided: string | undefined;
  for (const execution of executions) {
    if (hasEnded(execution)) continue;
    const { name, spec, status } = execution;
    const chosen = status.plan?.recoveryPoint ?? spec.recoveryPoint;
    if (status.plan === undefined && chosen === 'latest') undecided = `DRExecution ${name}`;
    else inUse.set(chosen, `DRExecution ${name}`);
  }
  return { inUse, offered: new Set(offered), undecided };
}
