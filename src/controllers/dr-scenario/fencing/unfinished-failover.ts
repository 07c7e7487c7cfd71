/**
 * Passes an unfinished failover from a deleted scenario to the next one. If the failover could not write an open fence in
 * its target, the deleted scenario leaves one (`LeaveOpenFence`). That stops nothing, and is inherited like any other.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { AttemptedPlacement, Placement } from '../../../api/v1alpha1/placement.ts';
import { isOpenIn } from '../../../domain/executions/fencing/epochs.ts';
import { FENCE_READ_TIMEOUT } from '../../../recovery/fencing/fence.ts';
import { livePods } from '../../../recovery/fencing/stop-pods.ts';
import { answerWithin } from '../../optional-read.ts';
import { isOwnPlacement, type LocateContext } from './read-fences.ts';

/** Whether the target of an unfinished failover can have a fence, but has none. */
export const lacksAttemptFence = ({ attemptedPlacement: attempt, gates = [] }: DRScenarioStatus): boolean =>
  attempt?.fromStore !== true &&
  gates.some(
    ({ region, closable, state }) =>
      region === attempt?.active.region && closable === true && state === undefined,
  );

/** Finds a move that only the fence in its target records, unless its Pods are seen to be gone. */
export async function attemptInFences(
  { request, observations, clock }: LocateContext,
  placement: Placement | undefined,
  signal: AbortSignal,
): Promise<AttemptedPlacement | undefined> {
  const known = Math.max(placement?.epoch ?? 0, request.targetPlacement?.epoch ?? 0);
  const active = placement?.active.region ?? request.spec.source.region;
  for (const [region, { fence, place }] of observations) {
    if (region === active || fence?.state !== 'Moving' || fence.epoch <= known) continue;
    if (!isOpenIn(fence, region) || !isOwnPlacement(request, fence)) continue;
    const pods = await answerWithin(clock, FENCE_READ_TIMEOUT, signal, (bounded) =>
      livePods(place.cluster, fence.active, bounded),
    );
    const { epoch, execution, startedAt, arrivedAt, left, earlier } = fence;
    if (pods.kind !== 'answered' || pods.value.length > 0)
      return { epoch, execution, startedAt, arrivedAt, active: fence.active, left, earlier };
  }
  return undefined;
}
