/** The outcome of an execution, and its measured results against the objectives recorded in its plan. */

import { findCondition } from '../../../src/domain/base/conditions.ts';
import { millis, parseDuration } from '../../../src/domain/base/time.ts';
import { reportedLoss } from '../../../src/domain/executions/report/report-loss.ts';
import { inconclusiveReason } from '../../../src/domain/records/journal/ended.ts';
import { wasRolledBack } from '../../../src/domain/records/journal/rollback.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { DurationVsTarget, LossVsTarget } from '../../parts/figures.tsx';
import { type Mark, State } from '../../parts/state.tsx';

type Phase = NonNullable<ConsoleExecution['status']['phase']>;

const MARKS: Readonly<Record<Phase, Mark>> = {
  Pending: 'wait',
  Running: 'busy',
  Succeeded: 'ok',
  Failed: 'fail',
  Refused: 'skip',
};

const INCONCLUSIVE = { NothingRan: 'ran no Pods', DataNotVerified: 'did not verify all data' };

export const Outcome = ({ execution: { spec, status } }: { execution: ConsoleExecution }) => {
  const { phase = 'Pending' } = status;
  if (wasRolledBack(status)) return <State mark="warn">{spec.kind} rolled back</State>;
  const reason = inconclusiveReason(findCondition(status.conditions ?? [], 'Complete')?.reason);
  if (reason !== undefined)
    return (
      <State mark="warn">
        {spec.kind} {INCONCLUSIVE[reason]}
      </State>
    );
  return (
    <State mark={MARKS[phase]}>
      {spec.kind} {phase.toLowerCase()}
    </State>
  );
};

interface Props {
  readonly status: ConsoleExecution['status'];
}

export function Lost({ status: { report, plan } }: Props) {
  if (report === undefined) return <span class="quiet">–</span>;
  return <LossVsTarget loss={reportedLoss(report)} target={parseDuration(plan?.objectives?.rpo ?? '')} />;
}

export function RecoveryTime({ status: { report, plan } }: Props) {
  if (report === undefined) return <span class="quiet">–</span>;
  const target = parseDuration(plan?.objectives?.rto ?? '');
  return <DurationVsTarget value={millis(report.achievedRtoMillis)} target={target} />;
}
