/** Checks in advance that Antipode has the RBAC permissions that protection needs in a region. Cached per cluster. */

import { at } from '../../api/fields.ts';
import type { RegionPermission } from '../../api/v1alpha1/dr-scenario-fencing.ts';
import { type Clock, seconds } from '../../domain/base/time.ts';
import { parseSettings } from '../../domain/data/mover/settings.ts';
import { MOVER_NAME, MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import {
  ADMISSION_POLICIES,
  ADMISSION_POLICY_BINDINGS,
  CONFIG_MAPS,
  PODS,
  PVCS,
} from '../../system/kube/resource-types.ts';
import { sharedRead } from '../../system/kube/shared-read.ts';
import { FENCE_READ_TIMEOUT } from './fence.ts';

/** The permission that the chart's other roles lack comes first. */
const FENCE_PERMISSIONS = [
  ['delete', PVCS],
  ['delete', PODS],
  ['update', ADMISSION_POLICIES],
  ['create', ADMISSION_POLICY_BINDINGS],
] as const;
const CACHE_TTL = seconds(20);
const SERVICE_PROXY = { group: '', resource: 'services', subresource: 'proxy' };
const EXEC = { group: '', resource: 'pods', subresource: 'exec' };
const FREEZE = {
  group: 'subresources.kubevirt.io',
  resource: 'virtualmachineinstances',
  subresource: 'freeze',
};

/**
 * Returns the permissions that the region does not grant.
 * @throws KubeError, DeadlineExceededError
 */
export type PermissionCheck = (cluster: Cluster, signal: AbortSignal) => Promise<readonly RegionPermission[]>;

export function createPermissionCheck(clock: Clock): PermissionCheck {
  const known = new WeakMap<Cluster, readonly RegionPermission[]>();
  const check = sharedRead(clock, FENCE_READ_TIMEOUT, async (cluster, signal) => {
    let lacks = await lackingIn(cluster, signal);
    if (lacks.some((one) => known.get(cluster)?.includes(one) !== true)) {
      // A starting API server has not loaded its roles and denies everything. This throws until it is ready.
      await cluster.raw('/readyz', signal, { attempts: 1 });
      lacks = await lackingIn(cluster, signal);
    }
    known.set(cluster, lacks);
    return lacks;
  });
  return (cluster, signal) => check(cluster, CACHE_TTL, signal);
}

async function lackingIn(cluster: Cluster, signal: AbortSignal): Promise<readonly RegionPermission[]> {
  const [fences, tests, hooks, mover] = await Promise.all([
    mayFence(cluster, signal),
    // The chart's wildcard for custom resources grants the other verbs, which a policy then denies.
    isAllowed(cluster, 'update', SERVICE_PROXY, signal),
    mayExec(cluster, signal),
    unlessForbidden(
      cluster.get(CONFIG_MAPS, { namespace: MOVER_NAMESPACE, name: MOVER_NAME }, signal),
      undefined,
    ),
  ]);
  const granted: readonly (readonly [RegionPermission, boolean])[] = [
    ['bothWays', fences],
    ['recovery.tests', tests],
    ['hooks.enabled', hooks],
    ['mover.enabled', parseSettings(mover) !== undefined],
  ];
  return granted.flatMap(([permission, isGranted]) => (isGranted ? [] : permission));
}

/** @throws KubeError */
export async function mayFence(cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  for (const [verb, type] of FENCE_PERMISSIONS)
    if (!(await isAllowed(cluster, verb, type, signal))) return false;
  return true;
}

/**
 * `recovery.tests` grants exec too, but an admission policy, which no access review sees, confines it to DR tests. The
 * chart lifts that with `hooks.enabled`, which alone grants freezing, and `recovery.moveChecks`, which alone grants update.
 */
async function mayExec(cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  const may = (verb: string, target: Target) => isAllowed(cluster, verb, target, signal);
  if (await may('update', FREEZE)) return true;
  if (!(await may('create', EXEC))) return false;
  return !(await may('create', SERVICE_PROXY)) || may('update', EXEC);
}

interface Target extends Pick<ResourceType, 'group' | 'resource'> {
  readonly subresource?: string;
  readonly namespace?: string;
}

/** @throws KubeError */
export async function isAllowed(
  cluster: Cluster,
  verb: string,
  { group, resource, subresource, namespace }: Target,
  signal: AbortSignal,
): Promise<boolean> {
  const spec = { resourceAttributes: { verb, group, resource, subresource, namespace } };
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    metadata: { name: '' },
    spec,
  };
  return at(await cluster.create(review, signal), 'status', 'allowed') === true;
}
