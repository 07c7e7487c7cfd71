/** Runs the scripts of a profile in one member of a database during a capture, and keeps their results. */
import { truncate } from '../../api/truncate.ts';
import { type Clock, type Millis, millis, minutes } from '../../domain/base/time.ts';
import {
  isOneSnapshot,
  mustLock,
  type OnlineMethod,
  onlineMethodOf,
  type PvcCopies,
} from '../../domain/data/databases/copy-plan.ts';
import { commonItems, type Fingerprint, parseFingerprint } from '../../domain/data/databases/fingerprint.ts';
import {
  type LocalCopyFacts,
  maxCopyMebibytes,
  whyNoLocalCopy,
} from '../../domain/data/databases/local-copy.ts';
import { BACKUP_LIMITS, locate, parsePaths } from '../../domain/data/databases/online-backup.ts';
import { commandFor, type Script, scriptTimeout, warningsIn } from '../../domain/data/databases/profiles.ts';
import type { PointDatabase } from '../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { describeError } from '../../system/runtime/log.ts';
import { type Hold, type Released, startHold } from '../hooks/hold.ts';
import { type Database, withHealth } from './find-databases.ts';
import { runOfProfile, type ScriptResult } from './run-script.ts';

export interface CaptureDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
}

/** Starting a backup writes all changed buffers, or a local copy. */
export const START_TIMEOUT = minutes(15);
const MAX_WARNINGS = 5;
const MAX_WARNING = 400;
const NO_ONLINE_METHOD =
  'an online backup needs atomic snapshots of all its PVCs, or the mover without snapshots and without subPathExpr for all of them. Choose one in spec.replication.volumes';

export class MemberCapture {
  readonly database: Database;
  readonly mode: 'Snapshot' | 'Files';
  readonly canRun: boolean;
  readonly mustLock: boolean;
  problem: string | undefined;
  readonly online: OnlineMethod | undefined;
  /** Whether the lock lasted, or the online backup is complete. */
  isGuarded = false;
  pausedFor: Millis | undefined;
  /** The folder of its PVC that the mover reads. The script `backup` keeps it, in place of a lock. */
  localCopy: string | undefined;
  /** Set if a lock could not be removed: the cause and the fix. */
  stuckLock: string | undefined;
  /** Resolves when the hold has ended and the engine has been queried for its lock. Never rejects. */
  unlocked: Promise<void> | undefined;
  readonly #deps: CaptureDeps;
  readonly #warnings: Set<string>;
  #fingerprint: Fingerprint | undefined;
  #hold: Hold | undefined;
  #isFlushed = false;
  #mayBeLocked = false;

  constructor(database: Database, copies: PvcCopies, deps: CaptureDeps) {
    const { claims, problem, warnings } = database;
    this.database = database;
    this.problem = claims.every((claim) => copies.has(claim)) ? problem : 'its PVC is not replicated';
    this.canRun = this.problem === undefined;
    this.mode = isOneSnapshot(claims, copies) ? 'Snapshot' : 'Files';
    this.online = onlineMethodOf(database, copies);
    if (this.online === 'Unavailable') this.problem ??= NO_ONLINE_METHOD;
    this.mustLock = mustLock(database, copies) || this.online === 'Ordered';
    this.#warnings = new Set(warnings);
    this.#deps = deps;
  }

  get isLocked(): boolean {
    return this.#hold !== undefined;
  }

  get needsGuard(): boolean {
    return this.mustLock || this.online === 'Backup' || this.online === 'Sqlite';
  }

  get lacksLock(): boolean {
    return this.needsGuard && !this.isGuarded;
  }

