/**
 * Orders the state of an operator-managed application (Secrets, ConfigMaps and PVCs) before its custom resource.
 * An operator in the recovery region starts reconciling as soon as that resource exists. It keeps the password and
 * data that it finds, and otherwise generates new ones. This runs after the other rules, because it needs their
 * edges to know what the operator's workloads use.
 */

import { controllerOf, groupOf, type KubeObject, refKey } from '../../../api/object.ts';
import { DATA_VOLUME } from '../../kubevirt/kinds.ts';
import { type Inventory, perInventory } from '../inventory.ts';
import { isCustom, kindOf } from '../kinds.ts';
import type { ObjectEdge } from '../types.ts';
import { CUSTOM, type RuleDescription } from './rule.ts';

/** Edges of this rule are the first to be dropped when they lie on a cycle. See certain-order.ts. */
export const STATE_RULE = 'state-first';

export const stateRule: RuleDescription = {
  name: STATE_RULE,
  kinds: [CUSTOM],
  reads: 'metadata.ownerReferences of Secrets, ConfigMaps and PVCs, and of the workloads that use them',
  certainty: 'certain',
  description:
    'A custom resource comes after the Secrets, ConfigMaps and PVCs that its operator manages, so that the operator reuses them.',
};

const STATE_KINDS: ReadonlySet<string> = new Set(['Secret', 'ConfigMap', 'PersistentVolumeClaim']);

/**
 * The Sealed Secrets controller rejects a Secret that it does not own yet and soon stops retrying. It recreates an
 * identical Secret anyway. A DataVolume comes before its PVC: see kubevirt.ts.
 */
const OWNER_FIRST_KINDS: readonly string[] = ['SealedSecret.bitnami.com', DATA_VOLUME];

/** @param inferred the edges of all rules, which show what the operator's workloads use */
export function stateEdges(inventory: Inventory, inferred: readonly ObjectEdge[]): readonly ObjectEdge[] {
  const edges = new Map<string, ObjectEdge>();
  const add = (from: string | undefined, to: string, field: string) => {
    if (from === undefined || from === to || edges.has(`${from} ${to}`)) return;
    edges.set(`${from} ${to}`, { from, to, rule: STATE_RULE, field, certainty: 'certain' });
  };
  for (const [key, object] of inventory.objects) {
    if (isState(object))
      add(managingResourceOf(object, inventory), key, `metadata.ownerReferences of ${key}`);
  }
  for (const { from, to, field, certainty } of inferred) {
    const [user, used] = [inventory.objects.get(from), inventory.objects.get(to)];
    if (certainty === 'likely' || user === undefined || used === undefined || !isState(used)) continue;
    add(managingResourceOf(user, inventory), to, `${field} of ${from}`);
  }
  return [...edges.values()];
}

/** Whether an object is operator-managed state, and therefore comes before its owners. */
export const isOperatorState = (object: KubeObject, inventory: Inventory): boolean =>
  isState(object) && managingResourceOf(object, inventory) !== undefined;

const isState = (object: KubeObject): boolean => STATE_KINDS.has(kindOf(object));

/** Returns the key of the topmost custom resource in an object's chain of controlling owners. */
function managingResourceOf(object: KubeObject, inventory: Inventory): string | undefined {
  const controller = controllerKey(object, inventory);
  return controller === undefined ? undefined : topmostCustomResource(controller, inventory);
}

/** Caches, by object key, the topmost custom resource in the owner chain that ends with that object. */
const topmostByKey = perInventory(() => new Map<string, string | undefined>());

/** Visits each object once and avoids recursion, because anyone who can write ConfigMaps can make a chain long. */
function topmostCustomResource(last: string, inventory: Inventory): string | undefined {
  const known = topmostByKey(inventory);
  const chain: string[] = [];
  let next: string | undefined = last;
  while (next !== undefined && !known.has(next)) {
    // Objects may control each other in a cycle.
    known.set(next, undefined);
    chain.push(next);
    const object = inventory.objects.get(next);
    next = object === undefined ? undefined : controllerKey(object, inventory);
  }
  let first = next === undefined ? undefined : known.get(next);
  for (const key of chain.toReversed()) {
    const object = inventory.objects.get(key);
    if (object !== undefined && isCustom(groupOf(object.apiVersion))) first ??= key;
    known.set(key, first);
  }
  return known.get(last);
}

/** Returns the key of an object's controlling owner, if that owner is among the objects. */
function controllerKey(object: KubeObject, inventory: Inventory): string | undefined {
  const owner = controllerOf(object);
  if (owner === undefined) return undefined;
  const ref = { group: groupOf(owner.apiVersion), kind: owner.kind, name: owner.name };
  const { namespace } = object.metadata;
  const namespacedRef = namespace === undefined ? ref : { ...ref, namespace };
  const key = [refKey(namespacedRef), refKey(ref)].find((candidate) => inventory.objects.has(candidate));
  return OWNER_FIRST_KINDS.some((kind) => key?.startsWith(`${kind}/`)) ? undefined : key;
}
