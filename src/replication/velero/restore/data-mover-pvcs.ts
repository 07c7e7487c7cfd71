/**
 * Records whether a data mover populated each PVC of a finished Restore. Velero creates the PVC first and leaves it in
 * place, bound or not, if the transfer fails, so only the result of Velero's item operation is reliable. That result
 * is written to the PVC as an annotation before the Restore and its files are removed. PVCs are never deleted here: an
 * unpopulated PVC is reported as a conflict, with the reason, until its owner deletes it.
 */
import { type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { isRestoredByVelero } from '../../../domain/data/volumes/methods.ts';
import { selectNodes, storageClassFor, waitsForConsumer } from '../../../domain/data/volumes/provisioning.ts';
import {
  awaitsDataMover,
  DATA_ANNOTATION,
  dataMoverAnnotationValue,
  dataMoverFailure,
  NOT_MOVED_ANNOTATION,
  SELECTED_NODE,
} from '../../../domain/data/volumes/pvc-data-state.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne, listOf, typeOf } from '../../../system/kube/requests.ts';
import { NODES, PVCS, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { Store } from '../../../system/store/store.ts';
import type { OpenPoint } from '../../engine.ts';
import { CSI_NODE } from '../../volumes/kinds.ts';
import { workloadIn } from '../../volumes/place/workloads.ts';
import { readPacked } from '../results/results.ts';
import { pvcOperations } from '../results/volume-info.ts';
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
  const labelSelector = `${RESTORE_LABEL}=${labelValue(restore)}`;
  const { items } = await target.list(PVCS, { labelSelector }, signal);
  const pending = items.filter(awaitsDataMover);
  if (pending.length === 0) return;
  const operations = pvcOperations(
    await readPacked(store, restoreFile(restore, 'itemoperations.json.gz'), signal),
  );
  for (const claim of pending) {
    const { namespace = '', name, uid } = claim.metadata;
    const operation = operations.find((candidate) => candidate.claim === objectKey(claim));
    const annotations =
      operation?.isCompleted === true
        ? { [DATA_ANNOTATION]: dataMoverAnnotationValue(pointOfWave(restore)) }
        : { [NOT_MOVED_ANNOTATION]: operation?.error ?? UNKNOWN };
    // The UID makes the patch fail if the PVC has been recreated.
    const metadata = { uid, annotations };
    await target.mergePatch(PVCS, { namespace, name }, { metadata }, signal);
  }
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

/**
 * With WaitForFirstConsumer, Velero's data mover starts only when the scheduler has selected a node for the PVC. That
 * never happens for PVCs that are restored before their Pods: in a fenced region, or if several workloads share one.
 * Selects a node for each of these PVCs that waits for one.
 * @returns a message for each PVC for which there is none
 * @throws KubeError
 */
export async function selectNodesFor(
  keys: readonly string[],
  point: OpenPoint,
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const pvcs = [...(await dataMoverPvcs(keys, point, target, signal)).values()].filter(awaitsDataMover);
  const type = await typeOf(target, PVCS, signal);
  if (type === undefined || pvcs.every(({ metadata }) => metadata.annotations?.[SELECTED_NODE])) return [];
  const classes = await listOf(target, STORAGE_CLASSES, {}, signal);
  const pending = pvcs.flatMap((pvc) => {
    const found = storageClassFor(pvc, classes, target.name);
    return found.kind === 'class' && waitsForConsumer(found.object)
      ? [{ pvc, storageClass: found.object, workload: workloadIn(point, pvc) }]
      : [];
  });
  if (pending.length === 0) return [];
  const [nodes, csiNodes] = await Promise.all([
    listOf(target, NODES, {}, signal),
    listOf(target, CSI_NODE, {}, signal),
  ]);
  const choices = selectNodes(pending, nodes, csiNodes);
  for (const { pvc, node } of choices) {
    if (node === undefined) continue;
    // The resource version makes the patch fail if the scheduler has selected a node meanwhile.
    const { resourceVersion } = pvc.metadata;
    const metadata = { resourceVersion, annotations: { [SELECTED_NODE]: node } };
    await target.mergePatch(type, pvc.metadata, { metadata }, signal);
  }
  return choices
    .filter(({ node }) => node === undefined)
    .map(
      ({ pvc }) =>
        `${objectKey(pvc)} needs a ready node that its workload can use and that runs the CSI driver of its StorageClass: add one in ${target.name}`,
    );
}
