/**
 * Decides whether the mover reads a scenario's volumes directly, because their snapshots are too slow for its RPO, or
 * because PostgreSQL's WAL is a far smaller upload. A capture waits for its slowest snapshot, and its PVCs should be from
 * one moment, so either all PVCs do without one or none does. Pure.
 *
 *   snapshots ──(two slow captures in a row, or a rate limit)──► direct ──(it fails)──► snapshots, for a growing time
 *
 * Each recovery point passes the state on, so it survives a restart. Nothing is measured while the volumes are read
 * directly, so only a failure or a longer RPO ends that.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  formatDuration,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  millis,
  minutes,
  rpoOf,
  seconds,
  toRfc3339,
} from '../../base/time.ts';
import {
  type LockableMember,
  onlineMethodOf,
  type PvcCopy,
  sharesPvc,
} from '../../data/databases/copy-plan.ts';
import { keepsLogs } from '../../data/databases/online-backup.ts';
import { builtIn } from '../../data/databases/profiles.ts';
import { isLiveCopyAllowed, pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import type { PointVolume, SlowSnapshots } from '../../objects/point-format/point.ts';
import { shortestRpo } from './capture-schedule.ts';

/** A PVC that would get a snapshot. */
export interface SnapshotPvc {
  readonly claim: string;
  /** The mover copies its files, and could mount it beside its Pods. */
  readonly isMountable: boolean;
  readonly users: readonly KubeObject[];
  /** The rate limit of its driver. */
  readonly minInterval: Millis | undefined;
  /** The number of files in its last copy. */
  readonly files: number | undefined;
  readonly bytes?: number | undefined;
}

export interface ReadingFacts {
  readonly pvcs: readonly SnapshotPvc[];
  readonly databases: readonly LockableMember[];
  readonly spec: Pick<DRScenarioSpec, 'objectives' | 'replication'>;
  readonly hasHooks: boolean;
  /** The state in the newest recovery point from this region. */
  readonly last: SlowSnapshots | undefined;
  /** Why this capture's direct read has just failed. */
  readonly failure: string | undefined;
  readonly now: Instant;
}

/** For publishing and verifying the point. */
const AFTER_COPIES = seconds(5);
/** With a shorter wait, the snapshots are not what makes a capture slow. */
const SLOW_WAIT = seconds(10);
const MAX_PAUSE = seconds(1);
const RETRY_AFTER = [0, minutes(5), minutes(15), minutes(60), minutes(6 * 60)];
/** Direct reads that have worked for this long had no lasting problem, and an occasional rollout must not add up. */
const FORGET_FAILURES_AFTER = minutes(30);

/** @returns the state for this capture. With `isAvoided`, it takes no snapshots. */
export function chooseReading(facts: ReadingFacts): SlowSnapshots {
  const { pvcs, spec, last = {}, failure, now } = facts;
  const { measured, isAvoided } = last;
  const age = now - (fromRfc3339(last.fallback?.at) ?? 0);
  const wait = (RETRY_AFTER[Math.min(last.fallback?.count ?? 1, RETRY_AFTER.length) - 1] ?? 0) - age;
  const earlier = age >= 0 && -wait < FORGET_FAILURES_AFTER ? last.fallback : undefined;
  const needed = Math.max(
    measured?.isRepeated === true ? measured.rpo : 0,
    ...pvcs.flatMap(({ minInterval = 0 }) => (minInterval === 0 ? [] : minInterval + AFTER_COPIES)),
  );
  if (pvcs.length === 0) return last;
  const isSlow = needed > rpoOf(spec);
  if (!isSlow && !isLogSmaller(facts)) return { measured };
  const slow = `snapshots ${isSlow ? `need an RPO of ${formatDuration(millis(needed))}` : 'upload more than the WAL'}`;
  const problem = failure ?? obstacleOf(facts);
  if (problem !== undefined) {
    const isNew = failure !== undefined || isAvoided === true;
    const fallback = isNew ? { count: (earlier?.count ?? 0) + 1, at: toRfc3339(now), problem } : earlier;
    return { measured, fallback, message: `${slow}, but are still used: ${problem}` };
  }
  if (earlier === undefined || wait <= 0)
    return { measured, fallback: earlier, isAvoided: true, message: `${slow}, so none is taken` };
  const message = `${slow}, but are used until ${toRfc3339(instant(now + wait))}: ${earlier.problem}`;
  return { measured, fallback: earlier, message };
}

