/** List and delete requests that the fencing modules share. */
import type { KubeObject } from '../api/object.ts';
import type { Side } from '../api/v1alpha1/placement.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';
import { inParallel } from '../kube/parallel.ts';

/** The maximum number of concurrent requests. */
export const MAX_FENCING_REQUESTS = 8;

/** Lists all objects in the side's namespaces, whoever owns them. @throws KubeError */
export async function listIn(
  cluster: Cluster,
  type: ResourceType,
  { namespaces }: Pick<Side, 'namespaces'>,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const lists = await inParallel(namespaces, MAX_FENCING_REQUESTS, (namespace) =>
    cluster.list(type, { namespace }, signal),
  );
  return lists.flatMap(({ items }) => items);
}

/** Deletes with a UID precondition, so that a former leader cannot delete a replacement. @throws KubeError */
export const removeExactly = (
  cluster: Cluster,
  type: ResourceType,
  { metadata }: KubeObject,
  signal: AbortSignal,
): Promise<boolean> =>
  cluster.remove(type, metadata, signal, metadata.uid === undefined ? {} : { uid: metadata.uid });
