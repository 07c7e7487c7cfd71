/**
 * Publishes a scenario's dependency graph in a ConfigMap in its namespace, because users cannot read the manifest in
 * the store. The graph is too large for the status, and is written only when it changes. Protection does not depend on
 * it, so errors are only logged.
 */

import { createHash } from 'node:crypto';
import type { KubeObject } from '../../../api/object.ts';
import { isOurs, SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import {
  GRAPH_DIGEST_ANNOTATION,
  GRAPH_KEY,
  graphConfigMapName,
} from '../../../api/v1alpha1/graph-config-map.ts';
import { type GraphRecord, graphFingerprint } from '../../../domain/graph/render/record.ts';
import { pack } from '../../../domain/graph/render/record-codec.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { CONFIG_MAPS } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import type { Deps } from '../../deps.ts';
import { applyConfigMap, ownerReference } from '../../resources.ts';

/**
 * Publishes the graph, or logs why it cannot be published.
 * @param record undefined if there is no new graph
 */
export async function recordGraph(
  scenario: KubeObject,
  record: GraphRecord | undefined,
  deps: Deps<'objective' | 'log'>,
  signal: AbortSignal,
): Promise<void> {
  const result = record && (await orError(publishGraph(scenario, record, deps.objective, signal), KubeError));
  const problem = result instanceof KubeError ? result.message : result;
  if (problem !== undefined)
    deps.log.warn(
      { scenario: keyText(scenario.metadata) },
      `cannot publish the dependency graph: ${problem}`,
    );
}

/** @returns why it was not written. @throws KubeError */
async function publishGraph(
  scenario: KubeObject,
  record: GraphRecord,
  objective: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { namespace = '', name, uid } = scenario.metadata;
  const digest = `sha256:${createHash('sha256').update(graphFingerprint(record)).digest('hex')}`;
  const key = { namespace, name: graphConfigMapName(name) };
  const present = await objective.get(CONFIG_MAPS, key, signal);
  if (present !== undefined && !isOurs(present, { namespace, name }))
    return `ConfigMap ${namespace}/${key.name} is not managed by this scenario: rename or delete it`;
  if (present?.metadata.annotations?.[GRAPH_DIGEST_ANNOTATION] === digest) return undefined;
  const packed = await pack(record);
  if (packed.kind === 'too-large')
    return `${record.units.length} units do not fit into a ConfigMap, even without evidence`;
  const metadata = {
    ...key,
    labels: { [SCENARIO_LABEL]: scenarioLabel({ namespace, name }) },
    annotations: { [GRAPH_DIGEST_ANNOTATION]: digest },
    // Kubernetes deletes the ConfigMap with its scenario.
    ...(uid === undefined ? {} : { ownerReferences: [ownerReference(scenario)] }),
  };
  await applyConfigMap(objective, { metadata, data: { [GRAPH_KEY]: packed.text } }, signal);
  return undefined;
}
