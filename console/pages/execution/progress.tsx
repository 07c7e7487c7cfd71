/** The progress of a running execution: elapsed time, data loss and the steps that it is waiting for. */
import type { DRExecutionStatus, StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  parseDuration,
} from '../../../src/domain/base/time.ts';
import { hasSucceeded } from '../../../src/domain/records/journal/rollback.ts';
import { DurationVsTarget, Fact, Facts } from '../../parts/figures.tsx';
import { count } from '../../parts/names.ts';
import { State } from '../../parts/state.tsx';
import { exact, formatTimestamps, span } from '../../parts/timestamp.ts';
import { placeOf, stepName, timelineOf } from './timeline.ts';

interface Props {
  readonly status: DRExecutionStatus;
  /** The predicted recovery time of the scenario. */
  readonly predicted: DRScenarioStatus['rto'];
  readonly now: Instant;
}

export function Progress({ status, predicted, now }: Props) {
  const { plan, progress, startedAt, steps = [] } = status;
  const isGroup = steps.some(({ kind }) => kind === 'Scenario');
  const startedFrom = fromRfc3339(plan?.verdictAt ?? startedAt) ?? now;
  const pointAt = fromRfc3339(plan?.pointConfirmedAt ?? plan?.pointCapturedAt);
  const lostAt = fromRfc3339(plan?.lostAt ?? startedAt) ?? now;
  const left = remaining(predicted, elapsed(startedFrom, now));
  const rto = parseDuration(plan?.objectives?.rto);
  return (
    <section class="live" aria-label="Now">
      <Facts>
        <Fact term="Recovery time so far" note={rto && rtoNote(elapsed(startedFrom, now), rto)}>
          <DurationVsTarget value={elapsed(startedFrom, now)} target={rto} />
        </Fact>
        {plan?.move?.planned === true || hasSucceeded(steps, 'Capture') ? (
          <Fact term="Data loss" note="the final capture is taken after all writes have stopped">
            none
          </Fact>
        ) : (
          plan && (
            <Fact term="Data loss" note={pointAt && `the recovery point is as of ${exact(pointAt, now)}`}>
              <DurationVsTarget
                value={pointAt && elapsed(pointAt, lostAt)}
                target={parseDuration(plan.objectives?.rpo)}
              />
            </Fact>
          )
        )}
        {left !== undefined && <Fact term="Time remaining">{left}</Fact>}
        <Fact term={isGroup ? 'Scenarios done' : 'Steps done'}>
          {progress?.replace('/', ' of ') ?? 'none'}
        </Fact>
      </Facts>
      <p class="hidden" role="status">
        {formatTimestamps(status.message ?? '')}
      </p>
      {/* The timeline of a group shows its scenarios. */}
      {(!isGroup || steps.some(({ kind, phase }) => kind !== 'Scenario' && phase === 'Running')) && (
        <>
          <h2>In progress</h2>
          <RunningSteps status={status} now={now} />
        </>
      )}
    </section>
  );
}

const rtoNote = (took: Millis, rto: Millis): string =>
  took > rto ? 'the RTO is exceeded' : `${span(millis(rto - took))} left within the RTO`;

/** Groups steps that have the same name and message, and lists the critical path first. */
function RunningSteps({ status, now }: Omit<Props, 'predicted'>) {
  const running = timelineOf(status, now).bars.filter(
    ({ step }) => step.phase === 'Running' && step.kind !== 'Scenario',
  );
  const sorted = running.toSorted((a, b) => Number(b.isCritical) - Number(a.isCritical));
  const groups = Map.groupBy(sorted, ({ step }) => `${stepName(step)} ${step.message}`);
  if (groups.size === 0) return <p class="empty">The next steps are about to start.</p>;
  return (
    <ul class="waits">
      {[...groups].map(([key, [first, ...others]]) =>
        first === undefined ? null : (
          <li key={key}>
            <WaitingStep step={first.step} others={others.length} />
            <span>
              <bdi>{formatTimestamps(first.step.message ?? 'just started')}</bdi>
              {first.isCritical && <span class="quiet"> – on the critical path</span>}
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

/**
 * Estimates the remaining time of an execution from the scenario's forecast.
 * @param took the time since the verdict or the start @returns undefined without a forecast
 */
export function remaining(rto: DRScenarioStatus['rto'], took: Millis): string | undefined {
  const { predictedP50Millis: median, predictedP95Millis: p95 } = rto ?? {};
  if (median === undefined || p95 === undefined) return undefined;
  const left = (until: number): string => span(millis(until - took));
  if (took < median) return `about ${left(median)}, probably at most ${left(p95)}`;
  return took < p95
    ? `probably at most ${left(p95)}`
    : `unknown: the predicted ${span(millis(p95))} has passed`;
}
