/**
 * Rules for the dependencies that the Kubernetes API imposes on every object: its namespace, its CRD and its
 * owners. They apply even when inference is off, because an object cannot be created without them.
 */

import { groupOf, type KubeObject, type ObjectRef, refKey } from '../../../api/object.ts';
import type { Inventory } from '../../objects/inventory.ts';
import { ownerByLabel } from '../operators/state.ts';
import { NAMESPACE_RULE } from '../types.ts';
import { CUSTOM, clusterWide, defineRule, type FoundReference, inSameNamespace, type Rule } from './rule.ts';
import { isOperatorState } from './state-first.ts';

/** Edges of this rule are dropped when they lie on a cycle. See ordering/cycles.ts. */
export const OWNER_RULE = 'owner';

export const structureRules: readonly Rule[] = [
  defineRule(NAMESPACE_RULE, 'all', {
    description: 'An object exists only inside its Namespace.',
    find: ({ metadata }) => clusterWide('', 'Namespace', metadata.namespace, 'metadata.namespace'),
  }),
  defineRule('definition', [CUSTOM], {
    description: 'A custom resource can be created once its CustomResourceDefinition is established.',
    findAmong: definition,
  }),
  defineRule('aggregated-api', [CUSTOM], {
    description: 'An object of an aggregated API can be created once its APIService is available.',
    findAmong: (object, inventory) => {
      const api = inventory.apiServiceOf(object.apiVersion);
      return api === undefined ? [] : [{ to: api, field: 'apiVersion' }];
    },
  }),
  defineRule(OWNER_RULE, 'all', {
    description:
      'An object comes after its owner, unless the owner needs it or it holds state that the operator of the owner must reuse.',
    findAmong: owners,
  }),
];

function definition(object: KubeObject, inventory: Inventory): readonly FoundReference[] {
  const group = groupOf(object.apiVersion);
  // An aggregated API has no CRDs.
  if (inventory.apiServiceOf(object.apiVersion) !== undefined) return [];
  const known = inventory.definitionOf(group, object.kind);
  if (known !== undefined) return [{ to: known, field: 'apiVersion' }];
  // A CRD is named after the plural resource name, which only the cluster knows.
  const plural = inventory.lookup(group, object.kind)?.resource;
  const name = plural === undefined ? undefined : `${plural}.${group}`;
  return clusterWide('apiextensions.k8s.io', 'CustomResourceDefinition', name, 'apiVersion');
}

function owners(object: KubeObject, inventory: Inventory): readonly FoundReference[] {
  const labelled = object.metadata.ownerReferences === undefined ? ownerByLabel(object) : undefined;
  if (labelled !== undefined) {
    const { apiVersion, kind, name } = labelled;
    return inSameNamespace(object, { group: groupOf(apiVersion), kind, name }, 'metadata.labels').filter(
      ({ to }) => inventory.objects.has(refKey(to)),
    );
  }
  const comesBeforeOwner = isOperatorState(object, inventory);
  return (object.metadata.ownerReferences ?? []).map((owner, index) => {
    const ref = { group: groupOf(owner.apiVersion), kind: owner.kind, name: owner.name };
    const reference: FoundReference = {
      to: ownerRef(object, ref, inventory),
      field: `metadata.ownerReferences[${index}]`,
    };
    return comesBeforeOwner ? { ...reference, only: 'search' } : reference;
  });
}

/** An owner reference does not record the owner's scope. A namespaced owner is always in the object's namespace. */
function ownerRef(object: KubeObject, owner: ObjectRef, inventory: Inventory): ObjectRef {
  const { namespace } = object.metadata;
  if (namespace === undefined || inventory.objects.has(refKey(owner))) return owner;
  const namespaced = inventory.lookup(owner.group, owner.kind)?.namespaced ?? true;
  return namespaced ? { ...owner, namespace } : owner;
}
