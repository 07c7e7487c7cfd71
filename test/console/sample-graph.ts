/** Sample graphs as the operator publishes them: a small one, and one of any size with hostile names. */
import { gzipSync } from 'node:zlib';
import type { KubeObject } from '../../src/api/object.ts';
import type { DRScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { GRAPH_KEY, graphConfigMapName } from '../../src/api/v1alpha1/graph-config-map.ts';
import type { GraphRecord } from '../../src/domain/graph/render/record.ts';
import { shopRecord } from '../support/graph/render/shop.ts';
import { HOSTILE_TEXT } from './sample-object.ts';

export function graphOf(scenario: string, record: GraphRecord): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: graphConfigMapName(scenario), namespace: 'dr' },
    data: { [GRAPH_KEY]: gzipSync(JSON.stringify(record)).toString('base64') },
  };
}

/** The `status.graph` of a scenario that has this graph. */
export const graphStatusOf = (record: GraphRecord): NonNullable<DRScenarioStatus['graph']> => ({
  objects: record.objects.length,
  units: record.units.length,
  edges: record.edges.length,
  leftOut: record.leftOut.length,
  longestPath: [],
});

export const shopGraph = shopRecord;

/** Each namespace has a database, a chain of services that depend on it, and ConfigMaps without dependents. */
export function largeGraph(namespaces: number, services: number): GraphRecord {
  const units: { id: string; objects: string[] }[] = [];
  const edges: GraphRecord['edges'] = [];
  const add = (id: string, ...needs: readonly string[]): string => {
    units.push({ id, objects: [id, id.replace(/^[^/]*/, 'Service')] });
    for (const to of needs)
      edges.push({
        from: id,
        to,
        because: [{ from: id, to, rule: 'host-name', field: `spec.${'x'.repeat(70)}`, certainty: 'likely' }],
      });
    return id;
  };
  for (let i = 0; i < namespaces; i++) {
    const name = `team-${i}`;
    const namespace = add(`Namespace/${name}`);
    const database = add(`StatefulSet.apps/${name}/db`, namespace);
    let last = database;
    for (let n = 0; n < services; n++)
      last =
        n % 3 === 0
          ? add(`Deployment.apps/${name}/service-${n}`, namespace, database, last)
          : (add(`ConfigMap/${name}/settings-${n}-${'w'.repeat(60)}`, namespace), last);
  }
  add(`Secret/team-0/${HOSTILE_TEXT}`, 'Namespace/team-0');
  return {
    ...shopRecord,
    objects: units.flatMap(({ objects }) => objects.map((key) => ({ key, bytes: 1000 }))),
    units,
    edges,
    longestPath: ['Namespace/team-0', 'StatefulSet.apps/team-0/db'],
    leftOut: [],
    dangling: [],
    omitted: ['inclusions', 'further-evidence'],
  };
}
