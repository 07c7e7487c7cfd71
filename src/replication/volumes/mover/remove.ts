/** Removes the objects of the mover. It never deletes the data of a volume that the mover did not create. */

import type { KubeObject } from '../../../api/object.ts';
import { seconds } from '../../../domain/base/time.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf, removeOne } from '../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PODS, PVCS } from '../../../system/kube/resource-types.ts';
import { withSecondAttempt } from '../../../system/request-outcome.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { ALIAS_LABEL, CONTENT, GROUP_CONTENT, SNAPSHOT } from '../kinds.ts';
import { discardVolumeOf, findAttachedAliases } from '../persistent-volumes.ts';
import type { MoverDeps } from './access.ts';

/** Deletes a PVC of the mover. Its volume is deleted too unless it may hold other data. @throws KubeError */
export async function removeClaim(claim: KubeObject, region: Cluster, signal: AbortSignal): Promise<void> {
  if (claim.metadata.deletionTimestamp !== undefined) return;
  await discardVolumeOf(claim, region, signal);
  await removeOne(region, claim, signal);
}

/**
 * Deletes the Pods, PVCs, aliases and imported snapshots that match. It does not wait until they are gone.
 * @throws KubeError
 */
export async function removeMoverObjects(
  region: Cluster,
  labelSelector: string,
  signal: AbortSignal,
  isMeant: (object: KubeObject) => boolean = () => true,
): Promise<void> {
  const inside = { namespace: MOVER_NAMESPACE, labelSelector };
  const found = await Promise.all([
    listOf(region, PODS, inside, signal),
    listOf(region, PVCS, inside, signal),
    listOf(region, PERSISTENT_VOLUMES, { labelSelector: `${labelSelector},${ALIAS_LABEL}=true` }, signal),
    listOf(region, SNAPSHOT, inside, signal),
    listOf(region, CONTENT, { labelSelector }, signal),
    listOf(region, GROUP_CONTENT, { labelSelector }, signal),
  ]);
  const meant = found.flat().filter(isMeant);
  const isAttached = await findAttachedAliases(meant, region, signal);
  for (const object of meant.filter((one) => !isAttached(one)))
    await (object.kind === PVCS.kind
      ? removeClaim(object, region, signal)
      : removeOne(region, object, signal));
}

const CLEANUP_DEADLINE = seconds(10);

/** Runs `work` with no matching objects left from earlier attempts, and removes its own however it ends. */
export async function withCleanup<T>(
  { mover, region }: { readonly mover: MoverDeps; readonly region: Cluster },
  labelSelector: string,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  await removeMoverObjects(region, labelSelector, signal);
  try {
    return await work();
  } finally {
    // With a signal of its own: a Pod of cancelled work would keep its lock and its volume.
    await withinDeadline(mover.clock, CLEANUP_DEADLINE, new AbortController().signal, (bounded) =>
      withSecondAttempt(() => removeMoverObjects(region, labelSelector, bounded), bounded),
    ).catch((error: unknown) =>
      mover.log.warn(
        { cluster: region.name, error: describeError(error) },
        'mover objects are removed later',
      ),
    );
  }
}
