/** Runs the built operator, the same program as in the image, as a child process of a test, demo or benchmark. */
import { type ChildProcess, spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { waitFor } from './wait.ts';

export interface OperatorOptions {
  /** The objective cluster's kubeconfig, which connects through its link. */
  readonly kubeconfig: string;
  readonly namespace: string;
  readonly storeDir: string;
  readonly logFile: string;
  readonly identity: string;
  /** Loopback port of /healthz, /readyz and /metrics. */
  readonly port: number;
  /** Additional command-line flags. */
  readonly flags?: readonly string[];
  readonly isObserver?: boolean;
  /** Skews the operator's wall clock by this amount. */
  readonly clockAheadMillis?: number;
  /** The container's memory limit that the heap is sized for. Default: the chart's. */
  readonly memoryMiB?: number | undefined;
}

const ROOT = join(import.meta.dirname, '..', '..');
const PROGRAM = join(ROOT, 'dist', 'main.js');
/**
 * An operator that cannot renew its lease exits, and nothing restarts it here. A long lease prevents that on a busy
 * machine. It does not delay a restart, because the next process has the same identity.
 */
export const PATIENT_LEASE = ['--lease-duration=90s', '--lease-renew-deadline=60s'];

/**
 * The heap of the chart's container. V8 uses half of the memory limit for the old generation, and the image sets the
 * semi-space. Without these flags, V8 rarely collects garbage on a large machine.
 */
export const heapFlags = (memoryMiB = 512): readonly string[] => [
  `--max-old-space-size=${Math.floor(memoryMiB / 2)}`,
  '--max-semi-space-size=16',
];

/** Returns the command line that starts the built operator. */
export function operatorCommand(options: Omit<OperatorOptions, 'logFile'>): readonly string[] {
  const flags = {
    '--kubeconfig': options.kubeconfig,
    '--namespace': options.namespace,
    '--store-dir': options.storeDir,
    '--listen': `127.0.0.1:${options.port}`,
    '--identity': options.identity,
    // Each test has a namespace of its own. A test of access passes the flag again.
    '--administrators': '*',
  };
  const { isObserver = false, clockAheadMillis = 0 } = options;
  const wrongClock = `--import=data:text/javascript,const { now } = Date; Date.now = () => now() + ${clockAheadMillis}`;
  const node = [
    process.execPath,
    ...heapFlags(options.memoryMiB),
    '--trace-warnings',
    ...(clockAheadMillis === 0 ? [] : [wrongClock]),
  ];
  return [
    ...node,
    PROGRAM,
    ...Object.entries(flags).flat(),
    ...(isObserver ? ['--observer'] : []),
    ...(options.flags ?? []),
  ];
}

export interface Operator {
  readonly pid: number;
  readonly url: string;
  /** Sends SIGKILL, and resolves when the process has exited. */
  kill(): Promise<void>;
  /** Sends SIGTERM, as Kubernetes does, and resolves when the process has exited. */
  stop(): Promise<void>;
  metrics(): Promise<string>;
  /** Resident memory in MiB. */
  memory(): Promise<number>;
}

/** Starts the operator and waits until it is ready. @throws with the tail of its log after `seconds` */
export async function startOperator(options: OperatorOptions, seconds = 120): Promise<Operator> {
  const [program = '', ...args] = [...operatorCommand(options), ...PATIENT_LEASE];
  const log = openSync(options.logFile, 'a');
  // As in the image. The number of threads limits the concurrent operations on a directory store.
  const env = { ...process.env, UV_THREADPOOL_SIZE: '32' };
  const child = spawn(program, args, { stdio: ['ignore', log, log], env });
  const url = `http://127.0.0.1:${options.port}`;
  await waitFor({ what: 'the operator to be ready', seconds, every: 50 }, async () => {
    if (child.exitCode !== null) throw new Error(`the operator exited with code ${child.exitCode}`);
    const response = await fetch(`${url}/readyz`);
    return response.ok ? true : undefined;
  }).catch(async (error: unknown) => {
    child.kill('SIGKILL');
    const tail = (await readFile(options.logFile, 'utf8')).split('\n').slice(-20).join('\n');
    throw new Error(`${String(error)}\n--- ${options.logFile}\n${tail}`, { cause: error });
  });
  return {
    pid: child.pid ?? 0,
    url,
    kill: () => end(child, 'SIGKILL'),
    stop: () => end(child, 'SIGTERM'),
    metrics: async () => (await fetch(`${url}/metrics`)).text(),
    memory: async () => {
      const status = await readFile(`/proc/${child.pid}/status`, 'utf8');
      return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1] ?? Number.NaN) / 1024;
    },
  };
}

function end(child: ChildProcess, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once('exit', () => resolve());
    child.kill(signal);
  });
}
