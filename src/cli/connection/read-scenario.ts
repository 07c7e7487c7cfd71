/** Reads a scenario and its published graph from the objective cluster. */
import { textAt } from '../../api/fields.ts';
import {
  type DRScenarioSpec,
  type DRScenarioStatus,
  drScenarioKind,
} from '../../api/v1alpha1/dr-scenario.ts';
import { GRAPH_KEY, graphConfigMapName } from '../../api/v1alpha1/graph-config-map.ts';
import { type Parsed, parseResource } from '../../api/v1alpha1/parse.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { type PublishedGraph, unpack } from '../../domain/graph/render/record.ts';
import type { NamespacedName } from '../../domain/records/scenario/replicator-subjects.ts';
import { reversalOf } from '../../domain/records/scenario/reverse-replication.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { CONFIG_MAPS, SCENARIOS } from '../../system/kube/resource-types.ts';

export type Scenario = Parsed<DRScenarioSpec, DRScenarioStatus>;
export type ScenarioKey = NamespacedName;

/** @returns undefined when there is no such scenario. @throws KubeError */
export async function readScenario(
  objective: Cluster,
  key: ScenarioKey,
  signal: AbortSignal,
): Promise<Scenario | undefined> {
  const object = await objective.get(SCENARIOS, key, signal);
  return object && parseResource(object, drScenarioKind);
}

/** Notes that replication is reversed, for commands that list objects. */
export function directionNotes(
  spec: DRScenarioSpec | undefined,
  status: DRScenarioStatus | undefined,
): readonly string[] {
  const reversal = spec && reversalOf(spec, status?.placement);
  return reversal === undefined ? [] : [`replication is reversed: from ${reversal.away} to ${reversal.home}`];
}

/** @throws KubeError */
export async function readPublishedGraph(
  objective: Cluster,
  { namespace, name }: ScenarioKey,
  { status }: Scenario,
  signal: AbortSignal,
): Promise<PublishedGraph> {
  const place = `ConfigMap ${namespace}/${graphConfigMapName(name)}`;
  const object = await objective.get(CONFIG_MAPS, { namespace, name: graphConfigMapName(name) }, signal);
  const text = textAt(object, 'data', GRAPH_KEY);
  if (text === undefined) return { kind: 'none', message: whyNone(name, place, status) };
  const unpacked = await unpack(text);
  return unpacked.kind === 'record'
    ? { kind: 'graph', record: unpacked.record }
    : {
        kind: 'none',
        message:
          `the graph in ${place} cannot be read (${unpacked.message}): it was written by another Antipode version, ` +
          `or was modified. Delete the ConfigMap: the operator writes it again after its next capture`,
      };
}

function whyNone(name: string, place: string, status: DRScenarioStatus): string {
  if (status.recoveryPoint !== undefined)
    return (
      `${place} is missing, though ${name} has a recovery point: the operator's log shows why it could not ` +
      'be written; it is written after the next capture'
    );
  const conditions = status.conditions ?? [];
  const reason = ['Accepted', 'Replicated', 'Protected']
    .map((type) => findCondition(conditions, type))
    .find((condition) => condition !== undefined && condition.status !== 'True');
  const because = reason === undefined ? '' : `: ${reason.reason}: ${reason.message}`;
  return `${name} has no graph yet; it is published with the first recovery point${because}`;
}
