/**
 * Stops the workloads in a fenced region that are not in the incoming recovery point. They were added after the last
 * point or while the region was fenced, and would start as soon as it is unfenced. Nothing is deleted.
 */

import { controllerOf, groupOf, type KubeObject, objectKey, refKey, refOf } from '../../../api/object.ts';
import { isOurs, PARKED_ANNOTATION, scenarioOf } from '../../../api/ownership.ts';
import type { Side } from '../../../api/v1alpha1/placement.ts';
import { planStop } from '../../../domain/data/standby/inert.ts';
import { belongsTo } from '../../../domain/executions/fencing/pod-membership.ts';
import { isFinished } from '../../../domain/graph/selection/omitted-objects.ts';
import { isCustom } from '../../../domain/objects/kinds.ts';
import { KUBEVIRT_GROUP } from '../../../domain/objects/kubevirt/kinds.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { ownerChainOf } from '../../../replication/restore/owner-chain.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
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

/** Idempotent. @param manifest with this region's names. @returns a note for each workload. @throws KubeError */
export async function stopStrayWorkloads(
  { cluster, scenario }: FenceTarget,
  side: Side,
  manifest: PointManifest,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const known = new Set([...manifest.objects, ...manifest.leftOut].map(({ key }) => key));
  const isMember = belongsTo(side);
  const ofOthers = (object: KubeObject): boolean =>
    scenarioOf(object) !== undefined && !isOurs(object, scenario);
  const notes: string[] = [];
  const vms = await cluster.typeFor({ group: KUBEVIRT_GROUP, kind: 'VirtualMachine' }, signal);
  for (const type of vms === undefined ? WORKLOAD_TYPES : [...WORKLOAD_TYPES, vms]) {
    const objects = await listIn(cluster, type, side, signal);
    for (const object of objects.filter(
      (candidate) => isStray(candidate, isMember, known) && !ofOthers(candidate),
    )) {
      const owner = controllerOf(object);
      if (owner !== undefined) {
        const chain = await ownerChainOf(cluster, object, signal);
        // An operator would undo the change to a resource that it has derived from another.
        const isStopped = chain.length === 1 && (await stopResource(cluster, chain[0], signal));
        notes.push(
          isStopped
            ? `${owner.kind} ${object.metadata.namespace}/${owner.name} is not in the recovery point, so it was stopped in ${side.region}: start or delete it there`
            : `${objectKey(object)} will start, because its ${owner.kind} ${owner.name} exists only in ${side.region}: delete that if it should not run`,
        );
        continue;
      }
      const stopping = planStop(object);
      if (stopping.kind === 'patch') await cluster.mergePatch(type, object.metadata, stopping.patch, signal);
      // Unfencing restarts objects that have this annotation, so remove it.
      if (isParked(object))
        await cluster.mergePatch(
          type,
          object.metadata,
          { metadata: { annotations: { [PARKED_ANNOTATION]: null } } },
          signal,
        );
      notes.push(
        `${objectKey(object)} is not in the recovery point, so it was stopped in ${side.region}: start or delete it there`,
      );
    }
  }
  return [...new Set(notes)];
}

/** @returns false if neither its kind nor its CRD says how to stop it. @throws KubeError */
async function stopResource(
  cluster: Cluster,
  resource: KubeObject | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const type = resource && (await cluster.typeFor(resource, signal));
  if (resource === undefined || type === undefined) return false;
  const stopping = planStop(
    resource,
    await cluster.get(CRDS, { name: `${type.resource}.${type.group}` }, signal),
  );
  if (stopping.kind !== 'patch') return stopping.kind === 'at-rest';
  // A webhook may refuse zero replicas, which must not hold up the move.
  return cluster.mergePatch(type, resource.metadata, stopping.patch, signal).then(
    () => true,
    (error: unknown) => {
      if (error instanceof KubeError && error.status !== undefined) return false;
      throw error;
    },
  );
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
