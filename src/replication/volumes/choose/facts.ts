/**
 * This file reads from both regions what a strategy is chosen by: what is behind each claim,
 * which snapshot classes and drivers there are, what may be created.
 */
import { arrayAt, fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointVolume, SourceVolume } from '../../../domain/protection/point.ts';
import { areQuiesced, usersOf } from '../../../domain/volumes/claim-users.ts';
import { methodNameOf } from '../../../domain/volumes/methods.ts';
import { isShared } from '../../../domain/volumes/shared.ts';
import { storageOf } from '../../../domain/volumes/storage.ts';
import type {
  Abilities,
  ClaimFacts,
  ClaimVolume,
  DriverFacts,
  HandlesRead,
} from '../../../domain/volumes/strategy.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { inParallel } from '../../../kube/parallel.ts';
import type { Regions } from '../../engine.ts';
import { isSurrounded } from '../../hooks/around-capture.ts';
import {
  getOne,
  hasVolume,
  listOf,
  type Maker,
  POD,
  SNAPSHOT,
  SNAPSHOT_API,
  SNAPSHOT_CLASS,
  typeOf,
  VOLUME,
  volumeNameOf,
} from '../kinds.ts';
import type { Mover } from '../mover/access.ts';
import { recordedRepository } from '../mover/marks.ts';
import { volSyncProblem } from '../volsync/kinds.ts';
import { mayCreate, TRIAL_NAME } from './may-create.ts';
import { moverObstacle, moverProblem } from './mover-facts.ts';
import { claimInRecovery, lookAcross, recoveryClass } from './recovery-storage.ts';
import { snapshotClassFor } from './snapshot-class.ts';
import { sourceVolumeOf } from './source-volume.ts';

/** So many reads are under way at once. */
const PARALLEL = 8;

/** This is one claim as it is in the source. */
export interface Surveyed {
  readonly claim: KubeObject;
  /** It is undefined while the claim has none. */
  readonly source: SourceVolume | undefined;
  /** Its PersistentVolume. */
  readonly volume: KubeObject | undefined;
  /** Pods that use it. Read only if the mover or hooks need them. */
  readonly users: readonly KubeObject[];
  /** Hooks prepare all of those for the copy. */
  readonly isQuiesced: boolean;
  readonly facts: ClaimFacts;
}

export interface VolumeFacts {
  readonly claims: readonly Surveyed[];
  /** This is the recovery region while it answers: of one that does not, nothing is known. */
  readonly recovery: Cluster | undefined;
  /** @param handles what is known of each driver. */
  abilities(handles: (driver: string) => HandlesRead): Abilities;
}

export interface FactsRequest {
  /** PVCs of the source that belong to the recovery point. */
  readonly claims: readonly KubeObject[];
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  /** Keys of the PVCs whose data the newest recovery point of these regions has. */
  readonly copiedBefore: ReadonlySet<string>;
  /** The volumes of the scenario's newest recovery point, in either direction. */
  readonly previous?: readonly PointVolume[] | undefined;
  readonly maker: Pick<Maker, 'owner'>;
  readonly mover?: Mover | undefined;
}

