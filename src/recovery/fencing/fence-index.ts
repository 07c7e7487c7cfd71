/** Finds the few scenarios that have a fence with one list per region, instead of one request per scenario. */

import { arrayAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FENCE_LABEL, SCENARIO_LABEL } from '../../api/ownership.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import type { Clock, Millis } from '../../domain/base/time.ts';
import { belongsTo } from '../../domain/executions/fencing/pod-membership.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { ADMISSION_POLICIES } from '../../system/kube/resource-types.ts';
import { sharedRead } from '../../system/kube/shared-read.ts';
import { FENCE_READ_TIMEOUT, type FenceTarget, readFence } from './fence.ts';
import { fenceName, placementIn } from './policy.ts';

function fencedNamespaces(policy: KubeObject) {
  const label = policy.metadata.labels?.[FENCE_LABEL];
  const [selector] = arrayAt(policy, 'spec', 'matchConstraints', 'namespaceSelector', 'matchExpressions');
  return label === undefined ? [] : arrayAt(selector, 'values').map((namespace) => ({ namespace, label }));
}

/** @returns undefined if it is forbidden. RBAC may still allow reading a policy by name. */
const listPolicies = async (cluster: Cluster, signal: AbortSignal) =>
  (await unlessForbidden(cluster.list(ADMISSION_POLICIES, {}, signal), undefined))?.items;

/** The label of the scenario that has moved this whole namespace out of the region, if any. @throws KubeError */
export async function fencedBy(
  cluster: Cluster,
  namespace: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  return (await listPolicies(cluster, signal))?.find((policy) => {
    const left = placementIn(policy)?.left;
    return left?.region === cluster.name && left.members === undefined && left.namespaces.includes(namespace);
  })?.metadata.labels?.[FENCE_LABEL];
}

/** Matches the objects that have left the region. A running move may still roll back, so it does not count. @throws KubeError */
export async function fencedMatcher(
  cluster: Cluster,
  signal: AbortSignal,
): Promise<(object: KubeObject) => boolean> {
  const fences = ((await listPolicies(sharedClient(cluster), signal)) ?? []).flatMap((policy) => {
    const { state, left, earlier = [] } = placementIn(policy) ?? {};
    const side = [left, ...earlier].find((one) => one?.region === cluster.name);
    return side && state !== 'Moving'
      ? { label: policy.metadata.labels?.[FENCE_LABEL], covers: belongsTo(side) }
      : [];
  });
  return (object) =>
    fences.some(
      ({ label, covers }) =>
        covers(object) || (label !== undefined && object.metadata.labels?.[SCENARIO_LABEL] === label),
    );
}

/** Both reads miss a fence that was created within the last `maxAge`, and throw KubeError or DeadlineExceededError. */
export function createFenceIndex(clock: Clock) {
  const listed = sharedRead(clock, FENCE_READ_TIMEOUT, async (cluster, signal) => {
    const items = await listPolicies(cluster, signal);
    return (
      items && {
        names: new Set(items.map(({ metadata }) => metadata.name)),
        byNamespace: Map.groupBy(items.flatMap(fencedNamespaces), ({ namespace }) => namespace),
      }
    );
  });
  return {
    read: async (place: FenceTarget, maxAge: Millis, signal: AbortSignal): Promise<Placement | undefined> => {
      const { names } = (await listed(place.cluster, maxAge, signal)) ?? {};
      return names === undefined || names.has(fenceName(place.scenario))
        ? readFence(place, signal)
        : undefined;
    },
    /** The labels of the scenarios that have a fence for one of these namespaces. */
    labelsIn: async (
      cluster: Cluster,
      namespaces: readonly string[],
      maxAge: Millis,
      signal: AbortSignal,
    ) => {
      const { byNamespace } = (await listed(cluster, maxAge, signal)) ?? {};
      return new Set(namespaces.flatMap((name) => byNamespace?.get(name) ?? []).map(({ label }) => label));
    },
  };
}
