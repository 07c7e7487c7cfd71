/**
 * Caches reads of the recovery cluster for one pass. Objects that many steps wait for are read with a single list
 * request, and only a failed list is read again. The cache is discarded at the end of the pass.
 */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { groupOfKey } from '../../../replication/restore/absence-cache.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { readsOnce } from '../../../system/kube/shared-read.ts';

/** Below this many objects per kind and namespace, individual GET requests are as cheap as a list. */
const MIN_OBJECTS_TO_LIST = 4;

export interface PassReader {
  /** The cluster, with cached list requests. */
  readonly cluster: Cluster;
  /** @throws KubeError */
  object(key: string, signal: AbortSignal): Promise<KubeObject | undefined>;
}

/** @param wanted the refKeys that the pass is expected to read */
export function createPassReader(target: Cluster, wanted: readonly string[]): PassReader {
  const listOnce = readsOnce<Awaited<ReturnType<Cluster['list']>>>();
  const cluster: Cluster = {
    ...target,
    list: (type, options, signal) => {
      const id = JSON.stringify([type.resource, type.group, options]);
      return listOnce(id, signal, (detached) => target.list(type, options, detached));
    },
  };
  const groups = Map.groupBy(wanted, groupOfKey);
  return {
    cluster,
    object: async (key, signal) => {
      const ref = parseRefKey(key);
      const type = ref === undefined ? undefined : await target.typeFor(ref, signal);
      if (ref === undefined || type === undefined) return undefined;
      const { namespace, name } = ref;
      // A cluster-scoped list may contain many unrelated objects.
      if (namespace === undefined || (groups.get(groupOfKey(key))?.length ?? 0) < MIN_OBJECTS_TO_LIST)
        return target.get(type, ref, signal);
      const { items } = await cluster.list(type, { namespace }, signal);
      return items.find(({ metadata }) => metadata.name === name);
    },
  };
}
