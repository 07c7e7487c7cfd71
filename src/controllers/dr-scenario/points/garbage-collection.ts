/**
 * Deletes the leftovers of removed recovery points from both regions. Runs in the background, so that an unreachable
 * region does not delay the next capture. Anything that cannot be deleted now is found again by its labels.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between, minutes, type Tick } from '../../../domain/base/time.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';

export interface GarbageRequest {
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  /** Identifies the newest point. When it changes, older points may have been pruned. */
  readonly point: string;
  /** The names of all available and missing points. */
  readonly listed: ReadonlySet<string>;
}

/** The last run that cleaned up both regions. */
export interface LastCleanup {
  readonly point: string;
  readonly at: Tick;
}

type GarbageDeps = Pick<JobQueues, 'queue'> & Deps<'engine' | 'clusters' | 'clock' | 'log'>;

/** Points also expire by age, without a new capture. */
const CLEANUP_INTERVAL = minutes(10);

export function createGarbageCollection(deps: GarbageDeps): BackgroundJobs<GarbageRequest, LastCleanup> {
  // The result does not appear in the status.
  const queues: JobQueues = { queue: deps.queue, callers: { add: () => undefined } };
  return createBackgroundJobs<GarbageRequest, LastCleanup>(queues, {
    staggered: { clock: deps.clock, canWait: () => true },
    work: async ({ scenario, spec, point, listed }, last, signal) => {
      const at = deps.clock.tick();
      if (last?.point === point && between(last.at, at) < CLEANUP_INTERVAL) return last;
      const engine = deps.engine(spec, scenario);
      const collectInRegion = async (region: string): Promise<boolean> => {
        const access = deps.clusters.region(region, scenario);
        if (access.kind === 'unavailable') return false;
        const problem = await engine.collectGarbage(scenario, access.cluster, listed, signal);
        const fields = { scenario: keyText(scenario), cluster: region, problem };
        if (problem !== undefined)
          deps.log.warn(fields, 'cannot delete the leftovers of removed recovery points, will retry');
        return problem === undefined;
      };
      const all = await Promise.all([spec.source.region, spec.recovery.region].map(collectInRegion));
      return all.every(Boolean) ? { point, at } : last;
    },
  });
}
