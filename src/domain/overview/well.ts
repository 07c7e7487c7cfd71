/** Which conditions of a scenario people need not hear of. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';

/** Not True by the wish of the user, or not yet. */
const AS_WISHED: readonly string[] = [
  'ManualMode',
  'MayNotClose',
  'NotFenced',
  'NoStandby',
  'RecordsAnnounced',
] satisfies readonly DRScenarioReason[];

export const isWell = ({ status, reason }: Pick<Condition, 'status' | 'reason'>): boolean =>
  status === 'True' || AS_WISHED.includes(reason);
