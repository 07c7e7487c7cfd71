/** Reads an application's leftover objects in a region, and labels them as the scenario's. */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { scenarioLabel, scenarioOf } from '../../../api/ownership.ts';
import { labelAsOurs } from '../../../replication/restore/write.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';
import type { Cluster, ResourceType } from '../../../system/kube/cluster.ts';
import { MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';

export interface Live {
  readonly key: string;
  readonly type: ResourceType;
  readonly object: KubeObject;
}

export const isPvcKey = (key: string): boolean => key.startsWith('PersistentVolumeClaim/');

/** Returns the objects that exist. @throws KubeError */
export async function liveObjects(
  cluster: Cluster,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<readonly Live[]> {
  const found = await inParallel(keys, MAX_PARALLEL_REQUESTS, async (key) => {
    const ref = parseRefKey(key);
    const type = ref && (await cluster.typeFor(ref, signal));
    const object = ref && type && (await cluster.get(type, ref, signal));
    return type && object ? [{ key, type, object }] : [];
  });
  return found.flat();
}

/**
 * Adds the scenario's label. Users created the objects in the primary region, so they lack it, and a restore would
 * refuse to change them.
 * @param isReleased whether the scenario with another label has given up its objects
 * @throws KubeError
 */
export async function adopt(
  { cluster, scenario }: { readonly cluster: Cluster; readonly scenario: ScenarioName },
  keys: readonly string[],
  signal: AbortSignal,
  isReleased?: (label: string) => Promise<boolean>,
): Promise<void> {
  const own = scenarioLabel(scenario);
  const live = await liveObjects(cluster, keys, signal);
  for (const [label, found] of Map.groupBy(live, ({ object }) => scenarioOf(object)))
    if (label === undefined || (label !== own && (await isReleased?.(label)) === true))
      await inParallel(found, MAX_PARALLEL_REQUESTS, ({ type, object }) =>
        labelAsOurs(cluster, type, object, scenario, signal),
      );
}
