/** Waits for a lost region to answer again, once for all scenarios that have to close it, which may be hundreds. */
import { type Clock, millis, seconds } from '../../../domain/time.ts';
import type { Clusters } from '../../../kube/cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../../kube/deadline.ts';
import { KubeError } from '../../../kube/errors.ts';
import { after, done, type Reconcile } from '../../../kube/reconciler.ts';
import type { WorkQueue } from '../../../kube/work-queue.ts';

/** A region that comes back serves for this long before it is noticed. */
const EVERY = millis(500);
const PATIENCE = seconds(2);

export interface LookoutDeps {
  readonly clusters: Pick<Clusters, 'region'>;
  readonly clock: Clock;
  /** That of `reconcile`, by names of regions. */
  readonly queue: Pick<WorkQueue, 'addAfter'>;
  /** Told of each scenario whose region has answered. */
  readonly callers: Pick<WorkQueue, 'add'>;
}

/** Scenarios are `namespace/name`. */
export interface Lookout {
  /** @param region undefined: it waits for none any more */
  waitFor(scenario: string, region: string | undefined): void;
  isWaiting(scenario: string): boolean;
  readonly reconcile: Reconcile;
}

export function createLookout(deps: LookoutDeps): Lookout {
  const awaited = new Map<string, string>();
  const waitingFor = (name: string) => [...awaited.keys()].filter((one) => awaited.get(one) === name);
  return {
    waitFor(scenario, region) {
      awaited.delete(scenario);
      if (region === undefined) return;
      awaited.set(scenario, region);
      deps.queue.addAfter(region, EVERY);
    },
    isWaiting: (scenario) => awaited.has(scenario),
    async reconcile({ name }, signal) {
      if (waitingFor(name).length === 0) return done;
      if (await isSilent(name, deps, signal)) return after(EVERY);
      for (const scenario of waitingFor(name)) {
        awaited.delete(scenario);
        deps.callers.add(scenario);
      }
      return done;
    },
  };
}

async function isSilent(
  region: string,
  { clusters, clock }: LookoutDeps,
  signal: AbortSignal,
): Promise<boolean> {
  const access = clusters.region(region);
  if (access.kind === 'unavailable') return true;
  try {
    await withinDeadline(clock, PATIENCE, signal, (bounded) =>
      access.cluster.raw('/version', bounded, { attempts: 1 }),
    );
    return false;
  } catch (error) {
    if (error instanceof KubeError) return error.code === 'Unreachable';
    if (error instanceof DeadlineExceededError) return true;
    throw error;
  }
}
