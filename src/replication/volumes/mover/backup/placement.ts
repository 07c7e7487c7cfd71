/** Chooses the node of the mover Pod that reads a volume, and notices when that choice no longer holds. */
import { arrayAt, at, type Fields, textAt } from '../../../../api/fields.ts';
import { type KubeObject } from '../../../../api/object.ts';
import { type PodRequest, type SeLinuxSettings, seLinuxLevelOf } from '../../../../domain/data/mover/pod.ts';
import { isUnpinnedHostPath, nodeWithFiles, podToFollow } from '../../../../domain/data/mover/source-node.ts';
import { placementBeside } from '../../../../domain/data/mover/waiting.ts';
import { waitsForConsumer } from '../../../../domain/data/volumes/provisioning.ts';
import { podsUsingPvc } from '../../../../domain/data/volumes/pvc-users.ts';
import {
  besideVolume,
  isTiedToNodes,
  nodeConstraints,
  tolerationsFor,
} from '../../../../domain/data/volumes/scheduling.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { getOne, listOf } from '../../../../system/kube/requests.ts';
import { NODES, PODS, STORAGE_CLASSES } from '../../../../system/kube/resource-types.ts';
import type { SurveyedPvc } from '../../choose/facts.ts';
import { type Watching } from '../pods.ts';
import { type CloneSource, cloneClassOf } from '../source-volumes.ts';

export interface VolumeInUse extends Pick<SurveyedPvc, 'claim' | 'users' | 'isQuiesced'> {
  readonly volume: KubeObject;
  /** Undefined: the volume itself is read. */
  readonly clone: CloneSource | undefined;
  /** The node on which this volume was last read, if that matters. */
  readonly lastNode: string | undefined;
}

export type Placement = Pick<PodRequest, 'scheduling'> & SeLinuxSettings & Pick<Watching, 'guard'>;

/**
 * @param onUse called when a Pod is seen on a PVC that was unused. It returns why the copy must end, if it must.
 * @returns the cause and the fix if the volume's node is not known
 */
export async function placementOf(
  request: VolumeInUse,
  region: Cluster,
  onUse: () => string | undefined,
  signal: AbortSignal,
): Promise<Placement | string> {
  const { claim, users, clone } = request;
  const { user, mustStay } = podToFollow(claim, users, request.isQuiesced);
  const spec = at(user, 'spec');
  const seLinuxLevel = seLinuxLevelOf(spec, claim.metadata.name);
  if (clone !== undefined)
    return { scheduling: await schedulingOfClone(clone, request.volume, spec, region, signal), seLinuxLevel };
  const { namespace = '', name } = claim.metadata;
  const usersNow = async (guardSignal: AbortSignal) =>
    podsUsingPvc(name, await listOf(region, PODS, { namespace }, guardSignal));
  if (user === undefined) {
    const scheduling = await schedulingOfUnused(request, region, signal);
    if (typeof scheduling === 'string') return scheduling;
    return {
      scheduling,
      guard: async (guardSignal) => ((await usersNow(guardSignal)).length === 0 ? undefined : onUse()),
    };
  }
  const nodeName = textAt(spec, 'nodeName');
  return {
    ...placementBeside({ claim, user }),
    guard: async (guardSignal) =>
      !mustStay || (await usersNow(guardSignal)).some((pod) => textAt(pod, 'spec', 'nodeName') === nodeName)
        ? undefined
        : `Pod ${user.metadata.name} has left node ${nodeName}`,
  };
}

/** A clone of local storage is on the node of its volume, where a Pod may still run after a cordon or a new taint. */
async function schedulingOfClone(
  clone: CloneSource,
  volume: KubeObject,
  podSpec: unknown,
  region: Cluster,
  signal: AbortSignal,
): Promise<Fields> {
  const constraints = nodeConstraints(podSpec);
  const name = textAt(podSpec, 'nodeName');
  const own = name === undefined ? undefined : await getOne(region, NODES, { name }, signal);
  const isOwnUsable = own !== undefined && tolerationsFor(volume, [own], constraints).length === 0;
  const nodes = isOwnUsable ? [own] : await listOf(region, NODES, {}, signal);
  const added = tolerationsFor(volume, nodes, constraints);
  const pod = { ...constraints, tolerations: [...arrayAt(constraints, 'tolerations'), ...added] };
  const className = cloneClassOf(clone) ?? '';
  if (className === '' || !isTiedToNodes(volume)) return pod;
  // With immediate binding the provisioner places the clone, perhaps in another zone, and the Pod must follow it.
  const storageClass = await getOne(region, STORAGE_CLASSES, { name: className }, signal);
  return waitsForConsumer(storageClass) ? besideVolume(pod, volume, nodes) : pod;
}

async function schedulingOfUnused(
  { claim, volume, lastNode }: VolumeInUse,
  region: Cluster,
  signal: AbortSignal,
): Promise<Fields | string> {
  if (!isUnpinnedHostPath(volume))
    return { tolerations: tolerationsFor(volume, await listOf(region, NODES, {}, signal)) };
  const { namespace = '', name } = claim.metadata;
  const [pods, nodes] = await Promise.all([
    listOf(region, PODS, { namespace }, signal),
    listOf(region, NODES, {}, signal),
  ]);
  const node = nodeWithFiles({ claim: name, volume, lastNode, pods, nodes });
  if (node.kind === 'unknown')
    return `no Pod uses its hostPath volume, and the node that has its files is not known. Set spec.nodeAffinity of PersistentVolume ${volume.metadata.name} in ${region.name}, or exclude the PVC in spec.replication.volumes.claims`;
  if (node.kind === 'any') return { tolerations: tolerationsFor(volume, nodes) };
  const chosen = nodes.filter(({ metadata }) => metadata.name === node.name);
  return { nodeName: node.name, tolerations: tolerationsFor(volume, chosen) };
}
