/**
 * Checks whether the ResourceQuotas can hold a whole recovery. A server-side dry run stores nothing, so it only detects
 * an object that exceeds a quota by itself. This check sums all new objects and all pods still to be started, including
 * those of standby workloads.
 */

import { arrayAt, at, fieldsAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { indexBy } from '../../base/alike.ts';
import {
  type Amounts,
  amount,
  amountsAt,
  formatAmount,
  plus,
  subtractAmounts,
  times,
} from '../../base/quantity.ts';
import { kindOf } from '../../objects/kinds.ts';
import { matches } from '../../objects/labels.ts';
import { hasTerminated } from '../../objects/status.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import type { Finding } from '../../records/scenario/feasibility-finding.ts';
import { type Demand, ownerAmong, podAmounts } from './capacity-demand.ts';

/** An object that the recovery cluster does not have yet. */
export interface NewObject {
  readonly object: KubeObject;
  /** The plural resource name, such as `deployments`. */
  readonly resource: string;
}

/**
 * @param existing the recovery cluster's current ResourceQuotas
 * @param demands all workloads whose pods are known
 * @param pods the recovery cluster's pods, which the quotas already count
 * @param restored the ResourceQuotas that the recovery creates or changes
 */
export function quotaFindings(
  existing: readonly KubeObject[],
  added: readonly NewObject[],
  demands: readonly Demand[],
  pods: readonly KubeObject[],
  restored: readonly KubeObject[] = [],
): readonly Finding[] {
  const live = new Map(existing.map((quota) => [objectKey(quota), quota]));
  const quotas = new Map([...live, ...restored.map((quota) => [objectKey(quota), quota] as const)]);
  const ownerOf = ownerAmong(demands);
  const podsIn = indexBy(pods, (pod) => (hasTerminated(pod) ? [] : [pod.metadata.namespace]));
  return [...quotas].flatMap(([key, quota]) => {
    const { namespace } = quota.metadata;
    const scopes = scopesOf(quota);
    const counts = (spec: unknown): boolean => scopes.every((scope) => isInScope(scope, spec));
    const present = (podsIn.get(namespace) ?? []).filter(({ spec }) => counts(spec));
    const running = Map.groupBy(present, (pod) => ownerOf(pod)?.key);
    const own = demands.filter((demand) => demand.namespace === namespace && counts(demand.pod));
    const objects =
      scopes.length > 0 ? [] : added.filter(({ object }) => object.metadata.namespace === namespace);
    const wanted = plus(
      ...objects.map(usageOf),
      // Count each workload separately: one workload's surplus pods may not be released for another.
      ...[...Map.groupBy(own, (demand) => demand.key)].map(([owner, group]) =>
        subtractAmounts(plus(...group.map(wantedUsage)), runningUsage(running.get(owner) ?? [])),
      ),
    );
    const used = amountsAt(live.get(key), 'status', 'used');
    if (quota === live.get(key)) return exceeded(quota, amountsAt(quota, 'status', 'hard'), used, wanted);
    const known = new Map([...ROOT_CA, ...runningUsage(present), ...used]);
    return exceeded(quota, amountsAt(quota, 'spec', 'hard'), known, wanted);
  });
}

/** Every namespace has the ConfigMap kube-root-ca.crt. */
const ROOT_CA: Amounts = new Map(Object.entries({ configmaps: 1, 'count/configmaps': 1 }));

const scopesOf = (quota: KubeObject): readonly unknown[] => [
  ...arrayAt(quota, 'spec', 'scopes').map((scopeName) => ({ scopeName, operator: 'Exists' })),
  ...arrayAt(quota, 'spec', 'scopeSelector', 'matchExpressions'),
];

/** Any other scope is left to the dry run. */
function isInScope(scope: unknown, pod: unknown): boolean {
  const [name = '', operator = ''] = [textAt(scope, 'scopeName'), textAt(scope, 'operator')];
  if (name === 'PriorityClass') {
    const [value, values] = [textAt(pod, 'priorityClassName'), arrayAt(scope, 'values').map(String)];
    return matches({ matchExpressions: [{ key: name, operator, values }] }, value ? { [name]: value } : {});
  }
  const amounts = plus(podAmounts(pod, 'requests'), podAmounts(pod, 'limits'));
  const isBestEffort = !amounts.get('cpu') && !amounts.get('memory');
  const isTerminating = at(pod, 'activeDeadlineSeconds') !== undefined;
  const quality = isBestEffort ? 'BestEffort' : 'NotBestEffort';
  return name === quality || name === (isTerminating ? 'Terminating' : 'NotTerminating');
}

function exceeded(quota: KubeObject, hard: Amounts, used: Amounts, wanted: Amounts): readonly Finding[] {
  return [...hard].flatMap(([resource, limit]): readonly Finding[] => {
    const more = wanted.get(resource) ?? 0;
    const left = Math.max(0, limit - (used.get(resource) ?? 0));
    if (more <= left) return [];
    const text = (value: number): string => formatAmount(resource, value);
    const message = `has only ${text(left)} of ${resource} left (limit ${text(limit)}), but the recovery needs ${text(more)}`;
    const remedy = 'raise or remove the ResourceQuota, or reduce its current usage';
    return [{ object: objectKey(quota), reason: 'RecoveryTooSmall', message, remedy }];
  });
}

/** Kinds that quotas know by a short name besides `count/<resource>.<group>`. */
const SHORT_NAMES: ReadonlySet<string> = new Set([
  'configmaps',
  'persistentvolumeclaims',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'services',
]);

function usageOf({ object, resource }: NewObject): Amounts {
  // Pods are counted as workloads.
  if (kindOf(object) === 'Pod') return new Map();
  const group = groupOf(object.apiVersion);
  const usage = new Map([[group === '' ? `count/${resource}` : `count/${resource}.${group}`, 1]]);
  if (group === '' && SHORT_NAMES.has(resource)) usage.set(resource, 1);
  if (kindOf(object) === 'PersistentVolumeClaim') pvcUsage(object, usage);
  if (kindOf(object) === 'Service') serviceUsage(object, usage);
  return usage;
}

function pvcUsage(pvc: KubeObject, usage: Map<string, number>): void {
  const size = amount('storage', fieldsAt(pvc, 'spec', 'resources', 'requests')?.['storage']);
  usage.set('requests.storage', size);
  const storageClass = storageClassOf(pvc)?.name;
  if (storageClass === undefined) return;
  usage.set(`${storageClass}.storageclass.storage.k8s.io/requests.storage`, size);
  usage.set(`${storageClass}.storageclass.storage.k8s.io/persistentvolumeclaims`, 1);
}

function serviceUsage(service: KubeObject, usage: Map<string, number>): void {
  const type = textAt(service, 'spec', 'type');
  if (type === 'LoadBalancer') usage.set('services.loadbalancers', 1);
  if (type === 'LoadBalancer' || type === 'NodePort')
    usage.set('services.nodeports', arrayAt(service, 'spec', 'ports').length);
}

/** Returns the quota usage of a workload's pods. Bare Pods are counted here too. */
function wantedUsage({ pods, isOccasional, requests, limits }: Demand): Amounts {
  // A DaemonSet's pod count is unknown here, and CronJob pods are temporary.
  const count = pods === 'each-node' || isOccasional ? 0 : pods;
  return times(podUsage(requests, limits), count);
}

function runningUsage(pods: readonly KubeObject[]): Amounts {
  return plus(...pods.map(({ spec }) => podUsage(podAmounts(spec, 'requests'), podAmounts(spec, 'limits'))));
}

function podUsage(requests: Amounts, limits: Amounts): Amounts {
  const usage = new Map(Object.entries({ pods: 1, 'count/pods': 1 }));
  for (const [resource, value] of requests) {
    if (resource === 'pods') continue;
    usage.set(`requests.${resource}`, value);
    if (resource === 'cpu' || resource === 'memory') usage.set(resource, value);
  }
  for (const [resource, value] of limits) usage.set(`limits.${resource}`, value);
  return usage;
}
