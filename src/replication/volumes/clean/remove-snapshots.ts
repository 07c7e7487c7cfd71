/**
 * Deletes snapshots together with their data. Deleting the snapshot object is not enough: a content with the Retain
 * policy would keep the data, so the policy is set to Delete first.
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { mayDelete, type Permit } from '../../../domain/executions/deletion/may-delete.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { getOne, type KindName, patchNamed, removeNamed, unlessCode } from '../../../system/kube/requests.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { CONTENT, GROUP, GROUP_CONTENT, SNAPSHOT } from '../kinds.ts';
import { membersOf } from '../snapshot/groups.ts';
import type { LateContents } from './late-contents.ts';

const CONCURRENCY = 16;

/** A snapshot kind, its content kind, and the fields by which they refer to each other. */
export interface SnapshotFamily {
  readonly snapshot: KindName;
  readonly content: KindName;
  readonly boundTo: string;
  /** The spec field in which the content names its snapshot. */
  readonly ref: string;
  /** A dynamically created content is named with this prefix and the snapshot's uid. */
  readonly prefix: string;
}

export const SINGLE: SnapshotFamily = {
  snapshot: SNAPSHOT,
  content: CONTENT,
  boundTo: 'boundVolumeSnapshotContentName',
  ref: 'volumeSnapshotRef',
  prefix: 'snapcontent-',
};
export const GROUPED: SnapshotFamily = {
  snapshot: GROUP,
  content: GROUP_CONTENT,
  boundTo: 'boundVolumeGroupSnapshotContentName',
  ref: 'volumeGroupSnapshotRef',
  prefix: 'groupsnapcontent-',
};

/** A snapshot that a capture took only for its own use, and that no recovery point has. */
export const asScratch = (object: KubeObject): Permit<KubeObject> => mayDelete(object, { kind: 'Scratch' });

/** Deletes a capture's own VolumeSnapshots with their data. For a group member, deletes the whole group. @throws KubeError */
export async function removeVolumeSnapshots(
  snapshots: readonly KubeObject[],
  source: Cluster,
  late: LateContents,
  signal: AbortSignal,
): Promise<void> {
  const groupOf = (object: KubeObject) => textAt(object, 'status', 'volumeGroupSnapshotName');
  const single = snapshots.filter((object) => groupOf(object) === undefined);
  const groups = new Map(
    snapshots.flatMap((object) => {
      const [{ namespace = '' }, name] = [object.metadata, groupOf(object)];
      return name === undefined ? [] : [[`${namespace}/${name}`, { namespace, name }] as const];
    }),
  );
  await removeGroups([...groups.values()], source, late, signal);
  await removeObjects(single.map(asScratch), SINGLE, source, late, signal);
}

/** Deletes a capture's own VolumeGroupSnapshots with their members and all data. @throws KubeError */
export async function removeGroups(
  groups: readonly { readonly namespace: string; readonly name: string }[],
  source: Cluster,
  late: LateContents,
  signal: AbortSignal,
): Promise<void> {
  const found = await inParallel(groups, CONCURRENCY, (group) => getOne(source, GROUP, group, signal));
  const existing = found.filter((object) => object !== undefined);
  await removeObjects(existing.map(asScratch), GROUPED, source, late, signal);
}

/** @throws KubeError */
export async function removeObjects(
  snapshots: readonly Permit<KubeObject>[],
  family: SnapshotFamily,
  source: Cluster,
  late: LateContents,
  signal: AbortSignal,
): Promise<void> {
  await inParallel(snapshots, CONCURRENCY, async ({ subject: object }) => {
    const { namespace = '', name } = object.metadata;
    // Members come first: the group's controller deletes them, but keeps contents that have the Retain policy.
    const members = family === GROUPED ? await membersOf({ namespace, name }, source, signal) : [];
    for (const member of members)
      await setPolicyDelete(source, SINGLE, contentNameOf(member, SINGLE), signal);
    const content = contentNameOf(object, family);
    const contentExists = await setPolicyDelete(source, family, content, signal);
    await removeNamed(source, family.snapshot, { namespace, name }, signal);
    if (!contentExists && textAt(object, 'status', family.boundTo) === undefined)
      late.note(source.name, content);
  });
}

/**
 * Sets a content's policy to Delete, so that it and its data go when its snapshot does. Deletes the content directly
 * if the snapshot is already gone.
 * @throws KubeError
 */
export async function removeContent(
  { subject: content }: Permit<KubeObject>,
  family: SnapshotFamily,
  source: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const { name } = content.metadata;
  await setPolicyDelete(source, family, name, signal);
  // A group member is deleted with its group.
  const ref = (field: string): string => textAt(content, 'spec', family.ref, field) ?? '';
  const key = { namespace: ref('namespace'), name: ref('name') };
  const snapshot = key.namespace && key.name ? await getOne(source, family.snapshot, key, signal) : undefined;
  if (snapshot === undefined || snapshot.metadata.uid !== textAt(content, 'spec', family.ref, 'uid'))
    await removeNamed(source, family.content, { name }, signal);
}

/** Deletes the late contents that have appeared by now. @throws KubeError */
export async function removeLateContents(
  family: SnapshotFamily,
  source: Cluster,
  late: LateContents,
  signal: AbortSignal,
): Promise<void> {
  const names = late.of(source.name).filter((name) => name.startsWith(family.prefix));
  await inParallel(names, CONCURRENCY, async (name) => {
    const content = await getOne(source, family.content, { name }, signal);
    if (content === undefined) return;
    // Any scenario may have noted it, when it deleted its own snapshot.
    await removeContent(asScratch(content), family, sharedClient(source), signal);
    late.forget(source.name, name);
  });
}

export function contentNameOf(snapshot: KubeObject, { boundTo, prefix }: SnapshotFamily): string {
  return textAt(snapshot, 'status', boundTo) ?? `${prefix}${snapshot.metadata.uid ?? ''}`;
}

/**
 * Sets a content's policy to Delete. With Retain, the data would stay in the storage with no object referring to it.
 * @returns false if the content does not exist
 */
async function setPolicyDelete(
  source: Cluster,
  { content }: SnapshotFamily,
  name: string,
  signal: AbortSignal,
) {
  const patch = patchNamed(source, content, { name }, { spec: { deletionPolicy: 'Delete' } }, signal);
  return (await unlessCode(patch, 'NotFound', undefined)) !== undefined;
}

// Runs cleanup steps independently. A missing permission or a webhook may block the deletion of one kind, and the
// other kinds cost money for as long as they remain.

/**
 * Runs the steps in order and continues after failures. Stops early if the cluster is unreachable or the signal is
 * aborted.
 * @returns the errors
 */
export async function tryEach(
  steps: readonly (() => Promise<void>)[],
  signal: AbortSignal,
): Promise<readonly KubeError[]> {
  const failed: KubeError[] = [];
  for (const step of steps) {
    const error = await orError(step(), KubeError);
    if (error === undefined) continue;
    failed.push(error);
    if (signal.aborted || error.code === 'Unreachable') break;
  }
  return failed;
}

export const describeFailed = (failed: readonly KubeError[]): string =>
  [...new Set(failed.map(({ message }) => message))].join('; ');
