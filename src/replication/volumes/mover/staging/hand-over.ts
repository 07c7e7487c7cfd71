/**
 * The writes that hand a filled staging volume over to the application's PVC, without moving data. The PersistentVolume is
 * the journal, so each step can be repeated:
 *
 *   1. mark it and retain it   2. delete the staging PVC   3. reserve it for the application's PVC
 *   4. (the caller creates that PVC)   5. once it is bound, restore the reclaim policy and remove the marks
 */

import { at, textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { KEPT_LABEL, PURPOSE_LABEL, SCENARIO_LABEL } from '../../../../api/ownership.ts';
import { toRfc3339 } from '../../../../domain/base/time.ts';
import { deviceWarning, showsOmission } from '../../../../domain/data/mover/block-copy.ts';
import {
  DEVICE_WARNING_ANNOTATION,
  HANDOVER_ANNOTATION,
  HOLDS_ANNOTATION,
  handOverRecord,
  LACKS_BLOCKS_ANNOTATION,
  OLDER_DATA_ANNOTATION,
  SUPPLY_ANNOTATION,
} from '../../../../domain/data/mover/fill-journal.ts';
import type { Abandonment, StagingAction } from '../../../../domain/data/mover/staging-action.ts';
import { claimRef, type HandOverStage, handOverStage } from '../../../../domain/data/mover/staging-state.ts';
import { evidenceOf } from '../../../../domain/data/mover/volume-evidence.ts';
import { DATA_ANNOTATION, type PvcDataState } from '../../../../domain/data/volumes/pvc-data-state.ts';
import { mayDelete } from '../../../../domain/executions/deletion/may-delete.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { KubeError } from '../../../../system/kube/errors.ts';
import { getOne, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import { PVCS } from '../../../../system/kube/resource-types.ts';
import type { StagingProgress } from '../../../volume-requests.ts';
import { ASIDE_LABEL, MOVER_LABEL, OBJECTIVE_ANNOTATION, REPOSITORY_ANNOTATION } from '../../kinds.ts';
import { deleteVolume, volumeOfClaim } from '../../persistent-volumes.ts';
import { isKnownToLackBlocks } from '../repository/health.ts';
import { retire } from './set-aside.ts';
import { createStagedClaim, stagedClaims, stagingSelector } from './staging.ts';
import type { Staging } from './staging-request.ts';

const POLICY_ANNOTATION = 'antipode.dev/original-reclaim-policy';
const LABELS = [SCENARIO_LABEL, PURPOSE_LABEL, MOVER_LABEL, ASIDE_LABEL];

/** @throws KubeError */
export async function observeHandOver(
  volume: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<HandOverStage> {
  const key = { namespace: MOVER_NAMESPACE, name: claimRef(volume, 'name') ?? '' };
  const isStaged = claimRef(volume, 'namespace') === MOVER_NAMESPACE;
  return handOverStage(volume, isStaged ? await getOne(region, PVCS, key, signal) : undefined);
}

/** @throws KubeError */
export async function mark(
  { volume, staged }: Extract<StagingAction, { kind: 'Mark' }>,
  staging: Staging,
  signal: AbortSignal,
): Promise<undefined> {
  const { region, restic, mover, insteadOf } = staging;
  await retireOthers(staging, signal);
  const { equal } = evidenceOf(staged, mover.clock.now());
  const lacksBlocks =
    showsOmission(equal, restic.blocks) || (await isKnownToLackBlocks(restic, mover, signal));
  const metadata = {
    labels: Object.fromEntries(LABELS.map((label) => [label, staged.metadata.labels?.[label]])),
    annotations: {
      [HOLDS_ANNOTATION]: (insteadOf ?? restic).snapshot,
      ...handOverRecord(staged.metadata.annotations),
      [OLDER_DATA_ANNOTATION]: insteadOf?.asOf ?? null,
      [LACKS_BLOCKS_ANNOTATION]: lacksBlocks ? 'true' : null,
      [DEVICE_WARNING_ANNOTATION]: (restic.blocks && deviceWarning(restic.blocks, equal?.disk)) ?? null,
      [REPOSITORY_ANNOTATION]: restic.repository,
      // An installation reports only its own leftovers.
      [OBJECTIVE_ANNOTATION]:
        staging.creator.owner.objective ?? staged.metadata.annotations?.[OBJECTIVE_ANNOTATION],
      [POLICY_ANNOTATION]: textAt(volume, 'spec', 'persistentVolumeReclaimPolicy'),
      [HANDOVER_ANNOTATION]: toRfc3339(mover.clock.now()),
    },
  };
  await patchOne(region, volume, { metadata, spec: { persistentVolumeReclaimPolicy: 'Retain' } }, signal);
}

/** The region becomes active, so nothing would refresh or remove the other volumes of this PVC. */
async function retireOthers(staging: Staging, signal: AbortSignal): Promise<void> {
  const { aside, isSpare, lastGood } = staging;
  if (aside === undefined && isSpare === undefined) return;
  for (const other of aside === undefined ? [!isSpare] : [false, true]) {
    const selector = stagingSelector({ ...staging, aside: undefined, isSpare: other });
    await retire(selector, [lastGood ?? []].flat(), staging, signal);
  }
}

/** @throws KubeError */
export async function reserve(
  volume: KubeObject,
  { region, claim, execution }: Staging,
  signal: AbortSignal,
): Promise<void> {
  const { namespace, name } = claim.metadata;
  const accessModes = at(claim, 'spec', 'accessModes');
  const spec = { accessModes, claimRef: { namespace, name, uid: null, resourceVersion: null } };
  const annotations = { [SUPPLY_ANNOTATION]: execution === undefined ? null : JSON.stringify({ execution }) };
  await patchOne(region, volume, { metadata: { annotations }, spec }, signal);
}

/** Binds the volume to a staging PVC again, as after step 1. That has no evidence, so its next fill compares it whole. @throws KubeError */
export async function takeBack(
  volume: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  const { region } = staging;
  const [existing] = await stagedClaims(region, stagingSelector(staging), signal);
  const staged = existing ?? (await createStagedClaim(staging, signal, { volume }));
  if (typeof staged === 'string') return { kind: 'failed', message: staged };
  const { namespace, name, uid } = staged.metadata;
  const ref = { namespace, name, uid, resourceVersion: null };
  const spec = { accessModes: at(staged, 'spec', 'accessModes'), claimRef: ref };
  await patchOne(region, volume, { spec }, signal);
  return { kind: 'waiting', message: 'taking its pre-filled volume back', isBrief: true };
}

/** The repository stays recorded, so that copies in the other direction use it too. */
const UNMARKED = {
  labels: Object.fromEntries(LABELS.map((label) => [label, null])),
  annotations: {
    [HOLDS_ANNOTATION]: null,
    [POLICY_ANNOTATION]: null,
    [HANDOVER_ANNOTATION]: null,
    [OBJECTIVE_ANNOTATION]: null,
  },
};

/** @param note the {@link DATA_ANNOTATION} of a volume whose hand-over has succeeded */
async function finish(
  volume: KubeObject,
  region: Cluster,
  signal: AbortSignal,
  note?: string,
): Promise<void> {
  const policy = volume.metadata.annotations?.[POLICY_ANNOTATION];
  if (policy === undefined && volume.metadata.labels?.[MOVER_LABEL] === undefined) return;
  // A volume is retained for its unreplicated changes before its PVC is deleted, and is still Bound for a moment.
  const isInUse =
    textAt(volume, 'status', 'phase') === 'Bound' && volume.metadata.labels?.[KEPT_LABEL] === undefined;
  const spec = isInUse ? { persistentVolumeReclaimPolicy: policy } : {};
  const annotations = { ...UNMARKED.annotations, [DATA_ANNOTATION]: note ?? null };
  await patchOne(region, volume, { metadata: { ...UNMARKED, annotations }, spec }, signal);
}

/** @throws KubeError */
export async function abandon(action: Abandonment, region: Cluster, signal: AbortSignal): Promise<void> {
  const { volume } = action;
  if (action.kind === 'Unmark') return finish(volume, region, signal);
  if (action.staged !== undefined) await removeOne(region, action.staged, signal);
  // A volume is reclaimed only if it names a PVC by a UID that no longer exists.
  const uid = claimRef(volume, 'uid') ?? volume.metadata.uid;
  const also = { metadata: UNMARKED, spec: { claimRef: { uid } } };
  await deleteVolume(mayDelete(volume, { kind: 'Scratch' }), region, signal, also);
}

/** Whether a PVC has the volume that was filled with this snapshot. Finishes the hand-over if so. @throws KubeError */
export async function proveHandOver(
  claim: KubeObject,
  { snapshot }: ResticCopy,
  region: Cluster,
  signal: AbortSignal,
): Promise<PvcDataState> {
  const note = `restic/${snapshot}`;
  const phase = textAt(claim, 'status', 'phase');
  if (phase === 'Lost') return { kind: 'refuted', message: 'its volume is lost' };
  const volume = await volumeOfClaim(claim, region, signal);
  // Some operators, such as Strimzi, remove other annotations from their PVCs, so the volume gets the note too.
  const volumeNote = `${note}/${claim.metadata.uid}`;
  const isNoted =
    claim.metadata.annotations?.[DATA_ANNOTATION] === note ||
    volume?.metadata.annotations?.[DATA_ANNOTATION] === volumeNote;
  if (volume === undefined || (!isNoted && volume.metadata.annotations?.[HOLDS_ANNOTATION] !== snapshot))
    return {
      kind: 'refuted',
      message:
        'the PVC already existed and does not have the data of this recovery point. Delete it, with the Pods that use it, and start again',
    };
  // Noted as soon as the volume is bound. If the volume controller left the PVC pending after a conflict, this
  // change makes it continue now instead of 15 seconds later.
  if (!isNoted && textAt(volume, 'status', 'phase') === 'Bound') {
    const annotations = { [DATA_ANNOTATION]: note };
    await patchOne(region, claim, { metadata: { annotations } }, signal).catch((error: unknown) => {
      if (phase === 'Bound' || !(error instanceof KubeError) || error.code !== 'Conflict') throw error;
    });
  }
  if (phase !== 'Bound') return { kind: 'pending', message: 'waiting to be bound to its filled volume' };
  await finish(volume, region, signal, volumeNote);
  const asOf = volume.metadata.annotations?.[OLDER_DATA_ANNOTATION];
  return { kind: 'proven', ...(asOf !== undefined && { asOf }) };
}
