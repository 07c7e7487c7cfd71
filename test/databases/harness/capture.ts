/** Runs the product's capture code and single profile scripts against containers. */
import { waitFor } from '../../../hack/harness/wait.ts';
import type { DatabaseProfile } from '../../../src/api/v1alpha1/dr-scenario-databases.ts';
import { minutes } from '../../../src/domain/base/time.ts';
import { onlineMethodOf, type PvcCopies } from '../../../src/domain/data/databases/copy-plan.ts';
import {
  commandFor,
  profilesOf,
  type Script,
  type ScriptInput,
  scriptTimeout,
} from '../../../src/domain/data/databases/profiles.ts';
import type { PointVolume, ResticCopy } from '../../../src/domain/objects/point-format/point.ts';
import { DatabaseCapture } from '../../../src/replication/databases/database-capture.ts';
import { findDatabases } from '../../../src/replication/databases/find-databases.ts';
import type { CopyParts, KeptBackups } from '../../../src/replication/databases/online-backup.ts';
import { systemClock } from '../../../src/system/clock.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { never } from '../../support/hooks/region.ts';
import type { Container, Volumes } from './container.ts';
import { LocalMover } from './mover.ts';
import { clusterOf } from './site.ts';

export type Mode = 'Snapshot' | 'Files';

export interface CaptureOptions {
  readonly mode: Mode;
  /** As in `spec.replication.databases.profiles`. */
  readonly profiles?: DatabaseProfile[];
  /** Makes all file copies. @default one with new repositories, only for the profiles that have online copies */
  readonly mover?: LocalMover;
  /** Replaces the snapshot, the file copy, or each pass of the mover. */
  readonly copy?: (member: Container) => Promise<Volumes>;
  readonly cluster?: Cluster;
  /** Of each PVC, in bytes. */
  readonly capacity?: number;
  /** Lets a backup's log outlast the capture, as in the operator. */
  readonly kept?: KeptBackups;
  /** An abort is like a kill of the operator: the connections close, and nothing is cleaned up. */
  readonly signal?: AbortSignal;
}

export interface Captured {
  readonly volumes: readonly PointVolume[];
  /** In the order of the members. They last as long as the members' site. */
  readonly copies: readonly Volumes[];
  readonly problems: readonly string[];
}

export async function capture(members: readonly Container[], options: CaptureOptions): Promise<Captured> {
  const { mode, profiles = [], cluster = clusterOf(members), capacity, signal = never } = options;
  const isAtomic = mode === 'Snapshot';
  const stage = isAtomic ? 'snapshots' : 'copies';
  const { copy = (member) => (isAtomic ? member.snapshot() : member.copyFiles()) } = options;
  const claims = members.flatMap((member) => member.claims.map(({ key }) => key));
  const pods = members.map(({ pod }) => pod);
  const found = await findDatabases(
    { pods, claims: new Set(claims), spec: { profiles }, cluster, previous: [] },
    signal,
  );
  const methods: PvcCopies = new Map(
    claims.map((claim) => [
      claim,
      { stage, isAtomic, needsNoLock: false, isReadByMover: !isAtomic, capacity },
    ]),
  );
  const run = new DatabaseCapture(found.databases, methods, {
    cluster,
    clock: systemClock,
    kept: options.kept,
  });
  const online = found.databases.flatMap((one) =>
    !isAtomic && (options.mover || one.offersLocalCopy || onlineMethodOf(one, methods)) ? one.claims : [],
  );
  const mover = moverFor(members, options);
  await run.removeLeftoverLocks(signal);
  await run.online.firstPass(online, [], mover.copy, signal);
  await run.prepare(signal);
  const folders = new Map<string, string | undefined>();
  for (let round = 0; round <= run.lastRound; round += 1) {
    await run.startRound(round, signal);
    await run.copyLocally({ rpo: minutes(5), hasHooks: false }, new Map(), signal);
    await run.lock(stage, signal);
    await run.online.lastPass(
      online.filter((claim) => run.roundOf(claim) === round),
      mover.copy,
      signal,
    );
    for (const member of members) {
      const due = member.claims.filter(({ key }) => run.roundOf(key) === round && !online.includes(key));
      const copied = due.length === 0 ? {} : await copy(member);
      for (const { key, path } of due) folders.set(key, copied[path]);
    }
    signal.throwIfAborted();
    await run.endRound(round);
  }
  await run.finish(signal);
  for (const [claim, fill] of mover.fills) folders.set(claim, await fill());
  const copies = members.map((member) =>
    Object.fromEntries(member.claims.map(({ key, path }) => [path, folders.get(key) ?? ''])),
  );
  const volumes = claims.map((claim) =>
    run.describe({
      claim,
      strategy: 'Mover',
      reason: '',
      consistency: isAtomic ? 'Crash' : 'None',
      restic: mover.newest.get(claim),
    }),
  );
  const problems = volumes.flatMap(({ databases = [] }) => databases.flatMap(({ problem }) => problem ?? []));
  return {
    volumes,
    copies,
    problems: [...found.warnings, ...run.stuckLocks, ...run.unusableCopies.values(), ...problems],
  };
}

