/**
 * The guard for the last good data. While a loss in the source is unconfirmed, newer points have the loss too, so the
 * copies from before it may be all that is left. Whatever overwrites, repairs or removes a copy asks here first. Pure.
 */
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { MAX_VOLUME_FINDINGS } from '../../api/v1alpha1/dr-scenario-points.ts';

/** The part of a scenario's status that the guard reads. It is published together with the point that has the loss. */
export type Guard = Pick<DRScenarioStatus, 'vanished'>;

/**
 * @param claim the PVC's refKey in the active region
 * @returns the last point with good data of the PVC, or undefined if its copies may be overwritten and removed
 */
export function lastGoodPoint({ vanished }: Guard, claim: string): string | undefined {
  const { point, volumes } = vanished ?? {};
  // Version 0.3.0 did not record which PVCs were affected.
  const isComplete = volumes !== undefined && volumes.length < MAX_VOLUME_FINDINGS;
  return volumes?.find((finding) => finding.claim === claim)?.point ?? (isComplete ? undefined : point);
}
