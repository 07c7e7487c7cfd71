/**
 * Compares the objects that no fence covers, such as ClusterRoleBindings, with those that an application left in a
 * region. They stay in effect there, so a return must neither keep nor bring back a revoked one in silence.
 */
import { textAt } from '../../../api/fields.ts';
import { controllerOf, type KubeObject, objectKey, parseRefKey, refOf } from '../../../api/object.ts';
import { isOurs, RECOVERY_POINT_ANNOTATION, scenarioLabel } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { fromRfc3339 } from '../../../domain/base/time.ts';
import {
  grantsClusterAccess,
  isClusterRole,
  mayServeOthers,
  ownableMatcher,
  scenarioKeys,
  scopeMatcher,
  unfencedKeys,
} from '../../../domain/executions/ownership/scenario-objects.ts';
import { KUBE_SYSTEM } from '../../../domain/graph/selection/cluster-supplied.ts';
import { exclusionMatcher } from '../../../domain/graph/selection/exclusion.ts';
import { granteesOf } from '../../../domain/objects/inventory.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { objectDigest } from '../../../replication/objects/digest.ts';
import { checkShared } from '../../../replication/objects/shared-objects.ts';
import { listScenarioObjects } from '../../../replication/restore/standby/live.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import {
  listIn,
  MAX_PARALLEL_REQUESTS,
  removeExactly,
  unlessForbidden,
} from '../../../system/kube/requests.ts';
import {
  CLUSTER_ROLE_BINDINGS,
  CLUSTER_ROLES,
  LIMIT_RANGES,
  RESOURCE_QUOTAS,
  ROLE_BINDINGS,
} from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { FenceTarget } from '../fence.ts';
import { keysInSource } from './clear-leftovers.ts';
import { type Live, liveObjects } from './leftover-objects.ts';

export interface Return {
  /** The incoming point, transformed for this region. */
  readonly point: OpenPoint;
  /** The manifest with which the application left this region, if known. */
  readonly departed: PointManifest | undefined;
  readonly namespaces: readonly string[];
}

const MAX_LISTED_OBJECTS = 10;

/**
 * Deletes the included objects that were deleted in the other region, if they are the scenario's alone. Idempotent.
 * @returns notes on those that remain
 * @throws KubeError
 */
export async function removeDeletedObjects(
  { cluster, scenario }: FenceTarget,
  { point: { manifest }, departed, namespaces }: Return,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const existing = keysInSource(manifest);
  const { include = [] } = manifest;
  // An abandoned move has left objects too, and only their label shows them.
  const kinds = new Set(include.map((pattern) => pattern.split('/')[0] ?? ''));
  const labelled =
    kinds.size === 0
      ? []
      : (await listScenarioObjects(cluster, scenarioLabel(scenario), kinds, new Set(), signal)).keys();
  const left = new Set([
    ...unfencedKeys(
      { objects: departed?.objects ?? [], include: [...include, ...(departed?.include ?? [])] },
      namespaces,
    ),
    ...[...labelled].filter(scopeMatcher({ namespaces: [], include })),
  ]);
  const absent = [...left].filter((key) => !existing.has(key));
  // An absence is a deletion only if the incoming point's capture has looked for the object.
  const isOwnable = ownableMatcher(manifest);
  const live = await liveObjects(cluster, absent, signal);
  const hasRoles = live.some(({ object }) => isClusterRole(object));
  const access = hasRoles ? await unlessForbidden(accessIn(cluster, signal), undefined) : [];
  const isRemovable = (object: KubeObject, others: readonly KubeObject[] = []): boolean =>
    isOwnable(objectKey(object)) && isOurs(object, scenario) && !mayServeOthers(object, namespaces, others);
  // A binding that is deleted with its role does not keep it.
  const staying = access?.filter(
    (one) => isClusterRole(one) || !absent.includes(objectKey(one)) || !isRemovable(one),
  );
  const kept = await inParallel(live, MAX_PARALLEL_REQUESTS, async (found) => {
    const { key, object } = found;
    if (object.metadata.deletionTimestamp !== undefined || controllerOf(object) !== undefined) return [];
    if (access === undefined && isClusterRole(object)) return [key];
    return isRemovable(object, staying) && (await removeAlone(cluster, found, signal)) ? [] : [key];
  });
  if (kept.flat().length === 0) return [];
  return [
    `recovery point ${manifest.name} no longer has these objects, but they remain in effect in ${cluster.name}, because others may use them or Antipode may not delete them. Delete them there if they were revoked: ${firstFew(kept.flat(), MAX_LISTED_OBJECTS)}`,
  ];
}

