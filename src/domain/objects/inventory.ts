/**
 * An inventory of all objects, indexed for the lookups that rules perform. It is built once per graph, so that no
 * rule has to scan all objects for each object.
 */

import { arrayAt, fieldsAt, textAt } from '../../api/fields.ts';
import { type KubeObject, type ObjectRef, objectKey, refOf } from '../../api/object.ts';
import { memoize } from '../base/memoize.ts';
import { BINDING_KINDS, isCustom, type KindLookup, kindName, kindOf, NO_LOOKUP } from './kinds.ts';
import { LabelIndex, type LabelSelector, labelsAt } from './labels.ts';
import { podTemplatesOf, serviceAccountOf } from './pod-template.ts';

export interface Inventory {
  readonly objects: ReadonlyMap<string, KubeObject>;
  /** Keys of the workloads of a namespace whose pods carry these labels. */
  workloadsMatching(namespace: string, selector: LabelSelector): readonly string[];
  /** Keys of the workloads behind the Service with this key. Empty if the Service is not among the objects. */
  workloadsBehind(service: string): readonly string[];
  /** Whether any object is in the namespace. */
  hasNamespace(namespace: string): boolean;
  /** The CustomResourceDefinition among the objects that defines a kind. */
  definitionOf(group: string, kind: string): ObjectRef | undefined;
  /** The APIService among the objects through which another server serves a group and version. */
  apiServiceOf(apiVersion: string): ObjectRef | undefined;
  /** The bindings among the objects that grant permissions to a ServiceAccount. */
  bindingsOf(namespace: string, serviceAccount: string): readonly ObjectRef[];
  readonly lookup: KindLookup;
}

const inventories = new WeakMap<readonly KubeObject[], Inventory>();

/** Like {@link buildInventory}, but cached per list, because several queries run on the same objects. */
export function cachedInventory(objects: readonly KubeObject[], lookup: KindLookup = NO_LOOKUP): Inventory {
  const known = inventories.get(objects);
  if (known?.lookup === lookup) return known;
  const inventory = buildInventory(objects, lookup);
  inventories.set(objects, inventory);
  return inventory;
}

/** @param lookup discovery information, needed only to identify objects that are not in the list */
export function buildInventory(objects: readonly KubeObject[], lookup: KindLookup = NO_LOOKUP): Inventory {
  const byKey = new Map<string, KubeObject>();
  const workloads = new Map<string, LabelIndex>();
  const definitions = new Map<string, ObjectRef>();
  const apiServices = new Map<string, ObjectRef>();
  const bindings = new Map<string, ObjectRef[]>();
  const namespaces = new Set<string>();
  for (const object of objects) {
    const key = objectKey(object);
    byKey.set(key, object);
    const { namespace, name } = object.metadata;
    if (namespace !== undefined) namespaces.add(namespace);
    if (kindOf(object) === 'Namespace') namespaces.add(name);
    if (namespace !== undefined)
      for (const { labels } of podTemplatesOf(object))
        workloads.getOrInsertComputed(namespace, () => new LabelIndex()).add(key, labels);
    if (kindOf(object) === 'CustomResourceDefinition.apiextensions.k8s.io') {
      const [group, kind] = [textAt(object, 'spec', 'group'), textAt(object, 'spec', 'names', 'kind')];
      if (group !== undefined && kind !== undefined && isCustom(group))
        definitions.set(kindName(group, kind), refOf(object));
    }
    const served = aggregatedVersionOf(object);
    if (served !== undefined) apiServices.set(served, refOf(object));
    for (const account of granteesOf(object)) bindings.getOrInsert(account, []).push(refOf(object));
  }
  const workloadsMatching = (namespace: string, selector: LabelSelector) => [
    // A custom resource may describe several pods that match.
    ...new Set(workloads.get(namespace)?.find(selector)),
  ];
  return {
    objects: byKey,
    workloadsMatching,
    workloadsBehind: (service) => {
      const namespace = byKey.get(service)?.metadata.namespace;
      const matchLabels = labelsAt(byKey.get(service), 'spec', 'selector');
      if (namespace === undefined || Object.keys(matchLabels).length === 0) return [];
      return workloadsMatching(namespace, { matchLabels });
    },
    hasNamespace: (namespace) => namespaces.has(namespace),
    definitionOf: (group, kind) => definitions.get(kindName(group, kind)),
    apiServiceOf: (apiVersion) => apiServices.get(apiVersion),
    bindingsOf: (namespace, account) => [
      ...(bindings.get(`${namespace}/${account}`) ?? []),
      ...(bindings.get(`${namespace}/*`) ?? []),
    ],
    lookup,
  };
}

