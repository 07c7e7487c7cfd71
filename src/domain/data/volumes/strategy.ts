/**
 * Chooses the replication method for one PVC and explains the choice. A method that the user names is used or
 * refused, never replaced by another. Auto takes the first method that works and reports why the earlier ones do
 * not. If none works, the data is omitted only if the newest recovery point omits it too: otherwise new recovery
 * points would push the ones that have the data out of retention.
 */

import { definedFields } from '../../../api/fields.ts';
import type { MethodName, VolumeStrategy } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { SourceVolume } from '../../objects/point-format/point.ts';
import { AUTO_METHODS } from '../../records/scenario/defaults.ts';
import type { DriverProperties } from './drivers.ts';
import { sharedReason } from './storage.ts';

/** The volume behind a PVC in the source region. */
export type PvcVolume =
  /** There is no volume yet, and so no data. */
  | { readonly kind: 'none' }
  /** The PVC names a volume that is not, or no longer, its own. No method may read it. */
  | { readonly kind: 'lost'; readonly why: string }
  | { readonly kind: 'csi'; readonly driver: string }
  /** `what` completes "its volume is …", e.g. `a hostPath volume`. */
  | { readonly kind: 'other'; readonly what: string };

export interface PvcFacts {
  /** The PVC's refKey in the source region. */
  readonly claim: string;
  readonly volume: PvcVolume;
  /** The StorageClass that would provision its volume in the recovery region, and that class's driver. */
  readonly recoveryClass:
    | { readonly name: string; readonly driver: string; readonly hasPvcSecrets?: boolean }
    | undefined;
  /** Its volume, if the user has declared that the recovery region can reach the same storage. */
  readonly shared?: SourceVolume | undefined;
  /** The newest recovery point for these regions has its data. */
  readonly wasCopied: boolean;
  /** The method that copied it last. Auto tries it first. */
  readonly previous?: MethodName | undefined;
  /** Why the mover cannot copy this PVC at all, with the fix. */
  readonly moverBlocker?: string | undefined;
  /** It is ReadWriteOncePod, and a Pod uses it. */
  readonly isHeldExclusively?: boolean;
  /** It has a file system and is to be copied as blocks. A node cannot both mount a volume and map its device. */
  readonly isMountedDevice?: boolean;
  /** Its volume is a snapshot itself. */
  readonly isSnapshotView?: boolean;
  /** No Pod uses it, and a fence keeps new ones from starting. */
  readonly isStopped?: boolean;
  /** No Pod has used it since the mover copied it, so it is not read again. */
  readonly isUnused?: boolean;
  /** Its snapshots cannot hold the RPO, and a direct read is as good (slow-snapshots.ts). */
  readonly avoidsSnapshot?: boolean;
  /** Set if its pool has no room for its snapshot. */
  readonly shortage?: Shortage | undefined;
}

/** Whether the recovery region can provision volumes from the source region's snapshots. */
export type SnapshotReadability =
  | { readonly kind: 'yes' }
  /** The snapshots of this capture will be used to test it. */
  | { readonly kind: 'untried' }
  /** The snapshot was imported, which some drivers accept for any handle, but no volume could be tried. */
  | { readonly kind: 'unconfirmed' }
  /** `message` is the recovery region's error. */
  | { readonly kind: 'no'; readonly message: string };

/** What is known about one CSI driver in both regions. */
export interface DriverFacts {
  readonly snapshotClass:
    | { readonly kind: 'found'; readonly name: string; readonly location?: string }
    /** `message` is a full sentence with the fix, without a full stop. */
    | { readonly kind: 'missing'; readonly message: string };
  readonly properties: DriverProperties;
  readonly inRecovery: boolean;
  /** False if the recovery region is known to have no VolumeSnapshotClass for it. */
  readonly takesSnapshotsInRecovery: boolean;
  readonly handles: SnapshotReadability;
}

export interface ReplicationCapabilities {
  /** The names of the two regions, for messages. */
  readonly source: string;
  readonly recovery: string;
  /** Why snapshots cannot be taken in the source; undefined when they can. */
  readonly sourceSnapshotProblem: string | undefined;
  /** Why each method cannot be used for any PVC, with the fix; undefined when it can. */
  readonly problems: Readonly<Record<MethodName, string | undefined>>;
  readonly driver: (name: string) => DriverFacts;
}

