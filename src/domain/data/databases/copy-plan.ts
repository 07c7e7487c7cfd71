/**
 * Decides which members of a database are locked, and in which order they are copied. Pure.
 *
 * A replica whose copy is newer than its primary's has a history that the primary never repeats. So a capture runs in
 * rounds: unhealthy members, then replicas, then the primaries together with all other PVCs of the application.
 */

import { arrayAt, at, numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { type Millis, millis, minutes, parseDuration, seconds } from '../../base/time.ts';
import { type ConsistencyGroup, isHealthy, isPrimaryUnknown, type Member } from './consistency-groups.ts';
import { isDoneByMover, locate } from './online-backup.ts';
import { type Candidate, candidatesIn, type Mount, mountAt } from './recognise.ts';

/** `snapshots`: the CSI snapshots that the capture takes itself. `copies`: what replication methods do after that. */
export type Stage = 'snapshots' | 'copies';

export interface PvcCopy {
  readonly stage: Stage;
  readonly isAtomic: boolean;
  /** The mover reads the application's own volume. */
  readonly isReadByMover?: boolean;
  /** In bytes, as its PersistentVolume declares it. */
  readonly capacity?: number | undefined;
  /** The user's hooks keep it still, or the user has accepted a live copy. */
  readonly needsNoLock: boolean;
  /** The Pods that mount it. */
  readonly users?: readonly KubeObject[];
  /** The group snapshot that can include it. */
  readonly snapshotGroup?: string | undefined;
}

/** By key, the PVCs that a capture copies. */
export type PvcCopies = ReadonlyMap<string, PvcCopy>;

export interface LockableMember extends Member {
  /** Its script `paths` has requested a lock even for an atomic snapshot. */
  readonly needsLock?: boolean;
  /** Its script `paths` has found files on its PVCs that are not part of it. */
  readonly hasOtherFiles?: boolean;
  /** Its script `paths` has reported that `backup` may be able to replace `hold` with a local copy. */
  readonly offersLocalCopy?: boolean;
  /** Where its container has the data, and its mounts. */
  readonly paths?: readonly string[];
  readonly volumes?: readonly Mount[];
}

/** Whether the PVC has other files than those of this member, or another container may write some. */
export function sharesPvc(member: LockableMember, claim: string, users: readonly KubeObject[] = []): boolean {
  const own = (member.volumes ?? []).filter((mount) => mount.claim === claim).map(({ subPath }) => subPath);
  const isForeign = ({ pod, volumes }: Candidate): boolean =>
    pod !== member.target.name || volumes.some((one) => one.claim === claim && !own.includes(one.subPath));
  const writers = users.flatMap((pod) => candidatesIn(pod, new Set([claim])));
  return member.hasOtherFiles === true || writers.some(isForeign);
}

/** Whether one snapshot, of a PVC or of a group, has all these PVCs. */
export function isOneSnapshot(claims: readonly string[], copies: PvcCopies): boolean {
  const snapshots = new Set(claims.map((claim) => copies.get(claim)?.snapshotGroup ?? claim));
  return snapshots.size === 1 && claims.every((claim) => copies.get(claim)?.isAtomic === true);
}

/** Whether the copy's consistency is up to the profile. */
export const isManaged = ({ claims }: Member, copies: PvcCopies): boolean =>
  claims.some((claim) => copies.get(claim)?.needsNoLock === false);

/**
 * How a member gets a consistent copy without one snapshot and without `hold`. Backup: the mover copies its data during
 * the script `backup`, and then its log. Ordered: its log gets the last snapshot. Sqlite: the mover takes read locks.
 */
export type OnlineMethod = 'Backup' | 'Ordered' | 'Sqlite' | 'Unavailable';

export function onlineMethodOf(member: LockableMember, copies: PvcCopies): OnlineMethod | undefined {
  const { profile, claims, hasNoShell, paths = [], volumes = [] } = member;
  if (hasNoShell === true || !isManaged(member, copies) || isOneSnapshot(claims, copies)) return undefined;
  const canUseMover =
    claims.every((claim) => copies.get(claim)?.isReadByMover === true) &&
    paths.every((path) => locate(path, { volumes }) !== undefined);
  if (canUseMover && isDoneByMover('hold', profile)) return 'Sqlite';
  // `hold: ''` keeps its meaning: nothing runs during a copy.
  if (profile.hold !== undefined || (profile.backup ?? '') === '') return undefined;
  if (canUseMover) return 'Backup';
  return claims.every((claim) => copies.get(claim)?.isAtomic === true) ? 'Ordered' : 'Unavailable';
}

export function mustLock(member: LockableMember, copies: PvcCopies): boolean {
  const { profile, claims, hasNoShell, needsLock } = member;
  return (
    (profile.hold ?? '') !== '' &&
    hasNoShell !== true &&
    onlineMethodOf(member, copies) === undefined &&
    isManaged(member, copies) &&
    (!isOneSnapshot(claims, copies) || (profile.holdForSnapshots ?? needsLock) === true)
  );
}

type Members = readonly LockableMember[];

/** Returns the members in batches, which are copied one after another. */
function batchesOf(members: Members, copies: PvcCopies): readonly Members[] {
  const pauses = members.some((one) => mustLock(one, copies) && one.profile.holdPausesWrites !== false);
  const claims = members.flatMap((one) => one.claims);
  if (!members.some((one) => isManaged(one, copies)) || (isOneSnapshot(claims, copies) && !pauses))
    return [members];
  const lacksPrimary = isPrimaryUnknown(members);
  const rank = (pod: Members) => rankOf(pod, lacksPrimary);
  // The lowest ordinal comes last, because most charts bootstrap a cluster without a primary from it.
  const pods = [...Map.groupBy(members, ({ target }) => target.name)]
    .toSorted(([a], [b]) => b.length - a.length || (a < b ? 1 : -1))
    .map(([, pod]) => pod)
    .toSorted((a, b) => rank(a) - rank(b));
  // Two members that are locked together can cost the cluster its majority.
  if (pauses || members.some(({ profile }) => profile.startFirst !== undefined)) return pods;
  const hasReplicas = members.some(({ health }) => health?.role === 'replica');
  const batches = Map.groupBy(pods, (pod) => (hasReplicas || pod !== pods.at(-1) ? rank(pod) : 'last'));
  return [...batches.values()].map((batch) => batch.flat());
}

/** A higher rank is copied later. */
function rankOf(pod: Members, lacksPrimary: boolean): number {
  const roles = pod.map(({ health }) => health?.role);
  if (roles.includes('primary')) return pod.every(isHealthy) ? 4 : 3;
  if (lacksPrimary && !roles.includes('replica')) return 3;
  if (!pod.every(isHealthy)) return 0;
  return roles.includes('replica') ? 1 : 2;
}

/** Returns the PVCs of a batch by round. A log must be at least as new as its data. */
function roundsOf(batch: Members, copies: PvcCopies): readonly (readonly string[])[] {
  const logs = batch
    .filter((member) => onlineMethodOf(member, copies) === 'Ordered')
    .map(({ claims, paths = [], volumes = [] }) => ({
      claims,
      log: mountAt(paths.at(-1) ?? '', { volumes })?.claim,
    }));
  const data = logs.flatMap(({ claims, log }) => claims.filter((claim) => claim !== log));
  const rest = batch.flatMap(({ claims }) => claims).filter((claim) => !data.includes(claim));
  return data.length === 0 ? [rest] : [data, rest];
}

export interface CopyPlan {
  /** Without the group snapshots that the order breaks up. */
  readonly copies: PvcCopies;
  /** By key, how many rounds before the last one a PVC is copied. Only members that need an order are listed. */
  readonly leads: ReadonlyMap<string, number>;
}

export function planCopies(groups: readonly ConsistencyGroup<LockableMember>[], copies: PvcCopies): CopyPlan {
  const leads = new Map<string, number>();
  for (const { members } of groups) {
    const rounds = batchesOf(members, copies).flatMap((batch) => roundsOf(batch, copies));
    for (const [index, round] of rounds.length > 1 ? rounds.entries() : [])
      for (const claim of round) leads.set(claim, rounds.length - 1 - index);
  }
  const broken = new Set(
    [...leads].flatMap(([claim, lead]) => (lead === 0 ? [] : (copies.get(claim)?.snapshotGroup ?? []))),
  );
  if (broken.size === 0) return { copies, leads };
  const regrouped = [...copies].map(([claim, copy]): [string, PvcCopy] => [
    claim,
    broken.has(copy.snapshotGroup ?? '') ? { ...copy, snapshotGroup: undefined } : copy,
  ]);
  return planCopies(groups, new Map(regrouped));
}

const DEFAULT_LIMIT = minutes(1);
/** A script that hangs is ended two seconds after its deadline. */
const RELEASE_SECONDS = 3;

/**
 * Decides how long a database may stay locked.
 * Unless `maxHold` is set, a pause ends before a liveness probe that waits for the lock can restart a container.
 */
export function holdLimit({ maxHold = '', holdPausesWrites }: DatabaseProfile, pod: KubeObject): Millis {
  const limits = [...arrayAt(pod, 'spec', 'containers'), ...arrayAt(pod, 'spec', 'initContainers')]
    .map((container) => at(container, 'livenessProbe'))
    // The kernel answers a TCP probe, whatever the server does.
    .filter(
      (probe) => holdPausesWrites !== false && probe !== undefined && at(probe, 'tcpSocket') === undefined,
    )
    .map((probe) => {
      const timeout = numberAt(probe, 'timeoutSeconds') ?? 1;
      const period = Math.max(numberAt(probe, 'periodSeconds') ?? 10, timeout);
      const untilRestart = ((numberAt(probe, 'failureThreshold') ?? 3) - 1) * period + timeout;
      return seconds(Math.max(1, untilRestart - RELEASE_SECONDS));
    });
  return parseDuration(maxHold) ?? millis(Math.min(DEFAULT_LIMIT, ...limits));
}
