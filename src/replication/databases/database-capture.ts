/**
 * Runs the database profiles of one capture, and records what they achieved for each PVC. A profile that fails does not
 * fail the capture, because a crash-consistent copy is better than none.
 *
 *   fingerprint, flush → lock → snapshots → unlock → lock → other copies → unlock → fingerprint
 */
import { commonItems, type Fingerprint, parseFingerprint } from '../../domain/databases/fingerprint.ts';
import { commandFor, maxHoldOf, type ScriptInput, scriptTimeout } from '../../domain/databases/profiles.ts';
import type { PointDatabase, PointVolume } from '../../domain/protection/point.ts';
import { type Clock, type Instant, type Millis, toRfc3339 } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { inParallel } from '../../kube/parallel.ts';
import { type Hold, startHold } from '../hooks/hold.ts';
import { type Database, EXEC_CONCURRENCY } from './find-databases.ts';
import { runScript } from './run-script.ts';

/** `snapshots`: the CSI snapshots that the capture takes itself. `copies`: what replication methods do after that. */
type Stage = 'snapshots' | 'copies';

export interface PvcCopy {
  readonly stage: Stage;
  readonly isAtomic: boolean;
  /** The user's hooks keep it still, or the user has accepted a live copy. */
  readonly needsNoLock: boolean;
}

interface Run extends Omit<Database, 'problem'>, Pick<ScriptInput, 'mode'> {
  readonly canRun: boolean;
  /** The stages during which it must be locked. */
  readonly stages: readonly Stage[];
  problem?: string | undefined;
  fingerprint?: Fingerprint | undefined;
  isFlushed?: boolean;
  hold?: Hold | undefined;
  /** Set if the lock lasted. */
  heldFor?: Millis;
}

function planRun(database: Database, copies: ReadonlyMap<string, PvcCopy>): Run {
  const own = database.claims.flatMap((claim) => copies.get(claim) ?? []);
  const problem = own.length < database.claims.length ? 'its PVC is not replicated' : database.problem;
  const mode = own.length === 1 && own[0]?.isAtomic === true ? 'Snapshot' : 'Files';
  const needsLock =
    commandFor('hold', { ...database, mode }) !== undefined &&
    (mode === 'Files' || database.profile.holdForSnapshots === true) &&
    own.some(({ needsNoLock }) => !needsNoLock);
  return {
    ...database,
    problem,
    mode,
    canRun: problem === undefined,
    stages: needsLock ? own.map(({ stage }) => stage) : [],
  };
}

interface Deps {
  readonly cluster: Cluster;
  readonly clock: Clock;
}

export class DatabaseCapture {
  readonly #runs: readonly Run[];
  readonly #deps: Deps;
  #flushedAt: Instant | undefined;

  /** @param copies by key, the PVCs that the capture copies */
  constructor(databases: readonly Database[], copies: ReadonlyMap<string, PvcCopy>, deps: Deps) {
    this.#runs = databases.map((database) => planRun(database, copies));
    this.#deps = deps;
  }

  /** The keys of the PVCs that will be locked while a replication method copies them. */
  get lockedClaims(): ReadonlySet<string> {
    return new Set(
      this.#runs.flatMap(({ canRun, stages, claims }) => (canRun && stages.includes('copies') ? claims : [])),
    );
  }

  isLocked(claim: string): boolean {
    return this.#on(claim).some(({ hold }) => hold !== undefined);
  }

  /** The copy of an in-memory database is as old as its flush, however late the snapshot is taken. */
  get dataAt(): Instant | undefined {
    return this.#runs.some(isSavedFromMemory) ? this.#flushedAt : undefined;
  }