interface Snapshot {
  readonly driver: string;
  readonly snapshotClass: string;
}

export type Choice =
  | ({ readonly kind: 'snapshot'; readonly reason: string; readonly location?: string } & Snapshot)
  /** With `snapshot` the mover reads a clone, otherwise the volume itself. */
  | { readonly kind: 'mover'; readonly reason: string; readonly snapshot?: Snapshot }
  | { readonly kind: 'volsync'; readonly reason: string }
  | { readonly kind: 'data-mover'; readonly reason: string }
  /** The data is not copied: the recovery region uses the same storage. */
  | { readonly kind: 'shared'; readonly reason: string }
  /** With `hasData` false there is no data to copy, so none is missing from the point. */
  | {
      readonly kind: 'exclude';
      readonly reason: string;
      readonly hasData: boolean;
      /** The user excluded it explicitly. */
      readonly onPurpose?: true;
    }
  /** The request cannot be met. The message gives the cause and the fix. */
  | { readonly kind: 'impossible'; readonly message: string };

export function chooseStrategy(
  facts: PvcFacts,
  request: VolumeStrategy,
  abilities: ReplicationCapabilities,
): Choice {
  const hasData = facts.volume.kind !== 'none';
  if (request === 'Exclude')
    return { kind: 'exclude', reason: 'spec.replication.volumes excludes it', hasData, onPurpose: true };
  if (facts.volume.kind === 'none')
    return { kind: 'exclude', reason: 'the PVC has no volume yet, so it has no data', hasData: false };
  if (facts.volume.kind === 'lost') {
    const reason = `the PVC is lost: ${facts.volume.why}. Delete the PVC, or exclude it in spec.replication.volumes.claims`;
    return facts.wasCopied || request !== 'Auto'
      ? {
          kind: 'impossible',
          message: `${facts.wasCopied ? 'the newest recovery point has its data, but ' : ''}${reason}`,
        }
      : { kind: 'exclude', reason, hasData: true };
  }
  if (facts.shortage !== undefined) return withoutSpace(facts, request, abilities);
  if (request !== 'Auto') return orImpossible(RULES[request].check(facts, abilities, ''), request);
  if (facts.shared !== undefined)
    return {
      kind: 'shared',
      reason: sharedReason(facts.shared, abilities.source, abilities.recovery),
    };
  return firstThatWorks(facts, abilities);
}

/** Only the mover can do without a snapshot. */
function withoutSpace(facts: PvcFacts, request: VolumeStrategy, abilities: ReplicationCapabilities): Choice {
  const isAllowed = facts.shortage === 'CopyLive' && (request === 'Auto' || request === 'Mover');
  const live = checkMover(facts, { ...abilities, sourceSnapshotProblem: NO_SPACE }, `, because ${NO_SPACE}`);
  return isAllowed && live.kind !== 'no'
    ? live
    : { kind: 'impossible', message: `${NO_SPACE}. ${NO_SPACE_REMEDY}` };
}

/** The snapshot controller must add a finalizer to the PVC, which is impossible once that is being deleted. */
export function forDeletedPvc(abilities: ReplicationCapabilities): ReplicationCapabilities {
  const problem = 'the PVC is being deleted, and its data will be lost when its Pods end';
  const { Mover, VeleroDataMover } = abilities.problems;
  const problems = { SnapshotHandle: problem, VolSync: problem, Mover, VeleroDataMover };
  return { ...abilities, sourceSnapshotProblem: problem, problems };
}

type MethodResult =
  | Exclude<Choice, { kind: 'exclude' | 'impossible' | 'shared' }>
  | { readonly kind: 'no'; readonly why: string };

/** @param rejections why the methods that were tried first are unavailable, as a suffix for the reason */
type MethodCheck = (facts: PvcFacts, abilities: ReplicationCapabilities, rejections: string) => MethodResult;

/** `kind` is that of the choice that `check` returns. */
const RULES: Readonly<Record<MethodName, { readonly kind: Choice['kind']; readonly check: MethodCheck }>> = {
  Mover: { kind: 'mover', check: checkMover },
  SnapshotHandle: { kind: 'snapshot', check: checkSnapshotHandle },
  VolSync: { kind: 'volsync', check: checkVolSync },
  VeleroDataMover: { kind: 'data-mover', check: checkDataMover },
};