/** A team's own client would omit the RoleBindings of other teams, which may need its role. @throws KubeError */
async function accessIn(cluster: Cluster, signal: AbortSignal): Promise<readonly KubeObject[]> {
  const types = [CLUSTER_ROLES, CLUSTER_ROLE_BINDINGS, ROLE_BINDINGS];
  const lists = await Promise.all(types.map((type) => sharedClient(cluster).list(type, {}, signal)));
  return lists.flatMap(({ items }) => items);
}

/** Deletes the quotas and LimitRanges that an earlier move has restored, and the source no longer has. @throws KubeError */
export async function removeDeletedLimits(
  { cluster, scenario }: FenceTarget,
  { point: { manifest }, namespaces }: Omit<Return, 'departed'>,
  resources: DRScenarioSpec['resources'],
  signal: AbortSignal,
): Promise<void> {
  // An absence is a deletion only if the capture has looked for the object, and lists all that it did not choose.
  const listed = manifest.leftOut.filter(({ reason }) => reason === 'NotChosen').length;
  if (resources.includeKinds !== undefined || (manifest.notChosen ?? 0) > listed) return;
  const [existing, isExcluded] = [keysInSource(manifest), exclusionMatcher(resources)];
  for (const type of [RESOURCE_QUOTAS, LIMIT_RANGES])
    for (const object of await listIn(cluster, type, { namespaces }, signal)) {
      const key = objectKey(object);
      const isRestored = object.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] !== undefined;
      if (isRestored && isOurs(object, scenario) && !existing.has(key) && !isExcluded(refOf(object)))
        await removeExactly(cluster, type, object, signal);
    }
}

/** Keeps the objects that it owns, which may be namespaces. @returns false if the cluster denies it. @throws KubeError */
async function removeAlone(cluster: Cluster, { type, object }: Live, signal: AbortSignal): Promise<boolean> {
  const { uid } = object.metadata;
  const options = { ...(uid && { uid }), propagation: 'Orphan' } as const;
  const isRemoved = cluster.remove(type, object.metadata, signal, options).then(() => true);
  return unlessForbidden(isRemoved, false);
}

/**
 * Whether a failover leaves a revoked permission as it is. It restores only the bindings of the application's own
 * ServiceAccounts and their roles, because the application may not start without them.
 */
export function staysRevoked(key: string, { point, namespaces }: Omit<Return, 'departed'>): boolean {
  const ref = parseRefKey(key);
  if (ref === undefined || !grantsClusterAccess(ref)) return false;
  const isOwn = (binding: KubeObject | undefined): boolean =>
    binding !== undefined &&
    granteesOf(binding).some((account) => namespaces.includes(account.split('/')[0] ?? ''));
  if (ref.kind !== 'ClusterRole') return !isOwn(point.object(key));
  return !point.manifest.objects
    .flatMap((other) => (/^(Cluster)?RoleBinding\./.test(other.key) && point.object(other.key)) || [])
    .some(
      (one) =>
        textAt(one, 'roleRef', 'kind') === ref.kind &&
        textAt(one, 'roleRef', 'name') === ref.name &&
        isOwn(one),
    );
}

/**
 * Lists the included ClusterRoles and ClusterRoleBindings that were deleted or reduced in this region since the
 * application left, and that the incoming point would grant again.
 * @throws KubeError
 */
export async function revokedPermissions(
  cluster: Cluster,
  { point, departed }: Omit<Return, 'namespaces'>,
  signal: AbortSignal,
  among: readonly string[] = point.manifest.objects.map(({ key }) => key),
): Promise<readonly string[]> {
  if (departed === undefined || among.length === 0) return [];
  const wanted = new Set(among);
  const digests = new Map(departed.objects.map(({ key, digest }) => [key, digest]));
  const keys = scenarioKeys(point.manifest, []).filter((key) => {
    const ref = parseRefKey(key);
    return ref !== undefined && grantsClusterAccess(ref) && digests.has(key) && wanted.has(key);
  });
  if (keys.length === 0 || (await isRebuiltSince(cluster, departed, signal))) return [];
  const live = new Map((await liveObjects(cluster, keys, signal)).map(({ key, object }) => [key, object]));
  return keys.filter((key) => {
    const [incoming, object] = [point.object(key), live.get(key)];
    if (incoming === undefined) return false;
    if (object === undefined) return true;
    const isChanged = objectDigest(object, departed.formatVersion) !== digests.get(key);
    return isChanged && checkShared(incoming, object).kind === 'unfit';
  });
}

/** A new cluster lacks every object, although nobody has revoked one. @throws KubeError */
async function isRebuiltSince(
  cluster: Cluster,
  { capturedAt }: PointManifest,
  signal: AbortSignal,
): Promise<boolean> {
  const [system] = await liveObjects(cluster, [`Namespace/${KUBE_SYSTEM}`], signal);
  const createdAt = fromRfc3339(system?.object.metadata.creationTimestamp ?? '') ?? 0;
  return createdAt > (fromRfc3339(capturedAt) ?? Infinity);
}
