/**
 * Orders the state of an operator-managed application (Secrets, ConfigMaps and PVCs) before its custom resource.
 * An operator in the recovery region starts reconciling as soon as that resource exists. It keeps the password and
 * data that it finds, and otherwise generates new ones. This runs after the other rules, because it needs their
 * edges to know what the operator's workloads use.
 */
import { isFields } from '../../../api/fields.ts';
import { groupOf, type KubeObject, mainOwnerOf, objectKey, ownerKeys, refKey } from '../../../api/object.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { isCustom, isCustomResource, kindName, kindOf, RBAC_KINDS } from '../../objects/kinds.ts';
import { DATA_VOLUME } from '../../objects/kubevirt/kinds.ts';
import { isHelmRecord, isTrackingKey } from '../gitops/tracking.ts';
import { KAFKA_NODE_POOL, type Owner } from '../operators/state.ts';
import { isOfUnknownOperator } from '../operators.ts';
import type { ObjectEdge } from '../types.ts';
import { needsOf } from '../workload-needs.ts';

// Finds the custom resources whose operators may manage an object. Operators often leave owner references off the
// objects that must outlive their resource, so labels, annotations and names count too. A false match only delays a
// resource until the object is restored, whereas a missed one starts a database on an empty volume.

interface ManagingResource {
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
function resourcesByOwner(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
  return (object.metadata.ownerReferences ?? []).flatMap((owner) => {
    const key = topmostCustomResource(ownerKey(object, owner, inventory), inventory);
    return key === undefined ? [] : { key, field: 'metadata.ownerReferences' };
  });
}

/** Also follows labels and annotations, including those that tie a resource to a larger one, as a pool to its cluster. */
function managingResourcesOf(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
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
function resourcesByName(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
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
  Map.groupBy(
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
function ownerKey(object: KubeObject, owner: Owner | undefined, inventory: Inventory): string | undefined {
  if (owner === undefined) return undefined;
  if (OWNER_FIRST_KINDS.includes(kindName(groupOf(owner.apiVersion), owner.kind))) return undefined;
  return ownerKeys(object, owner).find((candidate) => inventory.objects.has(candidate));
}

/**
 * A custom resource comes after the state that its operator manages, and a workload after the state that it owns.
 * Edges of this rule are the first to be dropped when they lie on a cycle. See ordering/cycles.ts.
 */
export const STATE_RULE = 'state-first';

/** The kinds that hold state, with the words in the path of a field that names one. */
const STATE_KINDS: ReadonlyMap<string, RegExp> = new Map([
  ['Secret', /secret/i],
  ['ConfigMap', /configmap/i],
  ['PersistentVolumeClaim', /claim|pvc/i],
]);

const isState = (object: KubeObject): boolean =>
  STATE_KINDS.has(kindOf(object)) || kindOf(object) === KAFKA_NODE_POOL;

/** An operator binds a role, or runs its Pods with an account, that it expects to exist. Those that it owns come later. */
const isGivenPermission = (object: KubeObject): boolean =>
  ['ServiceAccount', ...RBAC_KINDS].includes(kindOf(object)) && mainOwnerOf(object) === undefined;

/** Whether an object is operator-managed state, and therefore comes before its owners. */
export const isOperatorState = (object: KubeObject, inventory: Inventory): boolean =>
  isState(object) && [resourcesByOwner, owningWorkloads].some((find) => find(object, inventory).length > 0);

/** A workload may generate state for itself in the same way, as CloudNativePG's operator does with its CA. */
function owningWorkloads(object: KubeObject, inventory: Inventory): readonly ManagingResource[] {
  return (object.metadata.ownerReferences ?? [])
    .filter(({ apiVersion }) => groupOf(apiVersion) === 'apps')
    .flatMap((owner) => ownerKey(object, owner, inventory) ?? [])
    .map((key) => ({ key, field: 'metadata.ownerReferences' }));
}

type Link = Pick<ObjectEdge, 'from' | 'to' | 'field'>;

/**
 * @param inferred the edges of all rules, which show what the operator's workloads use
 * @param infer if false, only owners count
 * @param live the source's objects, including those that are not replicated
 */
export function stateEdges(
  inventory: Inventory,
  inferred: readonly ObjectEdge[],
  infer: boolean,
  live: readonly KubeObject[],
): readonly ObjectEdge[] {
  const linksThrough = (key: string, to: string, find: typeof resourcesByOwner, field?: string): Link[] => {
    const object = inventory.objects.get(key);
    return (object ? find(object, inventory) : []).map((resource) => ({
      from: resource.key,
      to,
      field: `${field ?? resource.field} of ${key}`,
    }));
  };
  const find = infer ? managingResourcesOf : resourcesByOwner;
  const state = new Set([...inventory.objects].flatMap(([key, object]) => (isState(object) ? key : [])));
  const isNeeded = (key: string): boolean => {
    const object = inventory.objects.get(key);
    return object !== undefined && (isState(object) || isGivenPermission(object));
  };
  const uses = inferred.filter(({ to, certainty }) => certainty === 'certain' && isNeeded(to));
  const links = [
    ...[...state].flatMap((key) => linksThrough(key, key, find)),
    ...[...state].flatMap((key) => linksThrough(key, key, owningWorkloads)),
    ...uses.flatMap(({ from, to, field }) => linksThrough(from, to, find, field)),
    ...(infer ? namedInSpecs(inventory) : []),
  ];
  const explained = new Set([...uses, ...links].map(({ to }) => to));
  const lastResort = infer
    ? [
        ...[...state].flatMap((key) => (explained.has(key) ? [] : linksThrough(key, key, resourcesByName))),
        ...usedByPods(live, inventory),
      ]
    : [];
  const seen = new Set(uses.map(({ from, to }) => `${from} ${to}`));
  return [...links, ...lastResort].flatMap(({ from, to, field }) => {
    if (from === to || !isNeeded(to) || seen.has(`${from} ${to}`)) return [];
    seen.add(`${from} ${to}`);
    return { from, to, field, rule: STATE_RULE, certainty: 'certain' };
  });
}

/** Some operators create Pods directly. Those are not replicated, so the other rules do not see them. */
function usedByPods(live: readonly KubeObject[], inventory: Inventory): readonly Link[] {
  return live
    .filter((pod) => kindOf(pod) === 'Pod' && isCustom(groupOf(mainOwnerOf(pod)?.apiVersion ?? '')))
    .flatMap((pod) =>
      managingResourcesOf(pod, inventory).flatMap(({ key: from }) =>
        needsOf(pod, inventory).map(({ to }) => ({ from, to: refKey(to), field: 'spec of its Pods' })),
      ),
    );
}

const MAX_SPEC_DEPTH = 8;

/** Finds names in fields such as `spec.secrets.users`. An operator may generate such an object if it is missing. */
function namedInSpecs({ objects }: Inventory): readonly Link[] {
  return [...objects].flatMap(([from, resource]) => {
    const search = (value: unknown, field: string, depth: number): readonly Link[] => {
      if (typeof value === 'string')
        return [...STATE_KINDS]
          .filter(([, words]) => words.test(field))
          .map(([kind]) => ({ from, to: `${kind}/${resource.metadata.namespace}/${value}`, field }));
      if (depth === MAX_SPEC_DEPTH) return [];
      if (Array.isArray(value))
        return value.flatMap((item, index) => search(item, `${field}[${index}]`, depth + 1));
      return Object.entries(isFields(value) ? value : {}).flatMap(([name, item]) =>
        search(item, `${field}.${name}`, depth + 1),
      );
    };
    return isOfUnknownOperator(resource) ? search(resource['spec'], 'spec', 0) : [];
  });
}
