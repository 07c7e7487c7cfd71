/**
 * Directs the mover's passes over PVCs whose databases are copied without a pause. With the script `backup`:
 *
 *   keep the log → start the backup → copy the data → end the backup … copy the log → stop keeping it
 *
 * The log decides how new a copy is, so only its pass waits for the member's round. A replica is then seconds behind
 * its primary, however long the data takes.
 *
 * If the script names the paths that its log restores, the log is still kept after the capture. The next ones then reuse
 * the copy of the data, their base:
 *
 *   watch the log → confirm that no other file has changed … copy the log → stop watching it
 *
 * A row may name a file on the database's own PVC, so such files are copied once more at the end.
 */

import { sumOf } from '../../domain/base/quantity.ts';
import { between, type Millis, millis, type Tick } from '../../domain/base/time.ts';
import { type PvcCopies, sharesPvc } from '../../domain/data/databases/copy-plan.ts';
import {
  BACKUP_LIMITS,
  bytesToReplay,
  type Location,
  type LogMark,
  locate,
  type OverlayRequest,
  parseAddedFiles,
  parseLogMark,
  parsePaths,
} from '../../domain/data/databases/online-backup.ts';
import { commandFor, type ScriptInput, scriptTimeout } from '../../domain/data/databases/profiles.ts';
import type { SqliteFiles, SqliteOutcome } from '../../domain/data/mover/task.ts';
import type { PointVolume, ResticCopy } from '../../domain/objects/point-format/point.ts';
import { linkAbort } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { type Hold, startHold } from '../hooks/hold.ts';
import { EXEC_CONCURRENCY } from './find-databases.ts';
import { type CaptureDeps, type MemberCapture, START_TIMEOUT } from './member-capture.ts';

/** How one pass over a PVC differs from an ordinary copy. */
export interface OnlinePart {
  /** Paths that an overlay will add. */
  readonly omit?: readonly string[];
  /** Paths that the log restores. With `base`, that copy serves again, or the pass fails if another file has changed. */
  readonly logged?: { readonly paths: readonly string[] } & Partial<Continuation>;
  readonly overlay?: OverlayRequest;
  /** A folder that is stored in place of the whole PVC. */
  readonly from?: string;
  readonly sqlite?: SqliteFiles;
  readonly onSqlite?: (outcome: SqliteOutcome) => void;
}

/** `bytes` of log follow the backup that `base` is from. */
type Continuation = { readonly base: ResticCopy | undefined; readonly bytes: number | undefined };
type Bases = ReadonlyMap<string, ResticCopy | undefined>;

/** By key of the PVC: its copy, or why there is none. */
type Copies = ReadonlyMap<string, PointVolume | string>;
/** Runs the mover once for each of these PVCs. */
export type CopyParts = (parts: ReadonlyMap<string, OnlinePart>) => Promise<Copies>;

interface Backup {
  readonly member: MemberCapture;
  log?: Hold | undefined;
  data?: Hold | undefined;
  /** It lasts for one capture, and fails if the log does not. */
  watch?: Hold | undefined;
  /** Lets the log outlast this capture. Unset if it must not. */
  detach?: (() => void) | undefined;
  last: readonly Location[];
  logged: readonly Location[];
  added: readonly (Location & { readonly text: string })[];
  origin?: { readonly mark: LogMark; readonly at: Tick } | undefined;
  state: 'new' | 'started' | 'failed';
}

/** A scenario's backups whose log is kept between captures. They end with this process, so nothing about them is stored. */
export interface KeptBackups {
  readonly process: AbortSignal;
  readonly byMember: Map<string, Omit<Backup, 'member'> & { readonly bases: Bases }>;
}

/** Production must not keep a log that no capture will use. Nothing waits for this, because a Pod may be gone. */
export function releaseLogs(kept: KeptBackups | undefined, isUnused = (_key: string) => true): void {
  for (const [key, { log }] of kept?.byMember ?? [])
    if (isUnused(key) && kept?.byMember.delete(key)) void log?.release();
}

export type OnlineDeps = CaptureDeps & { readonly kept?: KeptBackups | undefined; readonly rpo?: Millis };

const SQLITE_SUFFIXES = ['', '-wal', '-shm', '-journal'];

