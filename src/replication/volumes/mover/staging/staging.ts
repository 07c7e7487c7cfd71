/**
 * A staging volume is a PVC in the mover's namespace that is filled from the repository and later handed over
 * to the application. Pre-filling, failover, DR tests and Restore all use one.
 */
import { arrayAt, fieldsAt, omit, textAt } from '../../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { seconds } from '../../../../domain/base/time.ts';
import { bytesOf, poolOf } from '../../../../domain/data/mover/admission.ts';
import {
  FILLING_ANNOTATION,
  HOLDS_ANNOTATION,
  isFilled,
} from '../../../../domain/data/mover/fill-journal.ts';
import { checkPeriodOf, dueAt, isOverdue } from '../../../../domain/data/mover/rotation.ts';
import { AFTER_LOSS_ANNOTATION, heldContent } from '../../../../domain/data/mover/set-aside.ts';
import type { StagingAction, StagingGoal } from '../../../../domain/data/mover/staging-action.ts';
import {
  isSuccessor,
  requestedBytes,
  SUCCEEDS_ANNOTATION,
  stagingSize,
} from '../../../../domain/data/mover/staging-size.ts';
import { isStagedClaim } from '../../../../domain/data/mover/staging-state.ts';
import { evidenceOf, sameContentPatch } from '../../../../domain/data/mover/volume-evidence.ts';
import { driverOf, writableModes } from '../../../../domain/data/volumes/drivers.ts';
import { folderNaming } from '../../../../domain/data/volumes/folders.ts';
import { storageClassFor, waitsForConsumer } from '../../../../domain/data/volumes/provisioning.ts';
import { SELECTED_NODE } from '../../../../domain/data/volumes/pvc-data-state.ts';
import { nodesReaching, volumeOn } from '../../../../domain/data/volumes/scheduling.ts';
import { unusedVolumeFor } from '../../../../domain/data/volumes/volume-binding.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import { storageClassOf } from '../../../../domain/objects/storage-class.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { listOf } from '../../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PVCS, STORAGE_CLASSES } from '../../../../system/kube/resource-types.ts';
import { missingSnapshot, readHealth } from '../../../points/repositories.ts';
import { ALIAS_LABEL, hasVolume, modeOf } from '../../kinds.ts';
import {
  isProvisionedFor,
  keepVolume,
  TAKEN_BACK_ANNOTATION,
  volumeOfClaim,
} from '../../persistent-volumes.ts';
import { capacityOf } from '../../region-capacity.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from '../marks.ts';
import { removeMoverObjects } from '../remove.ts';
import { moverClaim, whySecretIsMissing } from '../source-volumes.ts';
import type { Staging } from './staging-request.ts';
import { conflictsWithOthers, hasNoRoom, isOutOfReach, mayGetNode } from './volume-reach.ts';

export function goalOf(staging: Staging): StagingGoal {
  const { restic, purpose, reread, claim, insteadOf, point, lastGood, isOnlyCopy, copiedAt } = staging;
  return {
    ...restic,
    purpose,
    ...(insteadOf === undefined && { point: point.manifest.name }),
    lastGood,
    isOnlyCopy,
    copiedAt,
    rolledBackAt: staging.rolledBackAt,
    isStoreDown: point.storeProblem !== undefined,
    isSetAside: staging.aside !== undefined,
    pointSnapshot: (insteadOf ?? restic).snapshot,
    claim: `${claim.metadata.namespace}/${claim.metadata.name}`,
    isForHandOver: purpose !== 'Refresh' && reread === undefined,
    reread,
  };
}

export type StagingId = Pick<Staging, 'creator' | 'restic' | 'isSpare' | 'aside'>;

export const asideKey = (content: string): string => `${content}/set-aside`;

/** Stands for the repository in the labels of a staging volume. */
export function stagingKey({ restic, isSpare, aside }: Omit<StagingId, 'creator'>): string {
  if (aside !== undefined) return asideKey(aside);
  return isSpare === true ? `spare:${restic.repository}` : restic.repository;
}

export const stagingSelector = (staging: StagingId): string =>
  moverSelector(staging.creator, 'staging', stagingKey(staging));

