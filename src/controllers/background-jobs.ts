/**
 * Runs work that takes longer than a reconcile. The caller starts a job for a key, gets the latest result, and never
 * waits for a cluster. Only the caller writes the request and only the job writes the result, so neither overwrites
 * the other.
 */
import { between, type Clock, type Millis, millis, seconds, type Tick } from '../domain/base/time.ts';
import {
  after,
  done,
  type Key,
  keyText,
  type Next,
  type Reconcile,
} from '../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../system/kube/controller/work-queue.ts';
import { linkAbort } from '../system/runtime/deadline.ts';
import { createSlots, type SlotRequest, type Slots } from '../system/runtime/slots.ts';

export interface WorkerPool {
  /** Names the queue in logs and metrics. */
  readonly name: string;
  /** Paces the starts. A run that waits frees its worker, so only a job's `slot` limits how many run at once. */
  readonly workers: number;
  /** The time limit for one run. Default: `RUN_DEADLINE`. */
  readonly deadline?: Millis;
  /** While this is true for a key, its time limit starts again. */
  readonly isProgressing?: (key: Key) => boolean;
}

/** Creates the queue of a pool, builds the job on it, and registers the job's `reconcile` with the pool's workers. */
export type DeclareJob = <Declared extends { readonly reconcile: Reconcile }>(
  pool: WorkerPool,
  create: (queue: WorkQueue) => Declared,
) => Declared;

export interface BackgroundJobs<Request, Result> {
  /**
   * Starts the job for a key, or replaces its request.
   * @param request undefined aborts the current run and keeps the last result
   * @returns the latest result
   */
  start(key: Key, request: Request | undefined): Result | undefined;
  /** The latest result, without starting anything. */
  resultOf(key: Key): Result | undefined;
  /** Aborts the current run and discards the result. */
  cancel(key: Key): void;
  /** Processes the request for one key. Called by the queue's workers. */
  readonly reconcile: Reconcile;
}

export interface JobQueues {
  readonly queue: Pick<WorkQueue, 'add'>;
  /** Receives a key when its result changes. */
  readonly callers: Pick<WorkQueue, 'add'>;
}

export interface JobDefinition<Request, Result> {
  /** Performs one run. Returns `result` itself if nothing has changed. */
  readonly work: (
    request: Request,
    result: Result | undefined,
    signal: AbortSignal,
  ) => Promise<Result | undefined>;
  /** Skips `work` while the input is unchanged and the last run ended less than `refreshAfter` ago. */
  readonly cache?: {
    readonly clock: Pick<Clock, 'tick'>;
    readonly inputKey: (request: Request) => string;
    /** @param keys how many keys have a job */
    readonly refreshAfter: (result: Result, keys: number) => Millis;
    /** `start` returns a result only if it is for the input of that request. */
    readonly hidesOutdated?: true;
  };
  /** For a rule that `cache` cannot express. Work that is not due takes no worker and no slot. Default: always. */
  readonly isDue?: (request: Request, result: Result | undefined, keys: number) => boolean;
  /** For work that a restart would repeat for all keys at once, while captures need the capacity. */
  readonly staggered?: {
    readonly clock: Pick<Clock, 'tick'>;
    readonly canWait: (request: Request) => boolean;
  };
  /** Limits the runs that share a key. Default: no limit. */
  readonly slot?: (request: Request, result: Result | undefined) => SlotRequest;
  /** Whether the caller must be told of a new result. Default: always. */
  readonly isNews?: (before: Result | undefined, result: Result | undefined) => boolean;
  /** Schedules the next run. Default: none until the job is started again. `isUntold`: the result is new, but no news. */
  readonly next?: (result: Result | undefined, keys: number, isUntold?: boolean) => Next;
  /** Combines a new request with the previous one. Default: the new request. */
  readonly merged?: (request: Request, before: Request | undefined) => Request;
}

/** The first keys start at once, and the others one a second from the second to the eighth minute. */
const staggerDelay = (position: number): Millis => seconds(position < 20 ? 0 : 120 + (position % 360));