/** Undefined if the data is not copied. */
export const chosenMethod = ({ kind }: Choice): MethodName | undefined =>
  AUTO_METHODS.find((name) => RULES[name].kind === kind);

/** The snapshot that the capture must take in the source for this choice, if any. */
export function snapshotFor(choice: Choice): Snapshot | undefined {
  if (choice.kind === 'mover') return choice.snapshot;
  return choice.kind === 'snapshot'
    ? { driver: choice.driver, snapshotClass: choice.snapshotClass }
    : undefined;
}

/**
 * A PVC keeps its method while that works. Snapshots that are unconfirmed or not atomic are the last resort. Other
 * snapshots come before a mover whose own PVCs would probably find no CSI Secret.
 */
function orderFor(
  { previous, volume, recoveryClass }: PvcFacts,
  abilities: ReplicationCapabilities,
): ReadonlySet<MethodName> {
  const driver = volume.kind === 'csi' ? abilities.driver(volume.driver) : undefined;
  const isLastResort = driver?.handles.kind === 'unconfirmed' || driver?.properties.atomicSnapshots === false;
  const first = AUTO_METHODS.filter((name) =>
    isLastResort
      ? name !== 'SnapshotHandle'
      : name === 'SnapshotHandle' && recoveryClass?.hasPvcSecrets === true,
  );
  return new Set([...(previous === undefined ? [] : [previous]), ...first, ...AUTO_METHODS]);
}

function firstThatWorks(facts: PvcFacts, abilities: ReplicationCapabilities): Choice {
  const rejected: string[] = [];
  for (const method of orderFor(facts, abilities)) {
    const rejections = rejected.length === 0 ? '' : `; ${rejected.join('; ')}`;
    const result = RULES[method].check(facts, abilities, rejections);
    if (result.kind !== 'no') return result;
    rejected.push(result.why);
  }
  const reason = rejected.join('; ');
  if (!facts.wasCopied) return { kind: 'exclude', reason, hasData: true };
  const message = `the newest recovery point has its data, but no replication method can copy it now: ${reason}. Fix one of these, or exclude the PVC in spec.replication.volumes.claims`;
  return { kind: 'impossible', message };
}

function orImpossible(result: MethodResult, request: VolumeStrategy): Choice {
  if (result.kind !== 'no') return result;
  const message = `spec.replication.volumes requests ${request}, which is unavailable (${result.why}). Fix that, or choose another strategy for the PVC`;
  return { kind: 'impossible', message };
}

const IS_VIEW = 'the volume is a read-only view of a snapshot';

function checkSnapshotHandle(
  { volume, recoveryClass, isSnapshotView }: PvcFacts,
  abilities: ReplicationCapabilities,
  rejections: string,
): MethodResult {
  const { source, recovery, problems } = abilities;
  const unavailable = (why: string): MethodResult => ({ kind: 'no', why: `no snapshot: ${why}` });
  if (volume.kind !== 'csi')
    return unavailable(
      `its volume is ${volume.kind === 'other' ? volume.what : 'missing'}, which has no CSI driver`,
    );
  if (problems.SnapshotHandle !== undefined) return unavailable(problems.SnapshotHandle);
  if (isSnapshotView === true) return unavailable(IS_VIEW);
  const { driver } = volume;
  const { snapshotClass, inRecovery, handles } = abilities.driver(driver);
  if (snapshotClass.kind === 'missing') return unavailable(snapshotClass.message);
  if (!inRecovery) return unavailable(`${recovery} does not have the CSI driver ${driver}`);
  if (recoveryClass !== undefined && recoveryClass.driver !== driver)
    return unavailable(
      `StorageClass ${recoveryClass.name} in ${recovery} uses ${recoveryClass.driver}, but only ${driver} can read the snapshots: map the class in spec.replication.transforms`,
    );
  if (handles.kind === 'no')
    return unavailable(`${recovery} cannot read snapshots from ${source} (${handles.message})`);
  const reason = {
    yes: `${recovery} reads snapshots of ${driver} by their handle`,
    untried: `this snapshot tests whether ${recovery} can read snapshots of ${driver}`,
    unconfirmed: `${recovery} imports snapshots of ${driver}, but has not provisioned a volume from one`,
  }[handles.kind];
  const { name, location } = snapshotClass;
  const snapshot = { driver, snapshotClass: name, ...definedFields({ location }) };
  return { kind: 'snapshot', reason: reason + rejections, ...snapshot };
}