/** Returns the apiVersion that an APIService delegates to an extension server, or undefined for a local APIService. */
export function aggregatedVersionOf(object: KubeObject): string | undefined {
  if (kindOf(object) !== 'APIService.apiregistration.k8s.io') return undefined;
  if (fieldsAt(object, 'spec', 'service') === undefined) return undefined;
  return `${textAt(object, 'spec', 'group')}/${textAt(object, 'spec', 'version')}`;
}

export const bindingsOfWorkload = (workload: KubeObject, inventory: Inventory): readonly ObjectRef[] =>
  podTemplatesOf(workload).flatMap((template) =>
    inventory.bindingsOf(workload.metadata.namespace ?? '', serviceAccountOf(template)),
  );

const ACCOUNTS_OF_NAMESPACE = 'system:serviceaccounts:';
/** The user name under which a ServiceAccount authenticates. */
const ACCOUNT_AS_USER = /^system:serviceaccount:([^:]+):([^:]+)$/;

/**
 * Returns the ServiceAccounts that a RoleBinding or ClusterRoleBinding grants permissions to, as `namespace/name`,
 * or as `namespace/*` for the group of all ServiceAccounts in a namespace. Cluster-wide groups (all
 * ServiceAccounts, everyone) are ignored, because they are not specific to an application.
 */
export function granteesOf(object: KubeObject): readonly string[] {
  if (!BINDING_KINDS.includes(kindOf(object))) return [];
  return arrayAt(object, 'subjects').flatMap((subject) => {
    const name = textAt(subject, 'name') ?? '';
    if (textAt(subject, 'kind') === 'Group' && name.startsWith(ACCOUNTS_OF_NAMESPACE)) {
      return [`${name.slice(ACCOUNTS_OF_NAMESPACE.length)}/*`];
    }
    const account = serviceAccountOfSubject(subject, object.metadata.namespace);
    return account === undefined ? [] : [`${account.namespace}/${account.name}`];
  });
}

/**
 * Returns the ServiceAccount that a binding subject refers to, either directly or by its user name.
 * @param namespace the namespace of the binding
 */
export function serviceAccountOfSubject(
  subject: unknown,
  namespace: string | undefined,
): { readonly namespace: string; readonly name: string } | undefined {
  const name = textAt(subject, 'name') ?? '';
  if (textAt(subject, 'kind') === 'User') {
    const [, accountNamespace, account] = ACCOUNT_AS_USER.exec(name) ?? [];
    return accountNamespace === undefined || account === undefined
      ? undefined
      : { namespace: accountNamespace, name: account };
  }
  const accountNamespace = textAt(subject, 'namespace') ?? namespace;
  if (textAt(subject, 'kind') !== 'ServiceAccount' || name === '' || accountNamespace === undefined)
    return undefined;
  return { namespace: accountNamespace, name };
}

/**
 * Memoises an index that a family of rules needs. It is built on first use and once per inventory, because rules
 * are called for each object.
 */
export const perInventory = <T extends object>(
  build: (inventory: Inventory) => T,
): ((inventory: Inventory) => T) => memoize(build);
