/**
 * Stops the workloads in a fenced region that are not in the incoming recovery point. They were added after the last
 * point or while the region was fenced, and would start as soon as it is unfenced. Nothing is deleted.
 */

import {
  controllerOf,
  groupOf,
  isPresent,
  type KubeObject,
  mainOwnerOf,
  objectKey,
  ownerKeys,
  parseRefKey,
} from '../../../api/object.ts';
import { FIELD_MANAGER, isOurs, PARKED_ANNOTATION, scenarioOf } from '../../../api/ownership.ts';
import type { Side } from '../../../api/v1alpha1/placement.ts';
import { planStop } from '../../../domain/data/standby/inert.ts';
import { belongsTo } from '../../../domain/executions/fencing/pod-membership.ts';
import { fencedKeys } from '../../../domain/executions/ownership/scenario-objects.ts';
import { isFinished } from '../../../domain/graph/selection/omitted-objects.ts';
import { isCustom, isCustomResource } from '../../../domain/objects/kinds.ts';
import { KUBEVIRT_GROUP } from '../../../domain/objects/kubevirt/kinds.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { ownerChainOf } from '../../../replication/restore/decide-in-target.ts';
import type { Cluster, ResourceType } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { listIn, MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import {
  CRON_JOBS,
  DEPLOYMENTS,
  JOBS,
  POD_CONTROLLERS,
  POD_TEMPLATES,
  SERVICES,
} from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { type FenceTarget, removePolicy } from '../fence.ts';
import { removalCommand, strayHold, strayHoldName } from '../policy.ts';
import { isParked, podIn } from '../stop-pods.ts';
import { liveObjects } from './leftover-objects.ts';

/** If an operator creates Pods itself, the fence has deleted them, and its Service leads to its resource. */
const TRACE_TYPES = [DEPLOYMENTS, ...POD_CONTROLLERS, CRON_JOBS, JOBS, POD_TEMPLATES, SERVICES];

/** What the scenario has in the fenced region. Without a survey, only the point with which it left shows that. */
interface Holdings {
  readonly surveyed?: Pick<PointManifest, 'objects'> | undefined;
  readonly departed?: PointManifest | undefined;
}

/** Idempotent. @param manifest with this region's names. @returns a note for each workload. @throws KubeError */
export async function stopStrayWorkloads(
  place: FenceTarget,
  side: Side,
  { objects, leftOut }: PointManifest,
  had: Holdings,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { cluster, scenario } = place;
  const [known, isMember] = [new Set([...objects, ...leftOut].map(({ key }) => key)), belongsTo(side)];
  const vms = await cluster.typeFor({ group: KUBEVIRT_GROUP, kind: 'VirtualMachine' }, signal);
  const isOwnStray = (object: KubeObject): boolean =>
    (scenarioOf(object) === undefined || isOurs(object, scenario)) && isStray(object, isMember, known);
  const notes: string[] = [];
  const unstopped: KubeObject[] = [];
  for (const type of vms === undefined ? TRACE_TYPES : [...TRACE_TYPES, vms])
    for (const object of (await listIn(cluster, type, side, signal)).filter(isOwnStray))
      if (controllerOf(object) === undefined && (await stop(cluster, type, object, signal)))
        notes.push(
          `${objectKey(object)} is not in the recovery point, so it was stopped in ${side.region}: start or delete it there`,
        );
      else unstopped.push(object);
  const missing = customKeysIn(had, side).filter((key) => !known.has(key));
  await inParallel(missing, MAX_PARALLEL_REQUESTS, async (key) => {
    // Its conversion webhook may be fenced, which must not hold up the move.
    const live = await orError(liveObjects(cluster, [key], signal), KubeError, signal);
    if (live instanceof KubeError)
      notes.push(`${key} is not in the recovery point, and may start: ${live.message}`);
    else unstopped.push(...live.map(({ object }) => object).filter(isOwnStray));
  });
  const heldUids = new Set<string>();
  for (const object of unstopped) {
    // An operator would undo a change to what it has derived, and may delete data if its resource is scaled to zero.
    const chain = [object, ...(await ownerChainOf(cluster, object, signal))];
    const root = chain.at(-1) ?? object;
    // A cluster-scoped resource serves the whole cluster, and is in no recovery point unless something needs it.
    const isLeftover = root.metadata.namespace && isPresent(root) && chain.some(isCustomResource);
    const { uid = '' } = root.metadata;
    if (!isLeftover || heldUids.has(uid) || chain.some((one) => known.has(objectKey(one)))) continue;
    heldUids.add(uid);
    notes.push(
      `${objectKey(root)} is not in the recovery point, so its Pods are denied in ${side.region}. Delete it unless it should run, and then run there: ${removalCommand(scenario, strayHoldName)}`,
    );
  }
  if (heldUids.size > 0) return [...notes, ...(await holdPods(place, side, heldUids, known, signal))];
  // What an earlier move has held may be in this point.
  await removePolicy(cluster, strayHoldName(scenario), signal);
  return notes;
}

/** A resource such as a ScaledJob has no workload between its runs. KubeVirt's are stopped through their VMs. */
function customKeysIn({ surveyed, departed }: Holdings, { namespaces }: Side): readonly string[] {
  const excluded = new Set(
    departed?.leftOut.flatMap(({ key, reason }) => (reason === 'ExcludedByUser' ? key : [])),
  );
  // An object that was replicated only as a dependency may be shared with other applications.
  const objects = (surveyed ?? departed)?.objects.filter(({ why }) => why === undefined) ?? [];
  return fencedKeys({ objects }, namespaces).filter((key) => {
    const { group = '' } = parseRefKey(key) ?? {};
    return isCustom(group) && !group.endsWith(KUBEVIRT_GROUP) && !excluded.has(key);
  });
}

/** @returns false if the webhook of a custom kind refuses, which must not hold up the move. @throws KubeError */
async function stop(
  cluster: Cluster,
  type: ResourceType,
  object: KubeObject,
  signal: AbortSignal,
): Promise<boolean> {
  const patch = (change: object) => cluster.mergePatch(type, object.metadata, change, signal);
  // Unfencing restarts objects that have this annotation, so remove it.
  if (isParked(object)) await patch({ metadata: { annotations: { [PARKED_ANNOTATION]: null } } });
  const stopping = planStop(object);
  const result = stopping.kind === 'patch' && (await orError(patch(stopping.patch), KubeError, signal));
  if (result instanceof KubeError && (!isCustom(type.group) || result.status === undefined)) throw result;
  return !(result instanceof KubeError);
}

/** An operator may put a kind of its own between a resource and its Pods. @returns notes. @throws KubeError */
async function holdPods(
  { cluster, scenario }: FenceTarget,
  side: Side,
  roots: ReadonlySet<string>,
  known: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const types = (await cluster.discover(signal)).filter((type) => isCustom(type.group) && type.namespaced);
  // A kind that cannot be listed, for example because its conversion webhook is fenced, must not hold up the move.
  const lists = await inParallel([...TRACE_TYPES, ...types], MAX_PARALLEL_REQUESTS, (type) =>
    orError(listIn(cluster, type, side, signal), KubeError, signal),
  );
  const all = lists.flatMap((list) => (list instanceof KubeError ? [] : list));
  const byOwner = Map.groupBy(all, (one) => (known.has(objectKey(one)) ? undefined : mainOwnerOf(one)?.uid));
  const uids = new Set(roots);
  // The loop also visits what it adds.
  for (const uid of uids) for (const one of byOwner.get(uid) ?? []) uids.add(one.metadata.uid ?? '');
  for (const object of strayHold(scenario, side, [...uids]))
    await cluster.apply(object, { fieldManager: FIELD_MANAGER, force: true }, signal);
  const error = lists.find((list) => list instanceof KubeError);
  return error === undefined ? [] : [`some Pods of these resources may start all the same: ${error.message}`];
}

function isStray(
  object: KubeObject,
  isMember: (object: KubeObject) => boolean,
  known: ReadonlySet<string>,
): boolean {
  if (known.has(objectKey(object)) || isFinished(object)) return false;
  if (object.kind === 'PodTemplate') return isParked(object) && isStray(podIn(object), isMember, known);
  const owner = controllerOf(object);
  if (owner === undefined) return object.kind !== 'Service' && isMember(object);
  // Built-in controllers are stopped themselves.
  if (!isCustom(groupOf(owner.apiVersion))) return false;
  return isMember(object) && !ownerKeys(object, owner).some((key) => known.has(key));
}
