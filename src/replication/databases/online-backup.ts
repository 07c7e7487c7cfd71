/**
 * Directs the mover's passes over PVCs whose databases are copied without a pause. With the script `backup`:
 *
 *   keep the log → start the backup → copy the data → end the backup … copy the log → stop keeping it
 *
 * The log decides how new a copy is, so only its pass waits for the member's round. A replica is then seconds behind
 * its primary, however long the data takes.
 */

import { millis, minutes } from '../../domain/base/time.ts';
import {
  BACKUP_LIMIT,
  type Location,
  locate,
  type OverlayRequest,
  parseAddedFiles,
  parseLastPaths,
} from '../../domain/data/databases/online-backup.ts';
import { commandFor, scriptTimeout } from '../../domain/data/databases/profiles.ts';
import type { SqliteFiles, SqliteOutcome } from '../../domain/data/mover/task.ts';
import type { PointVolume } from '../../domain/objects/point-format/point.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { type Hold, startHold } from '../hooks/hold.ts';
import { EXEC_CONCURRENCY } from './find-databases.ts';
import type { CaptureDeps, MemberCapture } from './member-capture.ts';

/** How one pass over a PVC differs from an ordinary copy. */
export interface OnlinePart {
  /** Paths that an overlay will add. */
  readonly omit?: readonly string[];
  readonly overlay?: OverlayRequest;
  readonly sqlite?: SqliteFiles;
  readonly onSqlite?: (outcome: SqliteOutcome | undefined) => void;
}

/** By key of the PVC: its copy, or why there is none. */
type Copies = ReadonlyMap<string, PointVolume | string>;
/** Runs the mover once for each of these PVCs. */
export type CopyParts = (parts: ReadonlyMap<string, OnlinePart>) => Promise<Copies>;

interface Backup {
  readonly member: MemberCapture;
  log?: Hold | undefined;
  data?: Hold | undefined;
  last: readonly Location[];
  added: readonly (Location & { readonly text: string })[];
  state: 'new' | 'started' | 'failed';
}

/** Starting a backup writes all changed buffers. */
const START_TIMEOUT = minutes(15);
const OLD_MOVER = 'the mover image cannot lock SQLite files. Upgrade the chart in the source region';

export class OnlineBackups {
  readonly #members: readonly MemberCapture[];
  readonly #backups: readonly Backup[];
  readonly #deps: CaptureDeps;
  /** The copies that were made during a backup. */
  readonly #bases = new Map<string, PointVolume | string>();
  readonly #sqlite = new Map<string, SqliteOutcome>();

  constructor(members: readonly MemberCapture[], deps: CaptureDeps) {
    this.#members = members.filter(({ canRun }) => canRun);
    this.#backups = this.#members
      .filter(({ online }) => online === 'Backup')
      .map((member) => ({ member, last: [], added: [], state: 'new' }));
    this.#deps = deps;
  }

  /** Whether the files of this PVC, other than a log, have been read already. */
  hasBase(claim: string): boolean {
    return this.#bases.has(claim);
  }

  /**
   * The pass before hooks, flushes and locks. It copies the data of a backup unless one of those concerns its PVCs.
   * @param hooked the PVCs that the user's hooks may write to
   * @param signal its abort ends the backups, also after this call
   */
  firstPass(
    claims: readonly string[],
    hooked: readonly string[],
    copy: CopyParts,
    signal: AbortSignal,
  ): Promise<Copies> {
    const isFree = (claim: string): boolean => !hooked.includes(claim) && this.#membersOn(claim).length === 1;
    const early = this.#backupsWithin(claims.filter(isFree));
    return this.#copyData(early, new Map(claims.map((claim) => [claim, {}])), copy, signal);
  }