  get #heldScript(): Script {
    return this.online === 'Ordered' || this.localCopy !== undefined ? 'backup' : 'hold';
  }

  /** Its copy may lack the writes since its flush. */
  get isAsOfFlush(): boolean {
    return this.localCopy !== undefined || (this.database.profile.inMemory === true && this.#isFlushed);
  }

  get #isUnflushed(): boolean {
    return this.database.profile.inMemory === true && !this.#isFlushed;
  }

  get isConsistent(): boolean {
    const isPrepared = this.isGuarded || (this.mode === 'Snapshot' && this.#isFlushed);
    return isPrepared && !this.lacksLock && !this.#isUnflushed;
  }

  /** Runs even if other scripts have failed, because the lock may be the cause. */
  async removeLeftoverLock(signal: AbortSignal): Promise<void> {
    if (this.mustLock) await this.#confirmUnlocked(false, signal);
  }

  async prepare(signal: AbortSignal): Promise<void> {
    const lines = await this.#required('fingerprint', signal);
    this.#fingerprint = lines && parseFingerprint(lines, this.database);
  }

  async flush(signal: AbortSignal): Promise<void> {
    this.#isFlushed = (await this.#required('flush', signal)) !== undefined;
  }

  /** If this makes no copy, `lock` takes the lock as usual. */
  async copyLocally(facts: LocalCopyFacts, signal: AbortSignal): Promise<void> {
    const { database } = this;
    const command = commandFor('backup', { ...database, mode: 'Local', maxCopy: maxCopyMebibytes(facts) });
    if (command === undefined) return;
    const request = { command, timeout: millis(Math.max(facts.rpo, START_TIMEOUT)), ...BACKUP_LIMITS };
    const hold =
      whyNoLocalCopy(database, facts) ?? (await startHold(database.target, request, this.#deps, signal));
    if (typeof hold !== 'string') {
      const location = locate(parsePaths('copy', hold.lines)[0] ?? '', database);
      if (location?.path && database.claims.includes(location.claim)) {
        this.localCopy = location.path;
        return this.#follow(hold, signal);
      }
      await hold.release();
    }
    const cause = typeof hold === 'string' ? hold : 'the script backup named no folder of the PVC';
    this.#warnings.add(`writes pause, because no online copy was made: ${cause}`);
  }

  async lock(signal: AbortSignal): Promise<void> {
    const { profile, target, maxHold } = this.database;
    const isOrdered = this.online === 'Ordered';
    const mode = isOrdered ? 'Ordered' : this.mode;
    const command = commandFor(this.#heldScript, { ...this.database, mode });
    if (command === undefined || this.#mayBeLocked || this.localCopy !== undefined) return;
    const remedy = `set a longer maxHold for ${profile.name} in spec.replication.databases.profiles, if the Pod's liveness probes allow it`;
    const request = {
      command,
      timeout: scriptTimeout(profile),
      ...(isOrdered ? BACKUP_LIMITS : { maxDuration: maxHold }),
      remedy,
    };
    const hold = await startHold(target, request, this.#deps, signal);
    if (typeof hold === 'string') {
      this.problem = `script ${this.#heldScript}: ${hold}`;
      await this.#confirmUnlocked(false, signal);
      return;
    }
    this.#follow(hold, signal);
  }

  #follow(hold: Hold, signal: AbortSignal): void {
    this.#hold = hold;
    // The lock of a script that was killed must not wait for the end of the copy.
    this.unlocked = hold.ended
      .then((released) => this.#afterHold(released, signal))
      .catch((error: unknown) => {
        this.problem = `script unlock: ${describeError(error)}`;
      });
  }

  /** Does not wait for the script, whose slow client must not prolong the locks of other databases. */
  release(): void {
    void this.#hold?.release();
    this.#hold = undefined;
  }

  /** An item that was dropped or emptied around the copy may be missing from it. */
  async finish(signal: AbortSignal): Promise<void> {
    const before = this.#fingerprint;
    if (before === undefined) return;
    const result = await this.#run('fingerprint', signal);
    const after = result?.kind === 'printed' ? parseFingerprint(result.lines, this.database) : before;
    this.#fingerprint = commonItems(before, after);
  }

  /** A member that has finished joining is no change. */
  async hasChangedRole(signal: AbortSignal): Promise<boolean> {
    const { health } = await withHealth(this.database, this.#deps.cluster, signal);
    return health?.role !== undefined && health.role !== (this.database.health?.role ?? 'replica');
  }

  record(): PointDatabase {
    const { profile, target, mounts, paths, hasNoShell, health, isRefused, isOutside } = this.database;
    const warnings = [...this.#warnings].slice(0, MAX_WARNINGS).map((text) => truncate(text, MAX_WARNING));
    const problem = this.problem ?? (this.#fingerprint ? undefined : 'its profile has no fingerprint script');
    return {
      profile: profile.name,
      pod: target.name,
      container: target.container,
      mounts,
      paths,
      ...(hasNoShell && { hasNoShell }),
      ...(isOutside && { isOutside }),
      ...(health && { health }),
      ...(this.#fingerprint && { fingerprint: this.#fingerprint }),
      ...(problem !== undefined && { problem }),
      ...(this.problem !== undefined && { unprepared: isRefused ? 'Refused' : 'Failed' }),
      ...(warnings.length > 0 && { warnings }),
      ...(this.#isUnflushed && { isUnflushed: true }),
    };
  }

  async #afterHold({ problem, took, lines }: Released, signal: AbortSignal): Promise<void> {
    for (const warning of warningsIn(lines)) this.#warnings.add(warning);
    this.isGuarded = problem === undefined;
    if (problem !== undefined) this.problem = `script ${this.#heldScript}: ${problem}`;
    else if (this.#heldScript === 'hold' && this.database.profile.holdPausesWrites !== false)
      this.pausedFor = took;
    await this.#confirmUnlocked(problem !== undefined, signal);
  }

  /** @param isSuspected a lock was taken and its script ended badly, so no answer counts as locked */
  async #confirmUnlocked(isSuspected: boolean, signal: AbortSignal): Promise<void> {
    const result = await this.#run('unlock', signal);
    if (result === undefined || result.kind === 'printed') return;
    const { profile, target } = this.database;
    const isLocked = result.lines.includes('locked');
    const problem = `${profile.name} in Pod ${target.namespace}/${target.name} ${isLocked ? 'is still' : 'may still be'} locked for writes: script unlock: ${result.problem}`;
    this.#mayBeLocked = true;
    this.problem ??= problem;
    if (isLocked || isSuspected) this.stuckLock = `${problem}. Unlock it manually, or restart the Pod`;
  }

  async #required(script: Script, signal: AbortSignal): Promise<readonly string[] | undefined> {
    const result = await this.#run(script, signal);
    if (result === undefined || result.kind === 'printed') return result?.lines;
    this.problem = `script ${script}: ${result.problem}`;
    return undefined;
  }

  async #run(script: Script, signal: AbortSignal): Promise<ScriptResult | undefined> {
    const run = { ...this.database, mode: this.mode };
    const result = await runOfProfile(script, run, this.#deps.cluster, signal);
    for (const warning of warningsIn(result?.lines ?? [])) this.#warnings.add(warning);
    return result;
  }
}
