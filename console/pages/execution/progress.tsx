/** An execution that runs: how long it has taken, what is lost, and what it waits for in the cluster's words. */
import type { DRExecutionStatus, StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  parseDuration,
} from '../../../src/domain/time.ts';
import { Fact, Facts } from '../../parts/facts.tsx';
import { Against } from '../../parts/figures.tsx';
import { exact } from '../../parts/moment.ts';
import { count } from '../../parts/names.ts';
import { span } from '../../parts/span.ts';
import { State } from '../../parts/state.tsx';
import { remaining } from './remaining.ts';
import { placeOf, stepName } from './step-name.ts';
import { timelineOf } from './timeline.ts';

interface Props {
  readonly status: DRExecutionStatus;
  /** What was predicted for its scenario. */
  readonly predicted: DRScenarioStatus['rto'];
  readonly now: Instant;
}

export function Progress({ status, predicted, now }: Props) {
  const { plan, progress, startedAt } = status;
  const began = fromRfc3339(plan?.verdictAt ?? startedAt ?? '') ?? now;
  const pointAt = fromRfc3339(plan?.pointConfirmedAt ?? plan?.pointCapturedAt ?? '');
  const lostAt = fromRfc3339(plan?.lostAt ?? startedAt ?? '') ?? now;
  const left = remaining(predicted, elapsed(began, now));
  const rto = parseDuration(plan?.objectives?.rto ?? '');
  return (
    <section class="live" aria-label="Now">
      <Facts>
        <Fact term="Recovery time so far" note={rto && leftOf(elapsed(began, now), rto)}>
          <Against value={elapsed(began, now)} target={rto} />
        </Fact>
        {plan?.move?.planned === true ? (
          <Fact term="Lost" note="the last copy is made when nothing writes any more">
            nothing
          </Fact>
        ) : (
          <Fact term="Lost" note={pointAt && `the recovery point is as of ${exact(pointAt, now)}`}>
            <Against
              value={pointAt && elapsed(pointAt, lostAt)}
              target={parseDuration(plan?.objectives?.rpo ?? '')}
            />
          </Fact>
        )}
        {left !== undefined && <Fact term="Still to go">{left}</Fact>}
        <Fact term="Steps done">{progress?.replace('/', ' of ') ?? 'none'}</Fact>
      </Facts>
      <p class="hidden" role="status">
        {status.message}
      </p>
      <h2>Waited for now</h2>
      <Waits status={status} now={now} />
    </section>
  );
}

const leftOf = (took: Millis, rto: Millis): string =>
  took > rto ? 'the RTO is missed' : `${span(millis(rto - took))} are left of the RTO`;

/** Steps that wait for the same are one line, and first is what all the rest waits for. */
function Waits({ status, now }: Omit<Props, 'predicted'>) {
  const running = timelineOf(status, now).bars.filter(({ step }) => step.phase === 'Running');
  const sorted = running.toSorted((a, b) => Number(b.isCritical) - Number(a.isCritical));
  const groups = new Map<string, typeof sorted>();
  for (const bar of sorted) {
    const key = `${stepName(bar.step)} ${bar.step.message}`;
    groups.set(key, [...(groups.get(key) ?? []), bar]);
  }
  if (groups.size === 0) return <p class="empty">Nothing: the next steps are about to start.</p>;
  return (
    <ul class="waits">
      {[...groups].map(([key, [first, ...others]]) =>
        first === undefined ? null : (
          <li key={key}>
            <WaitingStep step={first.step} others={others.length} />
            <span>
              <bdi>{first.step.message ?? 'it has just started'}</bdi>
              {first.isCritical && <span class="quiet"> – the rest waits for it</span>}
            </span>
          </li>
        ),
      )}
    </ul>
  );
}

const WaitingStep = ({ step, others }: { step: StepStatus; others: number }) => (
  <State mark="busy">
    <b>{stepName(step)}</b> <span class="quiet">{placeOf(step)}</span>
    {others > 0 && <span class="quiet"> and {count(others, 'other namespace')}</span>}
  </State>
);
