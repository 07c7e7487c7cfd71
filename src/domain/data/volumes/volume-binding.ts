/**
 * Decides which volume a restored PVC gets. Kubernetes binds a PVC without `volumeName` to any available volume that
 * is large enough, whatever data it holds, before it provisions a new one. A restored PVC therefore names its own
 * volume if the region has it. Otherwise it gets a new volume or waits; it never gets an unrelated one. Pure.
 */
import { arrayAt, at, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseQuantity } from '../../base/quantity.ts';
import { matches, selectorAt } from '../../objects/labels.ts';
import type { PointManifest, SourceVolume } from '../../objects/point-format/point.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { defaultStorageClass } from './provisioning.ts';
import { storageOf } from './storage.ts';
import {
  type CapturedPoint,
  howToUse,
  isReleased,
  isUsedInsteadOf,
  namesPvc,
  survivorsOf,
  wasCapturedFrom,
} from './surviving-volume.ts';

export interface VolumeBindingFacts {
  /** The PVC to create in the region, without its previous `volumeName`. */
  readonly claim: KubeObject;
  /** Its volume in the source region; undefined if it had none or the volume is unknown. */
  readonly sourceVolume: SourceVolume | undefined;
  /** Its data is restored into a new volume. */
  readonly isCopied: boolean;
  /** Set if the point was captured in this region, where the PVC's volume may have survived. */
  readonly capturedHere?: CapturedPoint | undefined;
  /** The region can reach the source volume's storage. */
  readonly isShared: boolean;
  /** The user has excluded its data. */
  readonly isExcluded: boolean;
  /** StorageClasses and PersistentVolumes of the region. */
  readonly classes: readonly KubeObject[];
  readonly volumes: readonly KubeObject[];
}

export type VolumeBinding =
  /** The region has the PVC's own volume, or one that an administrator has reserved for it. */
  | { readonly kind: 'own'; readonly volume: KubeObject }
  /** Its volume has survived the PVC's deletion, and is used instead of the point's data. */
  | { readonly kind: 'survived'; readonly volume: KubeObject }
  /** Its PersistentVolume must be recreated in the region, pointing at the same storage. */
  | { readonly kind: 'restored' }
  /** Its StorageClass provisions a new volume. */
  | { readonly kind: 'new' }
  /** Kubernetes would bind it to this unrelated volume. */
  | { readonly kind: 'given-another'; readonly volume: string }
  /** `why` explains why its own volume is unusable; undefined if the region does not have that volume. */
  | { readonly kind: 'waits'; readonly why: string | undefined };

export function decideVolumeBinding(facts: VolumeBindingFacts): VolumeBinding {
  const { claim: pvc, sourceVolume, volumes, isShared } = facts;
  const survivors = survivorsOf(pvc, volumes);
  const survivor = survivorToUse(survivors, facts);
  if (survivor !== undefined) return { kind: 'survived', volume: survivor };
  if (facts.isCopied)
    return facts.capturedHere === undefined || hasProvisioner(facts)
      ? newUnlessBoundToOther(facts)
      : { kind: 'waits', why: 'its StorageClass provisions no volume for the copied data' };
  const reserved = volumes.find((volume) => isReservedFor(volume, pvc));
  if (reserved !== undefined) return { kind: 'own', volume: reserved };
  const id = storageOf(sourceVolume?.spec)?.id;
  const same =
    id === undefined ? [] : volumes.filter((volume) => storageOf(fieldsAt(volume, 'spec'))?.id === id);
  const usable = same.find((volume) => whyUnusable(volume, pvc) === undefined);
  if (usable !== undefined) return { kind: 'own', volume: usable };
  const [other] = same;
  if (other !== undefined) return { kind: 'waits', why: whyUnusable(other, pvc) };
  if (isShared) return { kind: 'restored' };
  if (willBeProvisioned(facts)) return newUnlessBoundToOther(facts);
  return { kind: 'waits', why: survivors.map((volume) => whyUnusable(volume, pvc))[0] };
}

