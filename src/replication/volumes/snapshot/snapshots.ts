/**
 * Creates and protects the VolumeSnapshots of PVCs in the source region. They are requested all at once, so that
 * their times are close. Their contents are then set to Retain, so that deleting the namespace does not delete the
 * snapshots in the storage.
 */

import { definedFields, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { type Instant, instant, toRfc3339 } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { getOne, listOf, patchNamed } from '../../../system/kube/requests.ts';
import { isRejection } from '../../../system/request-outcome.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { Regions } from '../../engine.ts';
import {
  CONTENT,
  MOVER_INPUT_LABEL,
  modeOf,
  type PointOwner,
  SNAPSHOT,
  SNAPSHOT_API,
  selectorOf,
  snapshotMetadata,
  snapshotName,
} from '../kinds.ts';

/** High, because fewer rounds of requests bring the snapshot times closer together. */
const CONCURRENCY = 32;

/** The recovery point for which snapshots are taken in the source region. */
export interface SnapshotScope {
  readonly point: string;
  readonly creator: PointOwner;
  readonly regions: Regions;
}

/** A PVC that needs a snapshot. */
export interface SnapshotRequest {
  readonly claim: KubeObject;
  readonly snapshotClass: string;
  readonly driver: string;
  readonly isMoverInput?: boolean;
}

/** A snapshot in the storage, and its objects in the source region. */
export interface TakenSnapshot {
  /** refKey of the PVC. */
  readonly claim: string;
  readonly namespace: string;
  /** Name of the VolumeSnapshot. */
  readonly name: string;
  /** Name of the VolumeSnapshotContent. */
  readonly content: string;
  readonly handle: string;
  readonly cutAt: Instant;
  readonly isMoverInput?: true;
  readonly restoreSize: string | undefined;
  /** Name of the VolumeGroupSnapshot, in the same namespace. */
  readonly group?: string;
  /** The group's handle in the storage. Not every driver reports it. */
  readonly groupHandle?: string;
}

/**
 * @returns by PVC, why its snapshot request was rejected
 * @throws KubeError if the source is unreachable; code `AlreadyExists` if another capture uses this recovery point name
 */
export async function requestSnapshots(
  wanted: readonly SnapshotRequest[],
  { point, creator, regions: { source } }: SnapshotScope,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const refusals = await inParallel(wanted, CONCURRENCY, async ({ claim, snapshotClass, isMoverInput }) => {
    const { namespace = '', name } = claim.metadata;
    const object = {
      apiVersion: SNAPSHOT_API,
      kind: SNAPSHOT.kind,
      metadata: {
        namespace,
        name: snapshotName(point, claim.metadata),
        ...snapshotMetadata(creator, point, isMoverInput),
      },
      spec: { volumeSnapshotClassName: snapshotClass, source: { persistentVolumeClaimName: name } },
    };
    try {
      await source.create(object, signal);
      return undefined;
    } catch (error) {
      if (!isRefusal(error) || signal.aborted) throw error;
      return [objectKey(claim), error.message] as const;
    }
  });
  return new Map(refusals.filter((refusal) => refusal !== undefined));
}

/** Whether an error is permanent and not caused by another capture. */
export const isRefusal = (error: unknown): error is KubeError =>
  error instanceof KubeError && isRejection(error) && error.code !== 'AlreadyExists';

/** Returns the current state of the requested snapshots, by PVC. @throws KubeError */
export async function readSnapshots(
  wanted: readonly SnapshotRequest[],
  { point, creator, regions: { source } }: SnapshotScope,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, KubeObject>> {
  const labelSelector = selectorOf(creator, 'point', point);
  const objects = await listOf(source, SNAPSHOT, { labelSelector }, signal);
  const byName = new Map(objects.map((object) => [keyText(object.metadata), object]));
  return new Map(
    wanted.flatMap(({ claim }) => {
      const name = snapshotName(point, claim.metadata);
      const found = byName.get(keyText({ ...claim.metadata, name }));
      return found === undefined ? [] : [[objectKey(claim), found] as const];
    }),
  );
}

/**
 * Reads the details of taken snapshots from their contents. A VolumeSnapshot has its creation time only to the
 * second; the content has the exact time.
 * @throws KubeError
 */
export async function readSnapshotDetails(
  snapshots: ReadonlyMap<string, KubeObject>,
  source: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, TakenSnapshot>> {
  const found = await inParallel([...snapshots], CONCURRENCY, async ([claim, snapshot]) => {
    const name = textAt(snapshot, 'status', 'boundVolumeSnapshotContentName');
    const content = name === undefined ? undefined : await getOne(source, CONTENT, { name }, signal);
    const taken = content && takenOf(claim, snapshot, content);
    return taken === undefined ? undefined : ([claim, taken] as const);
  });
  return new Map(found.filter((entry) => entry !== undefined));
}

/** Returns the snapshot's handle in the storage; undefined until the content reports it. */
export const handleOf = (content: KubeObject): string | undefined =>
  textAt(content, 'status', 'snapshotHandle') ?? textAt(content, 'spec', 'source', 'snapshotHandle');

/** @returns undefined if the content has no handle or creation time yet */
export function takenOf(claim: string, snapshot: KubeObject, content: KubeObject): TakenSnapshot | undefined {
  const handle = handleOf(content);
  const nanos = numberAt(content, 'status', 'creationTime');
  if (handle === undefined || nanos === undefined) return undefined;
  const { namespace = '', name } = snapshot.metadata;
  const group = textAt(snapshot, 'status', 'volumeGroupSnapshotName');
  const groupHandle = textAt(content, 'status', 'volumeGroupSnapshotHandle');
  return {
    claim,
    namespace,
    name,
    content: content.metadata.name,
    handle,
    cutAt: instant(Math.floor(nanos / 1e6)),
    restoreSize: textAt(snapshot, 'status', 'restoreSize'),
    ...(snapshot.metadata.labels?.[MOVER_INPUT_LABEL] === 'true' && { isMoverInput: true }),
    ...definedFields({ group, groupHandle }),
  };
}

/**
 * Labels the contents as ours and sets their policy to Retain. Otherwise deleting the namespace would delete the
 * copies too.
 * @param cluster where the snapshots are
 * @throws KubeError
 */
export async function retainContents(
  taken: readonly TakenSnapshot[],
  { point, creator }: Omit<SnapshotScope, 'regions'>,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  await inParallel(taken, CONCURRENCY, ({ content, isMoverInput }) => {
    const patch = {
      metadata: snapshotMetadata(creator, point, isMoverInput),
      spec: { deletionPolicy: 'Retain' },
    };
    return patchNamed(cluster, CONTENT, { name: content }, patch, signal);
  });
}

/**
 * Describes a snapshot as the copy of a PVC.
 * @param isSampled whether the recovery region has provisioned a volume from this driver's snapshots
 */
export function snapshotVolume(
  claim: KubeObject,
  { driver, reason, location }: { driver: string; reason: string; location?: string },
  isSampled: boolean,
  taken: TakenSnapshot,
): PointVolume {
  const { namespace, name, handle, cutAt, restoreSize, group, groupHandle } = taken;
  return {
    claim: taken.claim,
    strategy: 'SnapshotHandle',
    reason,
    instant: toRfc3339(cutAt),
    snapshot: {
      driver,
      handle,
      name: `${namespace}/${name}`,
      ...definedFields({ restoreSize }),
      sourceVolumeMode: modeOf(claim),
      ...definedFields({ group: group && `${namespace}/${group}`, groupHandle }),
      ...(isSampled && { sampled: true }),
      ...(location !== undefined && { location }),
    },
  };
}
