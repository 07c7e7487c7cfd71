/**
 * This file decides how the data of one claim gets into a recovery point, and says why. What
 * the user asks for by name is done or refused, never replaced by another way; Auto takes the
 * first way that works and says what the others lack. Where none does, the data is left out
 * only if it was so before: a point without it would push those that have it out of retention.
 */
import type { MethodName, VolumeStrategy } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { SourceVolume } from '../protection/point.ts';
import { sharedReason } from './shared.ts';

/** This is behind a claim in the source. */
export type ClaimVolume =
  /** There is no volume yet, and so no data. */
  | { readonly kind: 'none' }
  | { readonly kind: 'csi'; readonly driver: string }
  /** `what` completes "its volume is …", e.g. `a hostPath volume`. */
  | { readonly kind: 'other'; readonly what: string };

export interface ClaimFacts {
  /** This is the refKey, as in the source. */
  readonly claim: string;
  readonly volume: ClaimVolume;
  /** The recovery region would make its volume by this class, which has this driver. */
  readonly recoveryClass: { readonly name: string; readonly driver: string } | undefined;
  /** This is its volume, where the user has said that the recovery region reaches the storage as well. */
  readonly shared?: SourceVolume | undefined;
  /** The newest point of these regions has its data. */
  readonly wasCopied: boolean;
  /** The method that copied it last. Auto tries it first. */
  readonly previous?: MethodName | undefined;
  /** Why the mover cannot copy this PVC in any way, with the fix. */
  readonly moverObstacle?: string | undefined;
  /** It is ReadWriteOncePod, and a Pod uses it. */
  readonly isHeldExclusively?: boolean;
}

/** This says whether the recovery region can make volumes of snapshots that the source took. */
export type HandlesRead =
  | { readonly kind: 'yes' }
  /** It is found out with the snapshots of this capture. */
  | { readonly kind: 'untried' }
  /** The snapshot was imported, which some drivers accept for any handle, but no volume could be tried. */
  | { readonly kind: 'unconfirmed' }
  /** `message` is what the recovery region said. */
  | { readonly kind: 'no'; readonly message: string };

/** This is known of one driver in both regions. */
export interface DriverFacts {
  readonly snapshotClass:
    | { readonly kind: 'found'; readonly name: string; readonly location?: string }
    /** `message` is a whole sentence without full stop, with the remedy. */
    | { readonly kind: 'missing'; readonly message: string };
  readonly inRecovery: boolean;
  /** False if the recovery region is known to have no VolumeSnapshotClass for it. */
  readonly takesSnapshotsInRecovery: boolean;
  readonly handles: HandlesRead;
}

export interface Abilities {
  readonly engine: 'native' | 'velero';
  /** Messages name the two regions by these. */
  readonly source: string;
  readonly recovery: string;
  /** Why snapshots cannot be taken in the source; undefined when they can. */
  readonly sourceSnapshotProblem: string | undefined;
  /** The same, or why they cannot be imported in the recovery region. */
  readonly snapshotProblem: string | undefined;
  /** This says why VolSync cannot be used; undefined when it can. */
  readonly volSyncProblem: string | undefined;
  /** Why the mover cannot be used; undefined when it can. */
  readonly moverProblem: string | undefined;
  readonly driver: (name: string) => DriverFacts;
}

export type Choice =
  | {
      readonly kind: 'snapshot';
      readonly reason: string;
      readonly driver: string;
      readonly snapshotClass: string;
      readonly location?: string;
    }
  /** With `snapshot` the mover reads a clone, otherwise the volume itself. */
  | {
      readonly kind: 'mover';
      readonly reason: string;
      readonly snapshot?: { readonly driver: string; readonly snapshotClass: string };
    }
  | { readonly kind: 'volsync'; readonly reason: string }
  | { readonly kind: 'data-mover'; readonly reason: string }
  /** The data is not copied: the recovery region uses the same storage. */
  | { readonly kind: 'shared'; readonly reason: string }
  /** With `hasData` false there is no data to copy, so none is missing from the point. */
  | {
      readonly kind: 'exclude';
      readonly reason: string;
      readonly hasData: boolean;
      /** The user asked for it. */
      readonly onPurpose?: true;
    }
  /** What was asked for cannot be done; the message names the claim and the remedy. */
  | { readonly kind: 'impossible'; readonly message: string };