  /** Runs before the user's hooks, which may freeze the database. */
  async prepare(signal: AbortSignal): Promise<void> {
    await this.#forEach(async (run) => {
      run.fingerprint = await this.#fingerprint(run, signal);
    });
    this.#flushedAt = this.#deps.clock.now();
    await this.#forEach(async (run) => {
      run.isFlushed = (await this.#script('flush', run, signal)) !== undefined;
    });
  }

  async lock(stage: Stage, signal: AbortSignal): Promise<void> {
    await this.#forEach(async (run) => {
      const { profile, target, stages } = run;
      const command = commandFor('hold', run);
      const first = stages.includes('snapshots') ? 'snapshots' : stages[0];
      if (command === undefined || first !== stage) return;
      const request = { command, timeout: scriptTimeout(profile), maxDuration: maxHoldOf(profile) };
      const hold = await startHold(target, request, this.#deps, signal);
      if (typeof hold === 'string') run.problem = `script hold: ${hold}`;
      else run.hold = hold;
    });
  }

  /**
   * Releases the locks that no later stage needs. Idempotent.
   * @param isCopied whether the stage has ended for a PVC, so that no database waits for the PVCs of another
   */
  async unlock(stage: Stage, isCopied: (claim: string) => boolean = () => true): Promise<void> {
    const due = this.#runs.filter(
      ({ stages, claims }) => (stage === 'copies' || !stages.includes('copies')) && claims.every(isCopied),
    );
    await Promise.all(
      due.map(async (run) => {
        if (run.hold === undefined) return;
        const { problem, took } = await run.hold.release();
        if (problem === undefined) run.heldFor = took;
        else run.problem = `script hold: ${problem}`;
      }),
    );
  }

  /** Returns by PVC why its copy must be discarded: one that may be torn never replaces a consistent one. */
  tornCopies(previous: readonly PointVolume[] = []): ReadonlyMap<string, string> {
    return new Map(
      previous.flatMap(({ claim, consistency }) => {
        const torn = this.#on(claim).find((run) => run.mode === 'Files' && lacksLock(run));
        const wasConsistent = consistency === 'Application' || consistency === 'Stopped';
        return torn && wasConsistent ? [[claim, `${torn.profile.name} was not locked: ${torn.problem}`]] : [];
      }),
    );
  }

  /** Runs after the user's hooks. An item that was dropped or emptied around the copy may be missing from it. */
  async finish(signal: AbortSignal): Promise<void> {
    await this.#forEach(async (run) => {
      const before = run.fingerprint;
      if (before !== undefined)
        run.fingerprint = commonItems(before, (await this.#fingerprint({ ...run }, signal)) ?? before);
    });
  }

  /** Adds the results to a PVC's entry in the recovery point. */
  describe(volume: PointVolume): PointVolume {
    const runs = this.#on(volume.claim);
    if (runs.length === 0) return volume;
    if (volume.strategy === 'Exclude')
      return {
        ...volume,
        databases: runs.map((run) => recordOf({ ...run, fingerprint: undefined, problem: volume.reason })),
      };
    const pauses = runs.flatMap(({ heldFor, profile }) =>
      profile.holdPausesWrites === false ? [] : (heldFor ?? []),
    );
    const dataAt = runs.some(isSavedFromMemory) ? this.#flushedAt : undefined;
    return {
      ...volume,
      databases: runs.map(recordOf),
      ...(volume.consistency !== 'Application' &&
        runs.every(isConsistent) && { consistency: 'Application', preparedBy: 'Profile' }),
      ...(pauses.length > 0 && { pausedMillis: Math.max(...pauses) }),
      ...(dataAt !== undefined && { instant: toRfc3339(dataAt) }),
    };
  }

  #on(claim: string): readonly Run[] {
    return this.#runs.filter(({ claims }) => claims.includes(claim));
  }

  async #forEach(work: (run: Run) => Promise<void>): Promise<void> {
    await inParallel(
      this.#runs.filter(({ canRun }) => canRun),
      EXEC_CONCURRENCY,
      work,
    );
  }

  async #fingerprint(run: Run, signal: AbortSignal): Promise<Fingerprint | undefined> {
    const lines = await this.#script('fingerprint', run, signal);
    if (lines === undefined) run.problem ??= 'its profile has no fingerprint script';
    return lines && parseFingerprint(lines, run);
  }

  async #script(script: 'fingerprint' | 'flush', run: Run, signal: AbortSignal) {
    const command = commandFor(script, run);
    if (command === undefined) return undefined;
    const request = { command, timeout: scriptTimeout(run.profile) };
    const result = await runScript(run.target, request, this.#deps.cluster, signal);
    if (result.kind === 'printed') return result.lines;
    run.problem = `script ${script}: ${result.problem}`;
    return undefined;
  }
}

const lacksLock = ({ stages, heldFor }: Run): boolean => stages.length > 0 && heldFor === undefined;
const isSavedFromMemory = ({ profile, isFlushed }: Run): boolean =>
  profile.inMemory === true && isFlushed === true;
const isUnflushed = ({ profile, isFlushed }: Run): boolean => profile.inMemory === true && isFlushed !== true;

const isConsistent = (run: Run): boolean =>
  !lacksLock(run) &&
  !isUnflushed(run) &&
  (run.heldFor !== undefined || (run.mode === 'Snapshot' && run.isFlushed === true));

function recordOf(run: Run): PointDatabase {
  const { profile, target, mounts, paths, hasNoShell, fingerprint, problem } = run;
  return {
    profile: profile.name,
    pod: target.name,
    container: target.container,
    mounts,
    paths,
    ...(hasNoShell && { hasNoShell }),
    ...(fingerprint && { fingerprint }),
    ...(problem !== undefined && { problem }),
    ...(isUnflushed(run) && { isUnflushed: true }),
  };
}
