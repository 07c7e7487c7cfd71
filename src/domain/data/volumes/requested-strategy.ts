/** Looks up the strategy and the exclusions that a scenario requests for a PVC. */
import type { VolumeStrategy, VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { pvcNameFromKey } from './unprotected.ts';

/**
 * Returns the strategy of the first matching entry in `claims`, or else the scenario's default.
 * @param pvcName `namespace/name` in the source region
 */
export function requestedStrategy(pvcName: string, spec: VolumesSpec): VolumeStrategy {
  return (
    spec.claims.find((exception) => matchesWildcard(exception.claim, pvcName))?.strategy ?? spec.strategy
  );
}

/** @param pvcName `namespace/name` in the source region */
export const requestedExclusions = (pvcName: string, { mover }: VolumesSpec): readonly string[] =>
  (mover?.exclude ?? []).flatMap(({ claim, paths }) => (matchesWildcard(claim, pvcName) ? paths : []));

/** @param claim key of the PVC in the source region */
export const hasSpare = (claim: string, { mover }: VolumesSpec): boolean =>
  mover?.prefill !== false &&
  (mover?.spare ?? []).some((pattern) => matchesWildcard(pattern, pvcNameFromKey(claim)));
