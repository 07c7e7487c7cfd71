/** Checks whether the workload can get a node that reaches its staging volume, now or from an autoscaler. */

import { isDeepStrictEqual } from 'node:util';
import { at, type Fields, textAt } from '../../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../../api/ownership.ts';
import {
  elapsed,
  fromRfc3339,
  minutes,
  parseDuration,
  seconds,
  toRfc3339,
} from '../../../../domain/base/time.ts';
import { afterUnscheduled, HOLDS_ANNOTATION } from '../../../../domain/data/mover/fill-journal.ts';
import { isWaitingPod, podState } from '../../../../domain/data/mover/pod.ts';
import { isSuccessor, requestedBytes } from '../../../../domain/data/mover/staging-size.ts';
import { type BusyState, isStagedClaim } from '../../../../domain/data/mover/staging-state.ts';
import { isUnschedulable, nodeOf } from '../../../../domain/data/startup/misplaced.ts';
import { probePod } from '../../../../domain/data/startup/probe.ts';
import { nodesAllowedBy, waitsForConsumer } from '../../../../domain/data/volumes/provisioning.ts';
import {
  besideVolume,
  constraintsOn,
  isMisplaced,
  isTiedToNodes,
  mustGiveWay,
  nodesReaching,
  type Surroundings,
  type Tie,
  tolerationsFor,
} from '../../../../domain/data/volumes/scheduling.ts';
import { snapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import { namesPvc } from '../../../../domain/data/volumes/surviving-volume.ts';
import { pvcNameFromKey } from '../../../../domain/data/volumes/unprotected.ts';
import { isReady, isSchedulableNode } from '../../../../domain/objects/nodes.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import { conditionOf, isScheduled } from '../../../../domain/objects/status.ts';
import { storageClassOf } from '../../../../domain/objects/storage-class.ts';
import { getOne, listOf, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import {
  NODES,
  PERSISTENT_VOLUMES,
  PODS,
  PVCS,
  STORAGE_CLASSES,
} from '../../../../system/kube/resource-types.ts';
import { hasVolume, MOVER_LABEL, selectorOf, volumeNameOf } from '../../kinds.ts';
import { storageClassNamed, volumeOfClaim } from '../../persistent-volumes.ts';
import { workloadIn } from '../../place/workloads.ts';
import { capacityOf } from '../../region-capacity.ts';
import { moverId } from '../marks.ts';
import type { Staging } from './staging-request.ts';

/** On a staging PVC in whose zone the autoscaler added no node. */
const NO_NODE_ANNOTATION = 'antipode.dev/no-node-added';

export const mayGetNode = (staged: KubeObject, { mover, region }: Staging): boolean =>
  mover.autoscalingOf(region.name) !== undefined &&
  staged.metadata.annotations?.[NO_NODE_ANNOTATION] === undefined;

/**
 * The place of the volume that is replaced is known to suit the workload and its other volumes.
 * @returns the scheduling fields for a Pod there, if it can choose that place. @throws KubeError
 */
export async function besideReplaced(
  { region, claim, replaces }: Staging,
  signal: AbortSignal,
): Promise<Fields | undefined> {
  const name = storageClassOf(claim)?.name ?? '';
  if (replaces === undefined || name === '') return undefined;
  const volume = await getOne(region, PERSISTENT_VOLUMES, { name: replaces }, signal);
  if (volume === undefined || !isTiedToNodes(volume)) return undefined;
  if (!waitsForConsumer(await getOne(region, STORAGE_CLASSES, { name }, signal))) return undefined;
  const nodes = nodesReaching(volume, await listOf(region, NODES, {}, signal)).filter(isSchedulableNode);
  return nodes.length === 0
    ? undefined
    : besideVolume({ tolerations: tolerationsFor(volume, nodes) }, volume, nodes);
}

/** @throws KubeError */
export async function isOutOfReach(
  volume: KubeObject,
  isAutoscaled: boolean,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const { region, purpose, point, claim } = staging;
  if (!isTiedToNodes(volume) || staging.place !== undefined) return false;
  // In the background, a node that is down for a moment is no reason to download everything again.
  const all = await listOf(region, NODES, {}, signal);
  const nodes = all.filter((node) => purpose === 'Refresh' || isSchedulableNode(node));
  if ((await besideReplaced(staging, signal)) !== undefined && nodesReaching(volume, nodes).length > 0)
    return false;
  return isMisplaced(volume, constraintsOn(workloadIn(point, claim), all), nodes, isAutoscaled);
}

/** The staging PVCs of the PVCs that these ties name. A successor stands for its predecessor. @throws KubeError */
export async function stagedRelatives(
  ties: readonly Tie[],
  { region, creator, point }: Staging,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, KubeObject>> {
  if (ties.length === 0) return new Map();
  const own = { namespace: MOVER_NAMESPACE, labelSelector: selectorOf(creator, 'staging') };
  const all = (await listOf(region, PVCS, own, signal)).filter(isStagedClaim);
  const byId = Map.groupBy(all, ({ metadata }) => metadata.labels?.[MOVER_LABEL] ?? '');
  const names = new Set(ties.map(({ claim }) => claim));
  return new Map(
    (point.manifest.volumes ?? []).flatMap(({ claim, restic }) => {
      const same = (restic && byId.get(moverId(creator, restic.repository))) ?? [];
      const [old, next] = [false, true].map((wanted) =>
        same.find((one) => isSuccessor(one, same) === wanted),
      );
      // Storage may never provide a larger volume, and until then a failover uses the old one.
      const isGrowing = old && next && !hasVolume(next) && requestedBytes(next) > requestedBytes(old);
      const newest = isGrowing ? old : (next ?? old);
      return newest !== undefined && names.has(pvcNameFromKey(claim))
        ? [[pvcNameFromKey(claim), newest]]
        : [];
    }),
  );
}

/** @throws KubeError */
export async function surroundingsOf(
  staged: KubeObject,
  relatives: ReadonlyMap<string, KubeObject>,
  staging: Staging,
  signal: AbortSignal,
): Promise<Surroundings> {
  const { region, point, purpose } = staging;
  const [volumes, nodes, storageClass, { csiNodes }] = await Promise.all([
    listOf(region, PERSISTENT_VOLUMES, {}, signal),
    listOf(region, NODES, {}, signal),
    storageClassNamed(storageClassOf(staged)?.name, region, signal),
    capacityOf(staging, signal),
  ]);
  const placed = [...new Set(workloadIn(point, staging.claim).ties.map(({ claim }) => claim))].flatMap(
    (claim) => {
      const [namespace = '', name = ''] = claim.split('/');
      const [pvc, volumeName] = [{ metadata: { namespace, name } }, volumeNameOf(relatives.get(claim))];
      // During an execution it may have been handed over already. Before, a PVC of that name has old data.
      const isHandedOver = (volume: KubeObject): boolean =>
        purpose !== 'Refresh' && namesPvc(volume, pvc) && textAt(volume, 'status', 'phase') !== 'Released';
      const isFixed = volumeName === undefined;
      return volumes
        .filter((volume) => (isFixed ? isHandedOver(volume) : volume.metadata.name === volumeName))
        .map((volume) => ({ claim, workload: workloadIn(point, pvc), volume, isFixed }));
    },
  );
  const working = waitsForConsumer(storageClass) ? nodes.filter(isSchedulableNode) : [];
  const open = storageClass === undefined ? [] : nodesAllowedBy(storageClass, working, csiNodes);
  return { placed, nodes, open, isAutoscaled: mayGetNode(staged, staging) };
}

/**
 * Whether the workload could not use the volume together with an older one. An execution leaves that to the scheduler.
 * @throws KubeError
 */
export async function conflictsWithOthers(
  staged: KubeObject,
  volume: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const { point, claim, purpose, restic } = staging;
  // It takes four requests, so it is checked only at the end of a refresh.
  const isRefreshed =
    purpose === 'Refresh' && staged.metadata.annotations?.[HOLDS_ANNOTATION] === restic.snapshot;
  if (!isRefreshed || !isTiedToNodes(volume)) return false;
  const workload = workloadIn(point, claim);
  const required = workload.ties.filter(({ strength }) => strength === 'Required');
  const relatives = await stagedRelatives(required, staging, signal);
  if (relatives.size === 0) return false;
  const own = { claim: pvcNameFromKey(objectKey(claim)), workload, volume };
  return mustGiveWay(own, await surroundingsOf(staged, relatives, staging, signal));
}

/**
 * A zone can be down or sold out. If the Pod's node is overdue, its volume is given up for one on the existing nodes,
 * before the Pod's timeout fails the execution.
 * @returns whether the Pod was deleted. @throws KubeError
 */
export async function stopAwaitingNode(
  { staged, pod, age }: Pick<BusyState, 'staged' | 'pod' | 'age'>,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const { mover, creator, region, volumes } = staging;
  if (textAt(pod, 'spec', 'nodeName') !== undefined) return false;
  const nodeStart = parseDuration(mover.autoscalingOf(region.name)?.nodeStartTime ?? '');
  if (nodeStart === undefined) return false;
  const limit = Math.min(nodeStart + minutes(1), 0.9 * snapshotTimeoutOf(volumes));
  if (age < limit) return false;
  const volume = await volumeOfClaim(staged, region, signal);
  if (volume === undefined || !(await isOutOfReach(volume, false, staging, signal))) return false;
  const own = { namespace: MOVER_NAMESPACE, labelSelector: selectorOf(creator, 'staging') };
  // Otherwise the other volumes in that zone would draw the new one back there.
  for (const other of await listOf(region, PVCS, own, signal)) {
    const annotations = { ...afterUnscheduled(other.metadata.annotations), [NO_NODE_ANNOTATION]: 'true' };
    if (isDeepStrictEqual(affinityOf(await volumeOfClaim(other, region, signal)), affinityOf(volume)))
      await patchOne(region, other, { metadata: { annotations } }, signal);
  }
  await removeOne(region, pod, signal);
  return true;
}

/** The status of a Pod there still says that it runs, but the node controller marks it as unready. @throws KubeError */
export async function isOnLostNode(pod: KubeObject, region: Staging['region'], signal: AbortSignal) {
  if (podState(pod).kind !== 'running' || isReady(pod)) return false;
  const node = await getOne(region, NODES, { name: nodeOf(pod) ?? '' }, signal);
  return node !== undefined && conditionOf(node, 'Ready')?.status === 'Unknown';
}

const affinityOf = (volume: KubeObject | undefined): unknown => at(volume, 'spec', 'nodeAffinity');

// An execution must not wait forever for a mover Pod that only the place of its volume keeps from being scheduled, as
// on a full node. A probe without the volume shows whether another node would take it.

/** On a staging PVC: when a probe got a node and its mover Pod did not. */
const NO_ROOM_ANNOTATION = 'antipode.dev/no-room-at';
/** On a staging PVC whose first Pod got no node beside the related volumes. A refill moves those later. */
const UNTIED_ANNOTATION = 'antipode.dev/untied';

export const isUntied = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[UNTIED_ANNOTATION] !== undefined;

/** While the bucket is down, the volume is all there is. */
export function hasNoRoom({ metadata }: KubeObject, { purpose, point, mover }: Staging): boolean {
  const since = fromRfc3339(metadata.annotations?.[NO_ROOM_ANNOTATION] ?? '');
  if (since === undefined || purpose === 'Refresh' || point.storeProblem !== undefined) return false;
  return elapsed(since, mover.clock.now()) < minutes(10);
}

/** @returns whether the Pod was deleted. @throws KubeError */
export async function stopAwaitingRoom(
  { staged, pod, age }: Pick<BusyState, 'staged' | 'pod' | 'age'>,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const { mover, region, purpose, point, place, replaces } = staging;
  if (purpose === 'Refresh' || (place ?? replaces ?? point.storeProblem) !== undefined) return false;
  const nodeStart = parseDuration(mover.autoscalingOf(region.name)?.nodeStartTime ?? '');
  if (!isUnschedulable(pod) || age < (nodeStart === undefined ? seconds(30) : nodeStart + minutes(1)))
    return false;
  const giveUp = async (annotation: string): Promise<true> => {
    const annotations = {
      ...afterUnscheduled(staged.metadata.annotations),
      [annotation]: toRfc3339(mover.clock.now()),
    };
    await patchOne(region, staged, { metadata: { annotations } }, signal);
    await removeOne(region, pod, signal);
    return true;
  };
  const volume = await volumeOfClaim(staged, region, signal);
  if (volume === undefined) return !isUntied(staged) && giveUp(UNTIED_ANNOTATION);
  if (!isTiedToNodes(volume)) return false;
  const reaching = nodesReaching(volume, await listOf(region, NODES, {}, signal)).map(
    ({ metadata }) => metadata.name,
  );
  const pods = await listOf(region, PODS, { namespace: MOVER_NAMESPACE }, signal);
  // Another mover makes room when it ends.
  if (pods.some((one) => isScheduled(one) && !isWaitingPod(one) && reaching.includes(nodeOf(one) ?? '')))
    return false;
  const labels = { [SCENARIO_LABEL]: textAt(pod, 'metadata', 'labels', SCENARIO_LABEL) ?? '' };
  const unlabelled = { ...pod, metadata: { ...pod.metadata, labels } };
  // It is deleted with the mover Pod.
  const probe = probePod({ pods: [unlabelled], owner: pod, excludedNodes: reaching, volumes: [] });
  const live =
    pods.find(({ metadata }) => metadata.name === probe.metadata.name) ??
    (await region.create(probe, signal));
  return nodeOf(live) !== undefined && giveUp(NO_ROOM_ANNOTATION);
}