export function chooseStrategy(facts: ClaimFacts, request: VolumeStrategy, abilities: Abilities): Choice {
  if (request === 'Exclude')
    return {
      kind: 'exclude',
      reason: 'spec.replication.volumes excludes it',
      hasData: hasData(facts),
      onPurpose: true,
    };
  if (facts.volume.kind === 'none')
    return { kind: 'exclude', reason: 'the claim has no volume yet, so no data', hasData: false };
  if (request !== 'Auto') return orImpossible(OFFERS[request](facts, abilities, ''), facts, request);
  if (facts.shared !== undefined)
    return {
      kind: 'shared',
      reason: sharedReason(facts.shared, abilities.source, abilities.recovery),
    };
  return firstThatWorks(facts, abilities);
}

const hasData = ({ volume }: ClaimFacts): boolean => volume.kind !== 'none';

type Way =
  | Exclude<Choice, { kind: 'exclude' | 'impossible' | 'shared' }>
  | { readonly kind: 'no'; readonly why: string };

/** @param before what stands against the methods that were tried first */
type Offer = (facts: ClaimFacts, abilities: Abilities, before: string) => Way;

const OFFERS: Readonly<Record<MethodName, Offer>> = {
  SnapshotHandle: bySnapshot,
  Mover: byMover,
  VolSync: byVolSync,
  VeleroDataMover: byDataMover,
};
const AUTO_ORDER: readonly MethodName[] = ['SnapshotHandle', 'Mover', 'VolSync', 'VeleroDataMover'];

const METHOD_OF: Readonly<Partial<Record<Choice['kind'], MethodName>>> = {
  snapshot: 'SnapshotHandle',
  mover: 'Mover',
  volsync: 'VolSync',
  'data-mover': 'VeleroDataMover',
};

/** Undefined if the data is not copied. */
export const chosenMethod = ({ kind }: Choice): MethodName | undefined => METHOD_OF[kind];

/** The snapshot that the capture must take in the source for this choice, if any. */
export function snapshotFor(
  choice: Choice,
): { readonly driver: string; readonly snapshotClass: string } | undefined {
  if (choice.kind === 'mover') return choice.snapshot;
  return choice.kind === 'snapshot'
    ? { driver: choice.driver, snapshotClass: choice.snapshotClass }
    : undefined;
}

/** A PVC keeps its method while that works. Snapshots that cannot be confirmed are the last resort. */
function orderFor({ previous, volume }: ClaimFacts, abilities: Abilities): ReadonlySet<MethodName> {
  const isDoubtful = volume.kind === 'csi' && abilities.driver(volume.driver).handles.kind === 'unconfirmed';
  const order = isDoubtful ? [...AUTO_ORDER.slice(1), ...AUTO_ORDER] : AUTO_ORDER;
  return new Set(previous === undefined ? order : [previous, ...order]);
}

function firstThatWorks(facts: ClaimFacts, abilities: Abilities): Choice {
  const whyNot: string[] = [];
  for (const method of orderFor(facts, abilities)) {
    const before = whyNot.length === 0 ? '' : `; ${whyNot.join('; ')}`;
    const found = OFFERS[method](facts, abilities, before);
    if (found.kind !== 'no') return found;
    whyNot.push(found.why);
  }
  const reason = whyNot.join('; ');
  if (!facts.wasCopied) return { kind: 'exclude', reason, hasData: true };
  const message = `${facts.claim}: the newest recovery point has its data, and now there is no way to copy it: ${reason}; mend one of them, or exclude the claim in spec.replication.volumes.claims`;
  return { kind: 'impossible', message };
}

function orImpossible(way: Way, { claim }: ClaimFacts, request: VolumeStrategy): Choice {
  if (way.kind !== 'no') return way;
  const message = `${claim}: spec.replication.volumes asks for ${request}, but ${way.why}; mend that, or choose another strategy for it`;
  return { kind: 'impossible', message };
}

