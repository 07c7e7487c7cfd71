/** Finds where in the recovery region the volume of a sample restore can be provisioned. */
import type { KubeObject } from '../../../api/object.ts';
import {
  type MissingPrerequisite,
  provisioningNodeFor,
  storageClassFor,
  waitsForConsumer,
} from '../../../domain/volumes/provisioning-target.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { CSI_NODE, listOf, NODE, STORAGE_CLASS } from '../kinds.ts';

/** `node` is the node to select for the PVC; undefined unless its StorageClass is WaitForFirstConsumer. */
export type SampleTarget =
  | { readonly kind: 'placed'; readonly node: string | undefined }
  | MissingPrerequisite;

/** @param pvc the PVC after the transforms for the recovery region. @throws KubeError */
export async function sampleTargetFor(
  pvc: KubeObject,
  recovery: Cluster,
  signal: AbortSignal,
): Promise<SampleTarget> {
  const classes = await listOf(recovery, STORAGE_CLASS, {}, signal);
  const storageClass = storageClassFor(pvc, classes, recovery.name);
  if (storageClass.kind === 'missing') return storageClass;
  if (!waitsForConsumer(storageClass.object)) return { kind: 'placed', node: undefined };
  const [nodes, csiNodes] = await Promise.all([
    listOf(recovery, NODE, {}, signal),
    listOf(recovery, CSI_NODE, {}, signal),
  ]);
  const node = provisioningNodeFor(storageClass.object, nodes, csiNodes, recovery.name);
  return node.kind === 'missing' ? node : { kind: 'placed', node: node.name };
}
