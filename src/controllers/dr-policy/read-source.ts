/** Reads the namespaces and PVCs of one of a policy's regions, as far as its access rules allow. */

import type { KubeObject } from '../../api/object.ts';
import { COPY_LABEL, FENCE_LABEL, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { FENCE_EXEMPT_LABEL } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { uniqueBy } from '../../domain/base/alike.ts';
import { fromRfc3339, type Instant } from '../../domain/base/time.ts';
import { regionalContentOf } from '../../domain/data/platform/regional.ts';
import { isOpenIn } from '../../domain/executions/fencing/epochs.ts';
import { restorerOf } from '../../domain/executions/fencing/recorded-moves.ts';
import { omissionChecker } from '../../domain/graph/selection/omitted-objects.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import { allows, toUse } from '../../domain/records/access/grant.ts';
import { areStarting, type SourceNamespace, scenarioNameOf } from '../../domain/views/policy/generate.ts';
import type { PolicyObject } from '../../domain/views/region/plan.ts';
import { placementIn } from '../../recovery/fencing/policy.ts';
import { livePods } from '../../recovery/fencing/stop-pods.ts';
import { withoutCopiedMarks } from '../../replication/objects/managed-fields.ts';
import { hasVolume } from '../../replication/volumes/kinds.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { readClusterUid } from '../../system/kube/cluster-uid.ts';
import { grantOf, sharedClient } from '../../system/kube/confined-cluster.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import {
  ADMISSION_POLICIES,
  CONFIG_MAPS,
  CRON_JOBS,
  DAEMON_SETS,
  DEPLOYMENTS,
  NAMESPACES,
  PODS,
  PVCS,
  SECRETS,
  SERVICE_ACCOUNTS,
  SERVICES,
  STATEFUL_SETS,
} from '../../system/kube/resource-types.ts';
import { inParallel } from '../../system/runtime/parallel.ts';

export interface PolicySource {
  readonly clusterUid: string | undefined;
  readonly namespaces: readonly SourceNamespace[];
  /** As `namespace/name`. */
  readonly pvcs: readonly string[];
}

const CONTENT = [PODS, PVCS, CRON_JOBS, SERVICES, CONFIG_MAPS, SECRETS];

/**
 * @param isKnown whether the content of a namespace does not matter, or has been seen
 * @throws KubeError
 */
export async function readPolicySource(
  cluster: Cluster,
  isKnown: (namespace: Pick<SourceNamespace, 'name' | 'labels' | 'createdAt'>) => boolean,
  now: Instant,
  signal: AbortSignal,
): Promise<PolicySource> {
  const keep = ({ metadata }: KubeObject): boolean =>
    allows(grantOf(cluster), toUse(metadata.name, 'namespaces')) && metadata.deletionTimestamp === undefined;
  // The PVCs of a replicator's database are not copied, and its lag decides whether the namespace is protected.
  const hasOwnData = (pvc: KubeObject): boolean =>
    hasVolume(pvc) &&
    pvc.metadata.labels?.[COPY_LABEL] === undefined &&
    pvc.metadata.labels?.[FENCE_EXEMPT_LABEL] === undefined;
  const [all, pvcs, fences] = await Promise.all([
    cluster.list(NAMESPACES, {}, signal),
    cluster.list(PVCS, {}, signal),
    sharedClient(cluster).list(ADMISSION_POLICIES, { labelSelector: FENCE_LABEL }, signal),
  ]);
  const placements = fences.items.flatMap((fence) => placementIn(fence) ?? []);
  const moved = new Set(
    placements.flatMap(({ left, active }) => (left === undefined ? [] : active.namespaces)),
  );
  const fenced = new Set(
    placements
      .filter((placement) => !isOpenIn(placement, cluster.name))
      .flatMap(({ left, active }) => (left ?? active).namespaces),
  );
  const namespaces = await inParallel(all.items.filter(keep), 8, async (object) => {
    const { name, labels = {}, creationTimestamp = '' } = withoutCopiedMarks(object).metadata;
    const namespace = { name, labels, createdAt: fromRfc3339(creationTimestamp) };
    return {
      ...namespace,
      isFenced: fenced.has(name),
      hasMoved: moved.has(name) || labels[SCENARIO_LABEL] !== undefined,
      ...(isKnown(namespace) ? { isEmpty: false } : await contentOf(object, cluster, now, signal)),
    };
  });
  // Read last, so that no namespace of a new cluster is attributed to the old one.
  return {
    namespaces,
    pvcs: pvcs.items.filter(hasOwnData).map(({ metadata }) => keyText(metadata)),
    clusterUid: await readClusterUid(sharedClient(cluster), signal),
  };
}

