/** Decides which conditions of a scenario need no attention. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';

/** Reasons for a status other than True that is intended by the user, or only temporary. */
const EXPECTED_REASONS: readonly string[] = [
  'ManualMode',
  'NoStandby',
  'RecordsAnnounced',
] satisfies readonly DRScenarioReason[];

export const isHealthyCondition = ({ status, reason }: Pick<Condition, 'status' | 'reason'>): boolean =>
  status === 'True' || EXPECTED_REASONS.includes(reason);
