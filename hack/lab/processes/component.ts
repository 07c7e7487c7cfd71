/**
 * Runs a lab server as a process that cannot outlive the lab: `tether` kills it when the pipe from this
 * process closes. Its output goes to a log file, and errors include the tail of that log.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { LabComponentError, LabError } from '../errors.ts';

/** A server that was asked to stop gets this long before it is killed. */
const STOP_GRACE_MS = 8_000;
const POLL_MS = 100;
const LOG_TAIL_LINES = 15;
/** Exit codes as a shell gives them. */
const NOT_STARTED = 127;
const KILLED = 137;

export interface ComponentSpec {
  /** For messages, e.g. `eu-west/etcd`. */
  readonly name: string;
  readonly executable: string;
  readonly arguments: readonly string[];
  /** The complete environment. HOME defaults to `directory`; set it to undefined to omit it. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly logPath: string;
  /** Its working directory and HOME. */
  readonly directory: string;
  /** Receives the PID of the program, rather than that of `tether`, followed by a newline. */
  readonly pidFile?: string;
}

export interface Component {
  readonly name: string;
  readonly logPath: string;
  readonly running: boolean;
  /** Resolves to the exit code. As in a shell, that is 128 plus the signal number for a killed process. */
  readonly ended: Promise<number>;
  /** SIGKILL; resolves when the process is gone. */
  kill(): Promise<void>;
  /** Sends SIGTERM, then SIGKILL after a grace period. Resolves when the process has exited. */
  stop(): Promise<void>;
  /**
   * Polls `check` until it returns a value other than undefined. A check that throws is retried.
   * @param deadline milliseconds
   * @throws LabComponentError when the process dies first or the deadline passes
   */
  until<T>(what: string, deadline: number, check: () => Promise<T | undefined>): Promise<T>;
}

/** Starts a lab's servers and can kill all of them, including those that are still starting. */
export interface Launcher {
  /** @throws LabError 'Stopping' once `killAll` was called */
  launch(spec: ComponentSpec): Component;
  /** SIGKILL for everything; resolves when all are gone. Nothing can be launched afterwards. */
  killAll(): Promise<void>;
}

/** @param tether path of the `tether` program */
export function createLauncher(tether: string): Launcher {
  const launched = new Set<Component>();
  let stopping = false;
  return {
    launch: (spec) => {
      if (stopping) throw new LabError('Stopping', `${spec.name} was not started: the lab is being stopped`);
      const component = new ProcessComponent(spec, spawnTethered(tether, spec), (gone) =>
        launched.delete(gone),
      );
      launched.add(component);
      return component;
    },
    killAll: async () => {
      stopping = true;
      await Promise.all([...launched].map((component) => component.kill()));
    },
  };
}

function spawnTethered(tether: string, spec: ComponentSpec): ChildProcess {
  const log = openSync(spec.logPath, 'a');
  // Remove the PID file of an earlier run, which would be mistaken for this one.
  if (spec.pidFile !== undefined) rmSync(spec.pidFile, { force: true });
  const pidFile = spec.pidFile === undefined ? [] : ['--pid-file', spec.pidFile];
  try {
    return spawn(tether, [...pidFile, spec.executable, ...spec.arguments], {
      cwd: spec.directory,
      // Do not inherit the user's environment: KUBECONFIG or a proxy would change the servers' behaviour.
      env: { HOME: spec.directory, ...spec.environment },
      stdio: ['pipe', log, log],
    });
  } finally {
    closeSync(log);
  }
}

class ProcessComponent implements Component {
  readonly name: string;
  readonly logPath: string;
  readonly ended: Promise<number>;
  readonly #child: ChildProcess;
  #ended: string | undefined;

  constructor(spec: ComponentSpec, child: ChildProcess, onGone: (self: Component) => void) {
    this.name = spec.name;
    this.logPath = spec.logPath;
    this.#child = child;
    // The pipe is only ever closed. That fails harmlessly if the child has already exited.
    child.stdin?.on('error', () => undefined);
    this.ended = new Promise((resolve) => {
      const end = (how: string, exitCode: number) => {
        this.#ended ??= how;
        onGone(this);
        resolve(exitCode);
      };
      child.once('error', (error) => end(`could not be started: ${error.message}`, NOT_STARTED));
      // A missing exit code means that tether received SIGKILL, which also kills its command.
      child.once('exit', (code, signal) =>
        end(`ended with ${signal ?? `exit code ${code}`}`, code ?? KILLED),
      );
    });
  }

  get running(): boolean {
    return this.#ended === undefined;
  }

  async kill(): Promise<void> {
    this.#child.stdin?.end();
    await this.ended;
  }

  async stop(): Promise<void> {
    if (!this.running) return;
    this.#child.kill('SIGTERM');
    const giveUp = new AbortController();
    const grace = pause(STOP_GRACE_MS, undefined, { signal: giveUp.signal }).catch(() => undefined);
    await Promise.race([this.ended, grace]);
    giveUp.abort();
    await this.kill();
  }

  async until<T>(what: string, deadline: number, check: () => Promise<T | undefined>): Promise<T> {
    const end = performance.now() + deadline;
    let last: unknown;
    while (performance.now() < end) {
      const answer = await check().catch((error: unknown) => {
        last = error;
        return undefined;
      });
      // Check after the response: if this process has exited, another one may have responded.
      if (this.#ended !== undefined) throw this.#failure('ComponentDied', this.#ended);
      if (answer !== undefined) return answer;
      await pause(POLL_MS);
    }
    const reason = last instanceof Error ? ` (${last.message})` : '';
    throw this.#failure('ComponentNotReady', `was not ${what} after ${deadline / 1000} s${reason}`);
  }

  #failure(code: 'ComponentDied' | 'ComponentNotReady', what: string): LabComponentError {
    return new LabComponentError(code, what, this, logTail(this.logPath));
  }
}

/** Returns the last lines of a log, or a placeholder if it cannot be read. */
export function logTail(path: string): string {
  try {
    return readFileSync(path, 'utf8').trimEnd().split('\n').slice(-LOG_TAIL_LINES).join('\n');
  } catch (error) {
    return error instanceof Error ? `(no log: ${error.message})` : '(no log)';
  }
}
