/**
 * Retains the volumes that a fence or a replacement of their PVC could destroy, because they may hold unreplicated
 * data. Keeping the volume itself needs no snapshots, so it works with any storage.
 */

import { textAt } from '../../api/fields.ts';
import { isPresent, type KubeObject, withMetadata } from '../../api/object.ts';
import { boundedName, KEPT_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { RetainedVolume } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { ROLE_LABEL } from '../../domain/data/cloudnative-pg/restarts.ts';
import { claimRef } from '../../domain/data/mover/staging-state.ts';
import { isProvisioned } from '../../domain/data/volumes/folders.ts';
import { INSTEAD_OF_ANNOTATION, namesPvc } from '../../domain/data/volumes/surviving-volume.ts';
import {
  type Backup,
  DUPLICATE_ANNOTATION,
  expiryOf,
  mayDelete,
  type Permit,
  reclaimPolicyOf,
  retainedData,
} from '../../domain/executions/deletion/may-delete.ts';
import { claimNamesOf } from '../../domain/objects/pod-template.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { removeExactly } from '../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PODS, PVCS } from '../../system/kube/resource-types.ts';
import type { ScenarioName } from '../scenario.ts';
import { deleteVolume, volumeOfClaim } from './persistent-volumes.ts';

/** Names the DRExecution that restored other data in this volume's place. */
const REPLACED_LABEL = 'antipode.dev/replaced-by';
/** The UID of the PVC that the volume had when its region was fenced, unless that PVC was retired since. */
const FENCED_ANNOTATION = 'antipode.dev/fenced-claim';
const POLICY_ANNOTATION = 'antipode.dev/reclaim-policy';
/** The role of the CloudNativePG instance whose data the volume has. */
const ROLE_ANNOTATION = 'antipode.dev/instance-role';

interface ScenarioRegion {
  readonly cluster: Cluster;
  readonly scenario: ScenarioName;
}

interface Marks {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string | null>>;
}

/** @returns whether the API server has confirmed it. @throws KubeError */
async function retain(
  { cluster, scenario }: ScenarioRegion,
  volume: KubeObject,
  marks: Marks,
  signal: AbortSignal,
): Promise<boolean> {
  const { labels = {}, annotations = {} } = volume.metadata;
  const before = annotations[POLICY_ANNOTATION] ?? reclaimPolicyOf(volume);
  const metadata = {
    labels: { [KEPT_LABEL]: scenarioLabel(scenario), ...marks.labels },
    annotations: { [POLICY_ANNOTATION]: before, ...marks.annotations },
  };
  const isMarked = Object.entries({ ...metadata.labels, ...metadata.annotations }).every(
    ([key, value]) => (labels[key] ?? annotations[key] ?? null) === value,
  );
  if (isMarked && reclaimPolicyOf(volume) === 'Retain') return true;
  const patch = { metadata, spec: { persistentVolumeReclaimPolicy: 'Retain' } };
  return (
    reclaimPolicyOf(await cluster.mergePatch(PERSISTENT_VOLUMES, volume.metadata, patch, signal)) === 'Retain'
  );
}

/** A Lost PVC can name the volume of another. @throws KubeError */
const ownVolume = async (pvc: KubeObject, cluster: Cluster, signal: AbortSignal) =>
  textAt(pvc, 'status', 'phase') === 'Lost' ? undefined : volumeOfClaim(pvc, cluster, signal);

/**
 * Retains the volume of a PVC whose Pods are stopped.
 * @param duplicateUntil its expiry, if a recovery point has all of its writes
 * @throws KubeError
 */
export async function retainPvc(
  place: ScenarioRegion,
  pvc: KubeObject,
  signal: AbortSignal,
  duplicateUntil?: string,
): Promise<void> {
  const volume = await ownVolume(pvc, place.cluster, signal);
  // A hand-made volume is usually safe already, and is one of the application's objects.
  if (volume === undefined || (!isProvisioned(volume) && reclaimPolicyOf(volume) === 'Retain')) return;
  const annotations = {
    [FENCED_ANNOTATION]: pvc.metadata.uid ?? '',
    [DUPLICATE_ANNOTATION]: duplicateUntil ?? null,
  };
  await retain(place, volume, { annotations }, signal);
}

