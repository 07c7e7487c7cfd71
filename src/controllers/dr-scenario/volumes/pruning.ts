/** Reports that the data of deleted recovery points stays in the bucket. Pure. */

import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Observed, observedProblem } from '../../../domain/records/scenario/observed-problems.ts';

export interface PruneResult {
  /** How many attempts in a row have failed. */
  readonly failures: number;
  readonly problem: string | undefined;
}

export const afterPrune = (last: PruneResult | undefined, [problem]: readonly string[]): PruneResult => ({
  failures: problem === undefined ? 0 : (last?.failures ?? 0) + 1,
  problem,
});

/** Only a successful prune clears the problem, so it outlasts a restart of the operator. */
export function pruneProblem(
  result: PruneResult | undefined,
  before: DRScenarioStatus,
): Observed | undefined {
  if (result?.failures === 0) return undefined;
  if (result === undefined || result.failures === 1) return observedProblem(before, 'PruneFailed');
  const message = `the data of deleted recovery points cannot be removed, so the bucket keeps growing: ${result.problem}`;
  return { reason: 'PruneFailed', message };
}
