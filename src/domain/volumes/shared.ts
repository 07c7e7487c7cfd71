/** Whether the user has said that the recovery region reaches the storage of a volume. Pure. */
import type { VolumesSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { PointVolume, SourceVolume } from '../protection/point.ts';
import { fits } from '../wildcard.ts';
import { methodNameOf } from './methods.ts';
import { storageOf } from './storage.ts';

export function isShared(
  volume: SourceVolume | undefined,
  { sharedStorage = [] }: Pick<VolumesSpec, 'sharedStorage'>,
): boolean {
  const places = storageOf(volume?.spec)?.places ?? [];
  return sharedStorage.some((one) => places.some((place) => fits(one.toLowerCase(), place.toLowerCase())));
}

/** Whether the point has the data itself, not merely the way to it. */
export const isCopied = (volume: Pick<PointVolume, 'strategy'>): boolean =>
  methodNameOf(volume) !== undefined;

/** Why the data of a volume is not copied that both regions reach, and what that asks of people. */
export const sharedReason = (volume: SourceVolume, source: string, recovery: string): string =>
  `${recovery} uses the same storage (${storageOf(volume.spec)?.words ?? volume.name}): stop what writes to it in ${source} before a recovery`;
