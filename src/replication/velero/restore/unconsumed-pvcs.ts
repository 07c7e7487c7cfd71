/**
 * With WaitForFirstConsumer, Velero's data mover starts only when the scheduler has selected a node for the PVC. That
 * never happens for PVCs that are restored before their Pods: in a fenced region, or if several workloads share one.
 */

import { objectKey } from '../../../api/object.ts';
import { selectNodes, storageClassFor, waitsForConsumer } from '../../../domain/data/volumes/provisioning.ts';
import { awaitsDataMover, SELECTED_NODE } from '../../../domain/data/volumes/pvc-data-state.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf, typeOf } from '../../../system/kube/requests.ts';
import { NODES, PVCS, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import type { OpenPoint } from '../../engine.ts';
import { CSI_NODE } from '../../volumes/kinds.ts';
import { workloadIn } from '../../volumes/place/workloads.ts';
import { dataMoverPvcs } from './data-mover-pvcs.ts';

/**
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
    const metadata = {
      resourceVersion: pvc.metadata.resourceVersion,
      annotations: { [SELECTED_NODE]: node },
    };
    await target.mergePatch(type, pvc.metadata, { metadata }, signal);
  }
  return choices
    .filter(({ node }) => node === undefined)
    .map(
      ({ pvc }) =>
        `${objectKey(pvc)} needs a ready node that its workload can use and that runs the CSI driver of its StorageClass: add one in ${target.name}`,
    );
}
