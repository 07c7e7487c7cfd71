/** Runs jobs in worker processes. */
import { type ChildProcess, fork } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSlots } from '../../../src/system/runtime/slots.ts';
import { bundleWorker } from './bundle.ts';
import type { Job, Result, Run } from './job.ts';

/** A worker is replaced beyond this. A new one is slow until its code is optimised. */
const MEMORY_LIMIT_BYTES = 1.5 * 2 ** 30;
/** In real time. Only a loop that never lets virtual time pass takes this long. */
const JOB_TIMEOUT_MILLIS = 600_000;
/** Fewer garbage collections, and none on the core of another worker. */
const NODE_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=512',
  '--single-threaded-gc',
];
/** The cache saves each worker from stripping the types of the whole product again. */
const ENVIRONMENT = {
  TZ: 'UTC',
  NODE_COMPILE_CACHE: join(import.meta.dirname, '../../../node_modules/.cache/compiled'),
};

interface Reply {
  readonly result: Result;
  readonly memoryBytes: number;
}

function ask(worker: ChildProcess, job: Job): Promise<Reply> {
  const timer = setTimeout(() => worker.kill('SIGKILL'), JOB_TIMEOUT_MILLIS);
  return new Promise<Reply>((resolve, reject) => {
    const onExit = (): void => reject(new Error(`a worker crashed or hung in ${JSON.stringify(job.input)}`));
    worker.once('exit', onExit).once('message', (reply: Reply) => {
      worker.off('exit', onExit);
      resolve(reply);
    });
    worker.send(job);
  }).finally(() => clearTimeout(timer));
}

export interface PoolOptions {
  readonly workers: number;
  /** The name of a safeguard to disable. */
  readonly without?: string | undefined;
}

export async function withPool<T>(
  { workers, without }: PoolOptions,
  use: (run: Run) => Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'antipode-simulation-'));
  const program = join(directory, 'worker.mjs');
  const [slots, closed] = [createSlots(), new AbortController()];
  const [all, idle] = [new Set<ChildProcess>(), new Array<ChildProcess>()];
  const run: Run = (job) =>
    slots.run({ key: 'workers', limit: workers }, AbortSignal.any([closed.signal]), async () => {
      const worker = idle.shift() ?? fork(program, { execArgv: NODE_FLAGS, env: ENVIRONMENT });
      all.add(worker);
      const { result, memoryBytes } = await ask(worker, job);
      if (memoryBytes < MEMORY_LIMIT_BYTES) idle.push(worker);
      else worker.kill();
      return result;
    });
  try {
    await bundleWorker(program, without);
    return await use(run);
  } finally {
    closed.abort();
    for (const worker of all) worker.kill();
    await rm(directory, { recursive: true });
  }
}
