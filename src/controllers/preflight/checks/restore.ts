/** The preflight checks that only a Restore of objects needs. */
import { isPresent } from '../../../api/object.ts';
import { companionsOf } from '../../../domain/data/databases/consistency-groups.ts';
import { deployerWarnings, partialDatabases } from '../../../domain/executions/restore-checks.ts';
import { liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { checkEach, replacementFindings } from '../../../recovery/pvc-restore/preflight.ts';
import { podOf, withoutMissing } from '../../../replication/restore/dry-run/pod.ts';
import type { Inputs } from '../inputs.ts';

/** A capture follows every change and every Restore, so the default point often has the mistake too. */
export function newestPointWarnings({ point, context }: Inputs['restore']): readonly string[] {
  const { execution, plan } = context.world;
  return point.manifest.objects.length === 0 &&
    execution.spec.recoveryPoint === 'latest' &&
    context.cache.scenario?.status?.vanished?.point === undefined
    ? [
        `no object was missing compared with the newest recovery point, from ${plan.pointCapturedAt}. If the mistake happened before that, restore again with --at or --point`,
      ]
    : [];
}

/** @throws KubeError */
export async function checkDatabases(
  { point: { manifest }, context: { point, cache, target } }: Inputs['restore'],
  signal: AbortSignal,
) {
  const { volumes: created = [] } = manifest;
  const others = companionsOf(
    created.map(({ claim }) => claim),
    cache.point.allVolumes ?? point.manifest.volumes ?? [],
  );
  const keys = others.map(({ claim }) => claim);
  const live = await liveObjects(target, keys, signal);
  const present = new Set(live.flatMap(({ key, object }) => (isPresent(object) ? key : [])));
  const kept = others.filter(({ claim }) => present.has(claim));
  const { problems, warnings } = partialDatabases(created, kept);
  return { findings: problems, notes: warnings };
}

/** The rollout of a reverted workload may stop its Pods before it creates new ones. @throws KubeError */
export const refusedPods = ({ reverted, point, region }: Inputs['restore'], signal: AbortSignal) =>
  checkEach(
    reverted.flatMap(({ key }) => point.object(key) ?? []),
    async (workload) => {
      const pod = podOf(workload);
      if (pod === undefined) return [];
      const replacement = await withoutMissing(pod, () => Promise.resolve(false));
      return replacementFindings(region.cluster, replacement, signal);
    },
  );

export const deployersOfReverted = ({ reverted }: Inputs['restore']): readonly string[] =>
  reverted.flatMap(({ object }) => deployerWarnings(object));
