/** Finds the zones of the nodes on which Pods mount PVCs, for the record of the Pods. */

import { textAt } from '../../api/fields.ts';
import type { ScenarioBaselines } from '../../domain/data/readiness-baseline/baseline.ts';
import { ZONE_LABEL } from '../../domain/objects/nodes.ts';
import { claimNamesOf } from '../../domain/objects/pod-template.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { getOne } from '../../system/kube/requests.ts';
import { NODES } from '../../system/kube/resource-types.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { isDenied } from '../source/direct-reader.ts';
import type { Collection } from './collect.ts';

const PARALLEL = 8;

/** A node keeps its zone, so only those that the last record lacks are read. @throws KubeError */
export async function readZones(
  { listed, unselected }: Collection,
  before: ScenarioBaselines,
  source: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string | undefined>> {
  const recorded = [...before.pods.values()].flat().flatMap(({ mounts = [] }) => mounts);
  const zones = new Map(recorded.map(({ node = '', zone }) => [node, zone]));
  const nodes = [...listed, ...(unselected ?? [])].flatMap(([key, { object }]) =>
    key.startsWith('Pod/') && claimNamesOf(object['spec']).length > 0
      ? (textAt(object, 'spec', 'nodeName') ?? [])
      : [],
  );
  const unknown = [...new Set(nodes)].filter((name) => !zones.has(name));
  await inParallel(unknown, PARALLEL, async (name) => {
    try {
      zones.set(name, (await getOne(source, NODES, { name }, signal))?.metadata.labels?.[ZONE_LABEL]);
    } catch (error) {
      if (!isDenied(error)) throw error;
    }
  });
  return zones;
}
