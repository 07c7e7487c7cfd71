/**
 * Hands a filled staging volume over to the application's PVC, without moving data. The PersistentVolume is
 * the journal, so each step can be repeated:
 *
 *   1. mark it and retain it   2. delete the staging PVC   3. reserve it for the application's PVC
 *   4. (the caller creates that PVC)   5. once it is bound, restore the reclaim policy and remove the marks
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { PURPOSE_LABEL, SCENARIO_LABEL } from '../../../api/ownership.ts';
import {
  HOLDS_ANNOTATION,
  handOverRecord,
  LACKS_BLOCKS_ANNOTATION,
  OLDER_DATA_ANNOTATION,
} from '../../../domain/mover/fill-journal.ts';
import { MOVER_NAMESPACE } from '../../../domain/mover/settings.ts';
import type { ResticCopy } from '../../../domain/protection/point.ts';
import { millis, toRfc3339 } from '../../../domain/time.ts';
import { DATA_ANNOTATION, type PvcDataState } from '../../../domain/volumes/pvc-data-state.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import { getOne, patchOne, removeOne } from '../../../kube/requests.ts';
import { PVC } from '../kinds.ts';
import { type EarlierVolumes, type FallenBack, fillOrFallBack } from './fallback.ts';
import { type FillState, withStagingLock } from './fill.ts';
import { isKnownToLackBlocks } from './health.ts';
import { MOVER_LABEL, REPOSITORY_ANNOTATION } from './marks.ts';
import { removeMoverObjects, volumeOfClaim } from './remove.ts';
import { withChosenVolume } from './spare.ts';
import { releaseDevice } from './staged-device.ts';
import { handOversIn, type Staging, type StagingProgress, stagingSelector } from './staging.ts';

const POLICY_ANNOTATION = 'antipode.dev/original-reclaim-policy';
export const HANDOVER_ANNOTATION = 'antipode.dev/handover-started';
const LABELS = [SCENARIO_LABEL, PURPOSE_LABEL, MOVER_LABEL];

export type HandOverState = StagingProgress | { readonly kind: 'reserved'; readonly volume: KubeObject };

const HANDING_OVER: StagingProgress = {
  kind: 'waiting',
  message: 'handing its filled volume over',
  isBrief: true,
};

const claimRef = (volume: KubeObject, field: string): string | undefined =>
  textAt(volume, 'spec', 'claimRef', field) || undefined;

/** Once a PVC of the application has been bound to it, it may have been written to. */
const wasBound = (volume: KubeObject): boolean =>
  claimRef(volume, 'namespace') !== MOVER_NAMESPACE && claimRef(volume, 'uid') !== undefined;

/** The application is down, and each of the steps would otherwise cost a pass of its execution. */
const BRIEF_POLL = millis(50);
const BRIEF_POLLS = 8;

/** Does the next steps towards a volume with the snapshot's data that is reserved for the PVC. @throws KubeError, StoreError */
export async function handOverStep(
  request: Staging,
  earlier: EarlierVolumes | undefined,
  signal: AbortSignal,
): Promise<HandOverState> {
  const staging = await withChosenVolume(request, false, signal);
  for (let poll = 0; ; poll += 1) {
    const state = await oneStep(staging, earlier, signal);
    if (state.kind !== 'waiting' || state.isBrief !== true || poll === BRIEF_POLLS) return state;
    await staging.mover.clock.sleep(BRIEF_POLL, signal);
  }
}

function oneStep(
  staging: Staging,
  earlier: EarlierVolumes | undefined,
  signal: AbortSignal,
): Promise<HandOverState> {
  return withStagingLock(staging, signal, async () => {
    const { region, restic, isSpare } = staging;
    for (const volume of await handOversIn(region, stagingSelector(staging), signal)) {
      if (!wasBound(volume) && volume.metadata.annotations?.[HOLDS_ANNOTATION] === restic.snapshot)
        return reserve(volume, staging, signal);
      await abandon(volume, region, signal);
    }
    const state = await fillOrFallBack(staging, earlier, signal);
    if (state.kind !== 'filled') return state;
    const held = await releaseDevice(state, staging, signal);
    if (held !== undefined) return held;
    if (isSpare !== undefined)
      await removeStaging(region, stagingSelector({ ...staging, isSpare: !isSpare }), signal);
    return reserve(await mark(state, staging, signal), staging, signal);
  });
}

