/**
 * Runs the hooks of executions in the background. A command may run for as long as its own timeout allows, without
 * blocking other steps or counting against the deadline of a pass.
 */
import type { HookSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import {
  between,
  type Clock,
  type Millis,
  millis,
  minutes,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import {
  type HookOutcome,
  type HookProgress,
  noProgress,
  runHooks,
} from '../../../replication/hooks/run-hooks.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../../../system/kube/controller/work-queue.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';

export interface HookRequest {
  /** The hooks, with namespaces mapped to the target region. */
  readonly hooks: readonly HookSpec[];
  readonly target: Cluster;
}

export interface HookState {
  /** The results, or undefined while the hooks are running. */
  readonly outcomes: readonly HookOutcome[] | undefined;
  /** When the hooks last made progress. This is the current time while they run, as each has its own timeout. */
  readonly since: Tick;
}

export type HookRuns = ReturnType<typeof createHookRuns>;

export interface HookRunsDeps {
  readonly hooks: Pick<WorkQueue, 'add'>;
  /** An execution is added to this queue when its hooks finish. */
  readonly executions: Pick<WorkQueue, 'add'>;
  readonly clock: Pick<Clock, 'tick'>;
}

/** For the post-restore hooks of one step. Each hook also has its own timeout, which the user sets. */
export const HOOKS_DEADLINE = minutes(6 * 60);

/** The delay between attempts doubles, to pick up a late Pod quickly without hammering a lost node. */
const INITIAL_BACKOFF = millis(500);
const MAX_BACKOFF = seconds(10);
/** A failing attempt ends sooner than this. Until then, the previous attempt's results are reported. */
const FAST_FAILURE_WINDOW = seconds(5);

/** The attempts for one step. */
interface Attempts {
  readonly progress: HookProgress;
  /** When the current attempt started. */
  begunAt?: Tick | undefined;
  /** When the last attempt ended. */
  endedAt: Tick;
  /** When the last attempt that made progress ended. */
  since: Tick;
  /** The delay before the next attempt. Undefined before the first. */
  pause?: Millis;
}

interface HookJob extends HookRequest {
  readonly tries: Attempts;
}

export function createHookRuns({ hooks, executions, clock }: HookRunsDeps) {
  const steps = new Map<string, Map<string, Attempts>>();
  const queues: JobQueues = { queue: hooks, callers: { add: (name) => executions.add(executionOf(name)) } };
  const jobs = createBackgroundJobs<HookJob, readonly HookOutcome[]>(queues, {
    work: async (job, outcomes, signal) => {
      const { endedAt, pause = INITIAL_BACKOFF } = job.tries;
      const mayRetry = outcomes?.some((outcome) => outcome.kind === 'failed' && outcome.again) === true;
      const isDue = outcomes === undefined || (mayRetry && between(endedAt, clock.tick()) >= pause);
      return isDue ? tryOnce(job, clock, signal) : outcomes;
    },
  });
  return {
    /**
     * Starts the hooks of a step if they have not run yet, and returns their state. Transient failures are retried
     * with backoff. A hook is never run again in a Pod where it succeeded.
     */
    stateOf(execution: Key, step: string, request: HookRequest): HookState {
      const now = clock.tick();
      const tries = steps
        .getOrInsert(keyText(execution), new Map())
        .getOrInsert(step, { progress: noProgress(), endedAt: now, since: now });
      const outcomes = jobs.start(stepKey(execution, step), { ...request, tries });
      const { begunAt } = tries;
      if (begunAt === undefined && outcomes !== undefined) return { outcomes, since: tries.since };
      const isLongRunning = begunAt !== undefined && between(begunAt, now) > FAST_FAILURE_WINDOW;
      return { outcomes: isLongRunning ? undefined : outcomes, since: now };
    },
    /** Cancels the running hooks of an ended execution and discards their state. */
    forget(execution: Key): void {
      const name = keyText(execution);
      for (const step of steps.get(name)?.keys() ?? []) jobs.cancel(stepKey(execution, step));
      steps.delete(name);
    },
    /** The queue's reconcile function, which runs the hooks of one step. */
    reconcile: jobs.reconcile,
  };
}

async function tryOnce(
  { hooks, target, tries }: HookJob,
  clock: Pick<Clock, 'tick'>,
  signal: AbortSignal,
): Promise<readonly HookOutcome[]> {
  const { progress } = tries;
  const ended = (): number => progress.hooks.size + progress.pods.size;
  const before = ended();
  const isFirst = tries.pause === undefined;
  tries.begunAt = clock.tick();
  try {
    return await runHooks('AfterRestore', hooks, target, signal, { progress });
  } finally {
    const now = clock.tick();
    tries.begunAt = undefined;
    tries.endedAt = now;
    if (isFirst || ended() > before) tries.since = now;
    tries.pause =
      tries.pause === undefined ? INITIAL_BACKOFF : millis(Math.min(tries.pause * 2, MAX_BACKOFF));
  }
}

const stepKey = ({ name, ...where }: Key, step: string): Key => ({ ...where, name: `${name}/${step}` });

/** Execution names cannot contain a slash. */
const executionOf = (text: string): string => text.split('/').slice(0, 2).join('/');
