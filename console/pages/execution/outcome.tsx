/** The outcome of an execution, and its measured results against the objectives recorded in its plan. */

import type { DRExecutionReason } from '../../../src/api/v1alpha1/reasons/dr-execution.ts';
import { findCondition } from '../../../src/domain/conditions.ts';
import { wasRolledBack } from '../../../src/domain/execution/rollback-status.ts';
import { millis, parseDuration } from '../../../src/domain/time.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { DurationVsTarget } from '../../parts/figures.tsx';
import { type Mark, State } from '../../parts/state.tsx';

type Phase = NonNullable<ConsoleExecution['status']['phase']>;

const MARKS: Readonly<Record<Phase, Mark>> = {
  Pending: 'wait',
  Running: 'busy',
  Succeeded: 'ok',
  Failed: 'fail',
  Refused: 'skip',
};

const NOTHING_RAN: DRExecutionReason = 'NothingRan';

export const Outcome = ({ execution: { spec, status } }: { execution: ConsoleExecution }) => {
  const { phase = 'Pending' } = status;
  if (wasRolledBack(status)) return <State mark="warn">{spec.kind} rolled back</State>;
  if (findCondition(status.conditions ?? [], 'Complete')?.reason === NOTHING_RAN)
    return <State mark="warn">{spec.kind} ran no Pods</State>;
  return (
    <State mark={MARKS[phase]}>
      {spec.kind} {phase.toLowerCase()}
    </State>
  );
};

const known = (value: number | undefined) => (value === undefined ? undefined : millis(value));

interface Props {
  readonly status: ConsoleExecution['status'];
}
export const Lost = ({ status: { report, plan } }: Props) =>
  report === undefined ? (
    <span class="quiet">–</span>
  ) : (
    <DurationVsTarget
      value={known(report.achievedRpoMillis)}
      target={parseDuration(plan?.objectives?.rpo ?? '')}
    />
  );
export const RecoveryTime = ({ status: { report, plan } }: Props) =>
  report === undefined ? (
    <span class="quiet">–</span>
  ) : (
    <DurationVsTarget
      value={known(report.achievedRtoMillis)}
      target={parseDuration(plan?.objectives?.rto ?? '')}
    />
  );
