/**
 * Defines inference rules. A rule reads one kind of field and returns the dependencies that it implies. The rules
 * are listed in rules.ts. Each is tested individually, including the field path, which users see as evidence.
 */

import { definedFields, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, parseRefKey, refKey } from '../../../api/object.ts';
import { parsePath, valuesAt } from '../../objects/field-path.ts';
import type { Inventory } from '../../objects/inventory.ts';
import type { Certainty } from '../types.ts';

export interface FoundReference {
  readonly to: ObjectRef;
  /** The exact path of the referring value, e.g. `spec.scaleTargetRef`. */
  readonly field: string;
  /** The part of the value that names `to`, when the value is a longer text. */
  readonly matched?: string;
  /** Whether the referrer works without the target. Defaults to false. */
  readonly optional?: boolean;
  /** Like {@link RuleParts.only}, but for this reference alone. */
  readonly only?: 'search';
}

export interface RuleDescription {
  /** Unique and stable, because it is stored in recovery points and shown as evidence. */
  readonly name: string;
  /** The kinds it applies to, as `Deployment.apps`, {@link CUSTOM} included; 'all' for every kind. */
  readonly kinds: readonly string[] | 'all';
  readonly certainty: Certainty;
  /** What it concludes, in one description. */
  readonly description: string;
}

interface RuleParts extends RuleDescription {
  /**
   * With 'search', the target is captured with the object, but the object does not wait for it. By default the
   * target is both captured and waited for.
   */
  readonly only?: 'search';
  /**
   * The target may belong to another application, so it is only looked up in namespaces that are already
   * protected. This is implied for every likely rule.
   */
  readonly protectedNamespacesOnly?: boolean;
}

/** A rule that reads only the object itself, so its result can be cached for the lifetime of the object. */
export interface ObjectRule extends RuleParts {
  readonly find: (object: KubeObject) => readonly FoundReference[];
}

/** A rule that also reads other objects, so it is evaluated again whenever objects are added. */
export interface InventoryRule extends RuleParts {
  readonly findAmong: (object: KubeObject, inventory: Inventory) => readonly FoundReference[];
}

export type Rule = ObjectRule | InventoryRule;

type Details<Of> = Of extends Rule
  ? Omit<Of, 'name' | 'kinds' | 'certainty'> & { readonly certainty?: 'likely' }
  : never;

/** A rule is certain unless it says otherwise. */
export function defineRule(name: string, kinds: Rule['kinds'], details: Details<Rule>): Rule {
  return { name, kinds, certainty: 'certain', ...details };
}

/** In `kinds`, stands for every kind that a CRD or an aggregated API provides. */
export const CUSTOM = 'custom kinds';

/** Builds a reference into the referrer's own namespace. Returns none if the name is absent or empty. */
export function inSameNamespace(
  object: KubeObject,
  target: { readonly group?: string; readonly kind: string; readonly name: unknown },
  field: string,
  optional: unknown = false,
): readonly FoundReference[] {
  const { namespace } = object.metadata;
  const { group = '', kind, name } = target;
  if (namespace === undefined || typeof name !== 'string' || name === '') return [];
  return [{ to: { group, kind, namespace, name }, field, optional: optional === true }];
}

/**
 * Returns a finder for the objects in the referrer's namespace whose names are at a path, such as `spec.tls[*].secretName`.
 * It can start from a part of the referrer, such as a container.
 */
export function namedAt(path: string, kind: string, group = '') {
  const steps = parsePath(path);
  return (object: KubeObject, from: unknown = object, prefix = ''): readonly FoundReference[] =>
    valuesAt(from, steps, prefix).flatMap(({ value: name, path: field }) =>
      inSameNamespace(object, { group, kind, name }, field),
    );
}

/** Builds a reference to a cluster-scoped object. Returns none if the name is absent or empty. */
export function clusterWide(
  group: string,
  kind: string,
  name: unknown,
  field: string,
  optional = false,
): readonly FoundReference[] {
  return typeof name === 'string' && name !== '' ? [{ to: { group, kind, name }, field, optional }] : [];
}

/** If more workloads than this are interchangeable, none is waited for, because some of them will be up anyway. */
export const MAX_AWAITED_WORKLOADS = 8;

/**
 * Returns references to a Service and to the workloads behind it. A Service alone serves no requests, and one that
 * selects several workloads is in none of their units.
 */
export function serviceWithBackends(
  service: FoundReference,
  inventory: Inventory,
  workloads = inventory.workloadsBehind(refKey(service.to)),
): readonly FoundReference[] {
  if (workloads.length > MAX_AWAITED_WORKLOADS) return [service];
  return [service, ...workloads.flatMap((key) => referenceByKey(key, { ...service, optional: true }))];
}

export function referenceByKey(key: string, evidence: Omit<FoundReference, 'to'>): readonly FoundReference[] {
  const to = parseRefKey(key);
  return to === undefined ? [] : [{ ...evidence, to }];
}

/** Reads a reference with `apiGroup`, `kind` and `name`. Returns none if its kind or name is absent. */
export function typedReference(value: unknown, namespace: string | undefined): readonly ObjectRef[] {
  const [group = '', kind, name] = ['apiGroup', 'kind', 'name'].map((field) => textAt(value, field));
  return kind === undefined || name === undefined
    ? []
    : [{ group, kind, name, ...definedFields({ namespace }) }];
}
