/**
 * Finds the objects that an admission webhook reviews. They wait for the webhook configuration, which in turn
 * waits for its backend (extension.ts). This runs after the other rules because it needs their edges: the
 * backend's own dependencies must not wait for the webhook, or the two would deadlock.
 */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject } from '../../../api/object.ts';
import { compareText } from '../../base/sorting.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { definedKinds, pluralOf } from '../../objects/kind-names.ts';
import { kindOf } from '../../objects/kinds.ts';
import { type LabelSelector, type Labels, matches, selectorAt } from '../../objects/labels.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { reachable } from '../ordering/topology.ts';
import type { ObjectEdge } from '../types.ts';
import { WEBHOOK_KINDS, WEBHOOK_RULE } from './extension.ts';
import type { RuleDescription } from './rule.ts';

/** The rule is only likely, because CEL match conditions are not evaluated and a webhook may admit everything. */
export const admissionRule: RuleDescription = {
  name: 'judged-by-webhook',
  kinds: 'all',
  certainty: 'likely',
  description:
    'An object that a webhook validates or mutates is applied after the webhook is registered and its backend is ready.',
};

/** @param edges the edges of all rules, sorted */
export function admissionEdges(inventory: Inventory, edges: readonly ObjectEdge[]): readonly ObjectEdge[] {
  const configurations = [...inventory.objects]
    .filter(([, object]) => WEBHOOK_KINDS.includes(kindOf(object)))
    .toSorted(([a], [b]) => compareText(a, b));
  if (configurations.length === 0) return [];
  const needs = Map.groupBy(edges, ({ from }) => from);
  const attached = Map.groupBy(
    edges.filter(({ rule }) => ATTACHING_RULES.has(rule)),
    ({ to }) => to,
  );
  return configurations.flatMap(([to, configuration]) => {
    const backend = (needs.get(to) ?? []).filter(({ rule }) => rule === WEBHOOK_RULE).map((edge) => edge.to);
    const exempt = reachable([to], (key) => needs.get(key)?.map((edge) => edge.to));
    for (const key of backend) for (const { from } of attached.get(key) ?? []) exempt.add(from);
    const webhooks = webhooksOf(configuration);
    return [...inventory.objects].flatMap(([from, object]) => {
      const webhook = exempt.has(from)
        ? undefined
        : webhooks.find((candidate) => reviews(candidate, object, inventory));
      if (webhook === undefined) return [];
      const { name: rule, certainty } = admissionRule;
      return [{ from, to, rule, field: `${webhook.path}.rules of ${to}`, certainty }];
    });
  });
}

/** These rules attach an object to the unit that it serves. If it waited for that unit's webhook, the unit would wait for itself. */
export const ATTACHING_RULES: ReadonlySet<string> = new Set([
  'scale-target',
  'disruption-budget',
  'ingress-backend',
]);

export interface Webhook {
  readonly path: string;
  readonly rules: readonly unknown[];
  readonly namespaces: LabelSelector;
  readonly objects: LabelSelector;
}

export function webhooksOf(configuration: KubeObject): readonly Webhook[] {
  return arrayAt(configuration, 'webhooks').map((webhook, index) => ({
    path: `webhooks[${index}]`,
    rules: arrayAt(webhook, 'rules').filter((rule) => listIncludes(rule, 'operations', 'CREATE')),
    namespaces: selectorAt(webhook, 'namespaceSelector') ?? {},
    objects: selectorAt(webhook, 'objectSelector') ?? {},
  }));
}

function reviews(webhook: Webhook, object: KubeObject, inventory: Inventory): boolean {
  const { rules, namespaces, objects } = webhook;
  const kind = kindOf(object);
  // The API server never sends webhook configurations to admission webhooks.
  if (WEBHOOK_KINDS.includes(kind) || !matchesNamespace(object, namespaces, inventory)) return false;
  const version = object.apiVersion.slice(object.apiVersion.indexOf('/') + 1);
  const resource = resourceOf(object, inventory);
  const own = { group: groupOf(object.apiVersion), version, resource };
  const isReviewed =
    rules.some((rule) => covers(rule, own, object)) && matches(objects, object.metadata.labels ?? {});
  // A webhook that reviews Pods must be registered before the workloads that create them.
  return isReviewed || podTemplatesOf(object).some(({ labels }) => reviewsPods(webhook, labels));
}

export const reviewsPods = ({ rules, objects }: Webhook, labels: Labels): boolean =>
  rules.some((rule) => covers(rule, { group: '', version: 'v1', resource: 'pods' })) &&
  matches(objects, labels);

interface Resource {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
}

/** @param object determines the scope; undefined means a namespaced resource */
export function covers(rule: unknown, { group, version, resource }: Resource, object?: KubeObject): boolean {
  const scope = textAt(rule, 'scope') ?? '*';
  const isClusterWide = object !== undefined && object.metadata.namespace === undefined;
  if (scope === 'Namespaced' && isClusterWide) return false;
  if (scope === 'Cluster' && !isClusterWide) return false;
  const isServed = listIncludes(rule, 'apiGroups', group) && listIncludes(rule, 'apiVersions', version);
  return isServed && (listIncludes(rule, 'resources', resource) || listIncludes(rule, 'resources', '*/*'));
}

function listIncludes(rule: unknown, list: string, value: string): boolean {
  const values = arrayAt(rule, list);
  return values.includes('*') || values.includes(value);
}

/** A namespace selector does not apply to cluster-scoped objects, except to Namespaces themselves. */
function matchesNamespace(object: KubeObject, selector: LabelSelector, inventory: Inventory): boolean {
  const { name, namespace } = object.metadata;
  const isNamespace = kindOf(object) === 'Namespace';
  if (namespace === undefined && !isNamespace) return true;
  const namespaceName = namespace ?? name;
  const labels = inventory.objects.get(`Namespace/${namespaceName}`)?.metadata.labels;
  return matches(selector, { ...labels, 'kubernetes.io/metadata.name': namespaceName });
}

const crdKinds = perInventory((inventory) => definedKinds(inventory.objects.values()));

/**
 * Webhook rules use plural resource names, which objects do not carry. Built-in kinds have regular English
 * plurals.
 */
function resourceOf({ apiVersion, kind }: KubeObject, inventory: Inventory): string {
  const group = groupOf(apiVersion);
  const known = crdKinds(inventory)(group, kind) ?? inventory.lookup(group, kind);
  return known?.resource ?? pluralOf(kind.toLowerCase());
}