function checkMover(facts: PvcFacts, abilities: ReplicationCapabilities, rejections: string): MethodResult {
  const { volume } = facts;
  const unavailable = (why: string): MethodResult => ({ kind: 'no', why: `no mover: ${why}` });
  const mover = (how: string) => ({ kind: 'mover', reason: `the mover ${how}` }) as const;
  const problem = abilities.problems.Mover ?? facts.moverBlocker;
  if (problem !== undefined) return unavailable(problem);
  if (facts.isUnused === true) return mover('keeps its last copy, because no Pod has used the volume since');
  const direct = 'copies the volume to the bucket, without a snapshot';
  if (volume.kind === 'csi' && abilities.sourceSnapshotProblem === undefined) {
    const { snapshotClass, properties } = abilities.driver(volume.driver);
    const why = whyReadDirectly(facts, volume.driver, properties);
    if (why !== undefined) return mover(`${direct}, because ${why}${rejections}`);
    if (snapshotClass.kind === 'found') {
      const snapshot = { driver: volume.driver, snapshotClass: snapshotClass.name };
      return { ...mover(`copies a snapshot to the bucket${rejections}`), snapshot };
    }
  }
  if (facts.isMountedDevice === true)
    return unavailable(
      'a file system is copied as blocks only from a CSI snapshot, so create a VolumeSnapshotClass for it or remove it from mover.blocks',
    );
  if (facts.isHeldExclusively === true)
    return unavailable(
      'a ReadWriteOncePod volume cannot be read while its Pod runs, so create a VolumeSnapshotClass for it or use ReadWriteOnce',
    );
  return mover(`${direct}${rejections}`);
}

function whyReadDirectly(
  facts: PvcFacts,
  driver: string,
  { atomicSnapshots, clone }: DriverProperties,
): string | undefined {
  if (facts.isHeldExclusively === true || facts.isMountedDevice === true) return undefined;
  if (facts.isSnapshotView === true) return IS_VIEW;
  if (facts.isStopped === true) return 'the application is stopped';
  if (facts.avoidsSnapshot === true) return 'snapshots are too slow for the RPO, or upload more';
  if (!atomicSnapshots) return `snapshots of ${driver} are not atomic`;
  return clone === 'Never' ? `spec.replication.volumes.drivers disables clones for ${driver}` : undefined;
}

/** VolSync takes a CSI snapshot at both ends. */
function checkVolSync(
  { volume, recoveryClass, isSnapshotView }: PvcFacts,
  abilities: ReplicationCapabilities,
  rejections: string,
): MethodResult {
  const { recovery, problems } = abilities;
  const unavailable = (why: string): MethodResult => ({ kind: 'no', why: `no VolSync: ${why}` });
  if (problems.VolSync !== undefined) return unavailable(problems.VolSync);
  if (volume.kind !== 'csi' || isSnapshotView === true)
    return unavailable('it needs a CSI snapshot of the volume');
  const { snapshotClass } = abilities.driver(volume.driver);
  if (snapshotClass.kind === 'missing') return unavailable(snapshotClass.message);
  if (recoveryClass !== undefined && !abilities.driver(recoveryClass.driver).takesSnapshotsInRecovery)
    return unavailable(`${recovery} has no VolumeSnapshotClass for ${recoveryClass.driver}`);
  return { kind: 'volsync', reason: `VolSync copies it to ${recovery}${rejections}` };
}

export const dataMoverProblem = (engine: 'native' | 'velero'): string | undefined =>
  engine === 'velero' ? undefined : "Velero's data mover requires spec.replication.engine: velero";

function checkDataMover(
  _facts: PvcFacts,
  { problems }: ReplicationCapabilities,
  rejections: string,
): MethodResult {
  if (problems.VeleroDataMover !== undefined)
    return { kind: 'no', why: `no data mover: ${problems.VeleroDataMover}` };
  return { kind: 'data-mover', reason: `Velero's data mover copies it into the store${rejections}` };
}

/** What happens to a PVC whose snapshot does not fit. */
export type Shortage = 'CopyLive' | 'Fail';

export const NO_SPACE =
  "its storage pool has too little free space for the scenario's snapshots and one clone";
export const NO_SPACE_REMEDY =
  'Enlarge the pool, split the scenario, or copy without snapshots: set clone: Never for the driver in spec.replication.volumes.drivers, and strategy: Mover if the PVC has another method';