/** A copy that can be restored wins, unless the user has annotated a volume, or has reserved the captured one. */
function survivorToUse(survivors: readonly KubeObject[], facts: VolumeBindingFacts): KubeObject | undefined {
  const { capturedHere: point, sourceVolume } = facts;
  if (point === undefined) return undefined;
  const isRestorable = facts.isCopied && hasProvisioner(facts);
  return (
    survivors.find((volume) => isUsedInsteadOf(volume, point)) ??
    survivors.find(
      (volume) => wasCapturedFrom(volume, sourceVolume, point) && !(isRestorable && isReleased(volume)),
    )
  );
}

const claimRefOf = (volume: KubeObject) => fieldsAt(volume, 'spec', 'claimRef');

/** Whether the volume's claimRef names this PVC. The uid is filled in only when the volume is bound. */
export function isReservedFor(volume: KubeObject, { metadata }: KubeObject): boolean {
  const uid = textAt(claimRefOf(volume), 'uid') ?? '';
  return namesPvc(volume, { metadata }) && (uid === '' || uid === metadata.uid);
}

/** Returns why the PVC cannot use a volume on its own storage; undefined if it can. */
function whyUnusable(volume: KubeObject, pvc: KubeObject): string | undefined {
  const { name, deletionTimestamp } = volume.metadata;
  const ref = claimRefOf(volume);
  if (deletionTimestamp !== undefined) return `PersistentVolume ${name} is being deleted`;
  if (ref !== undefined) {
    const owner = `${textAt(ref, 'namespace')}/${textAt(ref, 'name')}`;
    return owner === `${pvc.metadata.namespace}/${pvc.metadata.name}`
      ? `PersistentVolume ${name} is still bound to an earlier PVC with this name: remove its spec.claimRef.uid`
      : `PersistentVolume ${name} belongs to PVC ${owner}`;
  }
  const requestedClass = storageClassOf(pvc)?.name;
  const actualClass = classNameOf(volume, []);
  if (requestedClass === undefined || requestedClass === actualClass) return undefined;
  return `PersistentVolume ${name} has StorageClass "${actualClass}", but the PVC requests "${requestedClass}"`;
}

/** Returns the StorageClass of a volume or PVC. A PVC that names none gets the default class. */
const classNameOf = (object: KubeObject, classes: readonly KubeObject[]): string =>
  storageClassOf(object)?.name ?? defaultStorageClass(classes)?.metadata.name ?? '';

export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

/**
 * Whether a new volume is provisioned for the PVC, now or once its StorageClass exists. A PVC that was on a file
 * server gets none unless the user has excluded its data: the data still exists, and a new volume would hide that.
 */
function willBeProvisioned(facts: VolumeBindingFacts): boolean {
  const { claim: pvc, sourceVolume, isExcluded } = facts;
  if (at(pvc, 'spec', 'selector') !== undefined) return false;
  const isFileServer = isStatic(sourceVolume) && storageOf(sourceVolume?.spec)?.isNetworkStorage === true;
  return (isExcluded || !isFileServer) && hasProvisioner(facts);
}

const isStatic = (volume: SourceVolume | undefined): boolean =>
  volume !== undefined && volume.provisioned === undefined;

function hasProvisioner({ claim: pvc, sourceVolume, classes }: VolumeBindingFacts): boolean {
  if (storageClassOf(pvc)?.name === '') return false;
  const name = classNameOf(pvc, classes);
  const storageClass = classes.find(({ metadata }) => metadata.name === name);
  return storageClass === undefined
    ? !isStatic(sourceVolume)
    : textAt(storageClass, 'provisioner') !== NO_PROVISIONER;
}

function newUnlessBoundToOther(facts: VolumeBindingFacts): VolumeBinding {
  const volume = unusedVolumeFor(facts);
  return volume === undefined ? { kind: 'new' } : { kind: 'given-another', volume };
}

type MatchFacts = Pick<VolumeBindingFacts, 'claim' | 'classes' | 'volumes'>;

