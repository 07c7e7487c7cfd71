/**
 * Checks that a scenario's store still answers. Otherwise only the next capture would notice its loss, up to an RPO
 * later. Scenarios with the same store share one check, which asks for a key that does not exist.
 */

import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  between,
  type Clock,
  formatDuration,
  minutes,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import { type Observed, observedProblem } from '../../../domain/records/scenario/observed-problems.ts';
import { MANIFESTS } from '../../../replication/points/layout.ts';
import type { Principal } from '../../../system/kube/cluster.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';
import type { Store } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import type { Feature } from '../feature.ts';
import { identityOf } from '../inputs.ts';

export interface StoreCheck {
  readonly at: Tick;
  /** Why the last request failed, if it did. */
  readonly problem: string | undefined;
  /** The number of consecutive requests that have failed. */
  readonly failures: number;
}

const INTERVAL = { answering: minutes(1), failing: seconds(15) };
const TIMEOUT = seconds(20);
/** A single failure may be the restart of a server. */
const CONFIRM_FAILURES = 2;
const EMPTY_PREFIX = `${MANIFESTS}_`;

const isLost = (check: StoreCheck | undefined): boolean => (check?.failures ?? 0) >= CONFIRM_FAILURES;

export interface StoreCheckRequest {
  readonly scenario: Principal;
  readonly spec: DRScenarioSpec;
}

export const storeCheckFeature: Feature<typeof createStoreChecks, StoreCheck> = {
  pool: { name: 'stores', workers: 4 },
  create: createStoreChecks,
  start: (job, { key, inputs, decision: { effectiveSpec: spec } }) =>
    job.start(key, spec === undefined || spec.suspend ? undefined : { scenario: identityOf(inputs), spec }),
  status: (check, { inputs, decision }) => ({
    problems: decision.effectiveSpec?.suspend ? [] : [storeProblem(check, inputs.parsed.status)],
  }),
};

export function createStoreChecks(
  deps: JobQueues & Deps<'store' | 'clock'>,
): BackgroundJobs<StoreCheckRequest, StoreCheck> {
  const { clock } = deps;
  const checks = new WeakMap<Store, StoreCheck>();
  const isDue = (store: Store): boolean => {
    const last = checks.get(store);
    if (last === undefined) return true;
    return between(last.at, clock.tick()) >= INTERVAL[last.failures === 0 ? 'answering' : 'failing'];
  };
  const jobs = createBackgroundJobs<Store, StoreCheck>(deps, {
    isDue,
    slot: ({ location }) => ({ key: location, limit: 1 }),
    isNews: (before, result) => isLost(before) !== isLost(result),
    work: async (store, _, signal) => {
      // Another scenario may have checked it while this one waited for the slot.
      if (isDue(store)) {
        const problem = await problemOf(store, clock, signal);
        const failures = problem === undefined ? 0 : (checks.get(store)?.failures ?? 0) + 1;
        checks.set(store, { at: clock.tick(), problem, failures });
      }
      return checks.get(store);
    },
  });
  return {
    ...jobs,
    start: (key, request) => {
      const store = request && deps.store(request.spec, request.scenario);
      jobs.start(key, store);
      return store && checks.get(store);
    },
  };
}

async function problemOf(store: Store, clock: Clock, signal: AbortSignal): Promise<string | undefined> {
  // Reading is cheaper, but only S3 tells a missing key from a missing bucket and from a lost right to list.
  const ask = (bounded: AbortSignal): Promise<unknown> =>
    store.versions === undefined ? store.list(EMPTY_PREFIX, bounded) : store.get(EMPTY_PREFIX, bounded);
  const outcome = await outcomeOf(withinDeadline(clock, TIMEOUT, signal, ask), signal);
  if (outcome.kind === 'done') return undefined;
  return outcome.from === 'deadline'
    ? `${store.location} did not answer within ${formatDuration(TIMEOUT)}`
    : outcome.error.message;
}

/** @returns undefined if the store answers. A published failure stays until it does, also across a restart. */
export function storeProblem(check: StoreCheck | undefined, before: DRScenarioStatus): Observed | undefined {
  if (check?.failures === 0) return undefined;
  if (!isLost(check)) return observedProblem(before, 'StoreUnreachable');
  const message = `the store cannot be read, so no recovery point can be saved, and a failover needs a complete regional copy (see the RegionalCopyReady condition). Restore access to the store: ${check?.problem}`;
  return { reason: 'StoreUnreachable', message };
}
