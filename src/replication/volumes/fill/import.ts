/**
 * Imports snapshots into the recovery region by handle. The VolumeSnapshotContent has the Retain policy, so deleting
 * it deletes nothing in the storage. The content alone verifies that the region can see the snapshot; restoring a
 * PVC also needs a VolumeSnapshot.
 */
import { textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import type { Clock, Millis } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf, typeOf } from '../../../system/kube/requests.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { anyClassOf } from '../choose/driver-class.ts';
import {
  CONTENT,
  contentName,
  type OwnerMetadata,
  ownerMetadataFor,
  type PointOwner,
  SNAPSHOT,
  SNAPSHOT_API,
  SNAPSHOT_CLASS,
  snapshotName,
} from '../kinds.ts';
import { waitForSnapshots } from '../snapshot/wait-for-snapshots.ts';
import { createContent } from './name-conflict.ts';

const CONCURRENCY = 32;

export interface SnapshotImport {
  readonly snapshot: NonNullable<PointVolume['snapshot']>;
  /** Name of the VolumeSnapshotContent. */
  readonly content: string;
  /** The VolumeSnapshot that the content refers to. It need not exist. */
  readonly ref: { readonly namespace: string; readonly name: string };
  readonly marks: OwnerMetadata;
  /** The recovery region's VolumeSnapshotClass. Some drivers read their credentials from it. */
  readonly snapshotClass: string | undefined;
  /** The group that the snapshot belongs to, if any. */
  readonly group?: ImportedGroup | undefined;
}

/** A group snapshot, identified by storage handles. */
export interface ImportedGroup {
  readonly handle: string;
  /** The handles of all its snapshots. */
  readonly members: readonly string[];
}

/** Returns the group that a volume's snapshot was taken in, from the handles in its recovery point. */
export function groupOf(
  { snapshot }: PointVolume,
  volumes: readonly PointVolume[],
): ImportedGroup | undefined {
  const handle = snapshot?.groupHandle;
  if (handle === undefined) return undefined;
  const members = volumes.filter((volume) => volume.snapshot?.groupHandle === handle);
  return { handle, members: members.flatMap((volume) => volume.snapshot?.handle ?? []) };
}

/** The import that checks whether a region can read a snapshot. @returns undefined if the volume has none */
export function importForCheck(
  { claim, snapshot }: PointVolume,
  point: string,
  creator: PointOwner,
  classes: ReadonlyMap<string, string>,
): SnapshotImport | undefined {
  const { namespace, name } = parseRefKey(claim) ?? {};
  if (snapshot === undefined || namespace === undefined || name === undefined) return undefined;
  return {
    snapshot,
    content: contentName('check', point, { namespace, name }),
    ref: { namespace, name: snapshotName(point, { name }) },
    marks: ownerMetadataFor(creator, 'check', point),
    snapshotClass: classes.get(snapshot.driver),
  };
}

export function contentOf({ snapshot, content, ref, marks, snapshotClass }: SnapshotImport): KubeObject {
  return {
    apiVersion: SNAPSHOT_API,
    kind: CONTENT.kind,
    metadata: { name: content, ...marks },
    spec: {
      driver: snapshot.driver,
      deletionPolicy: 'Retain',
      ...(snapshotClass === undefined ? {} : { volumeSnapshotClassName: snapshotClass }),
      // No volume can be provisioned from the snapshot without this field.
      sourceVolumeMode: snapshot.sourceVolumeMode ?? 'Filesystem',
      source: { snapshotHandle: snapshot.handle },
      volumeSnapshotRef: { apiVersion: SNAPSHOT_API, kind: SNAPSHOT.kind, ...ref },
    },
  };
}

export function snapshotOf({ content, ref, marks, snapshotClass }: SnapshotImport): KubeObject {
  return {
    apiVersion: SNAPSHOT_API,
    kind: SNAPSHOT.kind,
    metadata: { ...ref, ...marks },
    spec: {
      ...(snapshotClass === undefined ? {} : { volumeSnapshotClassName: snapshotClass }),
      source: { volumeSnapshotContentName: content },
    },
  };
}

/** Returns, by driver, the recovery region's VolumeSnapshotClass for importing snapshots. @throws KubeError */
export async function snapshotClassesByDriver(
  recovery: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const classes = await listOf(recovery, SNAPSHOT_CLASS, {}, signal);
  const drivers = new Set(classes.flatMap((object) => textAt(object, 'driver') ?? []));
  return new Map(
    [...drivers].flatMap((driver) => {
      const name = anyClassOf(driver, classes);
      return name === undefined ? [] : [[driver, name] as const];
    }),
  );
}

export interface ReadOptions {
  /** Selects the imported contents. It may match others too. */
  readonly labelSelector: string;
  readonly timeout: Millis;
  readonly clock: Clock;
}

/**
 * Imports the handles to check that the region can read them, then deletes the contents again.
 * @returns by content name, why a snapshot is unreadable: the driver's error, a timeout, or a name conflict
 * @throws KubeError
 */
export async function findUnreadableSnapshots(
  imports: readonly SnapshotImport[],
  recovery: Cluster,
  { labelSelector, timeout, clock }: ReadOptions,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const since = clock.tick();
  const ours = new Set(imports.map(({ content }) => content));
  const problems = new Map<string, string>();
  try {
    await inParallel(imports, CONCURRENCY, async (snapshotImport) => {
      const conflict = await createContent(contentOf(snapshotImport), recovery, signal);
      if (conflict === undefined) return;
      ours.delete(snapshotImport.content);
      problems.set(snapshotImport.content, `${conflict.cause}: ${conflict.remedy}`);
    });
    const keys = [...ours];
    const read = async (readSignal: AbortSignal) => {
      const contents = await listOf(recovery, CONTENT, { labelSelector }, readSignal);
      return new Map(contents.map((object) => [object.metadata.name, object] as const));
    };
    const result = await waitForSnapshots({ read, keys, milestone: 'ready', since, timeout, clock }, signal);
    return new Map([...problems, ...result.problems]);
  } finally {
    if (!signal.aborted) await removeContents([...ours], recovery, signal);
  }
}

/** Deletes imported contents. Their policy is Retain, so the snapshots stay in the storage. @throws KubeError */
export async function removeContents(
  names: readonly string[],
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const type = await typeOf(cluster, CONTENT, signal);
  if (type !== undefined)
    await inParallel(names, CONCURRENCY, (name) => cluster.remove(type, { name }, signal));
}
