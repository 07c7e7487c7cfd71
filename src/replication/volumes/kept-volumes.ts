/**
 * Retains the volume of a PVC that is replaced, because it may hold unreplicated data. Keeping the volume itself
 * needs no snapshots, so it works with any storage.
 */

import { arrayAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { boundedName, KEPT_LABEL, RESTORE_RECORD_PREFIX, scenarioLabel } from '../../api/ownership.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import {
  fromRfc3339,
  type Instant,
  laterBy,
  minutes,
  parseDuration,
  toRfc3339,
} from '../../domain/base/time.ts';
import { ROLE_LABEL } from '../../domain/cloudnative-pg/cold-start.ts';
import { hasTerminated } from '../../domain/objects/pod-phase.ts';
import { namesPvc } from '../../domain/volumes/surviving-volume.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { removeExactly } from '../../system/kube/requests.ts';
import { ADMISSION_POLICIES, PERSISTENT_VOLUMES, PODS, PVCS } from '../../system/kube/resource-types.ts';
import type { ScenarioName } from '../scenario.ts';

/** Names the DRExecution that restored other data in this volume's place. */
const REPLACED_LABEL = 'antipode.dev/replaced-by';
const UNTIL_ANNOTATION = 'antipode.dev/kept-until';
const POLICY_ANNOTATION = 'antipode.dev/reclaim-policy';
/** The role of the CloudNativePG instance whose data the volume has. */
const ROLE_ANNOTATION = 'antipode.dev/instance-role';

interface ScenarioRegion {
  readonly cluster: Cluster;
  readonly scenario: ScenarioName;
}

/** Returns the expiry time of data that is retained now, in RFC 3339. */
export const keptUntil = ({ failover }: DRScenarioSpec, now: Instant): string =>
  toRfc3339(laterBy(now, parseDuration(failover.keepDivergence ?? '') ?? minutes(30 * 24 * 60)));

/** Deletes the PVC once the API server has confirmed that its volume is retained. @throws KubeError */
export async function retirePvc(
  { cluster, scenario }: ScenarioRegion,
  pvc: KubeObject,
  until: string,
  signal: AbortSignal,
  replacedBy?: string,
): Promise<void> {
  const volumeName = textAt(pvc, 'spec', 'volumeName');
  const volume =
    volumeName === undefined
      ? undefined
      : await cluster.get(PERSISTENT_VOLUMES, { name: volumeName }, signal);
  // A Lost PVC can name the volume of another.
  if (volume !== undefined && textAt(pvc, 'status', 'phase') !== 'Lost') {
    const before = volume.metadata.annotations?.[POLICY_ANNOTATION] ?? policyOf(volume);
    const metadata = {
      labels: {
        [KEPT_LABEL]: scenarioLabel(scenario),
        ...(replacedBy !== undefined && { [REPLACED_LABEL]: boundedName(replacedBy, 63) }),
      },
      annotations: {
        [UNTIL_ANNOTATION]: until,
        [POLICY_ANNOTATION]: before,
        [ROLE_ANNOTATION]: pvc.metadata.labels?.[ROLE_LABEL] ?? null,
      },
    };
    const kept = await cluster.mergePatch(
      PERSISTENT_VOLUMES,
      volume.metadata,
      { metadata, spec: { persistentVolumeReclaimPolicy: 'Retain' } },
      signal,
    );
    if (policyOf(kept) !== 'Retain') return;
  }
  await removeExactly(cluster, PVCS, pvc, signal);
}

/**
 * Deletes the terminated Pods that reference a PVC, because they block its deletion.
 * @returns a Pod that is still running, in which case nothing is deleted
 * @throws KubeError
 */