async function mark(
  { volume, staged, asOf, earlierCopy }: Extract<FillState, { kind: 'filled' }> & FallenBack,
  { region, restic, mover }: Staging,
  signal: AbortSignal,
) {
  const metadata = {
    labels: Object.fromEntries(LABELS.map((label) => [label, staged.metadata.labels?.[label]])),
    annotations: {
      [HOLDS_ANNOTATION]: restic.snapshot,
      ...handOverRecord(staged.metadata.annotations),
      [OLDER_DATA_ANNOTATION]: asOf ?? null,
      [LACKS_BLOCKS_ANNOTATION]: (await isKnownToLackBlocks(earlierCopy ?? restic, mover, signal))
        ? 'true'
        : null,
      [REPOSITORY_ANNOTATION]: restic.repository,
      [POLICY_ANNOTATION]: textAt(volume, 'spec', 'persistentVolumeReclaimPolicy'),
      [HANDOVER_ANNOTATION]: toRfc3339(mover.clock.now()),
    },
  };
  return patchOne(region, volume, { metadata, spec: { persistentVolumeReclaimPolicy: 'Retain' } }, signal);
}

async function reserve(
  volume: KubeObject,
  { region, claim }: Staging,
  signal: AbortSignal,
): Promise<HandOverState> {
  const { namespace, name } = claim.metadata;
  const isReserved = claimRef(volume, 'namespace') === namespace && claimRef(volume, 'name') === name;
  const phase = textAt(volume, 'status', 'phase');
  // If the volume controller met the PVC before it knew of the reservation, it would bind them 15 seconds later.
  if (isReserved) return phase === 'Available' ? { kind: 'reserved', volume } : HANDING_OVER;
  const staged = await stagedClaimOf(volume, region, signal);
  if (staged !== undefined) await removeOne(region, staged, signal);
  else if (phase !== 'Bound')
    await patchOne(
      region,
      volume,
      { spec: { claimRef: { namespace, name, uid: null, resourceVersion: null } } },
      signal,
    );
  return HANDING_OVER;
}

async function stagedClaimOf(
  volume: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const key = { namespace: MOVER_NAMESPACE, name: claimRef(volume, 'name') ?? '' };
  return claimRef(volume, 'namespace') === MOVER_NAMESPACE ? getOne(region, PVC, key, signal) : undefined;
}

/** The repository stays recorded, so that copies in the other direction use it too. */
const UNMARKED = {
  labels: Object.fromEntries(LABELS.map((label) => [label, null])),
  annotations: { [HOLDS_ANNOTATION]: null, [POLICY_ANNOTATION]: null, [HANDOVER_ANNOTATION]: null },
};

async function finish(volume: KubeObject, region: Cluster, signal: AbortSignal): Promise<void> {
  const policy = volume.metadata.annotations?.[POLICY_ANNOTATION];
  if (policy === undefined) return;
  // A volume that the application has released may be retained for its unreplicated changes.
  const spec = textAt(volume, 'status', 'phase') === 'Bound' ? { persistentVolumeReclaimPolicy: policy } : {};
  await patchOne(region, volume, { metadata: UNMARKED, spec }, signal);
}

/** Ends a hand-over that no execution continues. The volume is deleted unless the application has had it. @throws KubeError */
export async function abandon(volume: KubeObject, region: Cluster, signal: AbortSignal): Promise<void> {
  if (wasBound(volume)) return finish(volume, region, signal);
  const staged = await stagedClaimOf(volume, region, signal);
  if (staged !== undefined) await removeOne(region, staged, signal);
  // A volume is reclaimed only if it names a PVC by a UID that no longer exists.
  const uid = claimRef(volume, 'uid') ?? volume.metadata.uid;
  const spec = { persistentVolumeReclaimPolicy: 'Delete', claimRef: { uid } };
  await patchOne(region, volume, { metadata: UNMARKED, spec }, signal);
}

/** Removes staging volumes with their Pods, in whatever state they are. @throws KubeError */
export async function removeStaging(
  region: Cluster,
  labelSelector: string,
  signal: AbortSignal,
): Promise<void> {
  for (const volume of await handOversIn(region, labelSelector, signal))
    await abandon(volume, region, signal);
  await removeMoverObjects(region, labelSelector, signal);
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
  const isNoted = claim.metadata.annotations?.[DATA_ANNOTATION] === note;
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
  await finish(volume, region, signal);
  const asOf = volume.metadata.annotations?.[OLDER_DATA_ANNOTATION];
  return { kind: 'proven', ...(asOf !== undefined && { asOf }) };
}
