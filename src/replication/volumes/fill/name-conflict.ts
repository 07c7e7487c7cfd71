/**
 * Creates snapshot objects whose name may already be taken. An identical object from an interrupted attempt is
 * reused. An object that refers to something else must be neither used nor deleted, because a PVC would be restored
 * with another PVC's data.
 */
import { textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne, unlessCode } from '../../../system/kube/requests.ts';
import type { FailureExplanation } from '../../apply-outcome.ts';

export type NameConflict = FailureExplanation;

/** @returns the created object, or the one that already had its name. @throws KubeError */
export async function createOrFind(
  object: KubeObject,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<KubeObject> {
  const created = await unlessCode(cluster.create(object, signal), 'AlreadyExists', undefined);
  const kind = { group: groupOf(object.apiVersion), kind: object.kind };
  // If the existing object was terminating, it may be gone by now.
  return created ?? (await getOne(cluster, kind, object.metadata, signal)) ?? cluster.create(object, signal);
}

/** The spec fields that identify a content's storage snapshot and its snapshot object. */
const IDENTITY: readonly (readonly string[])[] = [
  ['source', 'snapshotHandle'],
  ['source', 'groupSnapshotHandles', 'volumeGroupSnapshotHandle'],
  ['volumeSnapshotRef', 'namespace'],
  ['volumeSnapshotRef', 'name'],
  ['volumeGroupSnapshotRef', 'namespace'],
  ['volumeGroupSnapshotRef', 'name'],
];

/**
 * Creates a VolumeSnapshotContent or VolumeGroupSnapshotContent.
 * @returns undefined once it exists; otherwise the name conflict
 * @throws KubeError
 */
export async function createContent(
  content: KubeObject,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<NameConflict | undefined> {
  const existing = await createOrFind(content, cluster, signal);
  const isSame = (path: readonly string[]): boolean =>
    textAt(existing, 'spec', ...path) === textAt(content, 'spec', ...path);
  return IDENTITY.every(isSame) ? undefined : nameConflictWith(existing, cluster);
}

export const nameConflictWith = (existing: KubeObject, { name }: Cluster): NameConflict => ({
  cause: `${objectKey(existing)} already exists in ${name} and refers to something else`,
  remedy: 'check who owns it, then delete it',
});
