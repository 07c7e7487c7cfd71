/** Polls a lost region until it is reachable again, once for all the scenarios (maybe hundreds) that must fence it. */
import { type Clock, millis, seconds } from '../../../domain/base/time.ts';
import type { Clusters } from '../../../system/kube/cluster.ts';
import { after, done, type Key, type Next } from '../../../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../../../system/kube/controller/work-queue.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';

/** A recovered region can serve traffic for this long before it is noticed. */
const POLL_INTERVAL = millis(500);
const PROBE_TIMEOUT = seconds(2);

export interface ReachabilityPollerDeps {
  readonly clusters: Pick<Clusters, 'region'>;
  readonly clock: Clock;
  /** The queue of `reconcile`. Its keys are region names. */
  readonly queue: Pick<WorkQueue, 'addAfter'>;
  /** Receives each scenario whose region is reachable again. */
  readonly callers: Pick<WorkQueue, 'add'>;
}

export type ReachabilityPoller = ReturnType<typeof createReachabilityPoller>;

/** Scenarios are identified by `namespace/name`. */
export function createReachabilityPoller(deps: ReachabilityPollerDeps) {
  const awaited = new Map<string, string>();
  const returns = new Map<string, AbortController>();
  const waitingFor = (name: string) =>
    [...awaited.keys()].filter((scenario) => awaited.get(scenario) === name);
  return {
    /** @param region undefined stops waiting */
    waitFor(scenario: string, region: string | undefined): void {
      awaited.delete(scenario);
      if (region === undefined) return;
      awaited.set(scenario, region);
      if (!returns.has(region)) returns.set(region, new AbortController());
      deps.queue.addAfter(region, POLL_INTERVAL);
    },
    isWaiting: (scenario: string): boolean => awaited.has(scenario),
    /** Aborts when the region that the scenario waits for is reachable. Undefined if it waits for none. */
    returnSignal: (scenario: string) => returns.get(awaited.get(scenario) ?? '')?.signal,
    async reconcile({ name }: Key, signal: AbortSignal): Promise<Next> {
      if (waitingFor(name).length === 0) return done;
      if (await isUnreachable(name, deps, signal)) return after(POLL_INTERVAL);
      returns.get(name)?.abort(new Error(`${name} is reachable again`));
      returns.delete(name);
      for (const scenario of waitingFor(name)) {
        awaited.delete(scenario);
        deps.callers.add(scenario);
      }
      return done;
    },
  };
}

async function isUnreachable(
  region: string,
  { clusters, clock }: ReachabilityPollerDeps,
  signal: AbortSignal,
): Promise<boolean> {
  const access = clusters.region(region);
  if (access.kind === 'unavailable') return true;
  const ping = (bounded: AbortSignal) => access.cluster.raw('/version', bounded, { attempts: 1 });
  const outcome = await outcomeOf(withinDeadline(clock, PROBE_TIMEOUT, signal, ping), signal);
  return outcome.kind !== 'done' && (outcome.from === 'deadline' || outcome.error.code === 'Unreachable');
}
