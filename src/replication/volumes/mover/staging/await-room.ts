/**
 * An execution must not wait forever for a mover Pod that only the place of its volume keeps from being scheduled, as
 * on a full node. A probe without the volume shows whether another node would take it.
 */
import { textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../../api/ownership.ts';
import {
  elapsed,
  fromRfc3339,
  minutes,
  parseDuration,
  seconds,
  toRfc3339,
} from '../../../../domain/base/time.ts';
import { afterUnscheduled } from '../../../../domain/data/mover/fill-journal.ts';
import { isWaitingPod } from '../../../../domain/data/mover/pod.ts';
import type { BusyState } from '../../../../domain/data/mover/staging-state.ts';
import { isUnschedulable, nodeOf } from '../../../../domain/data/startup/misplaced.ts';
import { probePod } from '../../../../domain/data/startup/probe.ts';
import { isTiedToNodes, nodesReaching } from '../../../../domain/data/volumes/scheduling.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import { isScheduled } from '../../../../domain/objects/status.ts';
import { listOf, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import { NODES, PODS } from '../../../../system/kube/resource-types.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import type { Staging } from './staging-request.ts';

/** On a staging PVC: when a probe got a node and its mover Pod did not. */
const NO_ROOM_ANNOTATION = 'antipode.dev/no-room-at';
/** On a staging PVC whose first Pod got no node beside the related volumes. A refill moves those later. */
const UNTIED_ANNOTATION = 'antipode.dev/untied';

export const isUntied = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[UNTIED_ANNOTATION] !== undefined;

/** While the bucket is down, the volume is all there is. */
export function hasNoRoom({ metadata }: KubeObject, { purpose, point, mover }: Staging): boolean {
  const at = fromRfc3339(metadata.annotations?.[NO_ROOM_ANNOTATION] ?? '');
  if (at === undefined || purpose === 'Refresh' || point.storeProblem !== undefined) return false;
  return elapsed(at, mover.clock.now()) < minutes(10);
}

/** @returns whether the Pod was deleted. @throws KubeError */
export async function stopAwaitingRoom(
  { staged, pod, age }: Pick<BusyState, 'staged' | 'pod' | 'age'>,
  staging: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  const { mover, region, purpose, point, place, replaces } = staging;
  if (purpose === 'Refresh' || (place ?? replaces ?? point.storeProblem) !== undefined) return false;
  const nodeStart = parseDuration(mover.autoscalingOf?.(region.name)?.nodeStartTime ?? '');
  if (!isUnschedulable(pod) || age < (nodeStart === undefined ? seconds(30) : nodeStart + minutes(1)))
    return false;
  const giveUp = async (annotation: string): Promise<true> => {
    const annotations = {
      ...afterUnscheduled(staged.metadata.annotations),
      [annotation]: toRfc3339(mover.clock.now()),
    };
    await patchOne(region, staged, { metadata: { annotations } }, signal);
    await removeOne(region, pod, signal);
    return true;
  };
  const volume = await volumeOfClaim(staged, region, signal);
  if (volume === undefined) return !isUntied(staged) && giveUp(UNTIED_ANNOTATION);
  if (!isTiedToNodes(volume)) return false;
  const reaching = nodesReaching(volume, await listOf(region, NODES, {}, signal)).map(
    ({ metadata }) => metadata.name,
  );
  const pods = await listOf(region, PODS, { namespace: MOVER_NAMESPACE }, signal);
  // Another mover makes room when it ends.
  if (pods.some((one) => isScheduled(one) && !isWaitingPod(one) && reaching.includes(nodeOf(one) ?? '')))
    return false;
  const labels = { [SCENARIO_LABEL]: textAt(pod, 'metadata', 'labels', SCENARIO_LABEL) ?? '' };
  const unlabelled = { ...pod, metadata: { ...pod.metadata, labels } };
  // It is deleted with the mover Pod.
  const probe = probePod({ pods: [unlabelled], owner: pod, excludedNodes: reaching, volumes: [] });
  const live =
    pods.find(({ metadata }) => metadata.name === probe.metadata.name) ??
    (await region.create(probe, signal));
  return nodeOf(live) !== undefined && giveUp(NO_ROOM_ANNOTATION);
}