interface Job<Request, Result> {
  /** How many jobs there were when this one was added. */
  readonly position: number;
  request: Request | undefined;
  result: Result | undefined;
  /** The last completed run. Only recorded for jobs with a `cache`. */
  lastRun?: { readonly inputKey: string; readonly endedAt: Tick };
  /** Aborts the current run, if there is one. */
  stop?: AbortController | undefined;
}

export function createBackgroundJobs<Request, Result>(
  { queue, callers }: JobQueues,
  definition: JobDefinition<Request, Result>,
): BackgroundJobs<Request, Result> {
  const { cache, staggered, merged = (request: Request) => request } = definition;
  const jobs = new Map<string, Job<Request, Result>>();
  const pool = { ...definition, callers, slots: createSlots(), jobs };
  let firstStart: Tick | undefined;
  const delayOf = ({ position, result }: Job<Request, Result>, request: Request): number =>
    firstStart !== undefined && result === undefined && staggered?.canWait(request) === true
      ? staggerDelay(position) - between(firstStart, staggered.clock.tick())
      : 0;
  return {
    start(key, request) {
      firstStart ??= staggered?.clock.tick();
      const name = keyText(key);
      const job = jobs.getOrInsertComputed(name, () => ({
        position: jobs.size,
        request: undefined,
        result: undefined,
      }));
      const isScheduled = job.request !== undefined && job.stop === undefined;
      job.request = request === undefined ? undefined : merged(request, job.request);
      if (job.request === undefined) abortRun(job);
      else if (!isScheduled || !isFresh(job, job.request, pool)) queue.add(name);
      if (cache?.hidesOutdated !== true) return job.result;
      return request && job.lastRun?.inputKey === cache.inputKey(request) ? job.result : undefined;
    },
    resultOf: (key) => jobs.get(keyText(key))?.result,
    cancel(key) {
      const job = jobs.get(keyText(key));
      jobs.delete(keyText(key));
      if (job !== undefined) abortRun(job);
    },
    async reconcile(key, signal) {
      const job = jobs.get(keyText(key));
      if (job?.request === undefined) return done;
      const delay = delayOf(job, job.request);
      return delay > 0 ? after(millis(delay)) : runJob(key, job, job.request, pool, signal);
    },
  };
}

interface Pool<Request, Result> extends JobDefinition<Request, Result>, Pick<JobQueues, 'callers'> {
  readonly slots: Slots;
  readonly jobs: { readonly size: number };
}

const isFresh = <Request, Result>(
  { result, lastRun }: Job<Request, Result>,
  request: Request,
  { cache, isDue, jobs }: Pool<Request, Result>,
): boolean =>
  isDue?.(request, result, jobs.size) === false ||
  (cache !== undefined &&
    result !== undefined &&
    lastRun?.inputKey === cache.inputKey(request) &&
    between(lastRun.endedAt, cache.clock.tick()) < cache.refreshAfter(result, jobs.size));

async function runJob<Request, Result>(
  key: Key,
  job: Job<Request, Result>,
  request: Request,
  pool: Pool<Request, Result>,
  signal: AbortSignal,
): Promise<Next> {
  const { work, cache, callers, slot, slots, jobs, isNews = () => true, next = () => done } = pool;
  const { result } = job;
  if (isFresh(job, request, pool)) return next(result, jobs.size);
  const stop = new AbortController();
  const unfollow = linkAbort(signal, stop);
  job.stop = stop;
  const run = async (): Promise<void> => {
    // The request may have been replaced while it waited for its slot.
    const latest = job.request ?? request;
    job.result = await work(latest, result, stop.signal);
    if (cache !== undefined) job.lastRun = { inputKey: cache.inputKey(latest), endedAt: cache.clock.tick() };
  };
  try {
    await (slot === undefined ? run() : slots.run(slot(request, result), stop.signal, run));
  } catch (error) {
    signal.throwIfAborted();
    if (!stop.signal.aborted) throw error;
    return done;
  } finally {
    unfollow();
    job.stop = undefined;
  }
  const isTold = job.result !== result && isNews(result, job.result);
  if (isTold) callers.add(keyText(key));
  return next(job.result, jobs.size, job.result !== result && !isTold);
}

function abortRun(job: Job<unknown, unknown>): void {
  job.stop?.abort(new Error('the job was cancelled'));
}
