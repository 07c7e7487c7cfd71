/**
 * Manages a lab that outlives the command that started it. The lab runs in its own process, and any other
 * process can find it by its directory and stop it.
 */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { attachTo } from './control-client.ts';
import { labsDirectory, ownerOf, removeWhenEmpty, sweep } from './directories.ts';
import { LabError } from './errors.ts';
import { factsPath } from './facts.ts';
import { DEFAULT_LAB } from './lab.ts';
import { isAlive } from './processes/process-identity.ts';
import type { Lab } from './types.ts';

const POLL_MS = 150;
/** If the owner has not stopped after this long, it is killed, and its servers exit with it. */
const STOP_GRACE_MS = 20_000;
const GONE_DEADLINE_MS = 10_000;

export interface DetachedOptions {
  readonly environment: NodeJS.ProcessEnv;
  readonly progress: (line: string) => void;
  /** Default: `default`. */
  readonly name?: string;
}

/**
 * Returns the running lab with this name, starting it if necessary. Idempotent.
 * @throws LabError 'SupervisorFailed' with the lab's output if it fails to start
 */
export async function upLab(options: DetachedOptions): Promise<Lab> {
  const paths = labPaths(options);
  mkdirSync(paths.labs, { recursive: true, mode: 0o700 });
  for (const name of sweep(paths.labs)) options.progress(`removed the files of a killed lab: ${name}`);
  const starting = isOwned(paths.directory) ? existing(paths) : spawnSupervisor(paths, options.environment);
  let shown = 0;
  for (;;) {
    const running = starting.running();
    const lines = readLog(paths.log);
    for (const line of lines.slice(shown)) options.progress(line);
    shown = lines.length;
    if (existsSync(factsPath(paths.directory))) return attachTo(paths.directory);
    if (!running) {
      const reason =
        lines.length === 0 ? 'it was stopped while it was starting' : lines.slice(-20).join('\n');
      throw new LabError('SupervisorFailed', `the lab did not start:\n${reason}`);
    }
    await pause(POLL_MS);
  }
}

/**
 * Stops the lab with this name and removes its files, even if it was killed. Idempotent.
 * @returns false when none was running
 */
export async function downLab(options: Pick<DetachedOptions, 'environment' | 'name'>): Promise<boolean> {
  const paths = labPaths(options);
  const owner = ownerOf(paths.directory);
  const running = owner !== undefined && isAlive(owner);
  if (owner !== undefined && running) {
    process.kill(owner.pid, 'SIGTERM');
    const ended = () => !existsSync(paths.directory) || !isAlive(owner);
    if (!(await within(STOP_GRACE_MS, ended))) process.kill(owner.pid, 'SIGKILL');
    await within(GONE_DEADLINE_MS, () => !isAlive(owner));
  }
  sweep(paths.labs);
  rmSync(paths.log, { force: true });
  if (existsSync(paths.directory)) {
    throw new LabError(
      'SupervisorFailed',
      `${paths.directory} could not be removed; its owner is still running`,
    );
  }
  removeWhenEmpty(paths.labs);
  return running;
}

interface LabPaths {
  readonly name: string;
  readonly labs: string;
  readonly directory: string;
  readonly log: string;
}

function labPaths(options: Pick<DetachedOptions, 'environment' | 'name'>): LabPaths {
  const name = options.name ?? DEFAULT_LAB;
  const labs = labsDirectory(options.environment);
  return { name, labs, directory: join(labs, name), log: join(labs, `${name}.log`) };
}

function isOwned(directory: string): boolean {
  const owner = ownerOf(directory);
  return owner !== undefined && isAlive(owner);
}

function existing(paths: LabPaths): { running(): boolean } {
  return { running: () => isOwned(paths.directory) };
}

function spawnSupervisor(paths: LabPaths, environment: NodeJS.ProcessEnv): { running(): boolean } {
  const log = openSync(paths.log, 'w', 0o600);
  const supervisor = fileURLToPath(new URL('./supervisor.ts', import.meta.url));
  const child = spawn(process.execPath, [supervisor, paths.name, paths.log], {
    detached: true,
    env: environment,
    cwd: paths.labs,
    stdio: ['ignore', log, log],
  });
  closeSync(log);
  let running = true;
  child.once('error', () => (running = false));
  child.once('exit', () => (running = false));
  // Let the starting command exit while the supervisor keeps running.
  child.unref();
  return { running: () => running };
}

function readLog(path: string): string[] {
  if (!existsSync(path)) return [];
  return readFileSync(path, 'utf8').split('\n').slice(0, -1);
}

async function within(milliseconds: number, condition: () => boolean): Promise<boolean> {
  const end = performance.now() + milliseconds;
  while (!condition()) {
    if (performance.now() > end) return false;
    await pause(POLL_MS);
  }
  return true;
}
