/**
 * Finds out from a region itself whether an application's PVCs may be half swapped. That can outlast the execution, its
 * scenario and the objective cluster. No capture, planned move or other restore may start from such a state.
 */

import { firstFew } from '../../domain/base/first-few.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listOf } from '../../system/kube/requests.ts';
import { CONFIG_MAPS } from '../../system/kube/resource-types.ts';
import type { FenceTarget } from '../fencing/fence.ts';
import { hasHold } from './hold.ts';
import { parseRecord, type RestoreRecord, recordName } from './record.ts';

/** A capture was abandoned because of a restore. The message ends with the remedy. */
export class UnsettledRestoreError extends Error {
  override readonly name = 'UnsettledRestoreError';
}

const MANUAL = 'docs/recover/restore-data.md#an-interrupted-restore';

export function describeDamagedRecord({ cluster, scenario }: FenceTarget): string {
  const name = recordName(scenario);
  return `the restore record, ConfigMap ${MOVER_NAMESPACE}/${name} in ${cluster.name}, is missing or damaged, so PVCs may be half swapped. No volume was deleted. Check that the PVCs are bound to the right volumes (${MANUAL}), then run there: kubectl -n ${MOVER_NAMESPACE} delete --ignore-not-found configmap,validatingadmissionpolicy,validatingadmissionpolicybinding ${name}`;
}

const hasStoppedPods = ({ state, members }: RestoreRecord): boolean =>
  state === 'Filling' ? members.length > 0 : state !== 'Released';

/**
 * @param namespaces the application's, in which another scenario's restore counts too
 * @returns the state and its remedy, or undefined if no PVC is being swapped. @throws KubeError
 */
export async function restoreObstacle(
  place: FenceTarget,
  namespaces: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const { cluster, scenario } = place;
  // No label selector: a record that has lost its label must be reported.
  const objects = await listOf(sharedClient(cluster), CONFIG_MAPS, { namespace: MOVER_NAMESPACE }, signal);
  const own = objects.find(({ metadata }) => metadata.name === recordName(scenario));
  // A record is created before its hold and deleted after it.
  if (own === undefined ? await hasHold(place, signal) : parseRecord(own) === undefined)
    return describeDamagedRecord(place);
  for (const record of objects.flatMap((object) => parseRecord(object) ?? []).filter(hasStoppedPods)) {
    const isOwn = record.object === own;
    const pvcs = record.pvcs.filter(({ metadata }) => isOwn || namespaces.includes(metadata.namespace ?? ''));
    if (pvcs.length === 0) continue;
    const names = firstFew(
      pvcs.map(({ metadata }) => keyText(metadata)),
      3,
    );
    const actor = isOwn ? `DRExecution ${record.execution}` : 'another scenario';
    const state = `the restore of PVC ${names} by ${actor} is incomplete in ${cluster.name}, and the Pods are stopped`;
    return isOwn && record.waitsFor !== undefined
      ? `${state}. It is rolling back: ${record.waitsFor}`
      : `${state}. Wait for it, or see ${MANUAL}`;
  }
  return undefined;
}

/**
 * A source's hand-written role may allow captures but no restores, and need not read their records. Once a restore is
 * known to have started, only its record shows that it has ended.
 *
 * @throws KubeError
 */
export const captureObstacle = (
  place: FenceTarget,
  known: { readonly namespaces: readonly string[]; readonly isRestoreKnown: boolean },
  signal: AbortSignal,
): Promise<string | undefined> =>
  restoreObstacle(place, known.namespaces, signal).catch((error: unknown) => {
    if (!known.isRestoreKnown && error instanceof KubeError && error.denial === 'rbac') return undefined;
    throw error;
  });
