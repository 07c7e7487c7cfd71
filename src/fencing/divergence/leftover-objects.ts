/** Reads an application's leftover objects in a region, and labels them as the scenario's. */
import { type KubeObject, parseRefKey } from '../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { Cluster, ResourceType } from '../../kube/cluster.ts';
import { MAX_PARALLEL_REQUESTS } from '../../kube/requests.ts';
import { inParallel } from '../../runtime/parallel.ts';
import type { FenceTarget } from '../fence.ts';

export interface Live {
  readonly key: string;
  readonly type: ResourceType;
  readonly object: KubeObject;
}

export const keysIn = (
  objects: readonly { readonly key: string }[],
  namespaces: readonly string[],
): readonly string[] =>
  objects.map(({ key }) => key).filter((key) => namespaces.includes(parseRefKey(key)?.namespace ?? ''));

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
 * @throws KubeError
 */
export async function adopt(
  { cluster, scenario }: FenceTarget,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const labels = { [SCENARIO_LABEL]: scenarioLabel(scenario) };
  const unlabelled = (await liveObjects(cluster, keys, signal)).filter(
    ({ object }) => object.metadata.labels?.[SCENARIO_LABEL] === undefined,
  );
  await inParallel(unlabelled, MAX_PARALLEL_REQUESTS, ({ type, object }) =>
    cluster.mergePatch(type, object.metadata, { metadata: { labels } }, signal),
  );
}
