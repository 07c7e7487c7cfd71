/**
 * Gives a mover Pod the device of a staging volume. The mode of a PersistentVolume cannot change, so one that the
 * application will mount is filled through an alias with `volumeMode: Block`.
 */

import { textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { seconds } from '../../../../domain/base/time.ts';
import { isRawBlock, whyUnfitForBlocks } from '../../../../domain/data/mover/block-copy.ts';
import { attachesVolumes, nodesAttaching } from '../../../../domain/data/volumes/attachments.ts';
import { isReady } from '../../../../domain/objects/nodes.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import type { BlockCopy } from '../../../../domain/objects/point-format/copy-records.ts';
import { getOne, listOf } from '../../../../system/kube/requests.ts';
import { NODES, PERSISTENT_VOLUMES, PVCS } from '../../../../system/kube/resource-types.ts';
import type { StagingProgress } from '../../../volume-requests.ts';
import { ATTACHMENT, CSI_DRIVER, type OwnerMetadata } from '../../kinds.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import { asDevice, createAlias } from '../source-volumes.ts';
import { nodesUsing } from '../unmounted.ts';
import { removeAlias } from './staging.ts';
import type { Staging } from './staging-request.ts';

const aliasName = ({ metadata }: KubeObject): string => `${metadata.name}-device`;

/** @returns the name of the PVC for the Pod, or why there is none yet. @throws KubeError */
export async function deviceClaim(
  staged: KubeObject,
  blocks: BlockCopy,
  marks: OwnerMetadata,
  staging: Staging,
  signal: AbortSignal,
): Promise<string | StagingProgress> {
  const { region, mover } = staging;
  const volume = await volumeOfClaim(staged, region, signal);
  if (volume === undefined) return { kind: 'waiting', message: 'waiting for its volume' };
  const problem = whyUnfitForBlocks(blocks, volume);
  if (problem !== undefined) return { kind: 'failed', message: `in ${region.name}, ${problem}` };
  if (isRawBlock(volume)) return staged.metadata.name;
  const name = aliasName(staged);
  const parts = await Promise.all([
    getOne(region, PERSISTENT_VOLUMES, { name }, signal),
    getOne(region, PVCS, { namespace: MOVER_NAMESPACE, name }, signal),
  ]);
  if (parts.every((part) => part === undefined))
    await createAlias(asDevice(volume), { region, name, marks, staged }, mover.clock, signal);
  else if (parts.some((part) => part === undefined || part.metadata.deletionTimestamp !== undefined)) {
    await removeAlias(aliasName(staged), staging, signal);
    return { kind: 'waiting', message: 'replacing the alias of its volume' };
  }
  return name;
}

/** A completed Pod can be deleted before its kubelet has released the device. Only attached volumes report that. */
const RELEASE_MARGIN = seconds(2);

/**
 * A kubelet stages a volume once, whatever its mode. If the application's Pod arrived while the volume was still
 * staged as a device, its file system would never be mounted. If it inherited the attachment of the deleted alias,
 * the attacher would refuse to ever repair that attachment.
 * @returns why the application cannot mount the volume yet. @throws KubeError
 */
export async function releaseDevice(
  { staged, volume }: { readonly staged: KubeObject; readonly volume: KubeObject },
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress | undefined> {
  const { region, restic, mover } = staging;
  if (restic.blocks?.fileSystem === undefined) return undefined;
  const name = textAt(volume, 'spec', 'csi', 'driver');
  const [nodes, attachments, driver] = await Promise.all([
    listOf(region, NODES, {}, signal),
    listOf(region, ATTACHMENT, {}, signal),
    name === undefined ? undefined : getOne(region, CSI_DRIVER, { name }, signal),
  ]);
  const attaching = nodesAttaching(aliasName(staged), attachments);
  const attached = nodes.filter(({ metadata }) => attaching.includes(metadata.name));
  // A lost node never updates its report, and gets no new Pods.
  const holder = [...nodesUsing(volume, nodes), ...attached].find(isReady);
  if (holder !== undefined)
    return {
      kind: 'waiting',
      message: `waiting for node ${holder.metadata.name} to release its device. If that lasts, check its kubelet and CSI driver`,
    };
  if (!attachesVolumes(driver)) await mover.clock.sleep(RELEASE_MARGIN, signal);
  await removeAlias(aliasName(staged), staging, signal);
  return undefined;
}