/** Names the existing volume that Kubernetes would bind to a new PVC instead of provisioning one. */
export const unusedVolumeFor = (facts: MatchFacts): string | undefined =>
  facts.volumes.find((volume) => wouldBind(volume, facts))?.metadata.name;

/** Mirrors the volume controller and the scheduler (k8s.io/component-helpers, FindMatchingVolume). */
function wouldBind(volume: KubeObject, { claim: pvc, classes }: MatchFacts): boolean {
  const isReserved = isReservedFor(volume, pvc);
  if (volume.metadata.deletionTimestamp !== undefined) return false;
  if (claimRefOf(volume) !== undefined && !isReserved) return false;
  const capacity = parseQuantity(at(volume, 'spec', 'capacity', 'storage')) ?? 0;
  const requested = parseQuantity(at(pvc, 'spec', 'resources', 'requests', 'storage')) ?? 0;
  const modeOf = (object: KubeObject): string => textAt(object, 'spec', 'volumeMode') ?? 'Filesystem';
  if (capacity < requested || modeOf(volume) !== modeOf(pvc)) return false;
  if (isReserved) return true;
  const modes = arrayAt(volume, 'spec', 'accessModes');
  const selector = selectorAt(pvc, 'spec', 'selector');
  return (
    !['Released', 'Failed', 'Bound'].includes(textAt(volume, 'status', 'phase') ?? '') &&
    classNameOf(volume, []) === classNameOf(pvc, classes) &&
    arrayAt(pvc, 'spec', 'accessModes').every((mode) => modes.includes(mode)) &&
    (selector === undefined || matches(selector, volume.metadata.labels ?? {}))
  );
}

/** Whether a volume is this PVC's. Anyone who can create a PVC can name any volume in it, so the volume must agree. */
export const isBoundTo = (volume: KubeObject, { metadata }: KubeObject): boolean =>
  metadata.uid !== undefined && textAt(volume, 'spec', 'claimRef', 'uid') === metadata.uid;

export interface MissingVolume {
  readonly sourceVolume: SourceVolume | undefined;
  /** The PVC's `volumeName` in the source region, used if nothing else is known. */
  readonly name: string | undefined;
  /** Why the region's matching volume is unusable; undefined if the region has none. */
  readonly why: string | undefined;
}

/**
 * Builds the message for a PVC that stays Pending because the region does not have its volume.
 * @param region the region that is missing the volume
 */
export function describeMissingVolume(
  { sourceVolume, name, why }: MissingVolume,
  point: CapturedPoint & Pick<PointManifest, 'sourceRegion'>,
  region: string,
): { readonly cause: string; readonly remedy: string } {
  const source = point.sourceRegion;
  const storage = storageOf(sourceVolume?.spec);
  const location = storage?.providers.at(1) ?? storage?.providers.at(0);
  const confirm = region === source ? `, ${howToUse(sourceVolume?.name ?? 'NAME', point)}` : '';
  const reserve = `reserve a PersistentVolume in ${region} for the PVC with spec.claimRef${confirm}`;
  const isReachable = storage?.isNetworkStorage === true && why === undefined;
  return {
    cause: `the PVC is waiting for ${describeVolume(sourceVolume, name, source)}: ${why ?? `${region} has no volume on the same storage, and no other volume is substituted`}`,
    remedy: isReachable
      ? `add ${location} to spec.replication.volumes.sharedStorage if ${region} can reach it too, or ${reserve}`
      : reserve,
  };
}

function describeVolume(
  sourceVolume: SourceVolume | undefined,
  name: string | undefined,
  source: string,
): string {
  if (sourceVolume !== undefined)
    return `PersistentVolume ${sourceVolume.name} from ${source} (${storageOf(sourceVolume.spec)?.description ?? 'unknown type'})`;
  return name === undefined
    ? `a PersistentVolume, as it was in ${source}`
    : `PersistentVolume ${name} from ${source}`;
}
