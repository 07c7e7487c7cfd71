/**
 * Runs the database profiles of one capture, and records what they achieved for each PVC. A profile that fails does not
 * fail the capture, because a crash-consistent copy is better than none.
 *
 *   fingerprint, flush → in each round: (local copies → lock → snapshots → unlock → lock → other copies → unlock) → roles, fingerprint
 */

import { textAt } from '../../api/fields.ts';
import { type Instant, toRfc3339 } from '../../domain/base/time.ts';
import {
  type ConsistencyGroup,
  consistencyGroups,
  withDependentPvcs,
  workloadGroups,
} from '../../domain/data/databases/consistency-groups.ts';
import {
  type CopyPlan,
  isManaged,
  isOneSnapshot,
  type PvcCopies,
  planCopies,
  type Stage,
} from '../../domain/data/databases/copy-plan.ts';
import type { LocalCopyFacts } from '../../domain/data/databases/local-copy.ts';
import { isCopied as hasCopy } from '../../domain/data/volumes/storage.ts';
import { pvcNameFromKey } from '../../domain/data/volumes/unprotected.ts';
import type { PointVolume } from '../../domain/objects/point-format/point.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { type Database, EXEC_CONCURRENCY } from './find-databases.ts';
import { type CaptureDeps, MemberCapture } from './member-capture.ts';
import { OnlineBackups, type OnlineDeps } from './online-backup.ts';

/** By key of the PVC. */
type Problems = ReadonlyMap<string, string>;

export class DatabaseCapture {
  /** Rounds are numbered from 0. */
  readonly lastRound: number;
  readonly online: OnlineBackups;
  readonly #members: readonly MemberCapture[];
  readonly #groups: readonly ConsistencyGroup<Database>[];
  readonly #membersByClaim = new Map<string, MemberCapture[]>();
  readonly #groupByClaim: ReadonlyMap<string, ConsistencyGroup>;
  readonly #workloads: readonly ConsistencyGroup[];
  readonly #plan: CopyPlan;
  readonly #deps: CaptureDeps;
  readonly #previous: readonly PointVolume[];
  readonly #roleChanges = new Map<string, string>();
  #round = 0;
  #flushedAt: Instant | undefined;

