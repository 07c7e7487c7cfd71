/**
 * Finds PVCs that would unintentionally be restored empty: their data is not in the newest verified point and was not
 * deliberately excluded. The current spec is used, so a change made after the capture applies immediately.
 */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import { requestedStrategy } from './requested-strategy.ts';
import { pvcNameFromKey, type Unprotected, unprotectedOf } from './unprotected.ts';

/** The PVCs in `status.volumes`, classified by whether their data is replicated. */
export interface PvcDataSummary {
  /** The names are written as `namespace/name`. */
  readonly atRisk: readonly string[];
  /** The number of PVCs whose data is in the point. */
  readonly copied: number;
  /** The replicated PVCs that do not count as protected. */
  readonly unprotected: readonly Unprotected[];
  readonly hasRecoveryCluster: boolean;
}

export function summarizePvcData(
  { volumes = [], noStandby }: Pick<DRScenarioStatus, 'volumes' | 'noStandby'>,
  spec: Pick<DRScenarioSpec, 'replication' | 'recovery' | 'suspend'>,
): PvcDataSummary {
  const { replication } = spec;
  const missing = volumes.filter(({ strategy, hasData }) => strategy === 'Exclude' && hasData !== false);
  return {
    atRisk: missing
      .filter(({ claim }) => isDataRequested(claim, replication.volumes))
      .map(({ claim }) => pvcNameFromKey(claim)),
    copied: volumes.filter(({ strategy }) => strategy !== 'Exclude').length,
    unprotected: unprotectedOf(volumes, spec, noStandby),
    hasRecoveryCluster: noStandby !== true,
  };
}

/** True if the spec asks for the PVC's data to be replicated. @param claim the PVC's refKey */
export const isDataRequested = (claim: string, spec: VolumesSpec): boolean =>
  requestedStrategy(pvcNameFromKey(claim), spec) !== 'Exclude';

export const describeAtRisk = (claims: readonly string[]): string =>
  `the data in ${counted(claims.length, 'PVC')} is not in any recovery point and would be lost: ${firstFew(claims, 5)}`;
