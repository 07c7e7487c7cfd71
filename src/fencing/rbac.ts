/** Checks in advance that Antipode has the RBAC permissions to fence a region and fail back. Cached per cluster. */

import { at } from '../api/fields.ts';
import { between, type Clock, seconds, type Tick } from '../domain/time.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';
import { ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS, PODS, PVCS } from '../kube/resource-types.ts';

/** The permission that the chart's other roles lack comes first. */
const REQUIRED_PERMISSIONS = [
  ['delete', PVCS],
  ['delete', PODS],
  ['update', ADMISSION_POLICIES],
  ['create', ADMISSION_POLICY_BINDINGS],
] as const;
const CACHE_TTL = seconds(20);

/** Returns a message with the remedy if a permission is missing, otherwise undefined. @throws KubeError */
export type FencePermissionCheck = (cluster: Cluster, signal: AbortSignal) => Promise<string | undefined>;

export function createFencePermissionCheck(clock: Pick<Clock, 'tick'>): FencePermissionCheck {
  const known = new WeakMap<Cluster, { readonly missing: string | undefined; readonly at: Tick }>();
  return async (cluster, signal) => {
    const last = known.get(cluster);
    if (last !== undefined && between(last.at, clock.tick()) < CACHE_TTL) return last.missing;
    let missing = await missingIn(cluster, signal);
    if (missing !== undefined && last?.missing === undefined) {
      // A starting API server has not loaded its roles and denies everything. This throws until it is ready.
      await cluster.raw('/readyz', signal, { attempts: 1 });
      missing = await missingIn(cluster, signal);
    }
    known.set(cluster, { missing, at: clock.tick() });
    return missing;
  };
}

async function missingIn(cluster: Cluster, signal: AbortSignal): Promise<string | undefined> {
  for (const [verb, type] of REQUIRED_PERMISSIONS)
    if (!(await isAllowed(cluster, verb, type, signal)))
      return `Antipode's ServiceAccount in ${cluster.name} lacks the RBAC permissions for fencing: install the chart there with bothWays=true`;
  return undefined;
}

/** @throws KubeError */
export async function isAllowed(
  cluster: Cluster,
  verb: string,
  {
    group,
    resource,
    subresource,
  }: Pick<ResourceType, 'group' | 'resource'> & { readonly subresource?: string },
  signal: AbortSignal,
): Promise<boolean> {
  const spec = { resourceAttributes: { verb, group, resource, subresource } };
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    metadata: { name: '' },
    spec,
  };
  return at(await cluster.create(review, signal), 'status', 'allowed') === true;
}