/** Ends the expiry of the scenario's volumes that still have their PVC. @throws KubeError */
export async function cancelExpiry(place: ScenarioRegion, signal: AbortSignal): Promise<void> {
  const labelSelector = `${KEPT_LABEL}=${scenarioLabel(place.scenario)}`;
  for (const volume of (await place.cluster.list(PERSISTENT_VOLUMES, { labelSelector }, signal)).items)
    if (textAt(volume, 'status', 'phase') === 'Bound' && expiryOf(volume) !== undefined)
      await retain(place, volume, { annotations: { [DUPLICATE_ANNOTATION]: null } }, signal);
}

/** The application still uses this storage from the other region, so nothing expires it or offers its release. @throws KubeError */
export async function keepShared(pvc: KubeObject, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const volume = await ownVolume(pvc, cluster, signal);
  if (volume !== undefined) await endRetention(cluster, volume, signal, 'Retain');
}

/** Deletes the PVC once its volume is retained. @throws KubeError */
export async function retirePvc(
  place: ScenarioRegion,
  pvc: KubeObject,
  signal: AbortSignal,
  replacedBy?: string,
): Promise<void> {
  const volume = await ownVolume(pvc, place.cluster, signal);
  const marks = {
    labels: replacedBy === undefined ? {} : { [REPLACED_LABEL]: boundedName(replacedBy, 63) },
    annotations: {
      [FENCED_ANNOTATION]: null,
      [ROLE_ANNOTATION]: pvc.metadata.labels?.[ROLE_LABEL] ?? null,
      ...(replacedBy !== undefined && { [DUPLICATE_ANNOTATION]: null }),
    },
  };
  if (volume === undefined || (await retain(place, volume, marks, signal)))
    await removeExactly(place.cluster, PVCS, pvc, signal);
}

/**
 * Deletes the terminated Pods that reference a PVC, because they block its deletion.
 * @returns a Pod that is still running, in which case nothing is deleted
 * @throws KubeError
 */
export async function freePvc(
  place: ScenarioRegion,
  pvc: KubeObject,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const { metadata } = pvc;
  const users = pods.filter(
    (pod) =>
      pod.metadata.namespace === metadata.namespace && claimNamesOf(pod['spec']).includes(metadata.name),
  );
  const running = users.find((pod) => !hasTerminated(pod));
  if (running !== undefined || users.length === 0) return running;
  if (metadata.deletionTimestamp !== undefined) await retainPvc(place, pvc, signal);
  for (const pod of users) await removeExactly(place.cluster, PODS, pod, signal);
  return undefined;
}

/** Finds the retained volume that a PVC had before an execution replaced it. @throws KubeError */
export async function replacedVolume(
  { cluster, scenario }: ScenarioRegion,
  pvc: KubeObject,
  execution: string,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const labelSelector = `${KEPT_LABEL}=${scenarioLabel(scenario)},${REPLACED_LABEL}=${boundedName(execution, 63)}`;
  const { items } = await cluster.list(PERSISTENT_VOLUMES, { labelSelector }, signal);
  return items.find(
    (volume) =>
      volume.metadata.deletionTimestamp === undefined &&
      textAt(volume, 'status', 'phase') !== 'Bound' &&
      namesPvc(volume, pvc),
  );
}

/** Returns the CloudNativePG PVCs among these, with the roles that they had before an execution replaced them. @throws KubeError */
export async function replacedInstances(
  region: ScenarioRegion,
  pvcs: readonly KubeObject[],
  execution: string,
  signal: AbortSignal,
): Promise<KubeObject[]> {
  const instances: KubeObject[] = [];
  for (const pvc of pvcs) {
    const volume = await replacedVolume(region, pvc, execution, signal);
    const role = volume?.metadata.annotations?.[ROLE_ANNOTATION];
    if (role !== undefined)
      instances.push(withMetadata(pvc, { labels: { ...pvc.metadata.labels, [ROLE_LABEL]: role } }));
  }
  return instances;
}

