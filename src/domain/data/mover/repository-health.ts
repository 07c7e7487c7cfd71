/** What the store records about the data of a restic repository, and when a copy must be read back. Pure. */
import { z } from 'zod';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_VOLUME_STATUSES } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { omission } from './block-copy.ts';
import { rotation } from './rotation.ts';
import { TINY } from './task.ts';

export const repositoryHealth = z.object({
  rotation: rotation.optional(),
  /** The error that showed damage which has not been repaired. */
  damage: z.string().optional(),
  /** It cannot be opened, so copies go to its replacement. */
  isLost: z.boolean().optional(),
  /** Epoch milliseconds. */
  repairedAt: z.number().optional(),
  /** The beginning of the ID of a pack that was missing when the last repair removed snapshots. */
  lostPack: z
    .string()
    .regex(/^[0-9a-f]{8,64}$/)
    .optional(),
  /** Copies of these times are wrong if they rely on changed block tracking. */
  omissions: z.array(omission).optional(),
  /** The UID of the last PersistentVolume for whose copy all data was read back. */
  readBackFor: z.string().optional(),
  /** Its size after the last prune that measured it, and the time of that prune. */
  bytes: z.int().optional(),
  measuredAt: z.iso.datetime().optional(),
});
export type RepositoryHealth = z.infer<typeof repositoryHealth>;

/** The record may have reported damage. So nothing is pruned or overwritten until a repair has read all the data. */
export const UNKNOWN_HEALTH: RepositoryHealth = {
  damage: 'assumed, because its record in antipode/repository-health/ was unreadable',
};

// Decides when a copy is read back before it counts. A copy does not read the packs that it reuses. If one is damaged,
// the source or its temporary snapshot has the last good data, unless the other region has a volume with it.

/**
 * The volume in the other region. `Outdated`: that region is down and refreshes nothing, or a Restore may have given
 * the PVC older data, which the store has too.
 */
export type SecondCopy = 'Present' | 'Outdated' | 'Missing';

/** @param spec in the current direction of replication. @param claim the PVC's refKey */
export function secondCopyOf(
  status: DRScenarioStatus,
  spec: DRScenarioSpec,
  claim: string,
  isRecoveryUp: boolean,
): SecondCopy {
  const { recoveryPoint, placement, unsettledRestore } = status;
  const volumes = recoveryPoint?.sourceRegion === spec.source.region ? (status.volumes ?? []) : [];
  const listed = volumes.find((volume) => volume.claim === claim);
  const isPrefilled =
    listed === undefined ? volumes.length === MAX_VOLUME_STATUSES : listed.prefill?.state === 'Ready';
  // A planned move leaves the volume behind as it was in the final copy.
  const isLeftBehind = listed?.prefill === undefined && placement?.departure?.lossless === true;
  if (spec.replication.volumes.mover?.prefill === false || !(isPrefilled || isLeftBehind)) return 'Missing';
  return isRecoveryUp && unsettledRestore === undefined ? 'Present' : 'Outdated';
}

export interface NewCopy {
  readonly bytes: number;
  /** The UID of the PersistentVolume that was copied. */
  readonly volume: string | undefined;
  readonly isFromSnapshot: boolean;
}

/**
 * A read-back downloads the whole repository. So a large one gets one for each volume that is copied into it, and only
 * while a temporary snapshot could still repair it.
 */
export function isReadBackDue(
  secondCopy: SecondCopy,
  { bytes: stored = 0, readBackFor }: RepositoryHealth,
  { bytes, volume, isFromSnapshot }: NewCopy,
): boolean {
  if (secondCopy === 'Present') return false;
  return (
    Math.max(stored, bytes) <= TINY.bytes ||
    (isFromSnapshot && secondCopy === 'Missing' && readBackFor !== volume)
  );
}
