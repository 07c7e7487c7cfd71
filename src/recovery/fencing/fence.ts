/** Reads, applies and lifts the fence of one scenario in one region. Nothing here blocks: callers poll. */

import type { RecordedMove } from '../../api/move-record.ts';
import { controllerOf, type KubeObject } from '../../api/object.ts';
import type { Placement, Side } from '../../api/v1alpha1/placement.ts';
import { type Millis, seconds } from '../../domain/base/time.ts';
import type { FenceOutcome } from '../../domain/executions/fencing/decisions.ts';
import { isOpenIn, mayReplace } from '../../domain/executions/fencing/epochs.ts';
import type { FencedSide } from '../../domain/executions/fencing/pod-membership.ts';
import { sparedNote } from '../../domain/executions/fencing/state.ts';
import { type DataSettings, onlyCopiesIn } from '../../domain/executions/protection/inventory.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { createIfAbsent } from '../../system/kube/requests.ts';
import {
  ADMISSION_POLICIES,
  ADMISSION_POLICY_BINDINGS,
  NAMESPACES,
} from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { isolate, reattachPods } from './isolate-pods.ts';
import {
  epochMessage,
  fenceBinding,
  fenceName,
  fencePolicy,
  isIntact,
  placementIn,
  sparedIn,
} from './policy.ts';
import { withVolumesRetained } from './retain-volumes.ts';
import { describeTerminating, livePods, parked, terminatePods } from './stop-pods.ts';

/** An unresponsive region is abandoned after this time. It may have recovered by the next attempt. */
export const FENCE_READ_TIMEOUT = seconds(5);

export interface FenceTarget {
  readonly cluster: Cluster;
  readonly scenario: ScenarioName;
  /** Limits a stop hook that would never end. */
  readonly stepTimeout?: Millis;
  /** Tells which data is disposable. Without it, none is. */
  readonly settings?: DataSettings;
}

/** The fence of another scenario is known by its label. */
type AnyFence = FenceTarget | { readonly cluster: Cluster; readonly scenario: string };

/** Returns undefined if there is no fence, which includes a policy without its binding. @throws KubeError */
export async function readFence(
  { cluster, scenario }: AnyFence,
  signal: AbortSignal,
): Promise<Placement | undefined> {
  const key = { name: fenceName(scenario) };
  const policy = await cluster.get(ADMISSION_POLICIES, key, signal);
  return policy && (await cluster.get(ADMISSION_POLICY_BINDINGS, key, signal)) && placementIn(policy);
}

/** The controllers that the fence spares now, or undefined if it is open or missing. @throws KubeError */
export async function readSpared(
  { cluster, scenario }: FenceTarget,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  const policy = await cluster.get(ADMISSION_POLICIES, { name: fenceName(scenario) }, signal);
  return policy && placementIn(policy)?.active.region !== cluster.name ? sparedIn(policy) : undefined;
}

/** @returns a failure if the active region's fence would reject the placement. @throws KubeError */
export async function checkFenceEpoch(
  { cluster, scenario }: FenceTarget,
  placement: Placement,
  signal: AbortSignal,
): Promise<FenceOutcome | undefined> {
  const policy = await cluster.get(ADMISSION_POLICIES, { name: fenceName(scenario) }, signal);
  const current = policy && placementIn(policy);
  return mayReplace(current, placement) ? undefined : laterMove(placement.active.region, current);
}

const laterMove = (region: string, current: Placement | undefined): FenceOutcome => ({
  kind: 'failed',
  message: `the fence in ${region} belongs to a later move (epoch ${current?.epoch}, to ${current?.active.region}): check that no other Antipode installation manages this scenario`,
});

interface WriteOptions {
  /** The fence was complete before, so only an administrator can have removed its policy. That is then not created again. */
  readonly mustExist?: boolean;
  /** Runs once the fence is enforced, whenever Pods are about to be stopped. */
  readonly beforeStop?: () => Promise<void>;
}

/** Fences the region. The result is `done` once all Pods of `side` have terminated or are isolated. @throws KubeError */
export async function fenceRegion(
  place: FenceTarget,
  placement: Placement,
  side: FencedSide,
  signal: AbortSignal,
  options: WriteOptions = {},
): Promise<FenceOutcome> {
  const unwritten = await writeFence(place, placement, side, signal, options);
  if (unwritten !== undefined) return unwritten;
  const pods = await livePods(place.cluster, side, signal);
  if (pods.length === 0)
    return {
      kind: 'done',
      message: `${side.region} is fenced: its Pods have terminated and new ones are denied${sparedNote(side.spared)}`,
    };
  await options.beforeStop?.();
  await stopPods(place, placement, side, pods, signal);
  return { kind: 'waiting', message: describeTerminating(pods) };
}

