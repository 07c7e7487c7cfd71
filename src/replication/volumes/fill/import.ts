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
import { apiVersionFor, type KindName, listOf, removeNamed } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { anyClassOf } from '../choose/snapshot-class.ts';
import {
  CONTENT,
  contentName,
  GROUP,
  GROUP_CLASS,
  GROUP_CONTENT,
  type OwnerMetadata,
  ownerMetadataFor,
  type PointOwner,
  pointOf,
  SNAPSHOT,
  SNAPSHOT_API,
  selectorOf,
  snapshotName,
} from '../kinds.ts';
import { waitForSnapshots } from '../snapshot/wait-for-snapshots.ts';
import { createContent, createOrFind, type NameConflict, nameConflictWith } from './name-conflict.ts';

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

function contentOf({ snapshot, content, ref, marks, snapshotClass }: SnapshotImport): KubeObject {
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

function snapshotOf({ content, ref, marks, snapshotClass }: SnapshotImport): KubeObject {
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

/** A check of whether the recovery region can use the snapshots of a recovery point. */
export interface SnapshotCheck {
  readonly point: string;
  readonly creator: PointOwner;
  readonly recovery: Cluster;
  /** Its VolumeSnapshotClasses. */
  readonly classes: readonly KubeObject[];
  readonly timeout: Millis;
  readonly clock: Clock;
}

/**
 * Imports the handles to check that the region can read them, then deletes the contents again.
 * @returns by PVC, why its snapshot is unreadable: the driver's error, a timeout, or a name conflict
 * @throws KubeError
 */
export async function findUnreadableSnapshots(
  volumes: readonly PointVolume[],
  { point, creator, recovery, classes, timeout, clock }: SnapshotCheck,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const imports = volumes.flatMap(({ claim, snapshot }) => {
    const { namespace, name } = parseRefKey(claim) ?? {};
    if (snapshot === undefined || namespace === undefined || name === undefined) return [];
    return {
      claim,
      snapshot,
      content: contentName('check', point, { namespace, name }),
      ref: { namespace, name: snapshotName(point, { name }) },
      marks: ownerMetadataFor(creator, 'check', point),
      snapshotClass: anyClassOf(snapshot.driver, classes),
    };
  });
  const [labelSelector, since] = [selectorOf(creator, 'check', point), clock.tick()];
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
    return new Map(
      imports.flatMap(({ claim, content }) => {
        const problem = problems.get(content) ?? result.problems.get(content);
        return problem === undefined ? [] : [[claim, problem]];
      }),
    );
  } finally {
    if (!signal.aborted)
      await inParallel([...ours], CONCURRENCY, (name) => removeNamed(recovery, CONTENT, { name }, signal));
  }
}

// Creates and deletes the snapshot objects that a PVC is restored from in the recovery region. Unlike the
// readability check, a restore must handle groups: the VolumeSnapshot of a group member never becomes ready unless
// the snapshot controller finds a content for the group.

/** Creates the objects of an import. Idempotent. @returns a name conflict, if any. @throws KubeError */
export async function createImport(
  snapshotImport: SnapshotImport,
  target: Cluster,
  signal: AbortSignal,
): Promise<NameConflict | undefined> {
  const groupContent = await groupContentOf(snapshotImport, target, signal);
  const contents = [...(groupContent === undefined ? [] : [groupContent]), contentOf(snapshotImport)];
  for (const content of contents) {
    const conflict = await createContent(content, target, signal);
    if (conflict !== undefined) return conflict;
  }
  const snapshot = await createOrFind(snapshotOf(snapshotImport), target, signal);
  const boundContent = textAt(snapshot, 'spec', 'source', 'volumeSnapshotContentName');
  return boundContent === snapshotImport.content ? undefined : nameConflictWith(snapshot, target);
}

/**
 * Builds a separate group content for each import, named after its content, so that each can be deleted on its own.
 * @returns undefined if the snapshot is in no group, or the region does not serve the kind and so does not need it
 * @throws KubeError
 */
async function groupContentOf(
  { snapshot, content, ref, marks, group }: SnapshotImport,
  target: Cluster,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  if (group === undefined) return undefined;
  const apiVersion = await apiVersionFor(target, GROUP_CONTENT, signal);
  if (apiVersion === undefined) return undefined;
  // The driver looks up the group with the Secret that this class names.
  const groupClass = anyClassOf(snapshot.driver, await listOf(target, GROUP_CLASS, {}, signal));
  const { handle, members } = group;
  return {
    apiVersion,
    kind: GROUP_CONTENT.kind,
    metadata: { name: content, ...marks },
    spec: {
      driver: snapshot.driver,
      deletionPolicy: 'Retain',
      ...(groupClass === undefined ? {} : { volumeGroupSnapshotClassName: groupClass }),
      source: {
        groupSnapshotHandles: { volumeGroupSnapshotHandle: handle, volumeSnapshotHandles: [...members] },
      },
      // This VolumeGroupSnapshot is never created. The controller needs only the content.
      volumeGroupSnapshotRef: { apiVersion, kind: GROUP.kind, ...ref },
    },
  };
}

/** Deletes an import's objects. Their policy is Retain, so the snapshot stays in the storage. @throws KubeError */
export async function removeImport(
  { content, ref, group }: Pick<SnapshotImport, 'content' | 'ref' | 'group'>,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  await removeNamed(target, SNAPSHOT, ref, signal);
  await removeNamed(target, CONTENT, { name: content }, signal);
  if (group !== undefined) await removeNamed(target, GROUP_CONTENT, { name: content }, signal);
}

/**
 * Deletes the imports of other recovery points, left by restores that were killed before they created the PVC.
 * Nothing else would delete them. Imports that a PVC uses as its data source are kept.
 * @throws KubeError
 */
export async function removeImportsOfOtherPoints(
  creator: PointOwner,
  point: string,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const labelSelector = selectorOf(creator, 'restore');
  const isStale = (object: KubeObject): boolean =>
    ![undefined, point].includes(pointOf(object, creator)) && object.metadata.deletionTimestamp === undefined;
  for (const [kind, ref] of IMPORTED) {
    const stale = (await listOf(target, kind, { labelSelector }, signal)).filter(isStale);
    for (const object of stale) {
      const { namespace = '', name } = object.metadata;
      const field = (part: string): string => textAt(object, 'spec', ref ?? '', part) ?? '';
      const snapshot =
        ref === undefined ? { namespace, name } : { namespace: field('namespace'), name: field('name') };
      const pvcs = await listOf(target, PVCS, { namespace: snapshot.namespace }, signal);
      if (pvcs.some((pvc) => textAt(pvc, 'spec', 'dataSource', 'name') === snapshot.name)) continue;
      await removeNamed(target, kind, ref === undefined ? snapshot : { name }, signal);
    }
  }
}

/** The kinds that make up an import, each with the field that names its VolumeSnapshot. */
const IMPORTED: readonly (readonly [KindName, string | undefined])[] = [
  [SNAPSHOT, undefined],
  [CONTENT, 'volumeSnapshotRef'],
  [GROUP_CONTENT, 'volumeGroupSnapshotRef'],
];
