/**
 * Retains the volume of a PVC that is replaced, because it may hold unreplicated data. Keeping the volume itself
 * needs no snapshots, so it works with any storage.
 */

import { arrayAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { scenarioLabel } from '../../api/ownership.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { hasTerminated } from '../../domain/pod-phase.ts';
import { fromRfc3339, type Instant, laterBy, minutes, parseDuration, toRfc3339 } from '../../domain/time.ts';
import { PERSISTENT_VOLUMES, PODS, PVCS } from '../../kube/resource-types.ts';
import type { FenceTarget } from '../fence.ts';
import { removeExactly } from '../requests.ts';

const KEPT_LABEL = 'antipode.dev/kept-for';
const UNTIL_ANNOTATION = 'antipode.dev/kept-until';
const POLICY_ANNOTATION = 'antipode.dev/reclaim-policy';

/** Returns the expiry time of data that is retained now, in RFC 3339. */
export const keptUntil = ({ failover }: DRScenarioSpec, now: Instant): string =>
  toRfc3339(laterBy(now, parseDuration(failover.keepDivergence ?? '') ?? minutes(30 * 24 * 60)));

/** Deletes the PVC once the API server has confirmed that its volume is retained. @throws KubeError */
export async function retirePvc(
  { cluster, scenario }: FenceTarget,
  pvc: KubeObject,
  until: string,
  signal: AbortSignal,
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
      labels: { [KEPT_LABEL]: scenarioLabel(scenario) },
      annotations: { [UNTIL_ANNOTATION]: until, [POLICY_ANNOTATION]: before },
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
  { cluster }: FenceTarget,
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

/** Restores the original reclaim policy of expired volumes, unless they are in use. @throws KubeError */
export async function releaseVolumes(
  { cluster, scenario }: FenceTarget,
  now: Instant,
  signal: AbortSignal,
): Promise<void> {
  const { items } = await cluster.list(
    PERSISTENT_VOLUMES,
    { labelSelector: `${KEPT_LABEL}=${scenarioLabel(scenario)}` },
    signal,
  );
  for (const volume of items) {
    const { annotations = {}, resourceVersion } = volume.metadata;
    const until = fromRfc3339(annotations[UNTIL_ANNOTATION] ?? '');
    if (until === undefined || until > now || textAt(volume, 'status', 'phase') !== 'Released') continue;
    const spec = { persistentVolumeReclaimPolicy: annotations[POLICY_ANNOTATION] };
    await cluster.mergePatch(
      PERSISTENT_VOLUMES,
      volume.metadata,
      { metadata: { resourceVersion, labels: { [KEPT_LABEL]: null } }, spec },
      signal,
    );
  }
}

const policyOf = (volume: KubeObject) => textAt(volume, 'spec', 'persistentVolumeReclaimPolicy');