const UNMARKED = {
  labels: { [KEPT_LABEL]: null, [REPLACED_LABEL]: null },
  annotations: {
    [POLICY_ANNOTATION]: null,
    [ROLE_ANNOTATION]: null,
    [FENCED_ANNOTATION]: null,
    [DUPLICATE_ANNOTATION]: null,
  },
};

/** Gives a volume that is in use again its original reclaim policy back, or the given one. @throws KubeError */
export async function endRetention(
  cluster: Cluster,
  volume: KubeObject,
  signal: AbortSignal,
  policy?: string,
): Promise<void> {
  const { metadata } = volume;
  const { labels = {}, annotations = {}, resourceVersion } = metadata;
  if (labels[KEPT_LABEL] === undefined && (policy === undefined || policy === reclaimPolicyOf(volume)))
    return;
  const spec = { persistentVolumeReclaimPolicy: policy ?? annotations[POLICY_ANNOTATION] };
  const patch = { metadata: { resourceVersion, ...UNMARKED }, spec };
  await cluster.mergePatch(PERSISTENT_VOLUMES, metadata, patch, signal);
}

/** @throws KubeError */
export const deleteRetained = (
  permit: Permit<KubeObject>,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> => deleteVolume(permit, cluster, signal, { metadata: UNMARKED, spec: {} });

/**
 * Ends the retention of expired duplicates, and of the volumes that the application uses again.
 * @returns those that only a user can release, and whether any may go at any time. @throws KubeError
 */
export async function sweepRetained(
  { cluster, scenario, isActive }: ScenarioRegion & { readonly isActive: boolean },
  backup: Backup,
  signal: AbortSignal,
): Promise<{ readonly volumes: readonly RetainedVolume[]; readonly isPending: boolean }> {
  const labelSelector = `${KEPT_LABEL}=${scenarioLabel(scenario)}`;
  const volumes: RetainedVolume[] = [];
  let isPending = false;
  for (const volume of (await cluster.list(PERSISTENT_VOLUMES, { labelSelector }, signal)).items) {
    const { name, annotations = {} } = volume.metadata;
    const key = { namespace: claimRef(volume, 'namespace') ?? '', name: claimRef(volume, 'name') ?? '' };
    const phase = textAt(volume, 'status', 'phase');
    const pvc = isActive && phase === 'Bound' ? await cluster.get(PVCS, key, signal) : undefined;
    const [verdict, expiry] = [mayDelete(volume, retainedData(volume, backup)), expiryOf(volume)];
    const isDue = phase === 'Released' && expiry !== undefined && expiry <= backup.now;
    const isBack =
      pvc?.metadata.uid === annotations[FENCED_ANNOTATION] || INSTEAD_OF_ANNOTATION in annotations;
    if (pvc !== undefined && isPresent(pvc) && isBack) await endRetention(cluster, volume, signal);
    else if (isDue && verdict.isGranted)
      await (annotations[POLICY_ANNOTATION] === 'Delete'
        ? deleteRetained(verdict, cluster, signal)
        : endRetention(cluster, volume, signal));
    else if (isDue) isPending = true;
    else if (expiry === undefined && !verdict.isGranted)
      volumes.push({ region: cluster.name, volume: name, claim: `${key.namespace}/${key.name}` });
  }
  return { volumes, isPending: isPending || volumes.length > 0 };
}

/** Makes the scenario responsible for releasing what `holder` has retained for these namespaces. @throws KubeError */
export async function inheritVolumes(
  { cluster, scenario }: ScenarioRegion,
  holder: string,
  namespaces: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  // The undo of a restore needs the label of the volumes that it has replaced.
  const labelSelector = `${KEPT_LABEL}=${holder},!${REPLACED_LABEL}`;
  const patch = { metadata: { labels: { [KEPT_LABEL]: scenarioLabel(scenario) } } };
  for (const volume of (await cluster.list(PERSISTENT_VOLUMES, { labelSelector }, signal)).items)
    if (namespaces.includes(textAt(volume, 'spec', 'claimRef', 'namespace') ?? ''))
      await cluster.mergePatch(PERSISTENT_VOLUMES, volume.metadata, patch, signal);
}
