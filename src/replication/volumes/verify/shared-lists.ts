/**
 * Briefly caches list results for one cluster, because the hundreds of units in an execution check their PVCs at
 * the same time.
 */

import type { KubeObject } from '../../../api/object.ts';
import { type Clock, millis } from '../../../domain/base/time.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { type KindName, listOf } from '../../../system/kube/requests.ts';
import { sharedReads } from '../../../system/kube/shared-read.ts';

/** Shorter than an execution's polling interval, so that each poll sees fresh data. */
const CACHE_TTL = millis(400);

type Options = Parameters<typeof listOf>[2];

export type SharedLists = ReturnType<typeof sharedLists>;

export interface VerificationTarget {
  readonly target: Cluster;
  /** Cached lists of the target cluster. */
  readonly lists: SharedLists;
}

export function sharedLists(cluster: Cluster, clock: Pick<Clock, 'tick'>) {
  const share = sharedReads<ReadonlyMap<string, KubeObject>>(clock);
  return {
    /** Lists objects by `namespace/name` or name, slightly stale; none if the kind is not served. @throws KubeError */
    list: (
      kind: KindName,
      options: Options,
      signal: AbortSignal,
    ): Promise<ReadonlyMap<string, KubeObject>> => {
      const id = JSON.stringify([kind.group, kind.kind, options]);
      return share(id, CACHE_TTL, signal, async (detached) => {
        const objects = await listOf(cluster, kind, options, detached);
        return new Map(objects.map((object) => [keyText(object.metadata), object]));
      });
    },
  };
}