/**
 * Finds the namespaces that have moved to this cluster and need a scenario from the policy: those that are not fenced
 * in its source yet, and those that its own scenario moved. A handwritten one may have settings that a failback needs.
 * @returns them by their names in the source. @throws KubeError
 */
export async function readMoved(
  cluster: Cluster,
  policy: PolicyObject,
  isWanted: (namespace: string) => boolean,
  signal: AbortSignal,
): Promise<readonly SourceNamespace[]> {
  const fences = await sharedClient(cluster).list(ADMISSION_POLICIES, { labelSelector: FENCE_LABEL }, signal);
  const recorded = fences.items.flatMap((fence): Arrival[] => {
    const { active, left, closedAt } = placementIn(fence) ?? {};
    if (active?.region !== cluster.name || left?.region !== policy.spec.source.region) return [];
    const holder = closedAt && fence.metadata.labels?.[FENCE_LABEL];
    return left.namespaces.map((name, index) => ({ name, here: active.namespaces[index] ?? name, holder }));
  });
  const moved = [...recorded, ...(await unfencedArrivals(cluster, policy, fences.items, signal))].filter(
    ({ name, here }) => isWanted(name) && allows(grantOf(cluster), toUse(here, 'into')),
  );
  const found = await inParallel(moved, 8, async ({ name, here, holder, needsPods }) => {
    const { metadata } = (await cluster.get(NAMESPACES, { name: here }, signal)) ?? {};
    if (metadata === undefined || metadata.deletionTimestamp !== undefined) return [];
    const namespace = { name, labels: metadata.labels ?? {}, isEmpty: false, isFenced: false };
    const own = scenarioLabel({ namespace: policy.namespace, name: scenarioNameOf(namespace) });
    if ((holder ?? own) !== own) return [];
    const side = { region: cluster.name, namespaces: [here] };
    return needsPods && (await livePods(cluster, side, signal)).length === 0 ? [] : [namespace];
  });
  return found.flat();
}

interface Arrival {
  readonly name: string;
  readonly here: string;
  /** The label of the scenario that has moved it, if that must be the policy's own. */
  readonly holder: string | undefined;
  readonly needsPods?: true;
}

/** A failover continues if it cannot write the fence in its target. Only the restored objects then show it. */
async function unfencedArrivals(
  cluster: Cluster,
  { spec }: PolicyObject,
  fences: readonly KubeObject[],
  signal: AbortSignal,
): Promise<Arrival[]> {
  const sides = fences.flatMap((one) => [placementIn(one)?.active, placementIn(one)?.left]);
  const fenced = new Set(sides.flatMap((side) => (side?.region === cluster.name ? side.namespaces : [])));
  const renamed = spec.template?.replication.transforms.flatMap(({ namespaces = [] }) => namespaces);
  const lists = await inParallel([NAMESPACES, DEPLOYMENTS, STATEFUL_SETS], 3, (type) =>
    cluster.list(type, { labelSelector: SCENARIO_LABEL }, signal),
  );
  const arrivals = lists
    .flatMap(({ items }) => items)
    .flatMap((object): Arrival[] => {
      const [here, holder] = [object.metadata.namespace ?? object.metadata.name, restorerOf(object)];
      const name = renamed?.find(({ to }) => to === here)?.from ?? here;
      return holder === undefined || fenced.has(here) ? [] : [{ name, here, holder, needsPods: true }];
    });
  return uniqueBy(arrivals, ({ here, holder }) => `${here}/${holder}`);
}

async function contentOf(
  object: KubeObject,
  cluster: Cluster,
  now: Instant,
  signal: AbortSignal,
): Promise<Pick<SourceNamespace, 'isEmpty' | 'isStarting' | 'regional'>> {
  const namespace = object.metadata.name;
  const read = async (...types: readonly ResourceType[]): Promise<readonly KubeObject[]> =>
    (await Promise.all(types.map((type) => cluster.list(type, { namespace }, signal)))).flatMap(
      ({ items }) => items,
    );
  const workloads = await read(DEPLOYMENTS, STATEFUL_SETS, DAEMON_SETS);
  const known = [...workloads, ...(await read(SERVICE_ACCOUNTS))];
  return {
    isEmpty: workloads.length === 0 && (await isEmpty(namespace, cluster, signal)),
    regional:
      regionalContentOf(object, known) &&
      regionalContentOf(object, [...known, ...(await read(CRON_JOBS, PODS))]),
    isStarting: areStarting(workloads, now),
  };
}

async function isEmpty(namespace: string, cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  const omissionOf = omissionChecker(new Map());
  for (const type of CONTENT) {
    const { items } = await cluster.list(type, { namespace }, signal);
    if (items.some((object) => (type === PODS ? !hasTerminated(object) : omissionOf(object) === undefined)))
      return false;
  }
  return true;
}
