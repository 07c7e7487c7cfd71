/** Finds the copy that a PVC keeps because no Pod has used it. */

import type { Millis } from '../../../domain/base/time.ts';
import { snapshotKey } from '../../../domain/data/mover/repository.ts';
import { reusedCopy, type UnusedVolume } from '../../../domain/data/mover/unused-volume.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { isIntact, readHealth } from '../../points/repositories.ts';
import type { MoverDeps } from '../mover/access.ts';

/** @returns undefined if the volume has to be read, which also repairs a damaged copy. @throws StoreError */
export async function intactReusedCopy(
  volume: UnusedVolume,
  rpo: Millis,
  { store, clock }: Pick<MoverDeps, 'store' | 'clock'>,
  signal: AbortSignal,
): Promise<PointVolume | undefined> {
  const copy = reusedCopy(volume, rpo, clock.now());
  if (copy?.restic === undefined) return undefined;
  const { repository, snapshot } = copy.restic;
  const [{ damage }, hasSnapshot] = await Promise.all([
    readHealth(store, repository, signal),
    isIntact(store, snapshotKey(repository, snapshot), signal),
  ]);
  return damage === undefined && hasSnapshot ? copy : undefined;
}
