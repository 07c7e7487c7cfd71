/**
 * Decides when a copy from a temporary snapshot is read back before that snapshot is deleted. A copy does not read the
 * packs that it reuses. If one is damaged and the source's files have been destroyed meanwhile, the snapshot is the
 * last good copy, unless the other region has a volume with the data. Pure.
 */
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { MAX_VOLUME_STATUSES } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { RepositoryHealth } from './repository-health.ts';
import { TINY } from './task.ts';

/** The volume in the other region. `Outdated`: a Restore may have given the PVC older data, which the store has too. */
export type SecondCopy = 'Present' | 'Outdated' | 'Missing';

/** @param spec in the current direction of replication. @param claim the PVC's refKey */
export function secondCopyOf(status: DRScenarioStatus, spec: DRScenarioSpec, claim: string): SecondCopy {
  const { recoveryPoint, placement, unsettledRestore } = status;
  const volumes = recoveryPoint?.sourceRegion === spec.source.region ? (status.volumes ?? []) : [];
  const listed = volumes.find((volume) => volume.claim === claim);
  const isPrefilled =
    listed === undefined ? volumes.length === MAX_VOLUME_STATUSES : listed.prefill?.state === 'Ready';
  // A planned move leaves the volume behind as it was in the final copy.
  const isLeftBehind = listed?.prefill === undefined && placement?.departure?.lossless === true;
  if (spec.replication.volumes.mover?.prefill === false || !(isPrefilled || isLeftBehind)) return 'Missing';
  return unsettledRestore === undefined ? 'Present' : 'Outdated';
}

/**
 * A read-back downloads the whole repository, so a large one gets one for each volume that is copied into it.
 * @param bytes the size of the copy
 * @param volume the UID of the PersistentVolume that was copied
 */
export function isReadBackDue(
  secondCopy: SecondCopy,
  { bytes: stored = 0, readBackFor }: RepositoryHealth,
  { bytes, volume }: { readonly bytes: number; readonly volume: string | undefined },
): boolean {
  if (secondCopy === 'Present') return false;
  return Math.max(stored, bytes) <= TINY.bytes || (secondCopy === 'Missing' && readBackFor !== volume);
}
