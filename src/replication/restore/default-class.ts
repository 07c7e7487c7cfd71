/**
 * Restores a default class as a non-default one if the target already has a default. A second default PriorityClass is
 * rejected, two default IngressClasses block every Ingress without a class, and the newer of two default
 * StorageClasses would win for the whole cluster.
 */
import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { DEFAULT_ANNOTATIONS } from '../../domain/objects/external-effects.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { withoutAnnotations } from '../objects/normalize-platforms.ts';

/** Whether it is marked as the default of its kind; PriorityClasses have a field for it. */
export const isDefault = (object: KubeObject): boolean =>
  object['globalDefault'] === true ||
  DEFAULT_ANNOTATIONS.some((mark) => object.metadata.annotations?.[mark] === 'true');

/** Queries the target only for a class that is the default in the source. @throws KubeError */
export async function avoidSecondDefault(
  cluster: Cluster,
  captured: KubeObject,
  type: ResourceType,
  signal: AbortSignal,
): Promise<{ readonly captured: KubeObject; readonly note?: string }> {
  if (captured.metadata.namespace !== undefined || !isDefault(captured)) return { captured };
  const { name } = captured.metadata;
  const { items } = await cluster.list(type, {}, signal);
  // Snapshot classes have a default for each driver.
  const defaults = items.filter((item) => at(item, 'driver') === at(captured, 'driver') && isDefault(item));
  const otherDefault = defaults.find(({ metadata }) => metadata.name !== name);
  if (otherDefault === undefined) return { captured };
  const { globalDefault: _, ...plain } = captured;
  return {
    captured: withoutAnnotations(plain, DEFAULT_ANNOTATIONS),
    note: `is not restored as the default: ${cluster.name} already has the default ${otherDefault.metadata.name}`,
  };
}