function bySnapshot({ volume, recoveryClass }: ClaimFacts, abilities: Abilities, before: string): Way {
  const { source, recovery, snapshotProblem } = abilities;
  const no = (why: string): Way => ({ kind: 'no', why: `no snapshot: ${why}` });
  if (volume.kind !== 'csi')
    return no(
      `its volume is ${volume.kind === 'other' ? volume.what : 'not there'}, which has no CSI driver`,
    );
  if (snapshotProblem !== undefined) return no(snapshotProblem);
  const { driver } = volume;
  const { snapshotClass, inRecovery, handles } = abilities.driver(driver);
  if (snapshotClass.kind === 'missing') return no(snapshotClass.message);
  if (!inRecovery) return no(`${recovery} does not have the CSI driver ${driver}`);
  if (recoveryClass !== undefined && recoveryClass.driver !== driver)
    return no(
      `StorageClass ${recoveryClass.name} in ${recovery} is of ${recoveryClass.driver}, and only ${driver} can read its snapshots: map the class by spec.replication.transforms`,
    );
  if (handles.kind === 'no')
    return no(`${recovery} does not read snapshots of ${source} (${handles.message})`);
  const reason = {
    yes: `${recovery} reads snapshots of ${driver} by their handle`,
    untried: `whether ${recovery} reads snapshots of ${driver} is tried with this one`,
    unconfirmed: `${recovery} imports snapshots of ${driver}, but has not provisioned a volume from one`,
  }[handles.kind];
  const { name, location } = snapshotClass;
  return {
    kind: 'snapshot',
    reason: reason + before,
    driver,
    snapshotClass: name,
    ...(location !== undefined && { location }),
  };
}

function byMover(facts: ClaimFacts, abilities: Abilities, before: string): Way {
  const { volume } = facts;
  const problem = abilities.moverProblem ?? facts.moverObstacle;
  if (problem !== undefined) return { kind: 'no', why: `no mover: ${problem}` };
  if (volume.kind === 'csi' && abilities.sourceSnapshotProblem === undefined) {
    const { snapshotClass } = abilities.driver(volume.driver);
    if (snapshotClass.kind === 'found') {
      const snapshot = { driver: volume.driver, snapshotClass: snapshotClass.name };
      return { kind: 'mover', reason: `the mover copies a snapshot to the bucket${before}`, snapshot };
    }
  }
  if (facts.isHeldExclusively === true)
    return {
      kind: 'no',
      why: 'no mover: a ReadWriteOncePod volume cannot be read while its Pod runs, so create a VolumeSnapshotClass for it or use ReadWriteOnce',
    };
  return { kind: 'mover', reason: `the mover copies the volume to the bucket, without a snapshot${before}` };
}

/** VolSync takes a CSI snapshot at both ends. */
function byVolSync({ volume, recoveryClass }: ClaimFacts, abilities: Abilities, before: string): Way {
  const { recovery, volSyncProblem } = abilities;
  const no = (why: string): Way => ({ kind: 'no', why: `no VolSync: ${why}` });
  if (volSyncProblem !== undefined) return no(volSyncProblem);
  if (volume.kind !== 'csi') return no('it needs a CSI snapshot of the volume');
  const { snapshotClass } = abilities.driver(volume.driver);
  if (snapshotClass.kind === 'missing') return no(snapshotClass.message);
  if (recoveryClass !== undefined && !abilities.driver(recoveryClass.driver).takesSnapshotsInRecovery)
    return no(`${recovery} has no VolumeSnapshotClass of ${recoveryClass.driver}`);
  return { kind: 'volsync', reason: `VolSync copies it to ${recovery}${before}` };
}

function byDataMover(_facts: ClaimFacts, { engine }: Abilities, before: string): Way {
  if (engine !== 'velero')
    return {
      kind: 'no',
      why: "no data mover: Velero's is used with spec.replication.engine: velero only",
    };
  return { kind: 'data-mover', reason: `Velero's data mover copies it into the store${before}` };
}
