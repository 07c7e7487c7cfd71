/**
 * Which volume a restored claim gets. Kubernetes gives a claim that names none any
 * free one that is large enough, with whatever is in it, before it has a new one
 * made. So a claim names its own volume where the region has it; otherwise it gets a
 * new one, or waits, and never another that is there. Pure.
 */
import { arrayAt, at, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { parseQuantity } from '../feasibility/capacity-quantity.ts';
import { matches, selectorAt } from '../graph/labels.ts';
import { storageClassOf } from '../graph/storage-class.ts';
import type { SourceVolume } from '../protection/point.ts';
import { standardClass } from './sample-place.ts';
import { storageOf } from './storage.ts';

export interface PlacementFacts {
  /** As it is to be in the region, without the volume that it had. */
  readonly claim: KubeObject;
  /** What it had in the source; undefined when nothing, or when that is not known. */
  readonly had: SourceVolume | undefined;
  /** Its data is put back into a new volume. */
  readonly isCopied: boolean;
  /** The region reaches the storage of `had`. */
  readonly isShared: boolean;
  /** The user wants it without its data. */
  readonly isGivenUp: boolean;
  /** StorageClasses and PersistentVolumes of the region. */
  readonly classes: readonly KubeObject[];
  readonly volumes: readonly KubeObject[];
}

export type Placement =
  /** The region has its own volume, or one that somebody has reserved for it. */
  | { readonly kind: 'own'; readonly volume: KubeObject }
  /** Its own volume is to be made there, for the same storage. */
  | { readonly kind: 'restored' }
  /** Its class makes it a new one. */
  | { readonly kind: 'new' }
  /** It would be given this one, which nobody has meant for it. */
  | { readonly kind: 'given-another'; readonly volume: string }
  /** `why`: what is wrong with its own volume there; undefined when the region has none. */
  | { readonly kind: 'waits'; readonly why: string | undefined };

export function placementOf(facts: PlacementFacts): Placement {
  const { claim, had, volumes, isShared } = facts;
  if (facts.isCopied) return newUnlessGiven(facts);
  const reserved = volumes.find((volume) => isReservedFor(volume, claim));
  if (reserved !== undefined) return { kind: 'own', volume: reserved };
  const id = storageOf(had?.spec)?.id;
  const same =
    id === undefined ? [] : volumes.filter((volume) => storageOf(fieldsAt(volume, 'spec'))?.id === id);
  const usable = same.find((volume) => problemOf(volume, claim) === undefined);
  if (usable !== undefined) return { kind: 'own', volume: usable };
  const [other] = same;
  if (other !== undefined) return { kind: 'waits', why: problemOf(other, claim) };
  if (isShared) return { kind: 'restored' };
  return isMade(facts) ? newUnlessGiven(facts) : { kind: 'waits', why: undefined };
}

const claimRefOf = (volume: KubeObject) => fieldsAt(volume, 'spec', 'claimRef');

/** By the word of whoever wrote its claimRef: the uid is filled in once it is bound. */
export function isReservedFor(volume: KubeObject, { metadata }: KubeObject): boolean {
  const ref = claimRefOf(volume);
  const uid = textAt(ref, 'uid') ?? '';
  return (
    ref !== undefined &&
    at(ref, 'name') === metadata.name &&
    at(ref, 'namespace') === metadata.namespace &&
    (uid === '' || uid === metadata.uid)
  );
}

/** Why the claim cannot have a volume of its own storage; undefined when it can. */
function problemOf(volume: KubeObject, claim: KubeObject): string | undefined {
  const { name, deletionTimestamp } = volume.metadata;
  const ref = claimRefOf(volume);
  if (deletionTimestamp !== undefined) return `PersistentVolume ${name} is being deleted`;
  if (ref !== undefined) {
    const owner = `${textAt(ref, 'namespace')}/${textAt(ref, 'name')}`;
    return owner === `${claim.metadata.namespace}/${claim.metadata.name}`
      ? `PersistentVolume ${name} still belongs to an earlier claim of this name: remove its spec.claimRef.uid`
      : `PersistentVolume ${name} belongs to the claim ${owner}`;
  }
  const asked = storageClassOf(claim)?.name;
  const has = classNameOf(volume, []);
  if (asked === undefined || asked === has) return undefined;
  return `PersistentVolume ${name} is of the class "${has}", and the claim asks for "${asked}"`;
}

/** The class of a volume, or of a claim, which gets the default one when it names none. */
const classNameOf = (object: KubeObject, classes: readonly KubeObject[]): string =>
  storageClassOf(object)?.name ?? standardClass(classes)?.metadata.name ?? '';

export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

/**
 * Whether a new volume is made for the claim, now or once its class is there. Not for
 * one that was on a file server, unless the user has said that it may be empty: its
 * data exists, and a new volume would hide that.
 */
function isMade({ claim, had, classes, isGivenUp }: PlacementFacts): boolean {
  const byHand = had !== undefined && had.provisioned === undefined;
  if (at(claim, 'spec', 'selector') !== undefined) return false;
  if (byHand && !isGivenUp && storageOf(had.spec)?.isServed === true) return false;
  const asked = storageClassOf(claim)?.name;
  if (asked === '') return false;
  const name = classNameOf(claim, classes);
  const storageClass = classes.find(({ metadata }) => metadata.name === name);
  return storageClass === undefined ? !byHand : textAt(storageClass, 'provisioner') !== NO_PROVISIONER;
}

function newUnlessGiven(facts: PlacementFacts): Placement {
  const given = facts.volumes.find((volume) => wouldBeGiven(volume, facts));
  return given === undefined ? { kind: 'new' } : { kind: 'given-another', volume: given.metadata.name };
}

/** As the volume controller and the scheduler choose (k8s.io/component-helpers, FindMatchingVolume). */
function wouldBeGiven(volume: KubeObject, { claim, classes }: PlacementFacts): boolean {
  const isReserved = isReservedFor(volume, claim);
  if (volume.metadata.deletionTimestamp !== undefined) return false;
  if (claimRefOf(volume) !== undefined && !isReserved) return false;
  const capacity = parseQuantity(at(volume, 'spec', 'capacity', 'storage')) ?? 0;
  const wanted = parseQuantity(at(claim, 'spec', 'resources', 'requests', 'storage')) ?? 0;
  const modeOf = (object: KubeObject): string => textAt(object, 'spec', 'volumeMode') ?? 'Filesystem';
  if (capacity < wanted || modeOf(volume) !== modeOf(claim)) return false;
  if (isReserved) return true;
  const modes = arrayAt(volume, 'spec', 'accessModes');
  const selector = selectorAt(claim, 'spec', 'selector');
  return (
    !['Released', 'Failed', 'Bound'].includes(textAt(volume, 'status', 'phase') ?? '') &&
    classNameOf(volume, []) === classNameOf(claim, classes) &&
    arrayAt(claim, 'spec', 'accessModes').every((mode) => modes.includes(mode)) &&
    (selector === undefined || matches(selector, volume.metadata.labels ?? {}))
  );
}
