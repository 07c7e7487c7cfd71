/**
 * Reads from both regions the facts needed to choose a replication method: the volume behind each PVC, the
 * available snapshot classes and drivers, and what Antipode is permitted to create.
 */
import { arrayAt, at, fieldsAt, omit, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { rpoOf } from '../../../domain/base/time.ts';
import { isCopiedAsBlocks, isRawBlock } from '../../../domain/data/mover/block-copy.ts';
import { snapshotKey, snapshotsOf } from '../../../domain/data/mover/repository.ts';
import { notEnabledIn } from '../../../domain/data/mover/settings.ts';
import { reusedCopy, type UnusedPeriod } from '../../../domain/data/mover/unused-volume.ts';
import type { LastCopies } from '../../../domain/data/volumes/carry-forward.ts';
import {
  type DriverProperties,
  driverOf,
  driverProperties,
  isSnapshotView,
  withDriverConsistency,
} from '../../../domain/data/volumes/drivers.ts';
import { isProvisioned } from '../../../domain/data/volumes/folders.ts';
import { methodNameOf } from '../../../domain/data/volumes/methods.ts';
import { areQuiesced, podsUsingPvc } from '../../../domain/data/volumes/pvc-users.ts';
import { isShared, sharedReason, storageOf } from '../../../domain/data/volumes/storage.ts';
import {
  type DriverFacts,
  dataMoverProblem,
  type PvcFacts,
  type PvcVolume,
  type ReplicationCapabilities,
  type SnapshotReadability,
} from '../../../domain/data/volumes/strategy.ts';
import { isBoundTo, NO_PROVISIONER } from '../../../domain/data/volumes/volume-binding.ts';
import type { PointVolume, SourceVolume } from '../../../domain/objects/point-format/point.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import type { Key } from '../../../system/kube/controller/reconciler.ts';
import { getOne, listIn, listOf, MAX_PARALLEL_REQUESTS, typeOf } from '../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PODS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { Regions } from '../../engine.ts';
import { isIntact, readHealth } from '../../points/repositories.ts';
import {
  DRY_RUN_NAME,
  hasVolume,
  mayCreate,
  type PointOwner,
  recordedRepository,
  SNAPSHOT,
  SNAPSHOT_API,
  SNAPSHOT_CLASS,
  volumeNameOf,
} from '../kinds.ts';
import { type MoverDeps, moverAccess, settingsIn } from '../mover/access.ts';
import { volSyncProblem } from '../volsync/kinds.ts';
import { pvcInRecovery, readRecoveryStorage, recoveryClass } from './recovery-storage.ts';
import { snapshotClassFor } from './snapshot-class.ts';

/** One PVC in the source region, with what was found out about it. */
export interface SurveyedPvc {
  readonly claim: KubeObject;
  /** Undefined while the PVC has no volume. */
  readonly source: SourceVolume | undefined;
  /** Its PersistentVolume. */
  readonly volume: KubeObject | undefined;
  /** Of that volume's driver. */
  readonly properties: DriverProperties;
  /** Of the driver that would provision its volume in the recovery region. */
  readonly recoveryProperties: DriverProperties;
  /** Pods that use it. */
  readonly users: readonly KubeObject[];
  /** Hooks prepare all of those Pods for the copy. */
  readonly isQuiesced: boolean;
  readonly facts: PvcFacts;
  /** Its last copy by the mover, if that is still current. */
  readonly reused?: PointVolume;
}

export interface VolumeFacts {
  readonly claims: readonly SurveyedPvc[];
  /** The recovery region; undefined if it is unreachable, in which case nothing is known about it. */
  readonly recovery: Cluster | undefined;
  /** @param handles returns whether the recovery region can read a driver's snapshots */
  abilities(handles: (driver: string) => SnapshotReadability): ReplicationCapabilities;
}

export interface FactsRequest extends LastCopies {
  /** PVCs of the source that belong to the recovery point. */
  readonly claims: readonly KubeObject[];
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  /** Without it, every volume is read. */
  readonly podWatch?: { unusedPeriod(pvc: Key): UnusedPeriod | undefined } | undefined;
  readonly creator: Pick<PointOwner, 'owner'>;
  readonly mover: MoverDeps;
}

/** @throws KubeError if the source cannot be read or the recovery region rejects a read; StoreError */
export async function volumeFacts(request: FactsRequest, signal: AbortSignal): Promise<VolumeFacts> {
  const { claims, spec, regions, copiedBefore, previous = [] } = request;
  const { source } = regions;
  const [volumes, snapshotClasses, { recovery, there: recoveryStorage }, problem] = await Promise.all([
    inParallel(claims, MAX_PARALLEL_REQUESTS, (claim) => boundVolumeOf(claim, source, signal)),
    listOf(source, SNAPSHOT_CLASS, {}, signal),
    readRecoveryStorage(regions.recovery, signal),
    snapshotProblem(claims, source, signal),
  ]);
  const [first] = claims;
  const problems: ReplicationCapabilities['problems'] = {
    SnapshotHandle: problem ?? recoveryStorage.problem,
    VolSync: first && (await volSyncProblem(first.metadata.namespace ?? '', source, recovery, signal)),
    Mover: first && (await moverProblem(request.mover, spec, { source, recovery }, signal)),
    VeleroDataMover: dataMoverProblem(spec.replication.engine),
  };
  const { hooks, transforms } = spec.replication;
  const namespaces = [...new Set(claims.map(({ metadata }) => metadata.namespace ?? ''))];
  const pods = Map.groupBy(
    await listIn(source, PODS, { namespaces }, signal),
    ({ metadata }) => metadata.namespace,
  );
  const methods = new Map(previous.map((volume) => [volume.claim, methodNameOf(volume)]));
  const surveyed = claims.map((claim, index): SurveyedPvc => {
    const { volume = { kind: 'none' as const }, object } = volumes[index] ?? {};
    const sourceVolume = object && sourceVolumeOf(object);
    const users = podsUsingPvc(claim.metadata.name, pods.get(claim.metadata.namespace) ?? []);
    const transformed = pvcInRecovery(claim, transforms);
    const targetClass = recoveryClass(transformed, recoveryStorage);
    const wasFilledByMover = recordedRepository(request.creator, object) !== undefined;
    const isBlockCopy = isCopiedAsBlocks(claim, spec.replication.volumes);
    const properties = driverProperties(object && driverOf(object), spec.replication.volumes);
    const facts: PvcFacts = {
      claim: objectKey(claim),
      volume,
      shared: isShared(sourceVolume, spec.replication.volumes) ? sourceVolume : undefined,
      recoveryClass: targetClass,
      wasCopied: copiedBefore.has(objectKey(claim)),
      previous: methods.get(objectKey(claim)) ?? (wasFilledByMover ? ('Mover' as const) : undefined),
      moverBlocker: moverBlockerFor(transformed, targetClass?.driver, spec.recovery.region),
      isMountedDevice: isBlockCopy && !isRawBlock(claim),
      isSnapshotView: isSnapshotView(claim, properties),
      // Tracking needs a snapshot.
      isStopped:
        regions.isSourceFenced === true &&
        users.length === 0 &&
        !(isBlockCopy && spec.replication.volumes.mover?.fullReadOnMove === false),
      isHeldExclusively:
        users.length > 0 && arrayAt(claim, 'spec', 'accessModes').includes('ReadWriteOncePod'),
    };
    return {
      claim,
      source: sourceVolume,
      volume: object,
      properties,
      recoveryProperties: driverProperties(targetClass?.driver, spec.replication.volumes),
      users,
      isQuiesced: areQuiesced(users, hooks),
      facts,
    };
  });
  const requestedClass = spec.replication.volumes.snapshotClass;
  return {
    claims: await inParallel(surveyed, MAX_PARALLEL_REQUESTS, (pvc) => withReusedCopy(pvc, request, signal)),
    recovery,
    abilities: (handles) => ({
      source: source.name,
      recovery: spec.recovery.region,
      sourceSnapshotProblem: problem,
      problems,
      driver: (name): DriverFacts => ({
        snapshotClass: snapshotClassFor(name, requestedClass, snapshotClasses, source.name),
        properties: driverProperties(name, spec.replication.volumes),
        inRecovery: recovery === undefined || recoveryStorage.drivers.has(name),
        takesSnapshotsInRecovery: recovery === undefined || recoveryStorage.snapshotDrivers.has(name),
        handles: handles(name),
      }),
    }),
  };
}

/** Finds the copy that a PVC keeps because no Pod has used it. @throws StoreError */
async function withReusedCopy(
  pvc: SurveyedPvc,
  { spec, mover, podWatch, previous, previousPoint: point }: FactsRequest,
  signal: AbortSignal,
): Promise<SurveyedPvc> {
  const { claim, source, users, facts } = pvc;
  if (users.length > 0 || source === undefined || point === undefined) return pvc;
  const period = podWatch?.unusedPeriod(claim.metadata);
  const last = previous?.find((volume) => volume.claim === facts.claim);
  const rpo = rpoOf(spec);
  const reused = period && last && reusedCopy({ claim, source, period, last, point }, rpo, mover.clock.now());
  if (reused?.restic === undefined) return pvc;
  const { repository } = reused.restic;
  const [{ damage }, ...intact] = await Promise.all([
    readHealth(mover.store, repository, signal),
    ...snapshotsOf(reused.restic).map((id) => isIntact(mover.store, snapshotKey(repository, id), signal)),
  ]);
  // Reading the volume also repairs a damaged copy.
  if (damage !== undefined || intact.includes(false)) return pvc;
  return { ...pvc, reused, facts: { ...facts, isUnused: true } };
}

interface BoundVolume {
  readonly volume: PvcVolume;
  readonly object?: KubeObject;
}

async function boundVolumeOf(claim: KubeObject, source: Cluster, signal: AbortSignal): Promise<BoundVolume> {
  const name = volumeNameOf(claim);
  if (name === undefined || !hasVolume(claim)) return { volume: { kind: 'none' } };
  const volume = await getOne(source, PERSISTENT_VOLUMES, { name }, signal);
  if (volume === undefined)
    return { volume: { kind: 'lost', why: `its PersistentVolume ${name} was deleted` } };
  if (!isBoundTo(volume, claim) || textAt(claim, 'status', 'phase') === 'Lost')
    return { volume: { kind: 'lost', why: `the PersistentVolume ${name} that it names is not bound to it` } };
  const driver = textAt(volume, 'spec', 'csi', 'driver');
  const [kind] = storageOf(fieldsAt(volume, 'spec'))?.providers ?? [];
  const what = kind === undefined ? 'of an unknown type' : `a ${kind} volume`;
  return {
    volume: driver === undefined ? { kind: 'other', what } : { kind: 'csi', driver },
    object: volume,
  };
}

async function snapshotProblem(
  claims: readonly KubeObject[],
  source: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const [claim] = claims;
  if ((await typeOf(source, SNAPSHOT, signal)) === undefined)
    return `${source.name} does not serve VolumeSnapshots: install its snapshot controller`;
  if (claim === undefined) return undefined;
  const { namespace = '', name } = claim.metadata;
  const probe = {
    apiVersion: SNAPSHOT_API,
    kind: SNAPSHOT.kind,
    metadata: { namespace, name: DRY_RUN_NAME },
    spec: { source: { persistentVolumeClaimName: name } },
  };
  if (await mayCreate(probe, source, signal)) return undefined;
  return `Antipode's user may not create VolumeSnapshots in ${source.name}: upgrade the chart there`;
}

/** @returns why the mover cannot be used at all, with the fix. @throws KubeError, StoreError */
async function moverProblem(
  mover: MoverDeps,
  { replication }: DRScenarioSpec,
  { source, recovery }: Regions,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (replication.engine !== 'native') return 'it needs spec.replication.engine: native';
  const access = await moverAccess(mover, source, replication.volumes, signal);
  if (typeof access === 'string') return access;
  return recovery === undefined || (await settingsIn(recovery, signal)) !== undefined
    ? undefined
    : notEnabledIn(recovery.name);
}

/**
 * @param pvc the PVC after the transforms for the recovery region
 * @param provisioner the provisioner of its StorageClass there, if known
 */
export function moverBlockerFor(
  pvc: KubeObject,
  provisioner: string | undefined,
  recovery: string,
): string | undefined {
  const isStatic = storageClassOf(pvc)?.name === '' || at(pvc, 'spec', 'selector') !== undefined;
  return isStatic || provisioner === NO_PROVISIONER
    ? `${recovery} would not provision a volume for the PVC, so give it a StorageClass with a provisioner and no selector in spec.replication.transforms`
    : undefined;
}

// Records a PVC's PersistentVolume in a recovery point. The recovery region uses the record to recognise a volume on
// the same storage, and to recreate the PersistentVolume if it can reach that storage.

/** Fields that tie a volume to its PVC and its region's nodes, or that decide what happens when the PVC is deleted. */
const CLUSTER_LOCAL_FIELDS: readonly string[] = [
  'claimRef',
  'nodeAffinity',
  'persistentVolumeReclaimPolicy',
  'volumeAttributesClassName',
];

function sourceVolumeOf(volume: KubeObject): SourceVolume {
  return {
    name: volume.metadata.name,
    ...(isProvisioned(volume) && { provisioned: true as const }),
    spec: omit(fieldsAt(volume, 'spec') ?? {}, CLUSTER_LOCAL_FIELDS),
  };
}

/** Adds the PVC's source volume. An uncopied volume becomes `Shared` if both regions can reach its storage. */
export function withSource(
  volume: PointVolume,
  object: KubeObject | undefined,
  spec: DRScenarioSpec,
): PointVolume {
  if (object === undefined) return volume;
  const source = sourceVolumeOf(object);
  const usesSharedStorage = volume.strategy === 'Exclude' && isShared(source, spec.replication.volumes);
  const reason = sharedReason(source, spec.source.region, spec.recovery.region);
  return usesSharedStorage
    ? { ...volume, volume: source, strategy: 'Shared', reason }
    : withDriverConsistency(
        { ...volume, volume: source },
        driverProperties(driverOf(object), spec.replication.volumes),
      );
}
