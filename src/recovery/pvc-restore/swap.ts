/**
 * Binds a PVC to another volume, which needs a new PVC of the same name. The volume that it had is retained first. The
 * swap, its rollback and a later undo are all this one operation. Each call does the next step, so it resumes anywhere.
 */

import { at, fieldsAt, omit, textAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { parseQuantity } from '../../domain/base/quantity.ts';
import type { Instant } from '../../domain/base/time.ts';
import { drTestIdentity } from '../../domain/data/transforms/test-namespaces.ts';
import { mayBeSnapshotView } from '../../domain/data/volumes/drivers.ts';
import { DATA_ANNOTATION } from '../../domain/data/volumes/pvc-data-state.ts';
import { namesPvc } from '../../domain/data/volumes/surviving-volume.ts';
import { normalize } from '../../replication/objects/normalize.ts';
import { blockerFromError } from '../../replication/restore/blockers.ts';
import { isServerError } from '../../replication/restore/dry-run/answer.ts';
import { endRetention, freePvc, retirePvc } from '../../replication/volumes/kept-volumes.ts';
import { selectorOf, volumeNameOf } from '../../replication/volumes/kinds.ts';
import { discardStaging } from '../../replication/volumes/mover/cleanup.ts';
import { volumeOfClaim } from '../../replication/volumes/persistent-volumes.ts';
import { boundTo } from '../../replication/volumes/place/pre-bind.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listIn, patchOne } from '../../system/kube/requests.ts';
import { NAMESPACES, PODS, PVCS } from '../../system/kube/resource-types.ts';
import type { FenceTarget } from '../fencing/fence.ts';
import { fencedBy } from '../fencing/fence-index.ts';
import { describeTerminating } from '../fencing/stop-pods.ts';
import { liftHold, passOf, stoppedSide } from './hold.ts';
import { type RestoreRecord, updateRestoreRecord } from './record.ts';

export const stagingOf = ({ id }: RestoreRecord): string =>
  selectorOf({ owner: drTestIdentity(id) }, 'staging');

/** The PVC that replaces this one on another volume. It keeps the fields that its manifest may set. */
export const rebound = (pvc: KubeObject, volume: KubeObject): KubeObject =>
  boundTo(mayBeSnapshotView(pvc) ? unbound(pvc) : normalize(pvc), volume);

/** The PVC without its binding and its data source. */
export function unbound(pvc: KubeObject): KubeObject {
  const normal = normalize(pvc);
  return {
    ...normal,
    spec: omit(fieldsAt(normal, 'spec') ?? {}, ['volumeName', 'selector', 'dataSource', 'dataSourceRef']),
  };
}

/**
 * The policies of the PVCs' current volumes, which those that replace them take over. An undo passes on only Retain,
 * because the volume that returns may have been retained for a reason of its own.
 * @throws KubeError
 */
export async function reclaimPoliciesOf(
  { cluster }: FenceTarget,
  pvcs: readonly KubeObject[],
  isUndo: boolean,
  signal: AbortSignal,
): Promise<RestoreRecord['reclaimPolicies']> {
  const policies: RestoreRecord['reclaimPolicies'] = {};
  for (const pvc of pvcs) {
    const policy = textAt(await volumeOfClaim(pvc, cluster, signal), 'spec', 'persistentVolumeReclaimPolicy');
    if (policy === 'Retain' || (policy === 'Delete' && !isUndo)) policies[keyText(pvc.metadata)] = policy;
  }
  return policies;
}

/** @param movedBy the scenario that has fenced the namespace. It may be the successor of the one that restores. */
function recreated(
  pvc: KubeObject,
  volume: KubeObject,
  record: RestoreRecord,
  movedBy: string | undefined,
): KubeObject {
  const { labels, ownerReferences = [] } = pvc.metadata;
  const fresh = rebound(pvc, volume);
  const metadata = {
    ...fresh.metadata,
    ownerReferences,
    // A fence admits the PVC only with this label, and a failover may come before the rollback.
    labels: {
      ...labels,
      [SCENARIO_LABEL]: movedBy ?? labels?.[SCENARIO_LABEL] ?? scenarioLabel(record.scenario),
    },
    annotations: { ...fresh.metadata.annotations, [DATA_ANNOTATION]: passOf(record) },
  };
  // A PVC does not bind to a smaller volume, which it gets if it was expanded in between.
  const sizes = [
    textAt(pvc, 'spec', 'resources', 'requests', 'storage'),
    textAt(volume, 'spec', 'capacity', 'storage'),
  ];
  const [storage] = sizes.toSorted((a, b) => (parseQuantity(a) ?? 0) - (parseQuantity(b) ?? 0));
  const resources = { ...fieldsAt(fresh, 'spec', 'resources'), requests: { storage } };
  return { ...fresh, metadata, spec: { ...fieldsAt(fresh, 'spec'), resources } };
}

/**
 * @param pvc as it was before the swap
 * @returns what it waits for, or undefined once the PVC is bound to the volume. @throws KubeError
 */
export async function bindPvc(
  place: FenceTarget,
  record: RestoreRecord,
  pvc: KubeObject,
  volume: KubeObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { cluster } = place;
  const name = `PVC ${keyText(pvc.metadata)}`;
  const live = await cluster.get(PVCS, pvc.metadata, signal);
  if (live === undefined) {
    if (!namesPvc(volume, pvc))
      return `PersistentVolume ${volume.metadata.name} is no longer reserved for ${name}: correct its spec.claimRef`;
    const phase = textAt(volume, 'status', 'phase');
    if (phase === 'Available') {
      const isRollback = volume.metadata.name === volumeNameOf(pvc);
      const movedBy = isRollback ? await fencedBy(cluster, pvc.metadata.namespace ?? '', signal) : undefined;
      await cluster.create(recreated(pvc, volume, record, movedBy), signal);
    } else if (phase === 'Released')
      await patchOne(cluster, volume, { spec: { claimRef: { uid: null, resourceVersion: null } } }, signal);
    return `recreating ${name}`;
  }
  const { deletionTimestamp, finalizers = [], uid } = live.metadata;
  if (deletionTimestamp !== undefined || volumeNameOf(live) !== volume.metadata.name) {
    const pods = await listIn(cluster, PODS, stoppedSide(record, cluster), signal);
    const user = await freePvc(place, live, pods, signal);
    if (user !== undefined) return describeTerminating([user]);
    const isOriginal = volumeNameOf(live) === volumeNameOf(pvc);
    await retirePvc(place, live, signal, isOriginal ? record.execution : undefined);
    return `waiting for the deletion of the old ${name}, which has the finalizers ${finalizers.join(', ')}. If another controller's finalizer stays, remove it with: kubectl -n ${pvc.metadata.namespace} edit pvc ${pvc.metadata.name}`;
  }
  if (textAt(live, 'status', 'phase') !== 'Bound') return `waiting for ${name} to be bound`;
  // The deployer keeps owning its fields.
  const patch = { metadata: { managedFields: at(pvc, 'metadata', 'managedFields') } };
  if (uid !== pvc.metadata.uid) await cluster.mergePatch(PVCS, live.metadata, patch, signal);
  return undefined;
}

/**
 * Ends a restore in any state: puts the original volumes back unless the swap is complete, deletes the unused new ones,
 * and lets the Pods start.
 * @param beforeStart runs once the PVCs have their final volumes, and returns what it waits for
 * @returns what it waits for, or undefined when it is done. @throws KubeError
 */
export async function releasePvcs(
  place: FenceTarget,
  found: RestoreRecord,
  now: Instant,
  signal: AbortSignal,
  beforeStart?: () => Promise<string | undefined>,
): Promise<string | undefined> {
  const { cluster } = place;
  if (found.state === 'Released') return undefined;
  const waitsFor = found.state === 'Stopped' ? await putBack(place, found, signal) : undefined;
  if (waitsFor !== undefined) {
    if (waitsFor !== found.waitsFor) await updateRestoreRecord(place, found, { waitsFor }, signal);
    return `rolling back: ${waitsFor}`;
  }
  const record = await updateRestoreRecord(place, found, { state: 'Settled', waitsFor }, signal);
  // No Pod has used a new volume that a rollback has released.
  await discardStaging(cluster, stagingOf(record), signal);
  for (const { metadata } of record.pvcs) {
    const live = await cluster.get(PVCS, metadata, signal);
    const volume = live && (await volumeOfClaim(live, cluster, signal));
    if (volume === undefined || live?.metadata.deletionTimestamp !== undefined) continue;
    await endRetention(cluster, volume, signal, record.reclaimPolicies?.[keyText(metadata)]);
  }
  const waiting = (await beforeStart?.()) ?? (await liftHold(place, record, now, signal));
  if (waiting === undefined) await updateRestoreRecord(place, record, { state: 'Released' }, signal);
  return waiting;
}

async function putBack(
  place: FenceTarget,
  record: RestoreRecord,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { cluster } = place;
  for (const pvc of record.pvcs) {
    if ((await cluster.get(NAMESPACES, { name: pvc.metadata.namespace ?? '' }, signal)) === undefined)
      continue;
    const volume = await volumeOfClaim(pvc, cluster, signal);
    if (volume === undefined) return `PersistentVolume ${volumeNameOf(pvc)} was deleted: recreate it`;
    const waiting = await bindPvc(place, record, pvc, volume, signal).catch((error: unknown) => {
      if (!(error instanceof KubeError) || isServerError(error) || error.code === 'Conflict') throw error;
      return blockerFromError(objectKey(pvc), error).message;
    });
    if (waiting !== undefined) return waiting;
  }
  return undefined;
}