/** Removes one alias of a staging volume, with its PVC. @throws KubeError */
export const removeAlias = (name: string, staging: Staging, signal: AbortSignal): Promise<void> =>
  removeMoverObjects(staging.region, stagingSelector(staging), signal, (one) => one.metadata.name === name);

/** On a staging PVC that is filled as a device. */
const BLOCKS_ANNOTATION = 'antipode.dev/blocks';

/** A restore in place may be of a PVC that has grown since the point. */
export function sizeOf({ claim, restic, point, replaces }: Staging): ReturnType<typeof stagingSize> {
  const source = point.manifest.volumes?.find((one) => one.restic?.repository === restic.repository)?.volume;
  return stagingSize(claim, restic, replaces === undefined ? source : undefined);
}

/** The staging PVCs that match, without those being deleted. Successors come last. @throws KubeError */
export async function stagedClaims(
  region: Cluster,
  labelSelector: string,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const listed = await listOf(region, PVCS, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
  const claims = listed.filter(isStagedClaim);
  return claims.toSorted((a, b) => Number(isSuccessor(a, claims)) - Number(isSuccessor(b, claims)));
}

/** The PersistentVolumes whose hand-over has started and not finished. @throws KubeError */
export async function handOversIn(
  region: Cluster,
  labelSelector: string,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const volumes = await listOf(region, PERSISTENT_VOLUMES, { labelSelector }, signal);
  return volumes.filter(({ metadata }) => metadata.labels?.[ALIAS_LABEL] === undefined);
}

/** @returns why no new volume can be provisioned for it. @throws KubeError */
export async function createStagedClaim(
  staging: Staging,
  signal: AbortSignal,
  {
    succeeds,
    volume,
    bytes = Math.min(sizeOf(staging).wanted, (volume && bytesOf(volume)) || Infinity),
  }: { readonly succeeds?: KubeObject; readonly volume?: KubeObject; readonly bytes?: number } = {},
): Promise<KubeObject | string> {
  const { mover, creator, region, point, claim, restic } = staging;
  const [classes, volumes] = await Promise.all([
    listOf(region, STORAGE_CLASSES, {}, signal),
    listOf(region, PERSISTENT_VOLUMES, {}, signal),
  ]);
  const found = storageClassFor(claim, classes, region.name);
  if (found.kind === 'missing') return found.message;
  const { labels, annotations } = moverMarks(creator, 'staging', point.manifest.name, stagingKey(staging));
  const workspace = {
    name: uniqueName(mover, moverId(creator, restic.repository)),
    marks: {
      labels: { ...folderNaming(claim.metadata.labels, found.object), ...labels },
      annotations: {
        ...folderNaming(claim.metadata.annotations, found.object),
        ...annotations,
        ...(staging.lastGood !== undefined && { [AFTER_LOSS_ANNOTATION]: staging.lastGood }),
        ...(volume && {
          [HOLDS_ANNOTATION]: volume.metadata.annotations?.[HOLDS_ANNOTATION] ?? '',
          [TAKEN_BACK_ANNOTATION]: volume.metadata.uid ?? '',
        }),
        ...(succeeds && { [SUCCEEDS_ANNOTATION]: succeeds.metadata.name }),
        // No Pod chooses the node for a class that binds at once, but provisioners follow this annotation.
        ...(staging.place && !waitsForConsumer(found.object) && { [SELECTED_NODE]: staging.place.node }),
        ...(restic.blocks && { [BLOCKS_ANNOTATION]: 'true' }),
      },
    },
  };
  const spec = omit(fieldsAt(claim, 'spec') ?? {}, ['volumeName', 'selector', 'dataSource', 'dataSourceRef']);
  const staged = moverClaim(workspace, {
    ...spec,
    // The hand-over gives the volume the PVC's own modes.
    accessModes: writableModes(claim).length > 0 ? writableModes(claim) : ['ReadWriteOnce'],
    storageClassName: textAt(volume, 'spec', 'storageClassName') ?? found.object.metadata.name,
    ...(volume && { volumeName: volume.metadata.name }),
    ...(bytes !== requestedBytes(claim) && { resources: { requests: { storage: String(bytes) } } }),
  });
  // An execution tries anyway, in case a controller creates the Secret for each new PVC.
  const secretProblem =
    staging.purpose === 'Refresh'
      ? await whySecretIsMissing(staged, found.object, region, signal)
      : undefined;
  if (secretProblem !== undefined)
    return `${secretProblem}. Use the strategy SnapshotHandle, or map the PVC to a class with a fixed Secret in spec.replication.transforms`;
  const unused = volume ? undefined : unusedVolumeFor({ claim: staged, classes, volumes });
  if (unused !== undefined)
    return `${region.name} would bind it to the unused PersistentVolume ${unused} and overwrite that. Reserve ${unused} with spec.claimRef, or delete it`;
  return region.create(staged, signal);
}

/** Why a volume should be replaced even if the application could use it. */
export function whyOutdated(staged: KubeObject, staging: Staging): string | undefined {
  const [has, { wanted }] = [requestedBytes(staged), sizeOf(staging)];
  return has < wanted || (has > wanted && staging.restic.bytes <= wanted) ? RESIZED : undefined;
}

const RESIZED = 'the PVC was resized';

/** The check lists the region's nodes and volumes, so it is not repeated for each poll of an unchanged PVC. */
const PLACEMENT_LIFETIME = seconds(10);

/**
 * Why the application could not use this staging volume, so that it must be replaced.
 * @param successor the PVC that is to replace it
 * @throws KubeError
 */
export async function whyUnsuitable(
  staged: KubeObject,
  volume: KubeObject | undefined,
  staging: Staging,
  signal: AbortSignal,
  successor?: KubeObject,
): Promise<string | undefined> {
  const { claim, restic, purpose, point } = staging;
  const className = storageClassOf(claim)?.name;
  const modes = arrayAt(staged, 'spec', 'accessModes');
  const [has, { least }] = [requestedBytes(staged), sizeOf(staging)];
  // A hand-over drops the successor after the comparison, which must not reverse its choice of this volume.
  const isChosen = isFilled(staged.metadata.annotations, goalOf(staging), staging.mover.clock.now());
  // If no other volume can be filled, the data matters more than the size and class.
  const isLastResort =
    purpose === 'HandOver' &&
    staging.isPlannedMove !== true &&
    heldContent(staged) !== undefined &&
    restic.bytes <= has &&
    (point.storeProblem !== undefined || isChosen || (successor !== undefined && !hasVolume(successor)));
  if (has < least && !isLastResort) return RESIZED;
  const isSizeKept =
    has === least || (purpose === 'Refresh' ? heldContent(staged) !== undefined : hasVolume(staged));
  if (!isSizeKept && whyOutdated(staged, staging) !== undefined) return RESIZED;
  if (
    modeOf(staged) !== modeOf(claim) ||
    (staged.metadata.annotations?.[BLOCKS_ANNOTATION] === undefined) !== (restic.blocks === undefined)
  )
    return 'the PVC has changed between files and blocks';
  if (className !== undefined && className !== storageClassOf(staged)?.name && !isLastResort)
    return 'the PVC has another StorageClass';
  // A stored volume may have requested ReadOnlyMany too.
  const isRefused = modes.includes('ReadOnlyMany') && !hasVolume(staged);
  if (isRefused || !writableModes(claim).every((mode) => modes.includes(mode)))
    return 'the PVC has other access modes';
  if (textAt(staged, 'status', 'phase') === 'Lost') return 'its volume is lost';
  if (volume !== undefined && !isProvisionedFor(volume, staged))
    return `it was bound to the existing PersistentVolume ${volume.metadata.name}`;
  if (hasNoRoom(staged, staging)) return 'no node that reaches its volume has room for a Pod';
  const selected = staged.metadata.annotations?.[SELECTED_NODE];
  const place = volume ?? (selected === undefined || purpose !== 'Refresh' ? undefined : volumeOn(selected));
  const whyMisplaced = async (until: AbortSignal): Promise<string | undefined> => {
    if (place !== undefined && (await isOutOfReach(place, mayGetNode(staged, staging), staging, until)))
      return `no node for the workload of ${objectKey(claim)} reaches its volume`;
    return volume !== undefined && (await conflictsWithOthers(staged, volume, staging, until))
      ? `the workload of ${objectKey(claim)} could not use its volume together with the others`
      : undefined;
  };
  const key = [staged.metadata.name, staged.metadata.resourceVersion, volume?.metadata.name].join();
  return staging.placements?.(key, PLACEMENT_LIFETIME, signal, whyMisplaced) ?? whyMisplaced(signal);
}

/**
 * Whether a volume is too small, its storage pool has room for the successor only without it, and the repository has
 * been read back. @throws KubeError, StoreError
 */
export async function mustMakeRoom(
  staged: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const { mover, region, restic, claim, volumes } = staging;
  const [{ wanted, least }, className] = [sizeOf(staging), storageClassOf(staged)?.name];
  const volume = await volumeOfClaim(staged, region, signal);
  if (volume === undefined || requestedBytes(staged) >= least) return false;
  if ((storageClassOf(claim)?.name ?? className) !== className) return false;
  const capacity = await capacityOf(staging, signal);
  const free = poolOf(className, driverOf(volume), nodesReaching(volume, capacity.nodes), capacity)?.free;
  if (free === undefined || free >= wanted || free + bytesOf(volume) < wanted) return false;
  const { rotation, damage } = await readHealth(mover.store, restic.repository, signal);
  const period = checkPeriodOf(volumes);
  return (
    damage === undefined &&
    rotation?.readAt !== undefined &&
    !isOverdue(dueAt(rotation, period), period, mover.clock.now()) &&
    (await missingSnapshot(mover.store, restic, signal)) === undefined
  );
}

/**
 * Refuses a volume in another volume's folder, and retains it, so that deleting its PVC leaves the files there.
 * @returns the cause and the fix. @throws KubeError
 */
export async function refuseSharedFolder(
  { staged, volume, owner }: Extract<StagingAction, { kind: 'RefuseFolder' }>,
  region: Cluster,
  signal: AbortSignal,
): Promise<string> {
  await keepVolume(volume, region, signal);
  return `in ${region.name}, its new volume shares a folder with PersistentVolume ${owner}, whose files it would overwrite. Use a StorageClass that puts the PVC's name in the path, then delete PVC ${MOVER_NAMESPACE}/${staged.metadata.name}`;
}

/**
 * A refresh changes a volume in place, so it is unusable meanwhile. A PVC in `mover.spare` has two staging volumes
 * that are refreshed in turn, and one of them always has a complete state.
 * Chooses the volume to work on. The choice stays the same while that work goes on.
 * @param alternates whether this is a refresh that must leave the newer volume alone
 * @throws KubeError
 */
export async function withChosenVolume(
  staging: Staging,
  alternates: boolean,
  signal: AbortSignal,
): Promise<Staging> {
  const { region, restic, mover, volumes } = staging;
  if ((volumes?.mover?.spare ?? []).length === 0) return staging;
  const rank = async (isSpare: boolean): Promise<number> => {
    const labelSelector = stagingSelector({ ...staging, isSpare });
    if ((await handOversIn(region, labelSelector, signal)).length > 0) return Number.POSITIVE_INFINITY;
    const [staged] = await stagedClaims(region, labelSelector, signal);
    if (staged === undefined) return 0;
    const { [HOLDS_ANNOTATION]: holds, [FILLING_ANNOTATION]: filling } = staged.metadata.annotations ?? {};
    if ((holds ?? filling) === restic.snapshot) return Number.MAX_VALUE;
    if (sameContentPatch(staged, restic) !== undefined) return Number.MAX_SAFE_INTEGER;
    const { startedAt = 0 } = evidenceOf(staged, mover.clock.now());
    // A refresh continues an incomplete volume, or else takes the older one. An execution takes the newer one.
    return alternates && holds !== undefined ? -startedAt : startedAt + 1;
  };
  const [first, spare] = await Promise.all([rank(false), rank(true)]);
  return { ...staging, isSpare: spare > first };
}
