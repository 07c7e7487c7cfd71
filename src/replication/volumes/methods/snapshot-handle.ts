/** SnapshotHandle: the CSI snapshot is the copy, and the recovery region provisions a volume from its handle. */
import { objectKey } from '../../../api/object.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { regionPairOf } from '../choose/choose.ts';
import { blockedByExistingVolume } from '../place/pre-bind.ts';
import { predictVolumeBinding } from '../place/predict-binding.ts';
import { snapshotVolume } from '../snapshot/snapshots.ts';
import { verifySnapshotRestore } from '../verify/snapshot-restore.ts';
import { verifySnapshots } from '../verify/verify-snapshots.ts';
import { finishingWith, type ReplicationMethod } from './method.ts';

export const snapshotHandleMethod: ReplicationMethod = {
  prepare: async (_claims, { spec, regions, trials }) =>
    finishingWith(
      async (claims, { taken }) =>
        new Map(
          claims.map(({ surveyed: { claim, isQuiesced }, choice }): [string, PointVolume | string] => {
            const key = objectKey(claim);
            const snapshot = taken.get(key);
            if (snapshot === undefined || choice.kind !== 'snapshot')
              return [key, 'no snapshot was taken of it'];
            const isSampled = trials.of(regionPairOf(spec, regions), choice.driver).kind === 'yes';
            const volume = snapshotVolume(claim, choice, isSampled, snapshot);
            return [key, isQuiesced ? { ...volume, consistency: 'Application' } : volume];
          }),
        ),
    ),
  verify: verifySnapshots,
  provide: async (volume, claim, existing, { data, lists, target, request }, signal) => {
    const object = data.filled(volume.claim, claim);
    if (existing !== undefined) return { object };
    const { placement } = await predictVolumeBinding({ claim: object, volume, request }, lists, signal);
    if (placement.kind === 'given-another') return blockedByExistingVolume(object, placement.volume, target);
    return { object, provide: (providing) => data.provide(volume.claim, providing) };
  },
  prove: verifySnapshotRestore,
};
