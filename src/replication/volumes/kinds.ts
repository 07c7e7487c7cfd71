/** The kinds that volume replication uses, whether it may create them, their labels and names, and facts about PVCs. */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import {
  boundedName,
  distinctName,
  LABEL_LIMIT,
  PURPOSE_LABEL,
  RECOVERY_POINT_ANNOTATION,
  SCENARIO_LABEL,
  scenarioLabel,
} from '../../api/ownership.ts';
import { isRawBlock } from '../../domain/data/mover/block-copy.ts';
import { repositoryPrefix } from '../../domain/data/mover/repository.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orRejection } from '../../system/request-outcome.ts';
import { isOwn, type Owner } from '../points/ownership-marker.ts';

export const SNAPSHOT_GROUP = 'snapshot.storage.k8s.io';
export const GROUP_SNAPSHOT_GROUP = 'groupsnapshot.storage.k8s.io';
export const SNAPSHOT_API = `${SNAPSHOT_GROUP}/v1`;

export const SNAPSHOT = { group: SNAPSHOT_GROUP, kind: 'VolumeSnapshot' } as const;
export const CONTENT = { group: SNAPSHOT_GROUP, kind: 'VolumeSnapshotContent' } as const;
export const SNAPSHOT_CLASS = { group: SNAPSHOT_GROUP, kind: 'VolumeSnapshotClass' } as const;
export const GROUP = { group: GROUP_SNAPSHOT_GROUP, kind: 'VolumeGroupSnapshot' } as const;
export const GROUP_CONTENT = { group: GROUP_SNAPSHOT_GROUP, kind: 'VolumeGroupSnapshotContent' } as const;
export const GROUP_CLASS = { group: GROUP_SNAPSHOT_GROUP, kind: 'VolumeGroupSnapshotClass' } as const;
export const CSI_DRIVER = { group: 'storage.k8s.io', kind: 'CSIDriver' } as const;
export const CSI_NODE = { group: 'storage.k8s.io', kind: 'CSINode' } as const;
export const ATTACHMENT = { group: 'storage.k8s.io', kind: 'VolumeAttachment' } as const;

/** The scenario and store that own a recovery point. Objects created for the point are labelled with both. */
export interface PointOwner {
  readonly owner: Owner;
  /** Identifies the store. Several operators and stores may share a cluster. */
  readonly store: string;
  /** Whether the points of another store have been copied to this one. */
  readonly succeeds?: ((store: string) => boolean) | undefined;
}

const UID_ANNOTATION = 'antipode.dev/scenario-uid';
export const OBJECTIVE_ANNOTATION = 'antipode.dev/objective-uid';
const STORE_ANNOTATION = 'antipode.dev/store';
/**
 * What an object is for. Objects with the same purpose are cleaned up together.
 * `point`: data of a recovery point. `check`: exists during one verification. `restore`: exists until its PVC is
 * filled. `volsync`: a VolSync object, reused for successive recovery points.
 * `backup`, `prune`, `read-back`: one run of the mover. `staging`: a volume that it fills, until the hand-over.
 * `bucket`: one pass of a bucket replicator.
 */
export type Purpose =
  | 'point'
  | 'check'
  | 'restore'
  | 'volsync'
  | 'backup'
  | 'reader'
  | 'prune'
  | 'read-back'
  | 'bucket'
  | 'staging';
/** The recovery point's name, truncated to fit a label. Use it to select objects, not to tell points apart. */
const POINT_LABEL = 'antipode.dev/volume-point';

