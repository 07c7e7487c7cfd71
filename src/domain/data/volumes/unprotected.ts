/** Finds the PVCs that have a copy in the recovery point and still do not count as protected. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { alike } from '../../base/alike.ts';
import { firstFew } from '../../base/first-few.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { traitsOf } from './methods.ts';

export interface Unprotected {
  /** `namespace/name`. */
  readonly claim: string;
  readonly reason: (typeof ORDER)[number];
  /** The cause and the fix. */
  readonly message: string;
}

const ORDER = [
  'VolumeDataDamaged',
  'VolumeDataStale',
  'RestoreFailed',
  'CheckOverdue',
  'DatabaseNotFlushed',
  'DatabaseNotPrepared',
  'LiveCopyNotAllowed',
  'RestoreNotVerified',
] as const;

type Spec = Pick<DRScenarioSpec, 'replication' | 'recovery' | 'suspend'>;

/** `namespace/name`, from `PersistentVolumeClaim/namespace/name`. */
export const pvcNameFromKey = (key: string): string => key.slice(key.indexOf('/') + 1);

/**
 * The author of a pattern for many namespaces does not know their databases, so it accepts no risk for those.
 * @param claim `namespace/name`
 */
export const isLiveCopyAllowed = (
  claim: string,
  { volumes }: Spec['replication'],
  content: 'Files' | 'Database',
): boolean =>
  (volumes.mover?.allowLiveCopy ?? []).some(
    (pattern) => matchesWildcard(pattern, claim) && (content === 'Files' || !/\*.*\//.test(pattern)),
  );

/** The live copies that only a pattern for many namespaces accepts. Any of them may hold an unrecognised database. */
export const unreviewedLiveCopies = (
  volumes: readonly VolumeStatus[],
  { replication }: Spec,
): readonly string[] =>
  volumes
    .filter(({ consistency, database }) => consistency === 'None' && database === undefined)
    .map(({ claim }) => pvcNameFromKey(claim))
    .filter(
      (pvc) =>
        isLiveCopyAllowed(pvc, replication, 'Files') && !isLiveCopyAllowed(pvc, replication, 'Database'),
    );

/** Most urgent first. */
export const unprotectedOf = (
  volumes: readonly VolumeStatus[],
  spec: Spec,
  noStandby?: boolean,
): readonly Unprotected[] =>
  volumes
    .flatMap((volume) => whyUnprotected(volume, spec, noStandby))
    .toSorted((a, b) => ORDER.indexOf(a.reason) - ORDER.indexOf(b.reason));

/** One entry for each reason, with the message of its first PVC. `status` shows that of each. */
export const byReason = (unprotected: readonly Unprotected[]) =>
  alike(unprotected, ({ reason }) => [reason]).map((same) => {
    const pvcs = same.map(({ claim }) => claim);
    const example = pvcs.length === 1 ? '' : ` (e.g. ${pvcs[0]})`;
    return { kind: same[0].reason, message: `PVC ${firstFew(pvcs, 10)}${example}: ${same[0].message}`, pvcs };
  });

/**
 * Returns everything that a user must fix for this PVC, or else the check that it still waits for.
 * @param noStandby the recovery region has no cluster, so a read of the stored data stands in for a restore
 */
export function whyUnprotected(volume: VolumeStatus, spec: Spec, noStandby = false): readonly Unprotected[] {
  // For a suspended scenario the status shows only which method would be used.
  if (traitsOf(volume) === undefined || spec.suspend) return [];
  const claim = pvcNameFromKey(volume.claim);
  const found = [observedProblem(volume), profileProblem(volume), liveCopyProblem(volume, spec)];
  return (found.some(Boolean) ? found : [awaitedRestore(volume, spec, noStandby)]).flatMap((problem) =>
    problem === undefined ? [] : { claim, ...problem },
  );
}

type Problem = Omit<Unprotected, 'claim'>;

function profileProblem({ database }: VolumeStatus): Problem | undefined {
  if (database?.unflushed !== true && database?.unprepared !== true) return undefined;
  return {
    reason: database.unflushed === true ? 'DatabaseNotFlushed' : 'DatabaseNotPrepared',
    message: `${database.warning ?? `the ${database.profile} profile did not run`}. To do without the profile, annotate the Pod with antipode.dev/database-profiles=false`,
  };
}

function liveCopyProblem(
  { claim, consistency, database }: VolumeStatus,
  { replication }: Spec,
): Problem | undefined {
  const content = database ? 'Database' : 'Files';
  if (consistency !== 'None' || isLiveCopyAllowed(pvcNameFromKey(claim), replication, content))
    return undefined;
  const remedy = database?.unprepared === true ? 'Let its database profile run, use' : 'Use';
  return {
    reason: 'LiveCopyNotAllowed',
    message: `it is copied while in use, so a database on it may not recover. ${remedy} a held hook or a VolumeSnapshotClass (if the storage has atomic snapshots), or list it by namespace and name in spec.replication.volumes.mover.allowLiveCopy`,
  };
}

function awaitedRestore(volume: VolumeStatus, { recovery }: Spec, noStandby: boolean): Problem | undefined {
  const { restored, strategy } = volume;
  const traits = traitsOf(volume);
  if (noStandby && volume.readBack?.at !== undefined) return undefined;
  if (noStandby) {
    const message =
      volume.repository === undefined
        ? `a copy by ${strategy} cannot be checked without a recovery cluster. Set spec.replication.volumes.strategy to Mover`
        : 'its stored data has not been read back yet. That runs automatically';
    return { reason: 'RestoreNotVerified', message };
  }
  if (restored?.region === recovery.region) return undefined;
  const next = traits?.isMaintained
    ? 'The first restore runs automatically while that region is available; see status.transfers'
    : traits?.restoredBy === 'velero'
      ? 'Run kubectl dr test'
      : 'See status.graph.warnings for why the sample restore could not run';
  const message = `${recovery.region} has not yet restored data that was copied by ${strategy}. ${next}`;
  return { reason: 'RestoreNotVerified', message };
}

function observedProblem({ readBack = {}, copyError, instant, prefill }: VolumeStatus): Problem | undefined {
  const { problem, message = '' } = readBack;
  if (problem === 'Damaged') return { reason: 'VolumeDataDamaged', message };
  if (copyError !== undefined)
    return { reason: 'VolumeDataStale', message: `its last copy is from ${instant}, because ${copyError}` };
  if (prefill?.state === 'Failed') return { reason: 'RestoreFailed', message: prefill.message ?? '' };
  return problem === 'Overdue' ? { reason: 'CheckOverdue', message } : undefined;
}
