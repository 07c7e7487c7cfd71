/**
 * Records whether a data mover populated each PVC of a finished Restore. Velero creates the PVC first and leaves it in
 * place, bound or not, if the transfer fails, so only the result of Velero's item operation is reliable. That result
 * is written to the PVC as an annotation before the Restore and its files are removed. PVCs are never deleted here: an
 * unpopulated PVC is reported as a conflict, with the reason, until its owner deletes it.
 */

import { type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { isRestoredByVelero } from '../../../domain/data/volumes/methods.ts';
import {
  awaitsDataMover,
  DATA_ANNOTATION,
  dataMoverAnnotationValue,
  dataMoverFailure,
  NOT_MOVED_ANNOTATION,
} from '../../../domain/data/volumes/pvc-data-state.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne, typeOf } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { Store } from '../../../system/store/store.ts';
import type { OpenPoint } from '../../engine.ts';
import { type PvcOperation, pvcOperations } from '../results/operations.ts';
import { unpackJson } from '../results/results.ts';
import { labelValue, pointOfWave, restoreFile } from '../settings.ts';

const RESTORE_LABEL = 'velero.io/restore-name';
const MAX_CONCURRENT_REQUESTS = 16;
const UNKNOWN = 'Velero did not report a completed data transfer';

/**
 * Annotates the PVCs that a Restore created with the result of their data transfer.
 * @param restore the name of a finished Restore whose files still exist
 * @throws KubeError, StoreError
 */
export async function recordTransferResults(
  restore: string,
  target: Cluster,
  store: Pick<Store, 'get'>,
  signal: AbortSignal,
): Promise<void> {
  const type = await typeOf(target, PVCS, signal);
  if (type === undefined) return;
  const labelSelector = `${RESTORE_LABEL}=${labelValue(restore)}`;
  const { items } = await target.list(type, { labelSelector }, signal);
  const pending = items.filter(awaitsDataMover);
  if (pending.length === 0) return;
  const packed = await store.get(restoreFile(restore, 'itemoperations.json.gz'), signal);
  const operations = packed === undefined ? [] : pvcOperations(unpackJson(packed));
  for (const claim of pending) {
    const { namespace = '', name, uid } = claim.metadata;
    // The UID makes the patch fail if the PVC has been recreated.
    const metadata = { uid, annotations: outcomeOf(claim, operations, restore) };
    await target.mergePatch(type, { namespace, name }, { metadata }, signal);
  }
}

function outcomeOf(
  claim: KubeObject,
  operations: readonly PvcOperation[],
  restore: string,
): Readonly<Record<string, string>> {
  const key = objectKey(claim);
  const operation = operations.find((candidate) => candidate.claim === key);
  return operation?.isCompleted === true
    ? { [DATA_ANNOTATION]: dataMoverAnnotationValue(pointOfWave(restore)) }
    : { [NOT_MOVED_ANNOTATION]: operation?.error ?? UNKNOWN };
}

/** Returns the existing PVCs among `keys` that a data mover populates, by refKey. @throws KubeError */
export async function dataMoverPvcs(
  keys: readonly string[],
  { manifest: { volumes = [] } }: Pick<OpenPoint, 'manifest'>,
  target: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, KubeObject>> {
  const moved = volumes.filter((volume) => isRestoredByVelero(volume) && keys.includes(volume.claim));
  const existing = await inParallel(moved, MAX_CONCURRENT_REQUESTS, async ({ claim: key }) => {
    const { namespace = '', name = '' } = parseRefKey(key) ?? {};
    const claim = await getOne(target, PVCS, { namespace, name }, signal);
    return claim === undefined ? [] : [[key, claim] as const];
  });
  return new Map(existing.flat());
}

/** Returns the failure reason of each PVC that is known to have no data, by refKey. */
export function unpopulatedPvcs(pvcs: ReadonlyMap<string, KubeObject>): ReadonlyMap<string, string> {
  const failed = [...pvcs].flatMap(([key, claim]) => {
    const why = dataMoverFailure(claim);
    return why === undefined ? [] : [[key, why] as const];
  });
  return new Map(failed);
}