export class OnlineBackups {
  readonly #members: readonly MemberCapture[];
  readonly #backups: readonly Backup[];
  readonly #pvcs: PvcCopies;
  readonly #deps: OnlineDeps;
  /** The copies that were made during a backup. */
  readonly #bases = new Map<string, PointVolume | string>();
  readonly #sqlite = new Map<string, SqliteOutcome>();

  constructor(members: readonly MemberCapture[], pvcs: PvcCopies, deps: OnlineDeps) {
    this.#members = members.filter(({ canRun }) => canRun);
    this.#backups = this.#members
      .filter(({ online }) => online === 'Backup')
      .map((member) => ({ member, last: [], logged: [], added: [], state: 'new' }));
    this.#pvcs = pvcs;
    this.#deps = deps;
    releaseLogs(deps.kept, (key) => !this.#backups.some((backup) => this.#keyOf(backup) === key));
  }

  /** Whether the files of this PVC, other than a log, have been read already. */
  hasBase(claim: string): boolean {
    return this.#bases.has(claim);
  }

  /** Whether a database's writes may wait for these parts of a last pass, if they start now. */
  pausesWrites(parts: ReadonlyMap<string, OnlinePart> = new Map()): boolean {
    const hasSqlite = parts.values().some(({ sqlite }) => sqlite !== undefined);
    return hasSqlite || this.#members.some(({ isLocked, localCopy }) => isLocked && localCopy === undefined);
  }

  /**
   * The pass before hooks, flushes and locks. It copies the data of a backup unless one of those concerns its PVCs.
   * @param hooked the PVCs that the user's hooks may write to
   * @param signal its abort ends the backups, also after this call, unless they have been kept
   */
  async firstPass(
    claims: readonly string[],
    hooked: readonly string[],
    copy: CopyParts,
    signal: AbortSignal,
  ): Promise<Copies> {
    const isFree = (claim: string): boolean => !hooked.includes(claim) && this.#membersOn(claim).length === 1;
    const early = this.#backupsWithin(claims.filter(isFree));
    await inParallel(early, early.length, (backup) => this.#resume(backup, copy, signal));
    const rest = new Map(claims.filter((claim) => !this.hasBase(claim)).map((claim) => [claim, {}]));
    const resumed = [...this.#bases].filter(([claim]) => claims.includes(claim));
    const fresh = early.filter(({ state }) => state === 'new');
    return new Map([...resumed, ...(await this.#copyData(fresh, rest, copy, signal, this.#deps.kept))]);
  }

  /** Continues the member's kept backup, or ends it, so that a new one starts. */
  async #resume(backup: Backup, copy: CopyParts, signal: AbortSignal): Promise<void> {
    const kept = this.#deps.kept?.byMember.get(this.#keyOf(backup));
    if (kept?.origin === undefined) return;
    const { bases, ...earlier } = kept;
    const hold = await this.#hold(backup, 'Watch', signal);
    const watch = typeof hold === 'string' ? undefined : hold;
    const size = sumOf([...bases.values()], (base) => base?.bytes ?? 0);
    const age = between(kept.origin.at, this.#deps.clock.tick());
    const took = sumOf([...bases.values()], (base) => base?.millis ?? base?.fullRead?.millis ?? 0);
    const reused = { ...kept.origin, age, bytes: size, took, rpo: this.#deps.rpo ?? Infinity };
    const bytes = bytesToReplay(reused, parseLogMark(watch?.lines ?? []));
    const parts = backup.member.database.claims.map(
      (claim) => [claim, basePart(claim, [kept], { base: bases.get(claim), bytes })] as const,
    );
    const copies = bytes === undefined ? [] : [...(await copy(new Map(parts)))];
    if (copies.length === 0 || copies.some(([, one]) => typeof one === 'string')) {
      releaseLogs(this.#deps.kept, (key) => key === this.#keyOf(backup));
      return void (await watch?.release());
    }
    Object.assign(backup, earlier, { watch });
    for (const [claim, base] of copies) this.#bases.set(claim, base);
  }

  /** Returns the final copies, and records in each member whether they are consistent. */
  async lastPass(claims: readonly string[], copy: CopyParts, signal: AbortSignal): Promise<Copies> {
    const backups = this.#backupsWithin(claims);
    const ordinary = claims.filter((claim) => !backups.some((backup) => isOn(backup, claim)));
    try {
      const passes = [this.#copyWhole(ordinary, copy), this.#complete(backups, copy, signal)];
      const results = await inParallel(passes, passes.length, async (pass) => [...(await pass)]);
      const copies = new Map(results.flat());
      const parts = [...copies].flatMap(([claim, one]) => this.#otherFiles(claim, resticOf(one)));
      for (const [claim, result] of await copy(new Map(parts)))
        copies.set(claim, datedAs(copies.get(claim), result));
      return copies;
    } finally {
      const ended = this.#backups.filter((backup) => claims.some((claim) => isOn(backup, claim)));
      await Promise.all(ended.map((backup) => this.#endOrKeep(backup)));
    }
  }

  /** The locks end with their own copies, because a log or a local copy may take much longer. */
  async #copyWhole(claims: readonly string[], copy: CopyParts): Promise<Copies> {
    const local = claims.flatMap((claim) =>
      this.#membersOn(claim).flatMap((member) =>
        member.localCopy === undefined ? [] : { claim, member, from: member.localCopy },
      ),
    );
    const others = claims.filter((claim) => !local.some((one) => one.claim === claim));
    const copies = new Map(await copy(this.#wholeParts(others)));
    for (const member of this.#members)
      if (member.database.claims.every((claim) => others.includes(claim))) member.release();
    const stored = await copy(new Map(local.map(({ claim, from }) => [claim, { from }])));
    for (const { member } of local) member.release();
    for (const { claim, member } of local) {
      await member.unlocked;
      // A script that ends early deletes its folder. What the mover has read of that is no copy at all.
      const result = member.isGuarded ? stored.get(claim) : member.problem;
      if (result !== undefined) copies.set(claim, result);
    }
    return copies;
  }

  async #complete(backups: readonly Backup[], copy: CopyParts, signal: AbortSignal): Promise<Copies> {
    const late = backups.filter(({ state }) => state === 'new');
    await this.#copyData(late, this.#wholeParts(claimsOf(late)), copy, signal);
    const copies = new Map([...this.#bases].filter(([claim]) => claimsOf(backups).includes(claim)));
    const hasLog = (claim: string): boolean => backups.some(({ last }) => last.at(-1)?.claim === claim);
    for (const isLog of [false, true]) {
      const parts = claimsOf(backups).flatMap((claim) => {
        const part = hasLog(claim) === isLog ? this.#remainder(claim) : undefined;
        return part === undefined ? [] : [[claim, part] as const];
      });
      for (const [claim, result] of await copy(new Map(parts)))
        copies.set(claim, datedAs(copies.get(claim), result));
    }
    await Promise.all(backups.map((backup) => this.#endOrKeep(backup)));
    for (const { member, state } of backups) member.isGuarded = state === 'started';
    return copies;
  }

  /** Idempotent. */
  async #endOrKeep(backup: Backup): Promise<void> {
    await end(backup, backup.watch);
    if (backup.watch === undefined || backup.state === 'failed') return void (await end(backup, backup.log));
    const [{ member, ...session }, key, { kept, clock }] = [backup, this.#keyOf(backup), this.#deps];
    const [{ log, detach, origin }, mark] = [session, parseLogMark(backup.watch.lines)];
    const bases = new Map(member.database.claims.map((claim) => [claim, resticOf(this.#bases.get(claim))]));
    const isReusable = backup.logged.every(({ claim }) => bases.get(claim)?.replay !== undefined);
    // The watch has confirmed that the log lasted, however it ends now.
    if (!log || !detach || !kept || !mark || !isReusable) return void (await log?.release());
    if (origin === undefined)
      void log.ended.then(() => kept.byMember.get(key)?.log === log && kept.byMember.delete(key));
    kept.byMember.set(key, { ...session, bases, origin: origin ?? { mark, at: clock.tick() } });
    detach();
  }

  #keyOf({ member }: Backup): string {
    return [this.#deps.cluster.name, ...member.database.claims].join(' ');
  }

  async #copyData(
    backups: readonly Backup[],
    parts: ReadonlyMap<string, OnlinePart>,
    copy: CopyParts,
    signal: AbortSignal,
    kept?: KeptBackups,
  ): Promise<Copies> {
    try {
      await inParallel(backups, EXEC_CONCURRENCY, (backup) => this.#start(backup, kept, signal));
      const withoutLogs = [...parts].map(
        ([claim, part]) => [claim, { ...part, ...basePart(claim, backups) }] as const,
      );
      const copies = await copy(new Map(withoutLogs));
      for (const [claim, base] of copies) {
        if (claimsOf(backups).includes(claim)) this.#bases.set(claim, base);
        if (typeof base === 'string')
          for (const backup of backups.filter((one) => isOn(one, claim))) fail(backup, base);
      }
      return copies;
    } finally {
      await Promise.all(backups.map(endData));
    }
  }

  #hold({ member: { database } }: Backup, mode: ScriptInput['mode'], signal: AbortSignal) {
    const request = {
      command: commandFor('backup', { ...database, mode }) ?? [],
      timeout: millis(Math.max(scriptTimeout(database.profile), mode === 'Files' ? START_TIMEOUT : 0)),
      ...BACKUP_LIMITS,
      remedy: 'use storage with snapshots',
    };
    return startHold(database.target, request, this.#deps, signal);
  }

  async #start(backup: Backup, kept: KeptBackups | undefined, signal: AbortSignal): Promise<void> {
    const hold = async (mode: ScriptInput['mode'], until = signal): Promise<Hold | undefined> => {
      if (backup.state === 'failed') return undefined;
      const started = await this.#hold(backup, mode, until);
      if (typeof started !== 'string') return started;
      fail(backup, started);
      return undefined;
    };
    backup.state = 'started';
    const capture = new AbortController();
    backup.detach = kept && linkAbort(signal, capture);
    backup.log = await hold('Log', kept && AbortSignal.any([capture.signal, kept.process]));
    const [lines, { database }] = [backup.log?.lines ?? [], backup.member];
    backup.last = parsePaths('last', lines).flatMap((path) => locateIn(backup, path));
    const logged = parsePaths('logged', lines).flatMap((path) => locate(path, database) ?? []);
    backup.logged = logged.filter(({ claim }) => isOn(backup, claim));
    if (backup.logged.length > 0) backup.watch = await hold('Watch');
    backup.data = await hold('Files');
  }

  /** Returns undefined if the PVC needs no further pass. */
  #remainder(claim: string): OnlinePart | undefined {
    const base = resticOf(this.#bases.get(claim));
    if (base === undefined) return undefined;
    const backups = this.#backups.filter((backup) => isOn(backup, claim));
    const paths = pathsOn(claim, backups, 'last');
    const hasFailed = backups.some(({ state }) => state === 'failed');
    for (const backup of backups)
      if (hasFailed && backup.state !== 'failed') fail(backup, 'that of another database on its PVC failed');
    if (hasFailed || paths.includes('')) return this.#wholePart(claim);
    const files = backups
      .flatMap((one) => [...one.added, ...filesIn(one, one.watch?.lines ?? [])])
      .filter((file) => file.claim === claim);
    if (paths.length + files.length === 0) return undefined;
    return { overlay: { base, paths, files: Object.fromEntries(files.map((one) => [one.path, one.text])) } };
  }

  /** Returns no pass unless a database on this PVC was read after the files beside it. */
  #otherFiles(claim: string, base: ResticCopy | undefined): readonly [string, OnlinePart][] {
    const isShared = ({ member }: Backup): boolean =>
      member.isGuarded && sharesPvc(member.database, claim, this.#pvcs.get(claim)?.users);
    const backups = this.#backups.filter((backup) => isOn(backup, claim));
    if (!base || !(backups.some(isShared) || this.#sqlite.get(claim)?.isNewerThanFiles)) return [];
    const omitted = this.#membersOn(claim).flatMap(({ database, online }) =>
      database.paths
        // A database whose place is unknown may have the whole PVC.
        .map((path) => locate(path, database) ?? { claim, path: '' })
        .flatMap((place) => (place.claim === claim ? place.path : []))
        .flatMap((path) => (online === 'Sqlite' ? SQLITE_SUFFIXES.map((suffix) => path + suffix) : path)),
    );
    return omitted.includes('') ? [] : [[claim, { overlay: { base, paths: omitted, files: {}, omitted } }]];
  }

  #wholeParts(claims: readonly string[]): ReadonlyMap<string, OnlinePart> {
    return new Map(claims.map((claim) => [claim, this.#wholePart(claim)]));
  }

  #wholePart(claim: string): OnlinePart {
    const members = this.#membersOn(claim).filter(({ online }) => online === 'Sqlite');
    if (members.length === 0) return {};
    const files = members.flatMap(({ database }) =>
      database.paths.flatMap((path) => locate(path, database) ?? []),
    );
    const paths = [...new Set(files.filter((file) => file.claim === claim).map(({ path }) => path))];
    const maxLockMillis = Math.min(...members.map(({ database }) => database.maxHold));
    // A backup needs the copy's only overlay for its log. The mover's result has little room for paths.
    const acceptsOverlay = !claimsOf(this.#backups).includes(claim) && paths.join().length < 1000;
    return {
      sqlite: { paths, maxLockMillis, acceptsOverlay },
      onSqlite: (outcome) => {
        this.#sqlite.set(claim, outcome);
        for (const member of members) {
          const outcomes = member.database.claims.map((one) => this.#sqlite.get(one));
          member.isGuarded = outcomes.every((one) => one !== undefined && one.problem === undefined);
          member.problem = outcome.problem ?? member.problem;
          if (outcome.pausedMillis !== undefined)
            member.pausedFor = millis(Math.max(member.pausedFor ?? 0, outcome.pausedMillis));
        }
      },
    };
  }

  #membersOn(claim: string): readonly MemberCapture[] {
    return this.#members.filter(({ database }) => database.claims.includes(claim));
  }

  #backupsWithin(claims: readonly string[]): readonly Backup[] {
    return this.#backups.filter(({ member }) =>
      member.database.claims.every((claim) => claims.includes(claim)),
    );
  }
}

const isOn = ({ member }: Backup, claim: string): boolean => member.database.claims.includes(claim);

const claimsOf = (backups: readonly Backup[]): readonly string[] => [
  ...new Set(backups.flatMap(({ member }) => member.database.claims)),
];

const resticOf = (copy?: PointVolume | string) => (typeof copy === 'object' ? copy.restic : undefined);

type Paths = Pick<Backup, 'last' | 'logged'>;

const pathsOn = (claim: string, backups: readonly Paths[], kind: keyof Paths): string[] =>
  backups.flatMap((backup) => backup[kind].filter((one) => one.claim === claim).map(({ path }) => path));

/** A PVC without logged paths is read again by every capture. */
function basePart(claim: string, backups: readonly Paths[], from?: Continuation): OnlinePart {
  const [last, paths] = [pathsOn(claim, backups, 'last'), pathsOn(claim, backups, 'logged')];
  return {
    omit: last.filter((path) => path !== ''),
    ...(paths.length > 0 && { logged: { paths, ...from } }),
  };
}

/** The PVC's other files are as old as the first part, and the next copy must read again what has changed since then. */
const datedAs = (base: PointVolume | string | undefined, copy: PointVolume | string): PointVolume | string =>
  typeof base === 'object' && typeof copy === 'object' ? { ...copy, instant: base.instant } : copy;

/** The log is no longer kept for a backup that has failed. */
function fail(backup: Backup, problem: string): void {
  backup.state = 'failed';
  backup.member.problem = `script backup: ${problem}`;
  for (const hold of [backup.watch, backup.log]) void hold?.release();
}

function locateIn(backup: Backup, path: string): readonly Location[] {
  const location = locate(path, backup.member.database);
  if (location !== undefined && isOn(backup, location.claim)) return [location];
  fail(backup, `${path} is not on the database's PVCs. Print it in the script paths too`);
  return [];
}

/** @returns what the script has printed */
async function end(backup: Backup, hold: Hold | undefined): Promise<readonly string[]> {
  const { problem, lines = [] } = (await hold?.release()) ?? {};
  if (problem !== undefined) fail(backup, problem);
  return lines;
}

const filesIn = (backup: Backup, lines: readonly string[]): Backup['added'] =>
  [...parseAddedFiles(lines)].flatMap(([path, text]) =>
    locateIn(backup, path).map((location) => ({ ...location, text })),
  );

async function endData(backup: Backup): Promise<void> {
  backup.added = filesIn(backup, await end(backup, backup.data));
}
