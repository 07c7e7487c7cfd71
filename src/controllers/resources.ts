/** Helpers for Antipode's own kinds: their resource types, and publishing their status. */
import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../api/object.ts';
import { FIELD_MANAGER } from '../api/ownership.ts';
import { API_VERSION, GROUP, VERSION } from '../api/v1alpha1/common.ts';
import type { KindDefinition } from '../api/v1alpha1/kind-definition.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';

/** The resource type of one of our kinds, known without discovery. */
export function resourceOf(definition: KindDefinition): ResourceType {
  return {
    group: GROUP,
    version: VERSION,
    resource: definition.plural,
    kind: definition.kind,
    namespaced: definition.scope === 'Namespaced',
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'update', 'delete'],
  };
}

/**
 * Publishes a whole status by server-side apply, which removes omitted fields. Skips an unchanged status, because it
 * costs the API server as much as a changed one.
 * @param object the object as it was read
 * @throws KubeError
 */
export async function publishStatus(
  cluster: Cluster,
  object: KubeObject,
  status: object,
  signal: AbortSignal,
): Promise<void> {
  // Compare the serialised form, which has no undefined values.
  if (isDeepStrictEqual(JSON.parse(JSON.stringify(status)), object['status'])) return;
  const { name, namespace } = object.metadata;
  const metadata = namespace === undefined ? { name } : { name, namespace };
  await cluster.apply(
    { apiVersion: API_VERSION, kind: object.kind, metadata, status },
    { fieldManager: FIELD_MANAGER, force: true, subresource: 'status' },
    signal,
  );
}
