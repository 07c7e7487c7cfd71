/**
 * Gives a mover Pod the device of a staging volume. The mode of a PersistentVolume cannot change, so one that the
 * application will mount is filled through an alias with `volumeMode: Block`.
 */
import type { KubeObject } from '../../../api/object.ts';
import { type BlockCopy, isRawBlock, whyUnfitForBlocks } from '../../../domain/mover/block-copy.ts';
import { MOVER_NAMESPACE } from '../../../domain/mover/settings.ts';
import { getOne, type OwnerMetadata, PVC, VOLUME } from '../kinds.ts';
import { removeMoverObjects, volumeOfClaim } from './remove.ts';
import { asDevice, createAlias } from './source-volumes.ts';
import { type Staging, type StagingProgress, stagingSelector } from './staging.ts';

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
    getOne(region, VOLUME, { name }, signal),
    getOne(region, PVC, { namespace: MOVER_NAMESPACE, name }, signal),
  ]);
  if (parts.every((part) => part === undefined))
    await createAlias(asDevice(volume), { region, name, marks, staged }, mover.clock, signal);
  else if (parts.some((part) => part === undefined || part.metadata.deletionTimestamp !== undefined)) {
    await removeDeviceAlias(staged, staging, signal);
    return { kind: 'waiting', message: 'replacing the alias of its volume' };
  }
  return name;
}

/** @throws KubeError */
export async function removeDeviceAlias(
  staged: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<void> {
  if (staging.restic.blocks?.fileSystem !== undefined)
    await removeMoverObjects(
      staging.region,
      stagingSelector(staging),
      signal,
      ({ metadata }) => metadata.name === aliasName(staged),
    );
}