/** A pattern for many namespaces is meant for storage without snapshots, and may match an unrecognised database. */
const isAccepted = (claim: string, { replication }: ReadingFacts['spec']): boolean =>
  isLiveCopyAllowed(pvcNameFromKey(claim), replication, 'Database');

const DIRECT: PvcCopy = { stage: 'copies', isAtomic: false, needsNoLock: false, isReadByMover: true };

/** A smaller database is cheap to copy whole, which needs no replication slot. */
const LARGE_DATABASE_BYTES = 256 * 2 ** 20;

function isLogSmaller({ pvcs, databases, spec }: ReadingFacts): boolean {
  const copies = new Map(pvcs.map(({ claim }) => [claim, DIRECT]));
  const hasOnlyLogged = (pvc: SnapshotPvc): boolean => {
    const members = databases.filter(({ claims }) => claims.includes(pvc.claim));
    const isLogged = members.every(({ profile }) => profile.backup === builtIn('postgresql')?.backup);
    return isLogged && pvc.isMountable && hasOnlyDatabases(pvc, members, copies);
  };
  const isLarge = pvcs.some(({ bytes = 0 }) => bytes >= LARGE_DATABASE_BYTES);
  return isLarge && keepsLogs(spec) && pvcs.every(hasOnlyLogged);
}

export function obstacleOf({ pvcs, databases, spec, hasHooks }: ReadingFacts): string | undefined {
  if (hasHooks) return 'the capture hooks would last for the whole copy';
  const copies = new Map(pvcs.map(({ claim }) => [claim, DIRECT]));
  for (const pvc of pvcs) {
    const name = pvcNameFromKey(pvc.claim);
    if (!pvc.isMountable) return `the mover cannot read the files of ${name} directly`;
    const members = databases.filter(({ claims }) => claims.includes(pvc.claim));
    for (const member of members) {
      const { profile, problem } = member;
      const method = onlineMethodOf(member, copies);
      if (problem !== undefined || (method !== 'Backup' && method !== 'Sqlite'))
        return `${profile.name} on ${name} has no online backup${problem === undefined ? '' : ` (${problem})`}`;
    }
    if (pvc.users.length > 0 && !isAccepted(pvc.claim, spec) && !hasOnlyDatabases(pvc, members, copies))
      return `${name} has files that no online backup covers. If they may be copied while in use, list it in spec.replication.volumes.mover.allowLiveCopy`;
  }
  return undefined;
}

/** An online backup covers only its database. Other files would lose the consistency of a snapshot. */
function hasOnlyDatabases(
  { claim, users, files = Infinity }: SnapshotPvc,
  members: readonly LockableMember[],
  copies: ReadonlyMap<string, PvcCopy>,
): boolean {
  const [member, other] = members;
  if (member === undefined || other !== undefined || member.hasOtherFiles === true) return false;
  // A SQLite database has up to two files beside its own.
  if (onlineMethodOf(member, copies) === 'Sqlite') return files <= 3 * (member.paths?.length ?? 0);
  return !sharesPvc(member, claim, users);
}

/** @returns why a direct read cannot stand in for a snapshot */
export function whyNotEquivalent(volume: PointVolume, spec: ReadingFacts['spec']): string | undefined {
  const { claim, copyError, consistency, databases = [], pausedMillis = 0 } = volume;
  if (copyError !== undefined) return copyError;
  if (pausedMillis > MAX_PAUSE) return `its copy paused writes for ${formatDuration(millis(pausedMillis))}`;
  if (consistency !== 'None' || (databases.length === 0 && isAccepted(claim, spec))) return undefined;
  return databases.flatMap(({ problem }) => problem ?? [])[0] ?? 'a Pod wrote to it during its copy';
}

/**
 * Adds the times of a capture from snapshots. A first copy does not count, because its snapshot is a full one.
 * @param waited the part of `took` in which the capture only waited for its snapshots
 */
export function afterSnapshots(
  state: SlowSnapshots,
  { took, waited }: Readonly<Record<'took' | 'waited', Millis>>,
  spec: ReadingFacts['spec'],
): SlowSnapshots {
  const rpo = Math.round(shortestRpo(millis(took + AFTER_COPIES), waited));
  if (rpo <= rpoOf(spec) || waited < Math.max(SLOW_WAIT, took / 4)) return { ...state, measured: undefined };
  const { measured } = state;
  if (measured === undefined || measured.rpo <= rpoOf(spec)) return { ...state, measured: { rpo } };
  return measured.isRepeated
    ? state
    : { ...state, measured: { rpo: Math.min(rpo, measured.rpo), isRepeated: true } };
}
