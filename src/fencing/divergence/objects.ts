/** Finds the objects that an application has left in a region, and marks them as the scenario's. */
import { type KubeObject, parseRefKey } from '../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { Cluster, ResourceType } from '../../kube/cluster.ts';
import { inParallel } from '../../kube/parallel.ts';
import type { GatePlace } from '../fence.ts';
import { AT_ONCE } from '../requests.ts';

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

export const isClaim = (key: string): boolean => key.startsWith('PersistentVolumeClaim/');

/** Those that are there. @throws KubeError */
export async function liveObjects(
  cluster: Cluster,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<readonly Live[]> {
  const found = await inParallel(keys, AT_ONCE, async (key) => {
    const ref = parseRefKey(key);
    const type = ref && (await cluster.typeFor(ref, signal));
    const object = ref && type && (await cluster.get(type, ref, signal));
    return type && object ? [{ key, type, object }] : [];
  });
  return found.flat();
}

/** At home users have made them, so they have no mark: without it no restore would touch them. @throws KubeError */
export async function adopt(
  { cluster, scenario, assertLeading }: GatePlace,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const labels = { [SCENARIO_LABEL]: scenarioLabel(scenario) };
  const unmarked = (await liveObjects(cluster, keys, signal)).filter(
    ({ object }) => object.metadata.labels?.[SCENARIO_LABEL] === undefined,
  );
  assertLeading();
  await inParallel(unmarked, AT_ONCE, ({ type, object }) =>
    cluster.mergePatch(type, object.metadata, { metadata: { labels } }, signal),
  );
}
