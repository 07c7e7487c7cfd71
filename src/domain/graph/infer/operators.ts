/**
 * Turns the tables in ../operators.ts into rules, and finds the custom resource that will produce a missing
 * object.
 */

import { at, definedFields, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, type ObjectRef, objectKey, refKey } from '../../../api/object.ts';
import { parsePath, type ValueAt, valuesAt } from '../../objects/field-path.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import type { Kind } from '../../objects/kind-names.ts';
import { kindName, kindOf, parseKindName } from '../../objects/kinds.ts';
import type { OperatorReference } from '../operators/reference.ts';
import { CLUSTER_WIDE_KINDS, operatorProducts, operatorReferences } from '../operators.ts';
import type { InventoryRule } from './rule.ts';

export const operatorRules: readonly InventoryRule[] = operatorReferences.map(ruleOf);

function ruleOf(row: OperatorReference): InventoryRule {
  const path = parsePath(row.path);
  return {
    name: row.rule,
    kinds: row.from,
    certainty: row.certainty ?? 'certain',
    description: row.description,
    ...definedFields({ protectedNamespacesOnly: row.protectedNamespacesOnly }),
    findAmong: (object, inventory) =>
      valuesAt(object, path).flatMap((found) => {
        const to = targetOf(row, found, object, inventory);
        if (to === undefined) return [];
        const isText = typeof found.value === 'string';
        const field = isText ? found.path : `${found.path}.${row.nameIn ?? 'name'}`;
        return [{ to, field, optional: row.optional ?? at(found.value, 'optional') === true }];
      }),
  };
}

/** @returns undefined if the value has no name, or refers to a kind that the row does not cover */
function targetOf(
  row: OperatorReference,
  { value }: ValueAt,
  object: KubeObject,
  inventory: Inventory,
): ObjectRef | undefined {
  const [name, explicitNamespace] = nameOf(value, row);
  if (name === '') return undefined;
  const typed = typeOf(row, value, object, inventory);
  if (typed === undefined) return undefined;
  const { group, kind } = typed;
  const stated = explicitNamespace ?? object.metadata.namespace;
  if (isClusterWide(typed, inventory) || (row.to === 'named' && stated === undefined))
    return { group, kind, name };
  const namespace = typeof row.namespace === 'object' ? row.namespace.always : stated;
  return namespace === undefined ? undefined : { group, kind, namespace, name };
}

/** Returns the name in a reference, and its namespace if it specifies one. */
function nameOf(
  value: unknown,
  { nameIn = 'name', namespace }: OperatorReference,
): readonly [string, string | undefined] {
  const name = typeof value === 'string' ? value : (textAt(value, nameIn) ?? '');
  const [first = '', second] = name.split('/');
  if (second !== undefined) return [second, first];
  return [name, namespace === 'same' ? undefined : textAt(value, 'namespace')];
}

function typeOf(
  row: OperatorReference,
  value: unknown,
  object: KubeObject,
  inventory: Inventory,
): Kind | undefined {
  const { to, defaultKind, secondIf } = row;
  const { kind, group } = specifiedType(row, value, object);
  if (to === 'sibling') return siblingOf(object, kind ?? defaultKind ?? '', inventory);
  if (to === 'named') {
    const fallback = defaultKind === undefined ? undefined : parseKindName(defaultKind);
    const resolved = kind ?? fallback?.kind;
    return resolved === undefined ? undefined : { group: group ?? fallback?.group ?? '', kind: resolved };
  }
  const [first, second] = to;
  const fallback = secondIf !== undefined && at(value, secondIf) === true ? second : first;
  const resolved =
    kind === undefined ? fallback : to.find((candidate) => parseKindName(candidate).kind === kind);
  return resolved === undefined ? undefined : parseKindName(resolved);
}

/** Returns the kind and group that the reference itself specifies. */
function specifiedType(
  { typeIn }: OperatorReference,
  value: unknown,
  object: KubeObject,
): { readonly kind: string | undefined; readonly group: string | undefined } {
  if (typeIn !== undefined) {
    const textIn = (path: string) =>
      valuesAt(object, parsePath(path)).flatMap((found) => (isName(found.value) ? found.value : []))[0];
    return { kind: textIn(typeIn.kind), group: textIn(typeIn.group) };
  }
  const version = textAt(value, 'apiVersion');
  return {
    kind: textAt(value, 'kind'),
    group: version === undefined ? textAt(value, 'group') : groupOf(version),
  };
}

/** Finds a kind of the same operator, in the referrer's API group or its nearest parent (`aws.x` for `s3.aws.x`). */
function siblingOf(object: KubeObject, kind: string, inventory: Inventory): Kind | undefined {
  const labels = groupOf(object.apiVersion).split('.');
  const groups = labels.map((_, index) => labels.slice(index).join('.'));
  const group = groups.find(
    (candidate) =>
      inventory.definitionOf(candidate, kind) !== undefined ||
      inventory.lookup(candidate, kind) !== undefined,
  );
  return group === undefined ? undefined : { group, kind };
}

function isClusterWide({ group, kind }: Kind, inventory: Inventory): boolean {
  if (CLUSTER_WIDE_KINDS.has(kindName(group, kind))) return true;
  const definition = inventory.definitionOf(group, kind);
  if (definition === undefined) return inventory.lookup(group, kind)?.namespaced === false;
  return textAt(inventory.objects.get(refKey(definition)), 'spec', 'scope') === 'Cluster';
}

const PRODUCTS = Map.groupBy(operatorProducts, ({ from }) => from);

/** Maps the key of each object that an operator creates to the custom resource that causes it to be created. */
const producers = perInventory((inventory) => {
  const found = new Map<string, string>();
  for (const object of inventory.objects.values()) {
    const { namespace } = object.metadata;
    for (const { paths, makes } of PRODUCTS.get(kindOf(object)) ?? []) {
      const name = paths.map((path) => valuesAt(object, parsePath(path))[0]?.value).find(isName);
      if (name === undefined || namespace === undefined) continue;
      for (const product of makes)
        found.set(`${product.kind}/${namespace}/${product.name.replace('{}', name)}`, objectKey(object));
    }
  }
  return found;
});

const isName = (value: unknown): value is string => typeof value === 'string' && value !== '';

/** Returns the key of the custom resource that will produce a missing object, or undefined if none is known. */
export const producerOf = (key: string, inventory: Inventory): string | undefined =>
  producers(inventory).get(key);
