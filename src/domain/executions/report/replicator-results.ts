/** The data loss of each replicator in the report of an execution. Pure. */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { ReplicatorResult } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { fromRfc3339 } from '../../base/time.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import { describeLoss, type Loss, lossOf, millisOf, totalOf, type Writes } from '../protection/loss.ts';
import type { ReportFacts } from './report-facts.ts';

export function replicatorResultsOf(
  { plan, steps }: ReportFacts,
  writes: Writes,
): { readonly replicators: ReplicatorResult[]; readonly loss: Loss } {
  // A demotion ends when the replica has every write.
  const drained = steps
    .filter(({ kind, phase }) => kind === 'Demote' && phase === 'Succeeded')
    .map(subjectOf);
  const losses = (plan.replicators ?? []).map((replicator) => {
    const asOf = drained.includes(replicator.name) ? [] : [fromRfc3339(replicator.safeAsOf ?? '')];
    return { ...replicator, loss: lossOf({ asOf }, writes) };
  });
  const replicators = losses.map(({ name, method, estimated, loss }) => {
    const lostMillis = millisOf(loss);
    const prefix = estimated === true && (lostMillis ?? 0) > 0 ? 'about ' : '';
    const lost = `${prefix}${describeLoss(loss)}`;
    return { name, method, lost, ...(lostMillis !== undefined && { lostMillis }) };
  });
  return { replicators, loss: totalOf(losses.map(({ loss }) => loss)) };
}

export function replicatorWarnings(
  results: readonly ReplicatorResult[],
  steps: readonly StepStatus[],
): readonly string[] {
  const unpromoted = steps.filter(({ kind, phase }) => kind === 'Promote' && phase !== 'Succeeded');
  return [
    ...unpromoted.map((step) => `Replicator ${subjectOf(step)} was not promoted: ${step.message}.`),
    ...results
      .filter(({ lostMillis }) => lostMillis === undefined)
      .map(
        ({ name }) =>
          `The data loss of replicator ${name} is unknown, because its lag was. Compare its data with the source.`,
      ),
  ];
}