/** `fills` restores the newest copy of each PVC. */
function moverFor(members: readonly Container[], options: CaptureOptions) {
  let { mover } = options;
  const fills = new Map<string, () => Promise<string>>();
  const newest = new Map<string, ResticCopy>();
  const copy: CopyParts = async (parts) => {
    const copies = new Map<string, PointVolume | string>();
    for (const member of members)
      for (const { key, path } of member.claims.filter((claim) => parts.has(claim.key))) {
        const part = parts.get(key) ?? {};
        if (options.copy !== undefined) {
          const folders = await options.copy(member);
          fills.set(key, async () => folders[path] ?? '');
          part.onSqlite?.({});
          continue;
        }
        const own = mover ?? new LocalMover(member.site);
        mover = own;
        const restic = await own.backUp(key, member.volumes[path] ?? '', part);
        copies.set(key, restic ? { claim: key, strategy: 'Mover', reason: '', restic } : 'it has changed');
        if (restic === undefined) continue;
        newest.set(key, restic);
        fills.set(key, () => own.refresh(restic));
      }
    return copies;
  };
  return { copy, fills, newest };
}

function builtIn(name: string): DatabaseProfile {
  const profile = profilesOf(undefined).find((one) => one.name === name);
  if (profile === undefined) throw new Error(`there is no profile ${name}: run make crds`);
  return profile;
}

/** Runs one script of a built-in profile. `output` is the end of its error output. */
export async function script(
  member: Container,
  name: string,
  which: Script,
  input: Partial<ScriptInput> = {},
) {
  const profile = builtIn(name);
  const mounts = Object.keys(member.volumes);
  const command = commandFor(which, {
    profile,
    mounts,
    paths: mounts,
    mode: 'Test',
    ...(member.spec.shell === 'none' && { hasNoShell: true }),
    ...input,
  });
  if (command === undefined) throw new Error(`the profile ${name} has no script ${which}`);
  const lines: string[] = [];
  const result = await member.exec(
    { container: 'db', command, timeout: scriptTimeout(profile), onLine: (line) => lines.push(line) },
    never,
  );
  return { ok: result.kind === 'exited' && result.code === 0, lines, output: result.output };
}

/** Repeats `afterStart` in each member whose `health` fails, until all pass. */
export async function finishRestore(
  members: readonly Container[],
  name: string,
  input: Partial<ScriptInput> = {},
) {
  const { health, afterStart } = builtIn(name);
  if (health === undefined) return;
  await waitFor({ what: `a healthy ${name}`, seconds: 120, every: 1000 }, async () => {
    const peers = members.filter(({ isRunning }) => isRunning).map((member) => `${member.name} ${member.ip}`);
    const problems: string[] = [];
    for (const member of members) {
      const { ok, output } = await script(member, name, 'health', input);
      if (ok) continue;
      problems.push(`${member.name}: ${output}`);
      if (afterStart !== undefined)
        problems.push((await script(member, name, 'afterStart', { ...input, peers })).output);
    }
    if (problems.length > 0) throw new Error(problems.join('; '));
    return true;
  });
}
