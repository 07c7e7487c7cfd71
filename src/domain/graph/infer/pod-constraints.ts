/**
 * Makes workloads depend on what constrains their pods: NetworkPolicies, LimitRanges, ResourceQuotas and pod affinity.
 * Workloads do not refer to these objects, but a pod that starts before them has unrestricted network access or runs
 * without limits.
 */

import { arrayAt, fieldsAt, textAt, textsAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, refOf } from '../../../api/object.ts';
import { indexBy } from '../../base/alike.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { kindOf } from '../../objects/kinds.ts';
import { LabelIndex, selectorAt } from '../../objects/labels.ts';
import { REQUIRED } from '../../objects/nodes.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { POD_KINDS } from './pods.ts';
import { defineRule, MAX_AWAITED_WORKLOADS, type Rule, referenceByKey } from './rule.ts';

const POLICY = 'NetworkPolicy.networking.k8s.io';

export const podConstraintRules: readonly Rule[] = [
  defineRule('network-policy', POD_KINDS, {
    description: 'A NetworkPolicy isolates the pods that it selects, so it must exist before they start.',
    findAmong: (object, inventory) =>
      (policiesByWorkload(inventory).get(objectKey(object)) ?? []).map((policy) => ({
        to: refOf(policy),
        field: `spec.podSelector of ${objectKey(policy)}`,
      })),
  }),
  namespaceRule('limit-range', 'LimitRange', {
    description: 'A LimitRange gives pods and their containers limits when they are created.',
    appliesToPods: (range) =>
      arrayAt(range, 'spec', 'limits').some((limit) => textAt(limit, 'type') !== 'PersistentVolumeClaim'),
  }),
  namespaceRule('resource-quota', 'ResourceQuota', {
    description: 'A ResourceQuota counts pods and their resource requests when they are created.',
    appliesToPods: (quota) =>
      Object.keys(fieldsAt(quota, 'spec', 'hard') ?? {}).some((resource) => POD_QUOTA.test(resource)),
  }),
];

/**
 * Matches the quotas that apply to pods (kubernetes.io/docs/concepts/policy/resource-quotas), as opposed to those
 * for volumes or object counts.
 */
const POD_QUOTA =
  /^(?:(?:count\/)?pods|(?:requests\.|limits\.)?(?:cpu|memory|ephemeral-storage)|(?:requests\.)?hugepages-.+|requests\..+\/.+)$/;

function namespaceRule(
  name: string,
  kind: string,
  { description, appliesToPods }: { description: string; appliesToPods: (object: KubeObject) => boolean },
): Rule {
  return defineRule(name, POD_KINDS, {
    description,
    findAmong: (object, inventory) => {
      const constraints = objectsByPlace(inventory).get(placeOf(kind, object)) ?? [];
      if (constraints.length === 0 || podTemplatesOf(object).length === 0) return [];
      return constraints
        .filter(appliesToPods)
        .map((constraint) => ({ to: refOf(constraint), field: 'metadata.namespace' }));
    },
  });
}

const placeOf = (kind: string, { metadata }: KubeObject): string => `${kind}/${metadata.namespace ?? ''}`;

/** Indexes the objects by kind and namespace. */
const objectsByPlace = perInventory(({ objects }) =>
  Map.groupBy(objects.values(), (object) => placeOf(kindOf(object), object)),
);

/** Iterates over the policies, because the label index finds a selector's matches without scanning every workload. */
const policiesByWorkload = perInventory((inventory) => {
  const policies = [...inventory.objects.values()].filter((object) => kindOf(object) === POLICY);
  return indexBy(policies, (policy) =>
    inventory.workloadsMatching(
      policy.metadata.namespace ?? '',
      selectorAt(policy, 'spec', 'podSelector') ?? {},
    ),
  );
});

/**
 * Infers dependencies from required pod affinity, which leaves a pod pending until a matching pod runs. The edges
 * are only likely: mutual affinity is common, and the scheduler admits the first pod if it matches its own term.
 * Preferred affinity, anti-affinity and topology spread constraints create no dependencies.
 */
export const affinityRule: Rule = defineRule('pod-affinity', POD_KINDS, {
  certainty: 'likely',
  description: 'A pod with required affinity cannot be scheduled until the pods that it selects are running.',
  findAmong: (object, inventory) =>
    podTemplatesOf(object).flatMap((template) =>
      arrayAt(template.spec, 'affinity', 'podAffinity', REQUIRED).flatMap((term, index) => {
        const keys = affinityTargets(term, object.metadata.namespace, inventory);
        const field = `${template.path}.affinity.podAffinity.${REQUIRED}[${index}].labelSelector`;
        return keys.length > MAX_AWAITED_WORKLOADS
          ? []
          : keys.flatMap((key) => referenceByKey(key, { field, optional: true }));
      }),
    ),
});

/** When these kinds are ready, their pods have either finished or not started yet. */
const NOT_RUNNING = /^(Job|CronJob)\.batch\//;

/** Returns the keys of the workloads whose running pods match an affinity term. No selector matches nothing. */
function affinityTargets(
  term: unknown,
  ownNamespace: string | undefined,
  inventory: Inventory,
): readonly string[] {
  const selector = selectorAt(term, 'labelSelector');
  if (selector === undefined || ownNamespace === undefined) return [];
  return namespacesOf(term, ownNamespace, inventory)
    .flatMap((namespace) => inventory.workloadsMatching(namespace, selector))
    .filter((key) => !NOT_RUNNING.test(key));
}

/** Returns the namespaces that a term lists or selects. The default is the pod's own namespace. */
function namespacesOf(term: unknown, ownNamespace: string, inventory: Inventory): readonly string[] {
  const listed = textsAt(term, 'namespaces');
  const selector = selectorAt(term, 'namespaceSelector');
  if (selector === undefined) return listed.length === 0 ? [ownNamespace] : listed;
  const selected = namespacesByLabel(inventory).find(selector);
  return [...new Set([...listed, ...selected])];
}

const namespacesByLabel = perInventory(({ objects }) => {
  const index = new LabelIndex();
  for (const { metadata } of objects.values().filter((object) => kindOf(object) === 'Namespace'))
    index.add(metadata.name, { ...metadata.labels, 'kubernetes.io/metadata.name': metadata.name });
  return index;
});
