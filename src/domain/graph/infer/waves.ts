/**
 * Infers dependencies from Argo CD sync waves. Within an application, objects in a lower wave are synchronised and
 * healthy before those in a higher one. The edges are only likely, because waves are often set for tidiness.
 */
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { compareText } from '../../base/sorting.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { defineRule, type FoundReference, type Rule, referenceByKey } from './rule.ts';

const WAVE = 'argocd.argoproj.io/sync-wave';
const TRACKING = 'argocd.argoproj.io/tracking-id';
const INSTANCE = 'argocd.argoproj.io/instance';

export const waveRule: Rule = defineRule('argo-sync-wave', 'all', {
  certainty: 'likely',
  description: 'Argo CD synchronises objects of a lower wave before those of a higher one.',
  findAmong: earlierWave,
});

/** An object waits for at most this many objects of the previous wave. Large waves would create millions of edges. */
const MAX_AWAITED_PER_WAVE = 32;

function earlierWave(object: KubeObject, inventory: Inventory): readonly FoundReference[] {
  const keys = wavesByApplication(inventory).get(applicationOf(object))?.get(waveOf(object)) ?? [];
  const field = `metadata.annotations["${WAVE}"]`;
  return keys.flatMap((key) => referenceByKey(key, { field, optional: true }));
}

/** Indexes, by application and wave, the keys of the previous wave's objects that it waits for. */
const wavesByApplication = perInventory(({ objects }) => {
  const applications = Map.groupBy(objects.values(), applicationOf);
  applications.delete(undefined);
  return new Map([...applications].map(([application, members]) => [application, awaitedByWave(members)]));
});

function awaitedByWave(objects: readonly KubeObject[]): ReadonlyMap<number | undefined, readonly string[]> {
  const waves = Map.groupBy(objects, waveOf);
  const numbers = [...waves.keys()].filter((wave) => wave !== undefined).toSorted((a, b) => a - b);
  return new Map(numbers.slice(1).map((wave, before) => [wave, awaited(waves.get(numbers[before]) ?? [])]));
}

/**
 * Picks the objects that take time to become ready. If there are none, picks all, so that earlier waves still
 * count.
 */
function awaited(objects: readonly KubeObject[]): readonly string[] {
  const active = objects.filter(isActive);
  return (active.length > 0 ? active : objects)
    .map(objectKey)
    .toSorted(compareText)
    .slice(0, MAX_AWAITED_PER_WAVE);
}

const isActive = (object: KubeObject): boolean =>
  isCustomResource(object) || ACTIVE.has(kindOf(object)) || podTemplatesOf(object).length > 0;

const ACTIVE: ReadonlySet<string> = new Set(['CustomResourceDefinition.apiextensions.k8s.io', 'Namespace']);

/** Identifies an object's application. Objects with a wave but no application are grouped by namespace. */
function applicationOf({ metadata }: KubeObject): string | undefined {
  const { annotations, labels, namespace } = metadata;
  const application = annotations?.[TRACKING]?.split(':')[0] ?? labels?.[INSTANCE];
  if (application !== undefined) return `application ${application}`;
  return annotations?.[WAVE] === undefined ? undefined : `namespace ${namespace ?? ''}`;
}

/** The default is wave 0. An annotation that is not an integer yields no wave. */
function waveOf({ metadata: { annotations } }: KubeObject): number | undefined {
  const text = annotations?.[WAVE] ?? '0';
  return /^[+-]?\d{1,9}$/.test(text) ? Number(text) : undefined;
}
