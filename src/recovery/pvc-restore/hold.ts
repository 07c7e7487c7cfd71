/**
 * Keeps Pods off the PVCs while their volumes are swapped, and keeps others from recreating the PVCs. Like a fence, it
 * is an admission policy and changes no workload, so a deployer has nothing to revert.
 */

import { at } from '../../api/fields.ts';
import { controllerOf, type KubeObject, refOf } from '../../api/object.ts';
import { FENCE_LABEL, FIELD_MANAGER, PLACEHOLDER_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { Side } from '../../api/v1alpha1/placement.ts';
import type { Instant } from '../../domain/base/time.ts';
import { isPlaceholder } from '../../domain/data/startup/placeholder.ts';
import { DATA_ANNOTATION } from '../../domain/data/volumes/pvc-data-state.ts';
import { isOpenIn } from '../../domain/executions/fencing/epochs.ts';
import { claimNamesOf } from '../../domain/objects/pod-template.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { getOne, listIn } from '../../system/kube/requests.ts';
import { ADMISSION_POLICIES, PODS, PVCS } from '../../system/kube/resource-types.ts';
import { type FenceTarget, isEnforced, readFence, removePolicy } from '../fencing/fence.ts';
import { bindingOf, creating, matching, POLICY_API_VERSION } from '../fencing/policy.ts';
import { withVolumesRetained } from '../fencing/retain-volumes.ts';
import { describeTerminating, terminatePods, wakePods } from '../fencing/stop-pods.ts';
import { type RestoreRecord, recordName, updateRestoreRecord } from './record.ts';

const PASS_PREFIX = 'restore/';

/** Whether an in-place restore has given the PVC its volume. */
export const wasSwapped = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[DATA_ANNOTATION]?.startsWith(PASS_PREFIX) === true;

/** Only a PVC with this value of the data annotation is admitted. */
export const passOf = ({ id }: RestoreRecord): string => `${PASS_PREFIX}${id}`;

type Held = Pick<RestoreRecord, 'members'> & { readonly pvcs: readonly KubeObject[] };

export const stoppedSide = ({ pvcs, members }: Held, { name }: Cluster): Side => ({
  region: name,
  namespaces: [...new Set(pvcs.flatMap(({ metadata }) => metadata.namespace ?? []))],
  members,
});

const messageOf = ({ execution }: RestoreRecord): string =>
  `held by Antipode: DRExecution ${execution} is restoring the PVC`;

function holdPolicy(record: RestoreRecord, { namespaces }: Side): readonly KubeObject[] {
  const name = recordName(record.scenario);
  const metadata = { name, labels: { [FENCE_LABEL]: scenarioLabel(record.scenario) } };
  const isHeld = (pvc: string): string =>
    `request.namespace + '/' + ${pvc} in ${JSON.stringify(record.pvcs.map((one) => keyText(one.metadata)))}`;
  const denied = [
    `object.kind == 'PodTemplate' && object.metadata.name == '${name}'`,
    `object.kind == 'Pod' && !('${PLACEHOLDER_LABEL}' in object.metadata.?labels.orValue({})) && object.spec.?volumes.orValue([]).exists(v, has(v.persistentVolumeClaim) && ${isHeld('v.persistentVolumeClaim.claimName')})`,
    `object.kind == 'PersistentVolumeClaim' && ${isHeld('object.metadata.name')} && object.metadata.?annotations[?'${DATA_ANNOTATION}'].orValue('') != '${passOf(record)}'`,
  ];
  const spec = {
    failurePolicy: 'Fail',
    matchConstraints: matching(namespaces, [creating('', 'podtemplates', 'pods', 'persistentvolumeclaims')]),
    validations: denied.map((condition) => ({
      expression: `!(${condition})`,
      message: messageOf(record),
      reason: 'Forbidden',
    })),
  };
  return [
    { apiVersion: POLICY_API_VERSION, kind: 'ValidatingAdmissionPolicy', metadata, spec },
    bindingOf(metadata),
  ];
}

/** @throws KubeError */
export const hasHold = async ({ cluster, scenario }: FenceTarget, signal: AbortSignal): Promise<boolean> =>
  (await getOne(cluster, ADMISSION_POLICIES, { name: recordName(scenario) }, signal)) !== undefined;

const isHoldEnforced = (
  cluster: Cluster,
  record: RestoreRecord,
  signal: AbortSignal,
): Promise<boolean | undefined> =>
  isEnforced(cluster, recordName(record.scenario), messageOf(record), stoppedSide(record, cluster), signal);

/** The Pods that use the PVCs or wait for them. @throws KubeError */
export async function podsOf(
  cluster: Cluster,
  record: Held,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const pods = await listIn(cluster, PODS, stoppedSide(record, cluster), signal);
  return pods.filter(
    (pod) =>
      !hasTerminated(pod) &&
      record.pvcs.some(
        ({ metadata }) =>
          metadata.namespace === pod.metadata.namespace &&
          claimNamesOf(at(pod, 'spec')).includes(metadata.name),
      ),
  );
}

export function memberOf(pod: KubeObject): string {
  const { kind, name } = controllerOf(pod) ?? refOf(pod);
  return `${kind}/${pod.metadata.namespace}/${name}`;
}

/** @returns what it waits for, or undefined once no Pod uses the PVCs and none can start. @throws KubeError */
export async function holdPvcs(
  place: FenceTarget,
  record: RestoreRecord,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { cluster } = place;
  const side = stoppedSide(record, cluster);
  if ((await isHoldEnforced(cluster, record, signal)) === false) {
    for (const object of holdPolicy(record, side))
      await cluster.apply(object, { fieldManager: FIELD_MANAGER, force: true }, signal);
    return `waiting for the API server of ${cluster.name} to deny new Pods`;
  }
  const pods = await podsOf(cluster, record, signal);
  if (pods.length === 0) return undefined;
  const stopped = pods.filter((pod) => !isPlaceholder(pod)).map(memberOf);
  const members = [...new Set([...record.members, ...stopped])];
  await updateRestoreRecord(place, record, { members }, signal);
  const stop = (safe: readonly KubeObject[]) => terminatePods(cluster, side, safe, signal, place.stepTimeout);
  await withVolumesRetained(place, { pods, which: 'endangered' }, stop, signal);
  return describeTerminating(pods);
}

/** @returns what it waits for, or undefined once the stopped Pods are being created again. @throws KubeError */
export async function liftHold(
  place: FenceTarget,
  record: RestoreRecord,
  now: Instant,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { cluster } = place;
  await removePolicy(cluster, recordName(record.scenario), signal);
  const fence = await readFence(place, signal);
  const active = stoppedSide(record, cluster);
  if (fence !== undefined && !isOpenIn(fence, cluster.name)) return undefined;
  if ((await listIn(cluster, PVCS, active, signal)).length === 0) return undefined;
  if ((await isHoldEnforced(cluster, record, signal)) === true)
    return `waiting for the API server of ${cluster.name} to admit Pods`;
  return (await wakePods(cluster, { active, epoch: now }, signal))
    ? undefined
    : 'waiting for a Pod to terminate';
}
