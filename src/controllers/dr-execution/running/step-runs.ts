/**
 * The runs of an execution's steps. A run outlives the pass that started it, so a slow step does not delay the
 * others. A later pass collects its observation. Each step has at most one run that has not been collected.
 */
import { type Observation, withLastError } from '../../../domain/records/journal/reducer.ts';
import { linkAbort, orAborted } from '../../../system/runtime/deadline.ts';

export type StepRuns = ReturnType<typeof createStepRuns>;

interface Run {
  readonly ended: Promise<void>;
  readonly stop: AbortController;
}

export function createStepRuns() {
  const runs = new Map<string, Run>();
  let observations = new Map<string, Observation>();
  const latest = new Map<string, Observation>();
  return {
    /**
     * @param work rejects only if its signal is aborted
     * @param lifetime aborts the run
     * @returns a promise that resolves when the run has ended
     */
    start(id: string, work: (signal: AbortSignal) => Promise<Observation>, lifetime: AbortSignal) {
      const stop = new AbortController();
      const unfollow = linkAbort(lifetime, stop);
      const ended = work(stop.signal)
        .then((observed) => {
          const observation = withLastError(observed, latest.get(id));
          latest.set(id, observation);
          observations.set(id, observation);
        })
        .catch((error: unknown) => {
          if (!stop.signal.aborted) throw error;
        })
        .finally(() => {
          unfollow();
          runs.delete(id);
        });
      runs.set(id, { ended, stop });
      return ended;
    },
    /** Whether the step is running, or has an observation that has not been collected. */
    has: (id: string): boolean => runs.has(id) || observations.has(id),
    /** The number of runs that have not ended. */
    active: (): number => runs.size,
    /** Waits for the runs of these steps to end. @throws the signal's reason */
    async settle(steps: readonly { readonly id: string }[], signal: AbortSignal): Promise<void> {
      await orAborted(Promise.all(steps.flatMap(({ id }) => runs.get(id)?.ended ?? [])), signal);
    },
    /** Returns the observations of the runs that have ended, once. */
    collect(): ReadonlyMap<string, Observation> {
      const collected = observations;
      observations = new Map();
      return collected;
    },
    /** Makes collected observations available again, because their journal was not published. */
    putBack(collected: ReadonlyMap<string, Observation>): void {
      observations = new Map([...collected, ...observations]);
    },
    /** Aborts all runs and discards their observations. Resolves when they have ended. */
    async abort(): Promise<void> {
      const aborted = [...runs.values()];
      for (const { stop } of aborted) stop.abort(new Error('the execution has ended'));
      await Promise.all(aborted.map(({ ended }) => ended));
      observations.clear();
    },
  };
}
