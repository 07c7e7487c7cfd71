/**
 * Stops the workloads in a fenced region that are not in the incoming recovery point. They were added after the last
 * point or while the region was fenced, and would start as soon as it is unfenced. Nothing is deleted.
 */

import { controllerOf, groupOf, type KubeObject, objectKey, refKey, refOf } from '../../../api/object.ts';
import { isOurs, PARKED_ANNOTATION, scenarioOf } from '../../../api/ownership.ts';
import type { Side } from '../../../api/v1alpha1/placement.ts';
import { uniqueBy } from '../../../domain/base/alike.ts';
import { planStop, type StopPlan } from '../../../domain/data/standby/inert.ts';
import { belongsTo } from '../../../domain/executions/fencing/pod-membership.ts';
import { isFinished } from '../../../domain/graph/selection/omitted-objects.ts';
import { isCustom } from '../../../domain/objects/kinds.ts';
import { KUBEVIRT_GROUP } from '../../../domain/objects/kubevirt/kinds.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { ownerChainOf } from '../../../replication/restore/decide-in-target.ts';
import type { ResourceType } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { listIn } from '../../../system/kube/requests.ts';
import {
  CRDS,
  CRON_JOBS,
  DEPLOYMENTS,
  JOBS,
  POD_CONTROLLERS,
  POD_TEMPLATES,
} from '../../../system/kube/resource-types.ts';
import type { FenceTarget } from '../fence.ts';
import { isParked, podIn } from '../stop-pods.ts';

const WORKLOAD_TYPES = [DEPLOYMENTS, ...POD_CONTROLLERS, CRON_JOBS, JOBS, POD_TEMPLATES];

/** Lists the workloads that neither the point nor another scenario accounts for, each with its topmost owner. @throws KubeError */
async function listStrays(
  { cluster, scenario }: FenceTarget,
  side: Side,
  keys: readonly string[],
  signal: AbortSignal,
) {
  const [known, isMember] = [new Set(keys), belongsTo(side)];
  const vms = await cluster.typeFor({ group: KUBEVIRT_GROUP, kind: 'VirtualMachine' }, signal);
  const strays: { type: ResourceType; object: KubeObject; stopping: StopPlan }[] = [];
  for (const type of vms === undefined ? WORKLOAD_TYPES : [...WORKLOAD_TYPES, vms])
    for (const object of await listIn(cluster, type, side, signal)) {
      const isOthers = scenarioOf(object) !== undefined && !isOurs(object, scenario);
      if (isOthers || !isStray(object, isMember, known)) continue;
      if (controllerOf(object) === undefined) {
        strays.push({ type, object, stopping: planStop(object) });
        continue;
      }
      // An operator would undo the change to anything that it has derived from a resource.
      const chain = await ownerChainOf(cluster, object, signal);
      const root = chain.some((owner) => known.has(objectKey(owner))) ? undefined : chain.at(-1);
      const rootType = root && (await cluster.typeFor(root, signal));
      if (root === undefined || rootType === undefined) continue;
      const crd = await cluster.get(CRDS, { name: `${rootType.resource}.${rootType.group}` }, signal);
      const isLocal = side.namespaces.includes(root.metadata.namespace ?? '');
      const stopping: StopPlan = isLocal ? planStop(root, crd) : { kind: 'unknown' };
      strays.push({ type: rootType, object: root, stopping });
    }
  return uniqueBy(strays, ({ object }) => objectKey(object));
}

const keysOf = ({ objects, leftOut }: PointManifest): string[] =>
  [...objects, ...leftOut].map(({ key }) => key);

/**
 * The resources that would start with the region, because neither their kind nor their CRD says how to stop them.
 * @param removed the keys of those that the move deletes
 * @throws KubeError
 */
export async function unstoppableStrays(
  place: FenceTarget,
  side: Side,
  { manifest, removed }: { readonly manifest: PointManifest; readonly removed: readonly string[] },
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const strays = await listStrays(place, side, [...keysOf(manifest), ...removed], signal);
  return strays.flatMap(({ object, stopping }) =>
    stopping.kind === 'unknown' && isCustom(refOf(object).group) ? object : [],
  );
}

/** Idempotent. @param manifest with this region's names. @returns a note for each workload. @throws KubeError */
export async function stopStrayWorkloads(
  place: FenceTarget,
  side: Side,
  manifest: PointManifest,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const { type, object, stopping } of await listStrays(place, side, keysOf(manifest), signal)) {
    const patch = (change: object) => place.cluster.mergePatch(type, object.metadata, change, signal);
    let isStopped = stopping.kind !== 'unknown' || !isCustom(type.group);
    if (stopping.kind === 'patch')
      await patch(stopping.patch).catch((error: unknown) => {
        // A webhook may refuse zero replicas, which must not hold up the move.
        if (!isCustom(type.group) || !(error instanceof KubeError) || error.status === undefined) throw error;
        isStopped = false;
      });
    // Unfencing restarts objects that have this annotation, so remove it.
    if (isParked(object)) await patch({ metadata: { annotations: { [PARKED_ANNOTATION]: null } } });
    notes.push(
      isStopped
        ? `${objectKey(object)} is not in the recovery point, so it was stopped in ${side.region}: start or delete it there`
        : `the Pods of ${objectKey(object)} will start, although it exists only in ${side.region}: delete it if they should not run`,
    );
  }
  return notes;
}

function isStray(
  object: KubeObject,
  isMember: (object: KubeObject) => boolean,
  known: ReadonlySet<string>,
): boolean {
  if (known.has(objectKey(object)) || isFinished(object)) return false;
  if (object.kind === 'PodTemplate') return isParked(object) && isStray(podIn(object), isMember, known);
  const owner = controllerOf(object);
  if (owner === undefined) return isMember(object);
  // Built-in controllers are stopped themselves.
  const group = groupOf(owner.apiVersion);
  return (
    isCustom(group) &&
    isMember(object) &&
    !known.has(refKey({ ...refOf(object), group, kind: owner.kind, name: owner.name }))
  );
}
