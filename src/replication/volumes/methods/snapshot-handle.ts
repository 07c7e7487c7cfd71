/** SnapshotHandle: the CSI snapshot is the copy, and the recovery region provisions a volume from its handle. */
import { objectKey, parseRefKey } from '../../../api/object.ts';
import {
  classifyPvcData,
  DATA_ANNOTATION,
  type ExpectedSnapshot,
  type PvcDataState,
  snapshotAnnotationValue,
} from '../../../domain/data/volumes/pvc-data-state.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { regionPairOf } from '../choose/choose.ts';
import { groupOf, removeImport } from '../fill/import.ts';
import { contentName, restoredName, selectorOf } from '../kinds.ts';
import { blockedByExistingVolume } from '../place/pre-bind.ts';
import { predictVolumeBinding } from '../place/predict-binding.ts';
import { snapshotVolume } from '../snapshot/snapshots.ts';
import type { VerificationTarget } from '../verify/shared-lists.ts';
import { readSnapshotChain, readUnboundChain } from '../verify/snapshot-chain.ts';
import { detectWrongVolume } from '../verify/uncopied-pvcs.ts';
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

const GONE: PvcDataState = {
  kind: 'pending',
  message: 'the PVC was applied but no longer exists: something is deleting it',
};

/**
 * Verifies that a PVC restored from a snapshot has its data. On success it annotates the PVC and deletes the imported
 * snapshot objects. Until then they are kept, because verification depends on them.
 * @throws KubeError
 */
async function verifySnapshotRestore(
  volume: PointVolume,
  manifest: PointManifest,
  { target, lists }: VerificationTarget,
  signal: AbortSignal,
): Promise<PvcDataState> {
  const { name: point, scenario, volumes = [] } = manifest;
  const { namespace, name } = parseRefKey(volume.claim) ?? {};
  if (volume.snapshot === undefined || namespace === undefined || name === undefined) return GONE;
  const key = { namespace, name };
  const expected: ExpectedSnapshot = {
    snapshot: restoredName(manifest, target.name, key),
    content: contentName('restore', point, key),
    handle: volume.snapshot.handle,
    annotationValue: snapshotAnnotationValue(volume.snapshot),
  };

  // Usually the PVC is still pending, which a few shared lists can show for many PVCs. Any result that ends the wait
  // must come from fresh reads instead.
  const contents = selectorOf({ owner: scenario }, 'restore', point);
  const unbound = await readUnboundChain(key, expected, contents, lists, signal);
  const listed = unbound && classifyPvcData(unbound, expected);
  if (listed?.kind === 'pending') return listed;

  const claim = await getOne(target, PVCS, key, signal);
  if (claim === undefined) return GONE;
  const dataState = classifyPvcData(await readSnapshotChain(claim, expected, target, signal), expected);
  if (dataState.kind !== 'proven') return dataState;
  const { uid, resourceVersion, annotations } = claim.metadata;
  if (annotations?.[DATA_ANNOTATION] !== expected.annotationValue) {
    // Kubernetes may bind even a PVC with a data source to an existing volume.
    const wrongVolume = await detectWrongVolume(claim, target, signal);
    if (wrongVolume !== undefined) return wrongVolume;
    // The uid and resourceVersion ensure that a recreated PVC with the same name is not marked as verified.
    const metadata = { uid, resourceVersion, annotations: { [DATA_ANNOTATION]: expected.annotationValue } };
    await target.mergePatch(PVCS, key, { metadata }, signal);
  }
  const ref = { namespace, name: expected.snapshot };
  // The policy is Retain, so the recovery point keeps its snapshot in the storage.
  await removeImport({ content: expected.content, ref, group: groupOf(volume, volumes) }, target, signal);
  return dataState;
}
