/** Reads the scenario of an execution. */
import type { KubeObject } from '../../api/object.ts';
import {
  type DRScenarioSpec,
  type DRScenarioStatus,
  drScenarioKind,
} from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { isGone, resourceOf } from '../resources.ts';

export interface FoundScenario {
  readonly object: KubeObject;
  readonly isDeleted: boolean;
  readonly uid: string;
  /** The current spec, or undefined if it is invalid. Executions use the accepted spec in the status. */
  readonly newest: DRScenarioSpec | undefined;
  readonly status: DRScenarioStatus;
}

/** Returns undefined if the scenario does not exist. @throws KubeError */
export type ScenarioReader = (
  execution: { readonly namespace: string; readonly spec: { readonly scenario: string } },
  objective: Cluster,
  signal: AbortSignal,
) => Promise<FoundScenario | undefined>;

export const scenarioOf: ScenarioReader = async ({ namespace, spec }, objective, signal) => {
  const object = await objective.get(resourceOf(drScenarioKind), { namespace, name: spec.scenario }, signal);
  if (object === undefined || isGone(object)) return undefined;
  const parsed = parseResource(object, drScenarioKind);
  return {
    object,
    isDeleted: object.metadata.deletionTimestamp !== undefined,
    uid: object.metadata.uid ?? '',
    newest: parsed.kind === 'valid' ? parsed.spec : undefined,
    status: parsed.status,
  };
};
