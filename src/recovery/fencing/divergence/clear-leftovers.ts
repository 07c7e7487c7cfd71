/**
 * Prepares a fenced region for the application's return. Nothing may start with old data or out of order when it is
 * unfenced, so workloads are stopped, PVCs with old data are retired, and objects that were deleted in the meantime
 * are deleted here too. Only objects with the scenario's label are changed. unfenced-leftovers.ts handles the
 * objects that no fence covers.
 */

import { type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { isOurs, RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { copiedPrimary, isOfCluster } from '../../../domain/data/cloudnative-pg/restarts.ts';
import { isPausedForIdentity, pausingAnnotations } from '../../../domain/data/operators/status-identity.ts';
import { planStop } from '../../../domain/data/standby/inert.ts';
import { isCopied } from '../../../domain/data/volumes/storage.ts';
import { fencedKeys } from '../../../domain/executions/ownership/scenario-objects.ts';
import { historyOf } from '../../../domain/graph/gitops/helm-releases.ts';
import { PRE_POPULATED } from '../../../domain/graph/kubevirt/disks.ts';
import { isSystemComponent } from '../../../domain/graph/selection/cluster-components.ts';
import { controllerNamed, DATA_VOLUME, siblingKey } from '../../../domain/objects/kubevirt/kinds.ts';
import { podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { freePvc, retirePvc } from '../../../replication/volumes/kept-volumes.ts';
import { listIn, MAX_PARALLEL_REQUESTS, removeExactly } from '../../../system/kube/requests.ts';
import { POD_TEMPLATES, PODS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { FenceTarget } from '../fence.ts';
import { parkedName } from '../stop-pods.ts';
import { isPvcKey, liveObjects } from './leftover-objects.ts';

export interface Clearing {
  /** The PVCs that are recreated with new data. */
  readonly replaced: readonly string[];
  /** The PVCs that are left unchanged, because the point has no data for them. */
  readonly stale: readonly string[];
  readonly stopped: readonly string[];
  /** The resources whose operator would start the new data with the old status. Their restore resumes them. */
  readonly paused: readonly string[];
  readonly removed: readonly string[];
}

/** Recreated instead of stopped: a CronJob would catch up on runs from the other region, and a Job is immutable. */
const RECREATED_KINDS = /^(CronJob\.batch|Job\.batch|Pod)\//;

/** The objects that existed in the point's source, whether or not the point has them. */
export const keysInSource = ({ objects, leftOut, finishedJobs = [] }: PointManifest): ReadonlySet<string> =>
  new Set([
    ...objects.map(({ key }) => key),
    ...finishedJobs.map((job) => objectKey(job)),
    // Deleting a finished backup object may delete its files.
    ...leftOut.flatMap(({ key, reason }) =>
      (reason === 'Completed' && !/^\w*Backup\./.test(key)) || reason === 'BeingDeleted' ? [] : key,
    ),
  ]);

/**
 * Pure.
 * @param point the incoming point, transformed for this region
 * @param departed the manifest with which the application left this region, if known
 * @param spared the controllers that other applications in this region are using
 */
export function clearingFor(
  point: OpenPoint,
  departed: PointManifest | undefined,
  namespaces: readonly string[],
  spared: readonly string[] = [],
): Clearing {
  const { leftOut, volumes = [], volumesWithoutData, notChosen = 0 } = point.manifest;
  const incoming = fencedKeys(point.manifest, namespaces);
  const existing = keysInSource(point.manifest);
  const isAllListed = notChosen <= leftOut.filter(({ reason }) => reason === 'NotChosen').length;
  // An object that was replicated only as a dependency may be shared with other applications.
  const own = isAllListed ? (departed?.objects ?? []).filter(({ why }) => why === undefined) : [];
  // The restore decides about the records of a Helm release that still exists. Without any, Flux would reinstall it.
  const releases = new Set(incoming.flatMap((key) => historyOf(key) ?? []));
  const deleted = fencedKeys({ objects: own }, namespaces).filter(
    (key) => !existing.has(key) && !releases.has(historyOf(key) ?? ''),
  );
  const copied = new Set(volumes.filter(isCopied).map(({ claim }) => claim));
  const runsPods = (key: string): boolean => {
    const object = point.object(key);
    return (
      object !== undefined &&
      podTemplatesOf(object).length > 0 &&
      !spared.includes(`${object.kind}/${object.metadata.namespace}/${object.metadata.name}`)
    );
  };
  return {
    replaced: incoming.filter((key) => copied.has(key)),
    stale: volumesWithoutData,
    stopped: incoming.filter((key) => runsPods(key) && !RECREATED_KINDS.test(key)),
    paused: incoming.filter((key) => {
      const object = point.object(key);
      return object !== undefined && copiedPrimary(object, point) !== undefined;
    }),
    removed: [...deleted, ...incoming.filter((key) => RECREATED_KINDS.test(key))],
  };
}

/**
 * Idempotent.
 * @param point the name of the incoming point
 * @returns messages that describe what is still pending. @throws KubeError
 */
export async function clear(
  place: FenceTarget,
  { replaced, stopped, paused, removed }: Clearing,
  point: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { cluster, scenario } = place;
  const ours = async (keys: readonly string[]) => {
    const found = await liveObjects(cluster, keys, signal);
    return found.filter(({ object }) => isOurs(object, scenario) && !isSystemComponent(object));
  };
  await inParallel(await ours(stopped), MAX_PARALLEL_REQUESTS, async ({ type, object }) => {
    const stopping = planStop(object);
    if (stopping.kind === 'patch') await cluster.mergePatch(type, object.metadata, stopping.patch, signal);
  });
  const pvcs = await ours([...replaced, ...removed.filter(isPvcKey)]);
  const old = pvcs.filter(({ object }) => object.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] !== point);
  await inParallel(await ours(paused), MAX_PARALLEL_REQUESTS, async ({ type, object }) => {
    // After an earlier attempt with the same point, the database may have run, and chosen another primary.
    const hasNewData = pvcs.some((pvc) => isOfCluster(pvc.object, object) && !old.includes(pvc));
    if (hasNewData || isPausedForIdentity(object)) return;
    const annotations = pausingAnnotations(object);
    await cluster.mergePatch(type, object.metadata, { metadata: { annotations } }, signal);
  });
  const namespaces = [...new Set(old.flatMap(({ object }) => object.metadata.namespace ?? []))];
  const pods = await listIn(cluster, PODS, { namespaces }, signal);
  const awaited = await inParallel(old, MAX_PARALLEL_REQUESTS, async ({ key, object }) => {
    const user = await freePvc(place, object, pods, signal);
    if (user !== undefined)
      return `${key} is used by Pod ${user.metadata.name}, which does not belong to the scenario`;
    await preventImport(place, object, signal);
    if (object.metadata.deletionTimestamp === undefined) await retirePvc(place, object, signal);
    const { namespace, name, finalizers = [] } = object.metadata;
    const foreign = finalizers.filter((one) => !one.includes('kubernetes.io/'));
    return foreign.length === 0
      ? `${key} is being deleted`
      : `${key} is being deleted, but has the finalizers ${foreign.join(', ')}. If they stay, remove them in ${cluster.name} with: kubectl -n ${namespace} edit pvc ${name}`;
  });
  // Deleting the owners now would garbage-collect their PVCs before the volumes are set to Retain.
  if (awaited.length > 0) return awaited;
  const gone = await ours(removed.filter((key) => !isPvcKey(key)));
  await inParallel(gone, MAX_PARALLEL_REQUESTS, ({ type, object }) =>
    removeExactly(cluster, type, object, signal),
  );
  for (const ref of removed.map(parseRefKey))
    if (ref?.kind === 'Pod')
      await cluster.remove(POD_TEMPLATES, { ...ref, name: parkedName(ref.name) }, signal);
  return [];
}

/** Marks the DataVolume of a PVC that is about to be deleted, or CDI would recreate the PVC. @throws KubeError */
async function preventImport({ cluster }: FenceTarget, pvc: KubeObject, signal: AbortSignal): Promise<void> {
  const name = controllerNamed(pvc, DATA_VOLUME);
  if (name === undefined) return;
  const patch = { metadata: { annotations: { [PRE_POPULATED]: name } } };
  for (const { type, object } of await liveObjects(cluster, [siblingKey(pvc, DATA_VOLUME, name)], signal))
    await cluster.mergePatch(type, object.metadata, patch, signal);
}
