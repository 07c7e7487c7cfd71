/** Runs the mover as a local process, with real restic and a repository in a directory. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type MoverResult, moverResult, PATHS, TOKEN_FILE } from '../../src/domain/data/mover/task.ts';
import { addOnPrograms } from './add-on.ts';

const MOVER = join(import.meta.dirname, '..', '..', 'dist', 'mover', 'main.js');
export const PASSWORD = 'right';

export interface MoverPlace {
  /** A PATH with restic; see `pathWithRestic`. */
  readonly path: string;
  /** Each run gets its own subdirectory here. */
  readonly home: string;
  readonly repository: string;
  /** @default the bundle in dist */
  readonly entryPoint?: string;
}

export interface MoverOptions {
  readonly volume?: string;
  readonly seed?: string;
  /** Files that stand for block devices. */
  readonly device?: string;
  readonly seedDevice?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Overrides fields of the task. */
  readonly task?: object;
  /** Shell commands to run first, in new mount and UTS namespaces that the mover then runs in. */
  readonly confined?: string;
  /** A command that runs the mover, such as `setpriv` with its options. */
  readonly wrapper?: readonly string[];
}

export interface MoverProcess {
  /** Also the ID of its session, which restic is in. */
  readonly pid: number | undefined;
  /** Signals restic too. */
  kill(signal: NodeJS.Signals): Promise<unknown>;
  result(): Promise<MoverResult>;
  /** Undefined if it was killed. */
  outcome(): Promise<MoverResult | undefined>;
}

export const pathWithRestic = async (progress?: (line: string) => void): Promise<string> =>
  `${dirname((await addOnPrograms(['restic'], progress))('restic'))}:/usr/bin:/bin`;

export function startMover(place: MoverPlace, operation: object, options: MoverOptions = {}): MoverProcess {
  const { task, confined, wrapper = [] } = options;
  const cwd = mkdtempSync(join(place.home, 'pod'));
  for (const name of ['task', 'scratch', 'tracking']) mkdirSync(join(cwd, name));
  writeFileSync(join(cwd, PATHS.tracking, TOKEN_FILE), 'token');
  for (const name of ['volume', 'seed', 'device', 'seedDevice'] as const)
    if (options[name] !== undefined) symlinkSync(options[name], join(cwd, PATHS[name]));
  const connection = { url: place.repository, password: PASSWORD };
  writeFileSync(
    join(cwd, 'task/task.json'),
    JSON.stringify({ version: 2, connection, operation, stallMillis: 60_000, ...task }),
  );
  const prefix =
    confined === undefined ? wrapper : ['unshare', '-rmu', 'sh', '-c', `${confined} && exec "$0" "$1"`];
  const [program, ...args] = [...prefix, process.execPath, place.entryPoint ?? MOVER];
  const child = spawn(program, args, {
    cwd,
    env: { ...options.environment, PATH: place.path },
    stdio: 'ignore',
    detached: true,
  });
  const ended = once(child, 'close');
  const result = async (): Promise<MoverResult> => {
    await ended;
    return moverResult.parse(JSON.parse(readFileSync(join(cwd, 'result'), 'utf8')));
  };
  return {
    pid: child.pid,
    kill: (signal) => {
      if ((child.exitCode ?? child.signalCode) === null) process.kill(-Number(child.pid), signal);
      return ended;
    },
    result,
    outcome: () => ended.then(() => (child.signalCode === null ? result() : undefined)),
  };
}
