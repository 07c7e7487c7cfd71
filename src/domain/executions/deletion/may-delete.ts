/**
 * The one rule for deleting: data goes only if another good copy is known, or a user has released it. In doubt it
 * stays. docs/design/deletion.md lists who asks, and with which evidence. Pure.
 */

import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { RetainedVolume } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Departure } from '../../../api/v1alpha1/placement.ts';
import { firstFew } from '../../base/first-few.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import { type Guard, keptPoints } from '../../data/points/last-good-data.ts';
import { isCopied } from '../../data/volumes/storage.ts';
import { type PointVolume } from '../../objects/point-format/point.ts';
import { type Evidence, type Gap, protectionGaps } from '../protection/verdict.ts';

export type Data =
  /** One task made it from data that stays elsewhere, and no application has written to it. */
  | { readonly kind: 'Scratch' }
  /** A user has given it up. */
  | { readonly kind: 'Released' }
  /** The volume of a temporary PVC, which may have been bound to a volume with other data. */
  | { readonly kind: 'ScratchVolume'; readonly mayHoldOtherData: boolean }
  | {
      readonly kind: 'Point';
      /** It is from before an unconfirmed loss, or stands in for a damaged point. */
      readonly isHeld: boolean;
      /** A scenario lists a point until it has another that is verified. */
      readonly isListed: boolean;
      /** Why an execution or a failback needs it. */
      readonly need: string | undefined;
    }
  /** Snapshots and packs that no known point uses. What an `incomplete` point uses is unknown. */
  | { readonly kind: 'Unused'; readonly incomplete: readonly string[] }
  /** A copy that newer data replaces: a standby's objects, a volume that was set aside, or a replica's old snapshot. */
  | { readonly kind: 'Superseded'; readonly guard: Guard }
  /** Data in a region. It is a duplicate if a recovery point had all of its writes. */
  | { readonly kind: 'Regional'; readonly isDuplicate: boolean; readonly scenario: Backup | undefined };

export type Backup = Pick<Evidence, 'spec' | 'status' | 'now'>;

/** Functions that delete data take this in place of their subject. Only {@link mayDelete} creates one. */
class Permit<Subject> {
  readonly isGranted = true;
  readonly #subject: Subject;

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  get subject(): Subject {
    return this.#subject;
  }

  /** The same permit for the objects or files in which its subject is stored. */
  for<Part>(part: Part): Permit<Part> {
    return new Permit(part);
  }
}

export type { Permit };
export type Verdict<Subject> = Permit<Subject> | { readonly isGranted: false; readonly because: string };

export function mayDelete<Subject>(subject: Subject, data: { kind: 'Scratch' | 'Released' }): Permit<Subject>;
export function mayDelete<Subject>(subject: Subject, data: Data): Verdict<Subject>;
export function mayDelete<Subject>(subject: Subject, data: Data): Verdict<Subject> {
  const because = reasonToKeep(data);
  return because === undefined ? new Permit(subject) : { isGranted: false, because };
}

function reasonToKeep(data: Data): string | undefined {
  switch (data.kind) {
    case 'Scratch':
    case 'Released':
      return undefined;
    case 'ScratchVolume':
      return data.mayHoldOtherData ? 'it may hold other data' : undefined;
    case 'Point':
      if (data.isHeld)
        return "it is the last recovery point before an unconfirmed mass deletion. Check the DRScenario's SourceIntact condition, then remove spec.keep to confirm";
      return data.isListed
        ? 'it is the last verified recovery point, and will be removed once another is verified'
        : data.need;
    case 'Unused':
      return data.incomplete.length === 0
        ? undefined
        : `recovery point ${firstFew(data.incomplete, 3)} is missing or damaged, and may need the data`;
    case 'Superseded':
      return keptPoints(data.guard).length === 0 ? undefined : 'a mass deletion is unconfirmed';
    case 'Regional':
      if (!data.isDuplicate) return 'it may have writes that exist nowhere else';
      return data.scenario === undefined ? 'no scenario knows of another copy' : doubtAbout(data.scenario);
  }
}

/** With one of these gaps, the store is not known to have good data. */
const DOUBTS: ReadonlySet<Gap['kind']> = new Set([
  'Suspended',
  'Expired',
  'NoUsablePoint',
  'StoreUnreachable',
  'DeletionUnconfirmed',
  'VolumeDataDamaged',
  'VolumeDataStale',
  'PointIncomplete',
] as const);

function doubtAbout(backup: Backup): string | undefined {
  const gap = protectionGaps({ ...backup, recovery: undefined }).find(({ kind }) => DOUBTS.has(kind));
  const incomplete = (backup.status.missingPoints ?? []).map(({ name }) => name);
  return gap?.message ?? reasonToKeep({ kind: 'Unused', incomplete });
}

// Reads the marks on a retained PersistentVolume, and words how to release one.

/** Only on a volume whose writes a recovery point had. Before 0.6.0, every volume got `kept-until`, which is ignored. */
export const DUPLICATE_ANNOTATION = 'antipode.dev/duplicate-until';

export const reclaimPolicyOf = (volume: KubeObject): string | undefined =>
  textAt(volume, 'spec', 'persistentVolumeReclaimPolicy');

export const expiryOf = ({ metadata }: KubeObject): Instant | undefined =>
  fromRfc3339(metadata.annotations?.[DUPLICATE_ANNOTATION]);

/** Whether the volume of a PVC in the region that a move has left has nothing that the application still needs. */
export function isDuplicate(
  pvc: KubeObject,
  volumes: readonly PointVolume[],
  departure: Departure | undefined,
): boolean {
  const copy = volumes.find(({ claim }) => claim === objectKey(pvc));
  // A later attempt to return has given the PVC another volume.
  if (copy === undefined || copy.volume?.name !== textAt(pvc, 'spec', 'volumeName')) return false;
  const isWhole = departure?.lossless === true && (departure.leaveOut ?? []).length === 0;
  // An excluded PVC may be a replicator's, whose last writes a failover leaves behind.
  return isWhole && (isCopied(copy) || copy.onPurpose === true) && copy.copyError === undefined;
}

/** A user releases a retained volume by changing its reclaim policy. */
export const retainedData = (volume: KubeObject, scenario: Backup | undefined): Data =>
  reclaimPolicyOf(volume) === 'Retain'
    ? { kind: 'Regional', isDuplicate: expiryOf(volume) !== undefined, scenario }
    : { kind: 'Released' };

export const releaseCommand = (volume: string): string =>
  `kubectl patch pv ${volume} -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'`;

export const describeRetained = ({ region, volume, claim }: RetainedVolume): string =>
  `PersistentVolume ${volume} in ${region} may have writes to PVC ${claim} that exist nowhere else. To release it, run there: ${releaseCommand(volume)}`;