/** Stops Pods behind a fence without destroying their data. @throws KubeError */
export async function stopPods(
  place: FenceTarget,
  placement: Placement,
  side: Side,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<void> {
  const kept = pods.filter((pod) => hasOnlyCopy(pod, placement, place.settings));
  const others = pods.filter((pod) => !kept.includes(pod));
  try {
    for (const pod of kept) {
      if (controllerOf(pod) === undefined) await createIfAbsent(parked(pod), place.cluster, signal);
      await isolate(place.cluster, pod, signal);
    }
  } finally {
    // A Pod that cannot be isolated must not keep the others running.
    const stop = (safe: readonly KubeObject[]) =>
      terminatePods(place.cluster, side, safe, signal, place.stepTimeout);
    await withVolumesRetained(place, { pods: others, which: 'all' }, stop, signal);
  }
}

/** An exclusion names the Pod's namespace as one of the two regions calls it. */
function hasOnlyCopy(
  pod: KubeObject,
  { active, left = active }: Placement,
  settings?: DataSettings,
): boolean {
  const { namespace: own = '' } = pod.metadata;
  const index = Math.max(active.namespaces.indexOf(own), left.namespaces.indexOf(own));
  return [active, left]
    .map(({ namespaces }) => ({ ...pod, metadata: { ...pod.metadata, namespace: namespaces[index] ?? own } }))
    .every((named) => onlyCopiesIn([named], settings).length > 0);
}

/** Unfences the active region. The result is `done` once Pods can start there. @throws KubeError */
export async function unfenceRegion(
  place: FenceTarget,
  placement: Placement,
  signal: AbortSignal,
): Promise<FenceOutcome> {
  const unwritten = await writeFence(place, placement, placement.active, signal);
  return unwritten ?? { kind: 'done', message: `${placement.active.region} is unfenced` };
}

/** Deletes the fence, its binding first. @throws KubeError */
export async function removeFence({ cluster, scenario }: AnyFence, signal: AbortSignal): Promise<void> {
  await removePolicy(cluster, fenceName(scenario), signal);
}

const REMOVED: FenceOutcome = {
  kind: 'waiting',
  message: 'its fence has just been removed',
  isUnenforced: true,
};

/** Writes the fence with compare-and-swap. @returns undefined once it is written and enforced */
export async function writeFence(
  place: FenceTarget,
  placement: Placement,
  side: FencedSide,
  signal: AbortSignal,
  { mustExist = false }: WriteOptions = {},
): Promise<FenceOutcome | undefined> {
  const { cluster, scenario } = place;
  const existing = await cluster.get(ADMISSION_POLICIES, { name: fenceName(scenario) }, signal);
  const before = existing && placementIn(existing);
  if (!mayReplace(before, placement)) return laterMove(side.region, before);
  if (mustExist && existing === undefined) return REMOVED;
  // Before the region is unfenced, or their controllers would replace them.
  if (before && !isOpenIn(before, side.region) && isOpenIn(placement, side.region))
    await reattachPods(cluster, side, signal);
  const wanted = fencePolicy(scenario, placement, side);
  if (existing === undefined) await cluster.create(wanted, signal);
  else if (!isIntact(existing, wanted))
    await cluster.replace({ ...wanted, metadata: { ...existing.metadata, ...wanted.metadata } }, signal);
  const binding = fenceBinding(scenario);
  const bound = await cluster.get(ADMISSION_POLICY_BINDINGS, wanted.metadata, signal);
  const isBound = bound !== undefined && isIntact(bound, binding);
  if (bound === undefined) await createIfAbsent(binding, cluster, signal);
  else if (!isBound)
    await cluster.replace({ ...binding, metadata: { ...bound.metadata, ...binding.metadata } }, signal);
  // The API server may still enforce the old binding for a moment, and the status must show the repair.
  if (mustExist && !isBound)
    return {
      kind: 'waiting',
      message: 'its binding was deleted or changed, and is written again',
      isUnenforced: true,
    };
  if ((await isEnforced(cluster, fenceName(scenario), epochMessage(placement.epoch), side, signal)) !== false)
    return undefined;
  const message = `waiting for the API server of ${side.region} to enforce the fence`;
  return { kind: 'waiting', message, isUnenforced: true };
}

/**
 * Whether a policy denies a PodTemplate of this name with this message. API servers load a policy about a second late.
 * @returns undefined if every namespace is missing or terminating, so that nothing can start either way
 */
export async function isEnforced(
  cluster: Cluster,
  name: string,
  message: string,
  { namespaces }: Side,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const template = { spec: { containers: [{ name: 'none', image: 'none' }] } };
  for (const namespace of namespaces) {
    const probe = { apiVersion: 'v1', kind: 'PodTemplate', metadata: { namespace, name }, template };
    const answer = await orError(cluster.create(probe, signal, { dryRun: true }), KubeError);
    if (!(answer instanceof KubeError)) return false;
    if (answer.message.includes('ValidatingAdmissionPolicy')) return answer.message.includes(message);
    if (answer.code !== 'NotFound' && !answer.message.includes('being terminated')) throw answer;
  }
  return undefined;
}

/** Identifies one deployment of the application in one cluster. @throws KubeError */
export async function namespaceUidOf(
  cluster: Cluster,
  { namespaces: [name] }: Side,
  signal: AbortSignal,
): Promise<string | undefined> {
  return name === undefined ? undefined : (await cluster.get(NAMESPACES, { name }, signal))?.metadata.uid;
}

/** Whether the cluster runs the very deployment that the move made. @throws KubeError */
export const runsAfter = async (
  { active, namespaceUid }: RecordedMove,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<boolean> =>
  namespaceUid !== undefined &&
  (await namespaceUidOf(cluster, active, signal)) === namespaceUid &&
  (await livePods(cluster, active, signal)).length > 0;

/** Removes an admission policy and its binding. @throws KubeError */
export async function removePolicy(cluster: Cluster, name: string, signal: AbortSignal): Promise<void> {
  for (const type of [ADMISSION_POLICY_BINDINGS, ADMISSION_POLICIES])
    await cluster.remove(type, { name }, signal);
}
