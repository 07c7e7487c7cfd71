/** A Gantt chart of the steps, with the critical path underlined. Long lists start with only the notable steps. */

import { useState } from 'preact/hooks';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { elapsed, type Instant, instant } from '../../../src/domain/base/time.ts';
import { Toggle } from '../../parts/button.tsx';
import { count } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { span } from '../../parts/timestamp.ts';
import { PHASE_MARKS } from './outcome.tsx';
import { axisLabel, type Bar, placeOf, stepName, type Timeline, ticks, timelineOf } from './timeline.ts';

/** With more steps than this, only the notable ones are shown at first. */
const MAX_STEPS_SHOWN = 30;

export function Steps({ status, now }: { status: DRExecutionStatus; now: Instant }) {
  const line = timelineOf(status, now);
  const [isAll, setAll] = useState(line.bars.length <= MAX_STEPS_SHOWN);
  const shown = isAll ? line.bars : line.bars.filter(isNotable);
  const choice = (
    <Toggle
      label="Steps shown"
      options={['Notable', `All ${line.bars.length}`]}
      isOn={isAll}
      onChoose={setAll}
    />
  );
  return (
    <Section id="steps" title="Steps" aside={choice}>
      <p class="legend" aria-hidden="true">
        <i class="bar applying" /> applying <i class="bar" /> until ready <i class="bar critical" /> critical
        path
      </p>
      <div class="gantt" role="table" aria-label="Steps by start time">
        <Axis line={line} />
        {shown.map((bar) => (
          <StepRow key={bar.step.id} bar={bar} line={line} />
        ))}
        {line.limit !== undefined && (
          <i class="limit-line" style={{ '--p': positionOn(line, line.limit) }} aria-hidden="true">
            <span>RTO</span>
          </i>
        )}
      </div>
      {shown.length < line.bars.length && (
        <p class="quiet">Not shown: {count(line.bars.length - shown.length, 'other step')}.</p>
      )}
    </Section>
  );
}

const isNotable = ({ step, isCritical }: Bar): boolean =>
  isCritical || step.phase === 'Running' || step.phase === 'Failed' || (step.notes?.length ?? 0) > 0;

/** The position on the axis, in percent. */
const positionOn = ({ from, to }: Timeline, at: Instant): number =>
  Math.min(100, Math.max(0, (elapsed(from, at) / elapsed(from, to)) * 100));

const Axis = ({ line }: { line: Timeline }) => (
  <div role="row" class="axis">
    <span role="columnheader">Step</span>
    <span role="columnheader" class="scale">
      <span class="hidden">Time since the start</span>
      {ticks(elapsed(line.from, line.to)).map((at) => (
        <span key={at} style={{ left: `${positionOn(line, instant(line.from + at))}%` }}>
          {axisLabel(at)}
        </span>
      ))}
    </span>
  </div>
);

function StepRow({ bar, line }: { bar: Bar; line: Timeline }) {
  const { step, isCritical } = bar;
  const remarks = [...(step.phase === 'Failed' ? [step.message ?? 'failed'] : []), ...(step.notes ?? [])];
  return (
    <>
      <div role="row" class={`step is-${step.phase.toLowerCase()} ${isCritical ? 'critical' : ''}`}>
        <span role="rowheader" title={step.id}>
          <State mark={PHASE_MARKS[step.phase]}>
            {stepName(step)} <span class="quiet">{placeOf(step)}</span>
            <span class="hidden"> {step.phase}</span>
          </State>
        </span>
        <span role="cell" class="track">
          <Track bar={bar} line={line} />
        </span>
      </div>
      {remarks.map((text) => (
        <div key={text} role="row" class="remark">
          <span role="cell">
            <Message text={text} />
          </span>
        </div>
      ))}
    </>
  );
}

function Track({ bar: { step, span: lasted, isCritical }, line }: { bar: Bar; line: Timeline }) {
  if (lasted === undefined) return <span class="hidden">not started</span>;
  const [left, right] = [positionOn(line, lasted.from), positionOn(line, lasted.to)];
  const applied = Date.parse(step.appliedAt ?? '');
  const took = span(elapsed(lasted.from, lasted.to));
  return (
    <>
      <i class="bar" style={{ left: `${left}%`, width: `${right - left}%` }} />
      {!Number.isNaN(applied) && (
        <i
          class="bar applying"
          style={{ left: `${left}%`, width: `${positionOn(line, instant(applied)) - left}%` }}
        />
      )}
      <span class="took" style={{ left: `${right}%` }}>
        {took}
        {step.phase === 'Running' && ' so far'}
        {isCritical && <span class="hidden">, on the critical path</span>}
      </span>
    </>
  );
}
