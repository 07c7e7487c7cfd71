/** Lists the retained volumes that only a user can release, and ends the retention of the others when it is due. */

import { isDeepStrictEqual } from 'node:util';
import { MAX_RETAINED_VOLUMES, type RetainedVolume } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { minutes } from '../../../domain/base/time.ts';
import type { Backup } from '../../../domain/executions/deletion/may-delete.ts';
import { isEndPhase } from '../../../domain/records/journal/ended.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { sweepRetained } from '../../../replication/volumes/kept-volumes.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import type { Feature } from '../feature.ts';
import { identityOf } from '../inputs.ts';

interface Request extends Omit<Backup, 'now'> {
  readonly scenario: ScenarioIdentity;
}

interface Result {
  readonly volumes: readonly RetainedVolume[];
  /** A region did not answer, or has a volume that may go at any time. */
  readonly isPending: boolean;
}

export const retainedVolumesFeature: Feature<typeof createSweeps, Result> = {
  pool: { name: 'retained', workers: 2 },
  create: createSweeps,
  start: (job, { key, inputs, decision: { effectiveSpec: spec } }) => {
    const { status } = inputs.parsed;
    // A move or a restore retains volumes for its rollback, and a duplicate is known only once its region is settled.
    const isBusy =
      inputs.executions.some((one) => one.spec.kind !== 'Test' && !isEndPhase(one.status.phase)) ||
      (status.placement?.departure?.lossless === true && status.placement.settled !== true);
    return job.start(
      key,
      spec === undefined || isBusy ? undefined : { scenario: identityOf(inputs), spec, status },
    );
  },
  status: (result) =>
    result
      ? { fields: { retainedVolumes: result.volumes.length === 0 ? undefined : [...result.volumes] } }
      : {},
};

function createSweeps(deps: JobQueues & Deps<'clock' | 'clusters'>): BackgroundJobs<Request, Result> {
  const { clock, clusters } = deps;
  return createBackgroundJobs(deps, {
    staggered: { clock, canWait: ({ status }) => status.placement === undefined },
    cache: {
      clock,
      inputKey: ({ status: { placement, gates, lastExecution } }) =>
        JSON.stringify([placement?.epoch, placement?.settled, gates, lastExecution]),
      refreshAfter: ({ isPending }) => minutes(isPending ? 1 : 60),
    },
    work: async ({ scenario, spec, status }, last, signal) => {
      const before = last?.volumes ?? status.retainedVolumes ?? [];
      const sweep = async (region: string): Promise<Result> => {
        const access = clusters.region(region, scenario);
        const known = before.filter((one) => one.region === region);
        if (access.kind === 'unavailable') return { volumes: known, isPending: known.length > 0 };
        const place = { cluster: access.cluster, scenario, isActive: region === status.activeRegion };
        const sweeping = sweepRetained(place, { spec, status, now: clock.now() }, signal);
        const outcome = await outcomeOf(sweeping, signal);
        return outcome.kind === 'done' ? outcome.value : { volumes: known, isPending: true };
      };
      const all = await Promise.all([spec.source.region, spec.recovery.region].toSorted().map(sweep));
      const volumes = all.flatMap((one) => one.volumes).slice(0, MAX_RETAINED_VOLUMES);
      const result = { volumes, isPending: all.some((one) => one.isPending) };
      return isDeepStrictEqual(result, last) ? last : result;
    },
  });
}
