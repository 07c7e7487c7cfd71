/**
 * Retains the image that a VolSync sync produces: a VolumeSnapshot in the recovery region, kept as long as its
 * recovery point exists. PVCs are restored from its storage snapshot by handle, in any namespace, like any other
 * snapshot. The storage snapshot must therefore survive even if the VolumeSnapshot is deleted with its namespace.
 */
import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { KEEP_IMAGE_LABEL } from '../../../domain/data/volumes/volsync.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne, typeOf } from '../../../system/kube/requests.ts';
import { CONTENT, modeOf, ownerMetadataFor, type PointOwner, SNAPSHOT } from '../kinds.ts';
import { retainContents, takenOf } from '../snapshot/snapshots.ts';
import { waitForSnapshots } from '../snapshot/wait-for-snapshots.ts';
import type { SyncRequest } from './destination.ts';
import type { Key } from './kinds.ts';

/** Labels the image for the recovery point and detaches it from its ReplicationDestination. @throws KubeError */
export async function keepImage(
  { namespace, name }: Key,
  point: string,
  creator: PointOwner,
  recovery: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const type = await typeOf(recovery, SNAPSHOT, signal);
  if (type === undefined) return;
  const { labels, annotations } = ownerMetadataFor(creator, 'point', point);
  const metadata = {
    labels: { ...labels, [KEEP_IMAGE_LABEL]: 'true' },
    annotations,
    ownerReferences: null,
  };
  await recovery.mergePatch(type, { namespace, name }, { metadata }, signal);
}

/**
 * Waits until an image is ready, then sets its content to Retain.
 * @param pvc the PVC in the source region
 * @returns the image's fields for the recovery point, or why it is unusable
 * @throws KubeError
 */
export async function imageVolume(
  pvc: KubeObject,
  { namespace, name }: Key,
  recovery: Cluster,
  { point, creator, clock, timeout }: SyncRequest,
  signal: AbortSignal,
): Promise<Pick<PointVolume, 'image' | 'snapshot'> | string> {
  const key = objectKey(pvc);
  const read = async (readSignal: AbortSignal) => {
    const object = await getOne(recovery, SNAPSHOT, { namespace, name }, readSignal);
    return new Map(object === undefined ? [] : [[key, object] as const]);
  };
  const wait = { read, keys: [key], milestone: 'ready', since: clock.tick(), timeout, clock } as const;
  const { reached, problems } = await waitForSnapshots(wait, signal);
  const [problem, snapshot] = [problems.get(key), reached.get(key)];
  if (snapshot === undefined) return `the VolSync image is unusable: ${problem ?? 'it no longer exists'}`;
  const bound = textAt(snapshot, 'status', 'boundVolumeSnapshotContentName');
  const content = bound === undefined ? undefined : await getOne(recovery, CONTENT, { name: bound }, signal);
  const taken = content && takenOf(key, snapshot, content);
  const driver = textAt(content, 'spec', 'driver');
  if (taken === undefined || driver === undefined) return 'the VolSync image has no snapshot handle';
  await retainContents([taken], point, creator, recovery, signal);
  const { handle, restoreSize } = taken;
  const image = `${namespace}/${name}`;
  return {
    image,
    snapshot: {
      driver,
      handle,
      name: image,
      ...(restoreSize === undefined ? {} : { restoreSize }),
      sourceVolumeMode: modeOf(pvc),
    },
  };
}
