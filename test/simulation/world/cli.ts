/** Runs the real CLI as a process of its own, on the user's laptop. */
import { text } from 'node:stream/consumers';
import { cliClients } from '../../../src/cli/connection/objective.ts';
import { runProgram } from '../../../src/cli/program.ts';
import { processClock } from '../kernel/clock.ts';
import { newProcess } from '../kernel/scheduler.ts';
import { modelledOutside } from './outside.ts';
import type { World } from './world.ts';

export interface CommandResult {
  readonly isOk: boolean;
  readonly stdout: string;
  /** Includes stderr. */
  readonly output: string;
}

const USAGE_ERROR = 2;
/** The user then closes the terminal. */
const PATIENCE_MILLIS = 600_000;
const ENVIRONMENT = {
  KUBECONFIG: 'objective:west:north',
  AWS_ACCESS_KEY_ID: 'user',
  AWS_SECRET_ACCESS_KEY: 'secret',
};

/** @param command the arguments of `kubectl dr`, separated by spaces. @throws for a usage error */
export async function dr(
  world: World,
  command: string,
  { isQuiet = false, skewMillis = 0 } = {},
): Promise<CommandResult> {
  const { scheduler, timeline, laptop } = world;
  const process = newProcess('cli');
  const client = {
    process,
    clock: processClock(scheduler, process, () => skewMillis),
    dice: world.dice.fork(`cli ${scheduler.now}`),
  };
  const ambient = {
    outside: modelledOutside(world, client),
    clock: client.clock,
    random: client.dice.next,
    environment: ENVIRONMENT,
  };
  const { connect, openTransport } = cliClients(ambient);
  const noConsole = (): never => world.notModelled('the web console');
  const printed = { stdout: '', output: '' };
  const isQuery = isQuiet || command.endsWith('-o json');
  timeline.note(isQuery ? 'writes' : 'steps', `$ kubectl dr ${command}`);
  const running = runProgram(command.trim().split(/ +/), {
    ...ambient,
    name: 'kubectl dr',
    stdout: (part) => {
      printed.stdout += part;
      printed.output += part;
    },
    stderr: (part) => {
      printed.output += part;
    },
    isTerminal: false,
    columns: () => undefined,
    rows: () => undefined,
    ask: undefined,
    read: async (path) => laptop.get(path),
    helm: () => Promise.reject(new Error('Helm needs a real API server')),
    createPrivateFile: async (path, content) => {
      if (laptop.has(path)) return `${path} exists`;
      laptop.set(path, typeof content === 'string' ? content : await text(content));
      return undefined;
    },
    connect,
    console: {
      openTransport,
      serve: noConsole,
      readPage: noConsole,
      randomBytes: noConsole,
      openBrowser: noConsole,
    },
    signal: new AbortController().signal,
  });
  const code = await Promise.race([running, scheduler.pause(PATIENCE_MILLIS)]);
  process.isKilled = true;
  if (code === USAGE_ERROR) throw new Error(`kubectl dr ${command}: ${printed.output}`);
  timeline.note(isQuery ? 'writes' : 'status', `  ${printed.output}`);
  return { isOk: code === 0, ...printed };
}

/** @returns the command's JSON output, or undefined if it failed */
export async function query(world: World, command: string): Promise<unknown> {
  const { isOk, stdout } = await dr(world, `${command} -o json`);
  return isOk ? JSON.parse(stdout) : undefined;
}

/** A row of `kubectl dr status`. */
export interface StatusRow {
  readonly namespace: string;
  readonly name: string;
  readonly region: string;
  readonly urgency: string;
  readonly state: string;
  readonly why?: string;
  readonly next?: string;
  readonly remedy?: string;
  readonly execution?: string;
  readonly lossMillis?: number;
}

export const readStatus = async (world: World): Promise<readonly StatusRow[]> =>
  ((await query(world, 'status -A')) as { scenarios: StatusRow[] } | undefined)?.scenarios ?? [];
