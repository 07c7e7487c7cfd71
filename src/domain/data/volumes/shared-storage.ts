/** Decides whether a volume is on storage that the user has declared reachable from the recovery region. Pure. */
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import type { PointVolume, SourceVolume } from '../../objects/point-format/point.ts';
import { methodNameOf } from './methods.ts';
import { storageOf } from './storage.ts';

export function isShared(
  volume: Pick<SourceVolume, 'spec'> | undefined,
  { sharedStorage = [] }: Pick<VolumesSpec, 'sharedStorage'>,
): boolean {
  const providers = storageOf(volume?.spec)?.providers ?? [];
  return sharedStorage.some((pattern) =>
    providers.some((provider) => matchesWildcard(pattern.toLowerCase(), provider.toLowerCase())),
  );
}

/** Whether the recovery point has a copy of the data, not just a reference to shared storage. */
export const isCopied = (volume: Pick<PointVolume, 'strategy'>): boolean =>
  methodNameOf(volume) !== undefined;

/** Explains why a volume on shared storage is not copied, and what an administrator must do about it. */
export const sharedReason = (volume: SourceVolume, source: string, recovery: string): string =>
  `${recovery} uses the same storage (${storageOf(volume.spec)?.description ?? volume.name}): stop all writers in ${source} before a recovery`;