  /** @param previous the volumes of the last recovery point */
  constructor(
    databases: readonly Database[],
    copies: PvcCopies,
    deps: OnlineDeps,
    previous: readonly PointVolume[] = [],
  ) {
    this.#previous = previous.filter(({ claim }) => copies.has(claim));
    this.#groups = consistencyGroups(databases, this.#previous);
    this.#groupByClaim = new Map(
      this.#groups.flatMap((group) => group.claims.map((claim) => [claim, group])),
    );
    // A PVC that was never copied has no last copy for the others to match.
    const unknown = this.#previous.filter(
      (volume) => hasCopy(volume) && !this.#groupByClaim.has(volume.claim),
    );
    this.#workloads = workloadGroups(
      new Map(unknown.map(({ claim }) => [claim, copies.get(claim)?.users ?? []])),
    );
    this.#plan = planCopies(this.#groups, copies);
    this.#members = databases.map((database) => new MemberCapture(database, this.#plan.copies, deps));
    for (const member of this.#members)
      for (const claim of new Set(member.database.claims))
        this.#membersByClaim.getOrInsert(claim, []).push(member);
    this.online = new OnlineBackups(this.#members, copies, deps);
    this.lastRound = Math.max(0, ...this.#plan.leads.values());
    this.#deps = deps;
  }

  roundOf(claim: string): number {
    return this.lastRound - (this.#plan.leads.get(claim) ?? 0);
  }

  /** The keys of the PVCs whose replication method must have their data within their round, for a lock or the order. */
  get awaitedClaims(): ReadonlySet<string> {
    const locked = this.#members.flatMap((one) => (one.canRun && one.needsGuard ? one.database.claims : []));
    const { copies, leads } = this.#plan;
    return new Set([...locked, ...leads.keys()].filter((claim) => copies.get(claim)?.stage === 'copies'));
  }

  /** The keys of the PVCs that get no lock or no order only because a group snapshot is expected. */
  get groupedClaims(): readonly string[] {
    const { copies } = this.#plan;
    return this.#groups
      .filter(({ members }) => members.some((one) => isManaged(one, copies)))
      .flatMap(({ members }) => [members, ...members.map((one) => [one])])
      .map((members) => [...new Set(members.flatMap(({ claims }) => claims))])
      .filter((claims) => claims.length > 1 && isOneSnapshot(claims, copies))
      .flat();
  }

  hasDatabase(claim: string): boolean {
    return this.#on(claim).length > 0;
  }

  isLocked(claim: string): boolean {
    return this.#on(claim).some(({ isLocked }) => isLocked);
  }

  /** Describes each lock that could not be removed. */
  get stuckLocks(): readonly string[] {
    return this.#members.flatMap(({ stuckLock }) => stuckLock ?? []);
  }

  /** A local copy, or that of an in-memory database, is as old as its flush, however late it is read. */
  get dataAt(): Instant | undefined {
    return this.#members.some(({ isAsOfFlush }) => isAsOfFlush) ? this.#flushedAt : undefined;
  }

  /** A capture that was killed may have left a lock, which must not wait for anything slow. */
  async removeLeftoverLocks(signal: AbortSignal): Promise<void> {
    await inParallel(this.#members, EXEC_CONCURRENCY, (member) => member.removeLeftoverLock(signal));
  }

  /** Runs before the user's hooks, which may freeze the database. */
  async prepare(signal: AbortSignal): Promise<void> {
    await this.#forEach(
      () => true,
      (member) => member.prepare(signal),
    );
    this.#flushedAt = this.#deps.clock.now();
    for (let round = 0; round <= this.lastRound; round += 1)
      await this.#forEach(
        (member) => this.#roundsOf(member).first === round && !this.#flushesInRound(member),
        (member) => member.flush(signal),
      );
  }

  async startRound(round: number, signal: AbortSignal): Promise<void> {
    this.#round = round;
    await this.#forEach(
      (member) => this.#roundsOf(member).first === round && this.#flushesInRound(member),
      (member) => member.flush(signal),
    );
  }

  /** Runs before the round's locks, which must not wait for it, and before its snapshots, which must not be older. */
  async copyLocally(
    scenario: Pick<LocalCopyFacts, 'rpo' | 'hasHooks'>,
    failed: Problems,
    signal: AbortSignal,
  ): Promise<void> {
    // The volumes of a node may share its disk, so each script must see the space that the others have taken.
    const lastOnNode = new Map<string | undefined, Promise<void>>();
    await this.#forEach(
      (member) =>
        member.mustLock &&
        member.database.offersLocalCopy === true &&
        this.#roundsOf(member).first === this.#round &&
        member.database.claims.every(
          (claim) => this.#plan.copies.get(claim)?.isReadByMover && !failed.has(claim),
        ),
      (member) => {
        const [claim = ''] = member.database.claims;
        const bytes = this.#previous.find((volume) => volume.claim === claim)?.restic?.bytes ?? 0;
        const { capacity, users } = this.#plan.copies.get(claim) ?? {};
        const facts = { ...scenario, bytes, capacity, isShared: this.#on(claim).length > 1 };
        const node = textAt(users?.[0], 'spec', 'nodeName');
        const copied = Promise.resolve(lastOnNode.get(node)).then(() => member.copyLocally(facts, signal));
        lastOnNode.set(node, copied);
        return copied;
      },
    );
  }

  /** @param failed nothing is locked for a copy that will be discarded, so a replica's failure spares its primary */
  async lock(stage: Stage, signal: AbortSignal, failed: Problems = new Map()): Promise<void> {
    await this.#forEach(
      (member) =>
        member.mustLock &&
        this.#roundsOf(member).first === this.#round &&
        stage === (this.#hasStage(member, 'snapshots') ? 'snapshots' : 'copies') &&
        !member.database.claims.some((claim) => failed.has(claim)),
      (member) => member.lock(signal),
    );
  }

  /**
   * Starts to release the locks that no later stage or round needs. Idempotent.
   * @param isCopied whether the stage has ended for a PVC, so that no database waits for the PVCs of another
   */
  unlock(stage: Stage, isCopied: (claim: string) => boolean = () => true): void {
    for (const member of this.#members)
      if (
        this.#roundsOf(member).last <= this.#round &&
        (stage === 'copies' || !this.#hasStage(member, 'copies')) &&
        member.database.claims.every(isCopied)
      )
        member.release();
  }

  /** Releases the locks up to this round, and waits until that is confirmed. Idempotent. */
  async endRound(round: number): Promise<void> {
    this.#round = round;
    this.unlock('copies');
    for (const member of this.#members) if (!member.isLocked) await member.unlocked;
  }

  /** Returns why copies of the ended rounds must be discarded. One that may be torn never replaces a consistent one. */
  get unusableCopies(): Problems {
    const torn = this.#previous.flatMap(({ claim, consistency }): [string, string][] => {
      const member = this.#on(claim).find(
        (one) => one.mode === 'Files' && one.lacksLock && this.#roundsOf(one).last <= this.#round,
      );
      // The copy of a stopped database shows no lock that ever worked, and a refusal lasts until a user acts.
      const isWorse =
        consistency === 'Application' || (consistency === 'Stopped' && !member?.database.isRefused);
      return member && isWorse
        ? [
            [
              claim,
              `${member.database.profile.name} was not ${member.online === undefined ? 'locked' : 'copied consistently'}: ${member.problem}`,
            ],
          ]
        : [];
    });
    return new Map([...torn, ...this.#roleChanges]);
  }

  /** Adds the PVCs that must keep their last copy together with those that have failed. */
  withDependentPvcs(failed: Problems): Problems {
    const all = [...withDependentPvcs(failed, [...this.#groups, ...this.#workloads])];
    return new Map(all.filter(([claim]) => failed.has(claim) || this.#plan.copies.has(claim)));
  }

  /** Runs after the user's hooks. */
  async finish(signal: AbortSignal): Promise<void> {
    await this.#forEach(
      ({ database }) => database.claims.some((claim) => this.#plan.leads.has(claim)),
      async (member) => {
        const { target, claims } = member.database;
        const group = this.#groupByClaim.get(claims[0] ?? '');
        if (group?.members.some(({ health }) => health?.role === 'replica') !== true) return;
        if (!(await member.hasChangedRole(signal))) return;
        const problem = `Pod ${target.name} changed its role during the capture, so the copies of its cluster may not match. The next capture uses the new roles`;
        for (const claim of group.claims)
          if (this.#plan.copies.has(claim)) this.#roleChanges.set(claim, problem);
      },
    );
    await this.#forEach(
      () => true,
      (member) => member.finish(signal),
    );
  }

  /** Adds the results to a PVC's entry in the recovery point. */
  describe({ consistencyGroup: _earlier, ...entry }: PointVolume): PointVolume {
    const [first = '', second] = this.#groupByClaim.get(entry.claim)?.claims ?? [];
    const volume = second === undefined ? entry : { ...entry, consistencyGroup: pvcNameFromKey(first) };
    const members = this.#on(volume.claim);
    if (members.length === 0 || volume.carriedFrom !== undefined) return volume;
    const records = members.map((member) => member.record());
    if (volume.strategy === 'Exclude')
      return {
        ...volume,
        databases: records.map(({ fingerprint: _unused, ...record }) => ({
          ...record,
          problem: volume.reason,
        })),
      };
    const pauses = members.flatMap(({ pausedFor }) => pausedFor ?? []);
    const dataAt = members.some(({ isAsOfFlush }) => isAsOfFlush) ? this.#flushedAt : undefined;
    const order = this.#plan.leads.has(volume.claim) && { order: this.roundOf(volume.claim) };
    return {
      ...volume,
      databases: records.map((record) => ({ ...record, ...order })),
      ...(volume.consistency !== 'Application' &&
        members.every(({ isConsistent }) => isConsistent) && {
          consistency: 'Application',
          preparedBy: 'Profile',
        }),
      // Snapshots from different moments are no crash image.
      ...(members.some(({ online, isGuarded }) => online !== undefined && !isGuarded) && {
        consistency: 'None',
      }),
      ...(pauses.length > 0 && { pausedMillis: Math.max(...pauses) }),
      ...(dataAt !== undefined && { instant: toRfc3339(dataAt) }),
    };
  }

  /** A primary's disk must have everything that its replicas had when they were copied. */
  #flushesInRound({ database }: MemberCapture): boolean {
    const { leads, copies } = this.#plan;
    return (
      database.profile.inMemory !== true &&
      database.claims.every((claim) => leads.has(claim) && copies.get(claim)?.needsNoLock === false)
    );
  }

  #roundsOf({ database }: MemberCapture): { readonly first: number; readonly last: number } {
    const rounds = database.claims.map((claim) => this.roundOf(claim));
    return { first: Math.min(...rounds), last: Math.max(...rounds) };
  }

  #hasStage({ database }: MemberCapture, stage: Stage): boolean {
    return database.claims.some((claim) => this.#plan.copies.get(claim)?.stage === stage);
  }

  #on(claim: string): readonly MemberCapture[] {
    return this.#membersByClaim.get(claim) ?? [];
  }

  /** Once a lock is stuck, the capture is lost, and nothing more runs in production. */
  async #forEach(
    isDue: (member: MemberCapture) => boolean,
    work: (member: MemberCapture) => Promise<void>,
  ): Promise<void> {
    if (this.stuckLocks.length > 0) return;
    await inParallel(
      this.#members.filter((member) => member.canRun && isDue(member)),
      EXEC_CONCURRENCY,
      work,
    );
  }
}
