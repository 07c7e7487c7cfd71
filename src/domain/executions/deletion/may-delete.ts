/**
 * The one rule for deleting: data goes only if another good copy is known, or a user has released it. In doubt it
 * stays. docs/design/deletion.md lists who asks, and with which evidence. Pure.
 */
import { firstFew } from '../../base/first-few.ts';
import { type Guard, keptPoints } from '../../data/points/last-good-data.ts';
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
