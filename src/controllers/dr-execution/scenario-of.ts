/** Reads the scenario of an execution. */
import type { KubeObject } from '../../api/object.ts';
import {
  type DRScenarioSpec,
  type DRScenarioStatus,
  drScenarioKind,
  drScenarioSpec,
  drScenarioStatus,
} from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { isGone } from '../fencing-finalizer.ts';
import { resourceOf } from '../resources.ts';

export interface FoundScenario {
  readonly object: KubeObject;
  readonly isDeleted: boolean;
  readonly uid: string;
  /** A spec that cannot be parsed changes nothing: what counts is the last accepted one, in the status. */
  readonly newest: DRScenarioSpec | undefined;
  readonly status: DRScenarioStatus;
}

/** Undefined when there is none. @throws KubeError */
export type ScenarioReader = (
  execution: { readonly namespace: string; readonly spec: { readonly scenario: string } },
  objective: Cluster,
  signal: AbortSignal,
) => Promise<FoundScenario | undefined>;

export const scenarioOf: ScenarioReader = async ({ namespace, spec }, objective, signal) => {
  const object = await objective.get(resourceOf(drScenarioKind), { namespace, name: spec.scenario }, signal);
  if (object === undefined || isGone(object)) return undefined;
  const parsed = parseResource(object, { spec: drScenarioSpec, status: drScenarioStatus });
  return {
    object,
    isDeleted: object.metadata.deletionTimestamp !== undefined,
    uid: object.metadata.uid ?? '',
    newest: parsed.kind === 'valid' ? parsed.spec : undefined,
    status: parsed.status,
  };
};

/**
 * For the passes of one execution: reads again only when the watch has another version than was read.
 * What the watch has is never the answer, for it may be older than what the execution was planned by.
 */
export function readOnChange(
  memory: { scenario: FoundScenario | undefined },
  watched: readonly KubeObject[],
): ScenarioReader {
  return async (execution, objective, signal) => {
    const { uid, resourceVersion } = memory.scenario?.object.metadata ?? {};
    const isCurrent = watched.some(
      ({ metadata }) => metadata.uid === uid && metadata.resourceVersion === resourceVersion,
    );
    if (!isCurrent) memory.scenario = await scenarioOf(execution, objective, signal);
    return memory.scenario;
  };
}
