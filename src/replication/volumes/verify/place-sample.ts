/** Finds where in the recovery region the volume of a sample restore can be provisioned. */
import type { KubeObject } from '../../../api/object.ts';
import { classFor, type NotThere, nodeFor, waitsForConsumer } from '../../../domain/volumes/sample-place.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { CSI_NODE, listOf, NODE, STORAGE_CLASS } from '../kinds.ts';

/** `node` is the node to select for the PVC; undefined unless its StorageClass is WaitForFirstConsumer. */
export type Placed = { readonly kind: 'placed'; readonly node: string | undefined } | NotThere;

/** @param pvc the PVC after the transforms for the recovery region. @throws KubeError */
export async function placeFor(pvc: KubeObject, recovery: Cluster, signal: AbortSignal): Promise<Placed> {
  const classes = await listOf(recovery, STORAGE_CLASS, {}, signal);
  const storageClass = classFor(pvc, classes, recovery.name);
  if (storageClass.kind === 'missing') return storageClass;
  if (!waitsForConsumer(storageClass.object)) return { kind: 'placed', node: undefined };
  const [nodes, csiNodes] = await Promise.all([
    listOf(recovery, NODE, {}, signal),
    listOf(recovery, CSI_NODE, {}, signal),
  ]);
  const node = nodeFor(storageClass.object, nodes, csiNodes, recovery.name);
  return node.kind === 'missing' ? node : { kind: 'placed', node: node.name };
}