export async function freePvc(
  { cluster }: ScenarioRegion,
  { metadata }: KubeObject,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const users = pods.filter(
    (pod) =>
      pod.metadata.namespace === metadata.namespace &&
      arrayAt(pod, 'spec', 'volumes').some(
        (volume) => textAt(volume, 'persistentVolumeClaim', 'claimName') === metadata.name,
      ),
  );
  const running = users.find((pod) => !hasTerminated(pod));
  if (running === undefined) for (const pod of users) await removeExactly(cluster, PODS, pod, signal);
  return running;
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
  for (const { metadata, ...pvc } of pvcs) {
    const volume = await replacedVolume(region, { ...pvc, metadata }, execution, signal);
    const role = volume?.metadata.annotations?.[ROLE_ANNOTATION];
    if (role !== undefined)
      instances.push({
        ...pvc,
        metadata: { ...metadata, labels: { ...metadata.labels, [ROLE_LABEL]: role } },
      });
  }
  return instances;
}

/** Gives a retained volume its original reclaim policy back, or any volume the given one. @throws KubeError */
export async function endRetention(
  cluster: Cluster,
  volume: KubeObject,
  signal: AbortSignal,
  policy?: string,
): Promise<void> {
  const { metadata } = volume;
  const { labels = {}, annotations = {}, resourceVersion } = metadata;
  if (labels[KEPT_LABEL] === undefined && (policy === undefined || policy === policyOf(volume))) return;
  const patch = {
    metadata: {
      resourceVersion,
      labels: { [KEPT_LABEL]: null, [REPLACED_LABEL]: null },
      annotations: { [POLICY_ANNOTATION]: null, [ROLE_ANNOTATION]: null },
    },
    spec: { persistentVolumeReclaimPolicy: policy ?? annotations[POLICY_ANNOTATION] },
  };
  await cluster.mergePatch(PERSISTENT_VOLUMES, metadata, patch, signal);
}

/**
 * Ends the retention of expired volumes, unless they are in use. Without a scenario, it covers all that restores replaced.
 * @returns how many were retained before. @throws KubeError
 */
export async function releaseVolumes(
  { cluster, scenario }: Pick<ScenarioRegion, 'cluster'> & Partial<ScenarioRegion>,
  now: Instant,
  signal: AbortSignal,
): Promise<number> {
  const labelSelector = scenario === undefined ? REPLACED_LABEL : `${KEPT_LABEL}=${scenarioLabel(scenario)}`;
  const { items } = await cluster.list(PERSISTENT_VOLUMES, { labelSelector }, signal);
  for (const volume of items) {
    const { annotations = {}, labels = {} } = volume.metadata;
    const until = fromRfc3339(annotations[UNTIL_ANNOTATION] ?? '');
    if (until === undefined || until > now || textAt(volume, 'status', 'phase') !== 'Released') continue;
    // While a restore holds the PVCs, its rollback may need this volume.
    const hold = { name: `${RESTORE_RECORD_PREFIX}${labels[KEPT_LABEL]}` };
    if (REPLACED_LABEL in labels && (await cluster.get(ADMISSION_POLICIES, hold, signal)) !== undefined)
      continue;
    await endRetention(cluster, volume, signal);
  }
  return items.length;
}

/** Makes the scenario responsible for releasing what `holder` has retained for these namespaces. @throws KubeError */
export async function inheritVolumes(
  { cluster, scenario }: ScenarioRegion,
  holder: string,
  namespaces: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  // The volumes that a restore has replaced expire without a scenario, and its undo needs their label.
  const labelSelector = `${KEPT_LABEL}=${holder},!${REPLACED_LABEL}`;
  const patch = { metadata: { labels: { [KEPT_LABEL]: scenarioLabel(scenario) } } };
  for (const volume of (await cluster.list(PERSISTENT_VOLUMES, { labelSelector }, signal)).items)
    if (namespaces.includes(textAt(volume, 'spec', 'claimRef', 'namespace') ?? ''))
      await cluster.mergePatch(PERSISTENT_VOLUMES, volume.metadata, patch, signal);
}

const policyOf = (volume: KubeObject) => textAt(volume, 'spec', 'persistentVolumeReclaimPolicy');