export interface OwnerMetadata {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

/** The labels and annotations that tell who created an object, and what for. */
export const creatorMetadata = (owner: Omit<Owner, 'uid'>, purpose: Purpose): OwnerMetadata => ({
  labels: { [SCENARIO_LABEL]: scenarioLabel(owner), [PURPOSE_LABEL]: purpose },
  annotations: owner.objective === undefined ? {} : { [OBJECTIVE_ANNOTATION]: owner.objective },
});

/** The UIDs of the scenario and the objective cluster that created an object. */
export const creatorOf = ({ metadata: { annotations } }: KubeObject) => ({
  uid: annotations?.[UID_ANNOTATION],
  objective: annotations?.[OBJECTIVE_ANNOTATION],
});

/** Returns the labels and annotations for an object that is created for a recovery point. */
export function ownerMetadataFor(
  { owner, store }: PointOwner,
  purpose: Purpose,
  point: string,
): OwnerMetadata {
  const { labels, annotations } = creatorMetadata(owner, purpose);
  return {
    labels: { ...labels, [POINT_LABEL]: boundedName(point, LABEL_LIMIT) },
    annotations: {
      ...annotations,
      [RECOVERY_POINT_ANNOTATION]: point,
      [UID_ANNOTATION]: owner.uid,
      [STORE_ANNOTATION]: store,
    },
  };
}

/** On a snapshot that is taken only for the mover to read. No recovery point is restored from it. */
export const MOVER_INPUT_LABEL = 'antipode.dev/mover-input';

/** The labels and annotations of a snapshot that a capture takes. */
export function snapshotMetadata(creator: PointOwner, point: string, isMoverInput = false): OwnerMetadata {
  const { labels, annotations } = ownerMetadataFor(creator, 'point', point);
  return { labels: { ...labels, ...(isMoverInput && { [MOVER_INPUT_LABEL]: 'true' }) }, annotations };
}

/** Selects objects by purpose, for one recovery point or all. It also matches other scenarios with the same name. */
export function selectorOf({ owner }: Pick<PointOwner, 'owner'>, purpose: Purpose, point?: string): string {
  const all = `${SCENARIO_LABEL}=${scenarioLabel(owner)},${PURPOSE_LABEL}=${purpose}`;
  return point === undefined ? all : `${all},${POINT_LABEL}=${boundedName(point, LABEL_LIMIT)}`;
}

/** Returns the recovery point that an object belongs to; undefined if another operator or store created it. */
export function pointOf(object: KubeObject, { owner, store, succeeds }: PointOwner): string | undefined {
  const { annotations = {} } = object.metadata;
  const { uid, objective } = creatorOf(object);
  const creator = { scenario: { namespace: owner.namespace, name: owner.name, uid }, objective };
  const marked = annotations[STORE_ANNOTATION] ?? '';
  if (!isOwn(creator, owner) || (marked !== store && succeeds?.(marked) !== true)) return undefined;
  return annotations[RECOVERY_POINT_ANNOTATION];
}

/** Whether an object was created for an earlier scenario with the same name, which has since been deleted. */
export const isFromDeletedScenario = (object: KubeObject, { owner }: PointOwner): boolean =>
  creatorOf(object).uid !== owner.uid;

/** Also true for an object that this scenario created while it had another store. */
export const isOwnInAnyStore = (object: KubeObject, creator: PointOwner): boolean =>
  pointOf(object, creator) !== undefined || !isFromDeletedScenario(object, creator);

/** The maximum length of a Kubernetes object name. */
const NAME_LIMIT = 253;

/** Returns the deterministic VolumeSnapshot name for a recovery point and PVC. */
export function snapshotName(point: string, pvc: { readonly name: string }): string {
  return boundedName(`${pvc.name}-${point}`, NAME_LIMIT);
}

/** Names the VolumeSnapshot that a PVC is restored from. In the source region the original has the plain name. */
export function restoredName(
  { name: point, sourceRegion }: Pick<PointManifest, 'name' | 'sourceRegion'>,
  region: string,
  pvc: { readonly name: string },
): string {
  return region === sourceRegion
    ? boundedName(`restored-${pvc.name}-${point}`, NAME_LIMIT)
    : snapshotName(point, pvc);
}

/**
 * Names an imported content. Contents are cluster-scoped, so the name must differ between verification and restore,
 * and between PVCs.
 */
export function contentName(
  purpose: 'check' | 'restore',
  point: string,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): string {
  const text = `antipode-${purpose}-${namespace}-${name}-${point}`;
  return distinctName(text, [namespace, name, point], NAME_LIMIT);
}

/** Returns the PVC's volumeMode, which defaults to Filesystem. */
export function modeOf(pvc: KubeObject): 'Filesystem' | 'Block' {
  return isRawBlock(pvc) ? 'Block' : 'Filesystem';
}

/** Returns the name of the PVC's PersistentVolume; undefined while it has none, and so no data. */
export const volumeNameOf = (pvc: KubeObject | undefined): string | undefined =>
  textAt(pvc, 'spec', 'volumeName') || undefined;

/** Whether there is data to copy. A pre-bound PVC names its volume while it is still Pending. */
export function hasVolume(pvc: KubeObject): boolean {
  return volumeNameOf(pvc) !== undefined && textAt(pvc, 'status', 'phase') !== 'Pending';
}

/**
 * Checks with a server-side dry run whether Antipode has the RBAC permission to create an object.
 * @param trial need not be valid, and its namespace need not exist, because authorization is checked first
 * @throws KubeError if the cluster is unreachable
 */
export async function mayCreate(trial: KubeObject, cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  const error = await orRejection(cluster.create(trial, signal, { dryRun: true }));
  if (!(error instanceof KubeError)) return true;
  // These requests never reached authorization.
  if (error.code === 'Unauthorized' || error.code === 'UntrustedCertificate') throw error;
  return error.denial !== 'rbac';
}

export const DRY_RUN_NAME = 'antipode-may-create';

/** Identifies the repository of a mover object. The process lab runs Pods that have it. */
export const MOVER_LABEL = 'antipode.dev/mover';
/** On a PersistentVolume that the mover filled. Its PVC keeps this repository, even if a transform renames it. */
export const REPOSITORY_ANNOTATION = 'antipode.dev/repository';

/** On a staging volume that was set aside. Only the scenario that its value identifies deletes it. */
export const ASIDE_LABEL = 'antipode.dev/set-aside';

/** The annotation is on the PersistentVolume because tenants can edit a PVC. */
export function recordedRepository(
  { owner }: Pick<PointOwner, 'owner'>,
  volume: KubeObject | undefined,
): string | undefined {
  const recorded = volume?.metadata.annotations?.[REPOSITORY_ANNOTATION];
  return recorded?.startsWith(repositoryPrefix(owner)) === true ? recorded : undefined;
}

/** On a second PersistentVolume for existing storage. The chart lets the operator delete only these. */
export const ALIAS_LABEL = 'antipode.dev/alias';
/** On the objects with the purpose `staging` that write to the application's own volume instead of a new one. */
export const LIVE_LABEL = 'antipode.dev/live';
