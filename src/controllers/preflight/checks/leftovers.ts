/** Checks the objects that the application left in the region to which it returns. */
import { firstFew } from '../../../domain/base/first-few.ts';
import { belongsTo } from '../../../domain/executions/fencing/pod-membership.ts';
import { findingAbout } from '../../../domain/executions/restore-checks.ts';
import { clearingFor } from '../../../recovery/fencing/divergence/clear-leftovers.ts';
import { isPvcKey, liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { revokedPermissions } from '../../../recovery/fencing/divergence/unfenced-leftovers.ts';
import { podsOf } from '../../../recovery/pvc-restore/hold.ts';
import { checkEach, deletionFindings, finalizerFindings } from '../../../recovery/pvc-restore/preflight.ts';
import type { Inputs } from '../inputs.ts';

/** What would keep the clear step waiting while the application is down. @throws KubeError */
export async function undeletablePvcs(
  { context }: Inputs['move'],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { point, cache, target, world } = context;
  const { move } = world.plan;
  if (move?.returns !== true) return [];
  const { replaced, removed } = clearingFor(point, cache.point.returning?.departed, move.to.namespaces);
  const pvcs = (await liveObjects(target, [...replaced, ...removed.filter(isPvcKey)], signal)).map(
    ({ object }) => object,
  );
  const isFenced = belongsTo(move.to);
  const others = (await podsOf(target, { pvcs, members: [] }, signal)).filter((pod) => !isFenced(pod));
  return [
    ...pvcs.flatMap(finalizerFindings),
    ...others.flatMap((pod) =>
      findingAbout(
        pod,
        'it uses a PVC that has to be recreated, and does not belong to the scenario',
        'stop it',
      ),
    ),
    ...(await checkEach(pvcs, (pvc) => deletionFindings(target, pvc, signal))),
  ];
}

/** @throws KubeError */
export async function regrantedAccess(
  { context }: Inputs['move'],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { point, cache, target, world } = context;
  const departed = cache.point.returning?.departed;
  const revoked = await revokedPermissions(target, { point, departed }, signal);
  if (revoked.length === 0) return [];
  return [
    `${firstFew(revoked, 3)}: it was deleted or reduced in ${target.name} after the application left, and the move would grant it again. Revoke it in ${world.plan.sourceRegion} too, and run kubectl dr capture`,
  ];
}
