/**
 * Reads the objects that show whether a PVC has its data: the PVC, its VolumeSnapshot and content, its StorageClass
 * and Events. It reads them either fresh for one PVC, or from a few shared lists for many.
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { waitsForConsumer } from '../../../domain/data/volumes/provisioning.ts';
import type { ExpectedSnapshot, SnapshotChain } from '../../../domain/data/volumes/pvc-data-state.ts';
import { eventsFor } from '../../../domain/objects/status.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { getOne, listOf } from '../../../system/kube/requests.ts';
import { EVENTS, PVCS, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { CONTENT, SNAPSHOT } from '../kinds.ts';
import { storageClassNamed } from '../persistent-volumes.ts';
import type { SharedLists } from './shared-lists.ts';

/** Event messages are truncated to this length, because some drivers write very long ones. */
export const MAX_EVENT_MESSAGE_LENGTH = 500;

/** @param pvc the PVC in the recovery region. @throws KubeError */
export async function readSnapshotChain(
  pvc: KubeObject,
  expected: ExpectedSnapshot,
  target: Cluster,
  signal: AbortSignal,
): Promise<SnapshotChain> {
  const { namespace = '' } = pvc.metadata;
  const snapshot = await getOne(target, SNAPSHOT, { namespace, name: expected.snapshot }, signal);
  const content = await getOne(target, CONTENT, { name: expected.content }, signal);
  const isBound = textAt(pvc, 'status', 'phase') === 'Bound';
  const [storageClass, warnings] = isBound
    ? [undefined, []]
    : await Promise.all([
        storageClassNamed(className(pvc), target, signal),
        warningsAbout(pvc, target, signal),
      ]);
  return { pvc, snapshot, content, ...provisioningOf(storageClass, warnings) };
}

/**
 * Reads the chain of an unbound PVC from the shared lists, which may be slightly stale.
 * @param contents label selector for the recovery point's contents
 * @returns undefined if the PVC does not exist or is bound
 * @throws KubeError
 */
export async function readUnboundChain(
  { namespace, name }: { readonly namespace: string; readonly name: string },
  expected: ExpectedSnapshot,
  contents: string,
  lists: SharedLists,
  signal: AbortSignal,
): Promise<SnapshotChain | undefined> {
  const pvc = (await lists.list(PVCS, { namespace }, signal)).get(keyText({ namespace, name }));
  if (pvc === undefined || textAt(pvc, 'status', 'phase') === 'Bound') return undefined;
  const [snapshots, imported, classes, events] = await Promise.all([
    lists.list(SNAPSHOT, { namespace }, signal),
    lists.list(CONTENT, { labelSelector: contents }, signal),
    lists.list(STORAGE_CLASSES, {}, signal),
    lists.list(EVENTS, { namespace, fieldSelector: WARNINGS }, signal),
  ]);
  const snapshot = snapshots.get(keyText({ namespace, name: expected.snapshot }));
  const warnings = eventsFor(pvc, [...events.values()]);
  const content = imported.get(expected.content);
  return { pvc, snapshot, content, ...provisioningOf(classes.get(className(pvc)), warnings) };
}

const provisioningOf = (storageClass: KubeObject | undefined, warnings: readonly KubeObject[]) => ({
  waitsForConsumer: waitsForConsumer(storageClass),
  lastWarning: textAt(warnings.at(-1), 'message')?.slice(0, MAX_EVENT_MESSAGE_LENGTH),
});

const className = (pvc: KubeObject): string => storageClassOf(pvc)?.name ?? '';

const WARNINGS = 'involvedObject.kind=PersistentVolumeClaim,type=Warning';

/** Lists a PVC's Warning Events, oldest first. Provisioning errors appear only there. @throws KubeError */
export async function warningsAbout(
  pvc: KubeObject,
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const { namespace = '', name } = pvc.metadata;
  const fieldSelector = `${WARNINGS},involvedObject.name=${name}`;
  return eventsFor(pvc, await listOf(target, EVENTS, { namespace, fieldSelector }, signal));
}
