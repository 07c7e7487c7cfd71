/**
 * Removes the objects that an interrupted verification left in the recovery region: imported snapshots, and the PVC
 * of a sample restore with its volume.
 */

import { CHECK_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import type { KubeError } from '../../../system/kube/errors.ts';
import { type KindName, listOf, removeNamed } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { CONTENT, GROUP_CONTENT, type PointOwner, pointOf, SNAPSHOT, selectorOf } from '../kinds.ts';
import { discardVolumeOf } from '../persistent-volumes.ts';
import { tryEach } from './remove-snapshots.ts';

const MAX_CONCURRENT_DELETES = 16;
const IN_CHECK_NAMESPACE = { namespace: CHECK_NAMESPACE };
const LEFTOVER_KINDS: readonly (readonly [KindName, { readonly namespace?: string }])[] = [
  [PVCS, IN_CHECK_NAMESPACE],
  [SNAPSHOT, IN_CHECK_NAMESPACE],
  [CONTENT, {}],
  [GROUP_CONTENT, {}],
];

/**
 * @param isNeeded whether that recovery point may be under verification right now
 * @returns the errors; a failure for one kind does not block the others
 */
export function removeVerificationLeftovers(
  creator: PointOwner,
  isNeeded: (point: string) => boolean | Promise<boolean>,
  recovery: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeError[]> {
  const labelSelector = selectorOf(creator, 'check');
  const steps = LEFTOVER_KINDS.map(([kind, scope]) => async () => {
    const objects = await listOf(recovery, kind, { ...scope, labelSelector }, signal);
    await inParallel(objects, MAX_CONCURRENT_DELETES, async (object) => {
      const point = pointOf(object, creator);
      if (point === undefined || (await isNeeded(point))) return;
      if (kind === PVCS) await discardVolumeOf(object, recovery, signal);
      await removeNamed(recovery, kind, { ...scope, name: object.metadata.name }, signal);
    });
  });
  return tryEach(steps, signal);
}