  /** Returns the final copies, and records in each member whether they are consistent. */
  async lastPass(claims: readonly string[], copy: CopyParts, signal: AbortSignal): Promise<Copies> {
    const backups = this.#backupsWithin(claims);
    const ordinary = claims.filter((claim) => !backups.some((backup) => isOn(backup, claim)));
    try {
      // Every copy has cleaned up before an error of one is thrown.
      const passes = [copy(this.#wholeParts(ordinary)), this.#complete(backups, copy, signal)];
      await Promise.allSettled(passes);
      return new Map((await Promise.all(passes)).flatMap((copies) => [...copies]));
    } finally {
      const ended = this.#backups.filter((backup) => claims.some((claim) => isOn(backup, claim)));
      await Promise.all(ended.map((backup) => end(backup, backup.log)));
    }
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
    await Promise.all(backups.map((backup) => end(backup, backup.log)));
    for (const { member, state } of backups) member.isGuarded = state === 'started';
    return copies;
  }

  async #copyData(
    backups: readonly Backup[],
    parts: ReadonlyMap<string, OnlinePart>,
    copy: CopyParts,
    signal: AbortSignal,
  ): Promise<Copies> {
    try {
      await inParallel(backups, EXEC_CONCURRENCY, (backup) => this.#start(backup, signal));
      const withoutLogs = [...parts].map(([claim, part]) => {
        const omit = lastPathsOn(claim, backups).filter((path) => path !== '');
        return [claim, { ...part, omit }] as const;
      });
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

  async #start(backup: Backup, signal: AbortSignal): Promise<void> {
    const { database } = backup.member;
    const hold = async (mode: 'Log' | 'Files'): Promise<Hold | undefined> => {
      const request = {
        command: commandFor('backup', { ...database, mode }) ?? [],
        timeout: millis(Math.max(scriptTimeout(database.profile), mode === 'Files' ? START_TIMEOUT : 0)),
        maxDuration: BACKUP_LIMIT,
        remedy: 'use storage with snapshots',
      };
      const started = await startHold(database.target, request, this.#deps, signal);
      if (typeof started !== 'string') return started;
      fail(backup, started);
      return undefined;
    };
    backup.state = 'started';
    backup.log = await hold('Log');
    backup.last = parseLastPaths(backup.log?.lines ?? []).flatMap((path) => locateIn(backup, path));
    backup.data = backup.log && (await hold('Files'));
  }

  /** Returns undefined if the PVC needs no further pass. */
  #remainder(claim: string): OnlinePart | undefined {
    const base = this.#bases.get(claim);
    if (typeof base !== 'object' || base.restic === undefined) return undefined;
    const backups = this.#backups.filter((backup) => isOn(backup, claim));
    const paths = lastPathsOn(claim, backups);
    const hasFailed = backups.some(({ state }) => state === 'failed');
    for (const backup of backups)
      if (hasFailed && backup.state !== 'failed') fail(backup, 'that of another database on its PVC failed');
    if (hasFailed || paths.includes('')) return this.#wholePart(claim);
    const files = backups.flatMap(({ added }) => added).filter((file) => file.claim === claim);
    if (paths.length + files.length === 0) return undefined;
    return {
      overlay: {
        base: base.restic,
        paths,
        files: Object.fromEntries(files.map(({ path, text }) => [path, text])),
      },
    };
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
      onSqlite: (outcome = { problem: OLD_MOVER }) => {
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

const lastPathsOn = (claim: string, backups: readonly Backup[]): string[] =>
  backups.flatMap(({ last }) => last.filter((one) => one.claim === claim).map(({ path }) => path));

/** The PVC's other files are as old as the first part, and the next copy must read again what has changed since then. */
const datedAs = (base: PointVolume | string | undefined, copy: PointVolume | string): PointVolume | string =>
  typeof base === 'object' && typeof copy === 'object' ? { ...copy, instant: base.instant } : copy;

/** The log is no longer kept for a backup that has failed. */
function fail(backup: Backup, problem: string): void {
  backup.state = 'failed';
  backup.member.problem = `script backup: ${problem}`;
  void backup.log?.release();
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

async function endData(backup: Backup): Promise<void> {
  const files = parseAddedFiles(await end(backup, backup.data));
  backup.added = [...files].flatMap(([path, text]) =>
    locateIn(backup, path).map((location) => ({ ...location, text })),
  );
}