/** @throws KubeError when the source cannot be read, or the recovery region refuses to be; StoreError */
export async function volumeFacts(request: FactsRequest, signal: AbortSignal): Promise<VolumeFacts> {
  const { claims, spec, regions, copiedBefore, previous = [] } = request;
  const { source } = regions;
  const [volumes, snapshotClasses, { recovery, there }, problem] = await Promise.all([
    inParallel(claims, PARALLEL, (claim) => behind(claim, source, signal)),
    listOf(source, SNAPSHOT_CLASS, {}, signal),
    lookAcross(regions.recovery, signal),
    snapshotProblem(claims, source, signal),
  ]);
  const [first] = claims;
  const noVolSync = first && (await volSyncProblem(first.metadata.namespace ?? '', source, recovery, signal));
  const noMover = first && (await moverProblem(request.mover, spec, { source, recovery }, signal));
  const { hooks, transforms } = spec.replication;
  const pods = await podsBeside(noMover === undefined || isSurrounded(hooks) ? claims : [], source, signal);
  const methods = new Map(previous.map((volume) => [volume.claim, methodNameOf(volume)]));
  const surveyed = claims.map((claim, index): Surveyed => {
    const { volume = { kind: 'none' as const }, object } = volumes[index] ?? {};
    const had = object && sourceVolumeOf(object);
    const users = usersOf(claim.metadata.name, pods.get(claim.metadata.namespace) ?? []);
    const wanted = claimInRecovery(claim, transforms);
    const itsClass = recoveryClass(wanted, there);
    const wasFilledByMover = recordedRepository(request.maker, object) !== undefined;
    const facts = {
      claim: objectKey(claim),
      volume,
      shared: isShared(had, spec.replication.volumes) ? had : undefined,
      recoveryClass: itsClass,
      wasCopied: copiedBefore.has(objectKey(claim)),
      previous: methods.get(objectKey(claim)) ?? (wasFilledByMover ? ('Mover' as const) : undefined),
      moverObstacle: moverObstacle(wanted, itsClass?.driver, spec.recovery.region),
      isHeldExclusively:
        users.length > 0 && arrayAt(claim, 'spec', 'accessModes').includes('ReadWriteOncePod'),
    };
    return { claim, source: had, volume: object, users, isQuiesced: areQuiesced(users, hooks), facts };
  });
  const requestedClass = spec.replication.volumes.snapshotClass;
  return {
    claims: surveyed,
    recovery,
    abilities: (handles) => ({
      engine: spec.replication.engine,
      source: source.name,
      recovery: spec.recovery.region,
      sourceSnapshotProblem: problem,
      snapshotProblem: problem ?? there.problem,
      moverProblem: noMover,
      volSyncProblem: noVolSync,
      driver: (name): DriverFacts => ({
        snapshotClass: snapshotClassFor(name, requestedClass, snapshotClasses, source.name),
        inRecovery: recovery === undefined || there.drivers.has(name),
        takesSnapshotsInRecovery: recovery === undefined || there.snapshotDrivers.has(name),
        handles: handles(name),
      }),
    }),
  };
}

/** By namespace. */
async function podsBeside(
  claims: readonly KubeObject[],
  source: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string | undefined, readonly KubeObject[]>> {
  const namespaces = [...new Set(claims.map(({ metadata }) => metadata.namespace ?? ''))];
  const list = async (namespace: string) =>
    [namespace, await listOf(source, POD, { namespace }, signal)] as const;
  return new Map(await inParallel(namespaces, PARALLEL, list));
}

interface Behind {
  readonly volume: ClaimVolume;
  readonly object?: KubeObject;
}

async function behind(claim: KubeObject, source: Cluster, signal: AbortSignal): Promise<Behind> {
  const name = volumeNameOf(claim);
  if (name === undefined || !hasVolume(claim)) return { volume: { kind: 'none' } };
  const volume = await getOne(source, VOLUME, { name }, signal);
  if (volume === undefined)
    return { volume: { kind: 'other', what: `the PersistentVolume ${name} that is gone` } };
  const driver = textAt(volume, 'spec', 'csi', 'driver');
  const [kind] = storageOf(fieldsAt(volume, 'spec'))?.places ?? [];
  const what = kind === undefined ? 'of an unknown kind' : `a ${kind} volume`;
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
  const trial = {
    apiVersion: SNAPSHOT_API,
    kind: SNAPSHOT.kind,
    metadata: { namespace, name: TRIAL_NAME },
    spec: { source: { persistentVolumeClaimName: name } },
  };
  if (await mayCreate(trial, source, signal)) return undefined;
  return `Antipode's user may not create VolumeSnapshots in ${source.name}: install the chart there with volumes.snapshots=true`;
}
