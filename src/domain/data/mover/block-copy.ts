/** Which PVCs the mover copies as blocks, and what a recovery point records about such a copy. Pure. */
import { z } from 'zod';
import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Instant, type Millis, millis, minutes } from '../../base/time.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import type { BlockCopy } from '../../objects/point-format/copy-records.ts';
import { type DiskFormat, whyUnmountable } from './disk-format.ts';
import { checkPeriodOf } from './rotation.ts';

/**
 * In 0.3.0, a first copy read only the blocks that the driver reported as allocated. Ceph leaves out those that a clone
 * shares with its parent. Tracked copies inherit that gap until all blocks have been compared.
 */
export const wasNeverCompared = (copy: BlockCopy | undefined): boolean => copy?.verifiedSince === 0;

/** For a PVC or a PersistentVolume. */
export const isRawBlock = (object: KubeObject): boolean => at(object, 'spec', 'volumeMode') === 'Block';

export const isCopiedAsBlocks = (claim: KubeObject, { mover }: Pick<VolumesSpec, 'mover'>): boolean =>
  isRawBlock(claim) ||
  (mover?.blocks ?? []).some((pattern) =>
    matchesWildcard(pattern, `${claim.metadata.namespace}/${claim.metadata.name}`),
  );

export const fileSystemOf = (volume: KubeObject): string | undefined =>
  isRawBlock(volume) ? undefined : textAt(volume, 'spec', 'csi', 'fsType') || 'ext4';

/**
 * A node must never mount what a tenant wrote to a raw device, nor a file system of another type than it expects.
 * @returns why the application could not use the copy on this volume, with the fix
 */
export function whyUnfitForBlocks({ fileSystem }: BlockCopy, volume: KubeObject): string | undefined {
  if ((fileSystem === undefined) !== isRawBlock(volume))
    return 'a transform changes its volumeMode. Remove that transform';
  const isSameType = at(volume, 'spec', 'csi') !== undefined && fileSystemOf(volume) === fileSystem;
  if (fileSystem === undefined || isSameType) return undefined;
  return `its copy is a disk with ${fileSystem}, which StorageClass ${textAt(volume, 'spec', 'storageClassName')} does not provide. Map it to a class of CSI block storage with that fsType in spec.replication.transforms`;
}

/** Tracking is verified against the whole device once in this time. */
export const trackingPeriodOf = (volumes: VolumesSpec): Millis =>
  millis(Math.min(minutes(24 * 60), checkPeriodOf(volumes)));

/** The times between which copies may lack a block that tracking omitted, in epoch milliseconds. */
export const omission = z.object({ from: z.number(), until: z.number() });
export type Omission = z.infer<typeof omission>;

export const isTrackingDistrusted = (omissions: readonly Omission[], now: Instant): boolean =>
  omissions.some(({ until }) => now - until < minutes(7 * 24 * 60));

export const mayLackBlocks = (trackedAt: number | undefined, omissions: readonly Omission[] = []): boolean =>
  trackedAt !== undefined && omissions.some(({ from, until }) => from <= trackedAt && trackedAt <= until);

/** A copy without tracking has every block, and differs from its samples only if the device changed while it was read. */
export const showsOmission = (
  restored: { readonly differsFromSource?: boolean | undefined } | undefined,
  copy: BlockCopy | undefined,
): boolean => restored?.differsFromSource === true && copy?.trackedAt !== undefined;

export const OMITTED_BLOCKS =
  'its copy may lack blocks that the changed block tracking of its CSI driver omitted. Use a newer recovery point, and report the fault to the maker of the driver';

/** A failover is not held up for these, because the volume may be all that is left of the data. */
export function deviceWarning(copy: BlockCopy, disk: DiskFormat | undefined): string | undefined {
  const [before, now] = [copy.sectorBytes, disk?.sectorBytes];
  if (copy.fileSystem === undefined && before !== undefined && now !== undefined && before !== now)
    return `its device has sectors of ${now} bytes instead of ${before}. If the application cannot read it, map it to a StorageClass with the original sector size in spec.replication.transforms`;
  return (
    whyUnmountable(copy.fileSystem, disk) ??
    (wasNeverCompared(copy)
      ? 'its copy has only the blocks that the CSI driver reported, which for a cloned volume may exclude the data of its template. Check its data, or use a recovery point from after the upgrade to 0.4.0'
      : undefined)
  );
}
