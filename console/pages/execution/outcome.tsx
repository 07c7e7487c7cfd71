/** What came of an execution, in a word with its mark, and its figures against the objectives of its day. */

import { wentBack } from '../../../src/domain/execution/went-back.ts';
import { millis, parseDuration } from '../../../src/domain/time.ts';
import type { ExecutionNow } from '../../live/executions.ts';
import { Against } from '../../parts/figures.tsx';
import { type Mark, State } from '../../parts/state.tsx';

type Phase = NonNullable<ExecutionNow['status']['phase']>;

const MARKS: Readonly<Record<Phase, Mark>> = {
  Pending: 'wait',
  Running: 'busy',
  Succeeded: 'ok',
  Failed: 'fail',
  Refused: 'skip',
};

export const Outcome = ({ execution: { spec, status } }: { execution: ExecutionNow }) => {
  const { phase = 'Pending' } = status;
  if (wentBack(status)) return <State mark="warn">{spec.kind} given up</State>;
  return (
    <State mark={MARKS[phase]}>
      {spec.kind} {phase.toLowerCase()}
    </State>
  );
};

const known = (value: number | undefined) => (value === undefined ? undefined : millis(value));

interface Props {
  readonly status: ExecutionNow['status'];
}
export const Lost = ({ status: { report, plan } }: Props) =>
  report === undefined ? (
    <span class="quiet">–</span>
  ) : (
    <Against value={known(report.achievedRpoMillis)} target={parseDuration(plan?.objectives?.rpo ?? '')} />
  );
export const Took = ({ status: { report, plan } }: Props) =>
  report === undefined ? (
    <span class="quiet">–</span>
  ) : (
    <Against value={known(report.achievedRtoMillis)} target={parseDuration(plan?.objectives?.rto ?? '')} />
  );
