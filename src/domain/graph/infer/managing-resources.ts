/**
 * Finds the custom resources whose operators may manage an object. Operators often leave owner references off the
 * objects that must outlive their resource, so labels, annotations and names count too. A false match only delays a
 * resource until the object is restored, whereas a missed one starts a database on an empty volume.
 */
import { groupOf, type KubeObject, mainOwnerOf, objectKey, ownerKeys } from '../../../api/object.ts';
import { groupBy } from '../../base/group-by.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { isCustomResource, kindName, kindOf } from '../../objects/kinds.ts';
import { DATA_VOLUME } from '../../objects/kubevirt/kinds.ts';
import { isHelmRecord, isTrackingKey } from '../gitops/tracking.ts';
import type { Owner } from '../operators/state.ts';
import { isOfUnknownOperator } from '../operators.ts';

export interface ManagingResource {
  readonly key: string;
  /** The field of the managed object that leads to the resource. */
  readonly field: string;
}

/**
 * The Sealed Secrets controller rejects a Secret that it does not own yet and soon stops retrying. It recreates an
 * identical Secret anyway. A DataVolume comes before its PVC: see kubevirt.ts.
 */
const OWNER_FIRST_KINDS: readonly string[] = ['SealedSecret.bitnami.com', DATA_VOLUME];

/** Returns the topmost custom resource above each owner, whether or not that owner is the controller. */
export function resourcesByOwner(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
  return (object.metadata.ownerReferences ?? []).flatMap((owner) => {
    const key = topmostCustomResource(ownerKey(object, owner, inventory), inventory);
    return key === undefined ? [] : { key, field: 'metadata.ownerReferences' };
  });
}

/** Also follows labels and annotations, including those that tie a resource to a larger one, as a pool to its cluster. */
export function managingResourcesOf(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
  if (resourceIndex(inventory).size === 0) return [];
  const direct = [...resourcesByOwner(object, inventory), ...resourcesByMark(object, inventory)];
  const larger = direct.flatMap(({ key, field }) => {
    const resource = inventory.objects.get(key);
    return (resource ? resourcesByMark(resource, inventory) : []).map((whole) => ({ key: whole.key, field }));
  });
  return [...direct, ...larger];
}

/** Limits the work for a long name. */
const MAX_NAME_PARTS = 12;

/** Returns the resources that an object is named after, as `db` for `data-db-0` or `db-secrets`. */
export function resourcesByName(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
  if (resourceIndex(inventory).size === 0 || isHelmRecord(object)) return [];
  const parts = object.metadata.name.split('-', MAX_NAME_PARTS);
  return parts
    .flatMap((_, start) => parts.slice(start).map((_part, more) => parts.slice(start, start + more + 1)))
    .flatMap((name) => resourcesNamed(name.join('-'), object, inventory))
    .filter(isOfUnknownOperator)
    .map((resource) => managing(resource, 'metadata.name', inventory));
}

function resourcesByMark(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
  return (['labels', 'annotations'] as const).flatMap((marks) =>
    Object.entries(object.metadata[marks] ?? {}).flatMap(([mark, value]) =>
      resourcesNamed(value, object, inventory)
        .filter((resource) =>
          isInDomainOf(mark, resource)
            ? !isTrackingKey(mark)
            : marks === 'labels' && isOfUnknownOperator(resource) && !areSiblings(object, resource, mark),
        )
        .map((resource) => managing(resource, `metadata.${marks}["${mark}"]`, inventory)),
    ),
  );
}

function managing(resource: KubeObject, field: string, inventory: Inventory): ManagingResource {
  const key = objectKey(resource);
  return { key: topmostCustomResource(key, inventory) ?? key, field };
}

/** `strimzi.io/cluster` is in the domain of the group `kafka.strimzi.io`. */
const isInDomainOf = (mark: string, { apiVersion }: KubeObject): boolean =>
  `.${mark}`.includes(`.${groupOf(apiVersion).split('.').slice(-2).join('.')}/`);

/** A chart gives all of its objects the same labels, and often names one of them after the release. */
const areSiblings = (object: KubeObject, resource: KubeObject, label: string): boolean =>
  isHelmRecord(object) ||
  [label, 'helm.sh/chart', 'app.kubernetes.io/managed-by'].every((name) => {
    const value = object.metadata.labels?.[name];
    return value !== undefined && value === resource.metadata.labels?.[name];
  });

/** Indexes the custom resources by namespace and name. */
const resourceIndex = perInventory((inventory) =>
  groupBy(
    [...inventory.objects.values()].filter(
      (object) => isCustomResource(object) && !OWNER_FIRST_KINDS.includes(kindOf(object)),
    ),
    ({ metadata }) => `${metadata.namespace ?? ''}/${metadata.name}`,
  ),
);

const resourcesNamed = (
  name: string,
  { metadata }: KubeObject,
  inventory: Inventory,
): readonly KubeObject[] => resourceIndex(inventory).get(`${metadata.namespace}/${name}`) ?? [];

/** Caches, by object key, the topmost custom resource in the owner chain that ends with that object. */
const topmostByKey = perInventory(() => new Map<string, string | undefined>());

/** Visits each object once and avoids recursion, because anyone who can write ConfigMaps can make a chain long. */
function topmostCustomResource(last: string | undefined, inventory: Inventory): string | undefined {
  const known = topmostByKey(inventory);
  const chain: string[] = [];
  let next = last;
  while (next !== undefined && !known.has(next)) {
    // Objects may own each other in a cycle.
    known.set(next, undefined);
    chain.push(next);
    const object = inventory.objects.get(next);
    next = object && ownerKey(object, mainOwnerOf(object), inventory);
  }
  let first = next === undefined ? undefined : known.get(next);
  for (const key of chain.toReversed()) {
    const object = inventory.objects.get(key);
    if (object !== undefined && isCustomResource(object)) first ??= key;
    known.set(key, first);
  }
  return first;
}

/** Returns the key of an owner, if it is among the objects. */
export function ownerKey(
  object: KubeObject,
  owner: Owner | undefined,
  inventory: Inventory,
): string | undefined {
  if (owner === undefined) return undefined;
  if (OWNER_FIRST_KINDS.includes(kindName(groupOf(owner.apiVersion), owner.kind))) return undefined;
  return ownerKeys(object, owner).find((candidate) => inventory.objects.has(candidate));
}
