/**
 * Reads directly from a source's API server. A forbidden request is retried once after a readiness check. A forbidden
 * get falls back to a list, because RBAC often allows list without get.
 */
import type { KubeObject } from '../../api/object.ts';
import type { Cluster, ObjectList, ResourceType } from '../../kube/cluster.ts';
import { KubeError } from '../../kube/errors.ts';
import type { Key } from '../../kube/reconciler.ts';
import { compactSourceObject, kindsOf, listOptions, type SourceReader } from './reader.ts';
import { checkStarted } from './server-ready.ts';

/** Returns a reader that sends every read to the API server. @throws KubeError */
export async function directReader(source: Cluster, signal: AbortSignal): Promise<SourceReader> {
  return {
    kinds: await kindsOf(source, signal),
    list: (type, namespace, listSignal) => listFrom(source, type, namespace, listSignal),
    get: (type, key, getSignal) => getFrom(source, type, key, getSignal),
  };
}

export const isDenied = (error: unknown): error is KubeError =>
  error instanceof KubeError && error.code === 'Forbidden';

/** @throws KubeError 'Forbidden' only if a ready server denies the request */
async function retryIfDenied<T>(
  cluster: Cluster,
  request: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  try {
    return await request();
  } catch (error) {
    if (!isDenied(error)) throw error;
    await checkStarted(cluster, signal);
    return request();
  }
}

/** Lists a kind in one namespace, or cluster-wide if `namespace` is undefined. @throws KubeError */
export const listFrom = (
  cluster: Cluster,
  type: ResourceType,
  namespace: string | undefined,
  signal: AbortSignal,
): Promise<ObjectList> =>
  retryIfDenied(cluster, () => cluster.list(type, listOptions(namespace), signal), signal);

/** @returns undefined when there is none. @throws KubeError */
export const getFrom = (
  cluster: Cluster,
  type: ResourceType,
  key: Key,
  signal: AbortSignal,
): Promise<KubeObject | undefined> =>
  retryIfDenied(cluster, () => getOrList(cluster, type, key, signal), signal);

async function getOrList(
  cluster: Cluster,
  type: ResourceType,
  key: Key,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  try {
    const object = await cluster.get(type, key, signal);
    return object && compactSourceObject(object);
  } catch (error) {
    if (!isDenied(error)) throw error;
    const options = { ...listOptions(key.namespace), fieldSelector: `metadata.name=${key.name}` };
    const { items } = await cluster.list(type, options, signal).catch((second: unknown) => {
      // Report the original error, since get is the permission to grant. Some servers cannot select by name.
      throw second instanceof KubeError && second.retry === 'never' ? error : second;
    });
    return items[0];
  }
}
