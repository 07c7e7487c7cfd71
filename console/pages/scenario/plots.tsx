/**
 * Two inline SVG plots: recovery point age against the RPO, and measured recovery times against the RTO. Horizontal
 * positions are percentages, so a plot fills any width without scaling its text.
 */
import type { ComponentChildren } from 'preact';
import { elapsed, type Instant, instant, type Millis, millis } from '../../../src/domain/base/time.ts';
import type { ExecutionObject, ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { ScenarioLine } from '../../../src/domain/views/overview/overview.ts';
import { count } from '../../parts/names.ts';
import { span } from '../../parts/timestamp.ts';
import { ageSegments, recoveryTimes } from './plot-data.ts';

/** The vertical layout, in pixels. */
const [TOP, BASELINE, HEIGHT] = [20, 130, 150];
/** The age plot covers at most this many RPO periods. */
const MAX_RPO_PERIODS = 12;
/** Where the plotted area starts, in percent. */
const LEFT = 2;

interface Props {
  readonly scenario: ScenarioObject;
  readonly line: ScenarioLine;
  /** Newest first. */
  readonly executions: readonly ExecutionObject[];
  readonly now: Instant;
}

export const Plots = (props: Props) => (
  <div class="plots">
    <AgePlot {...props} />
    <RecoveryTimePlot {...props} />
  </div>
);

const yScale =
  (max: number) =>
  (value: number): number =>
    BASELINE - (value / Math.max(1, max)) * (BASELINE - TOP);

function AgePlot({ scenario, line: { rpoMillis }, now }: Props) {
  const title = 'Recovery point age';
  const segments = ageSegments(
    scenario.status.recoveryPoints ?? [],
    instant(now - MAX_RPO_PERIODS * rpoMillis),
    now,
  );
  const [first] = segments;
  if (first === undefined)
    return <Figure id="age-plot" title={title} summary="There is no verified recovery point yet." />;
  const period = elapsed(first.from, now);
  const peak = millis(Math.max(...segments.map(({ ageTo }) => ageTo)));
  const y = yScale(Math.max(peak, rpoMillis));
  const x = (at: number): string => `${LEFT + ((at - first.from) / period) * (100 - LEFT)}%`;
  const summary = `Peak of ${span(peak)} in the last ${span(period)}, ${peak > rpoMillis ? 'above' : 'within'} the RPO.`;
  const hasGaps = segments.some(({ from }, i) => i > 0 && from !== segments[i - 1]?.to);
  return (
    <Figure
      id="age-plot"
      title={title}
      summary={hasGaps ? `${summary} Gaps are periods without a record.` : summary}
    >
      <Chart label={`${title} over time. ${summary}`} objective="RPO" target={rpoMillis} y={y(rpoMillis)}>
        {segments.map(({ from, to, ageFrom, ageTo }, i) => {
          const next = segments[i + 1];
          const exceededAt = Math.max(from, to - (ageTo - rpoMillis));
          return (
            <g key={to}>
              <line class="series" x1={x(from)} y1={y(ageFrom)} x2={x(to)} y2={y(ageTo)} />
              {ageTo > rpoMillis && (
                <line
                  class="series over"
                  x1={x(exceededAt)}
                  y1={y(Math.max(ageFrom, rpoMillis))}
                  x2={x(to)}
                  y2={y(ageTo)}
                />
              )}
              {next?.from === to && (
                <line class="reset" x1={x(to)} y1={y(ageTo)} x2={x(to)} y2={y(next.ageFrom)} />
              )}
            </g>
          );
        })}
        <text x={`${LEFT}%`} y={HEIGHT - 4}>
          {span(period)} ago
        </text>
        <text x="100%" y={HEIGHT - 4} text-anchor="end">
          now
        </text>
      </Chart>
    </Figure>
  );
}

/** On a narrow screen there is room to label this many bars. */
const MIN_SLOTS = 4;

function RecoveryTimePlot({ executions, line: { rtoMillis } }: Props) {
  const title = 'Measured recovery times';
  const times = recoveryTimes(executions);
  if (times.length === 0)
    return <Figure id="time-plot" title={title} summary="Nothing has been measured yet. Run a DR test." />;
  const y = yScale(Math.max(rtoMillis, ...times.map(({ duration }) => duration)));
  const slot = (100 - LEFT) / Math.max(MIN_SLOTS, times.length);
  const met = times.filter(({ duration }) => duration <= rtoMillis).length;
  const summary = `${met} of ${count(times.length, 'successful execution')} within the RTO, oldest first.`;
  const values = times.map(({ name, kind, duration }) => `${kind} ${name}: ${span(duration)}`);
  return (
    <Figure id="time-plot" title={title} summary={summary}>
      <Chart label={`${title}. ${values.join(', ')}.`} objective="RTO" target={rtoMillis} y={y(rtoMillis)}>
        {times.map(({ name, kind, duration }, i) => {
          const centre = LEFT + (i + 0.5) * slot;
          const top = Math.min(y(duration), BASELINE - 2);
          return (
            <g key={name} class={i < times.length - 1 && times.length > MIN_SLOTS ? 'crowded' : undefined}>
              <title>{values[i]}</title>
              <rect
                class={duration > rtoMillis ? 'over' : undefined}
                x={`${centre - slot / 4}%`}
                width={`${slot / 2}%`}
                y={top}
                height={BASELINE - top}
              />
              <text class="value" x={`${centre}%`} y={top - 5} text-anchor="middle">
                {span(duration)}
              </text>
              <text x={`${centre}%`} y={HEIGHT - 4} text-anchor="middle">
                {kind}
              </text>
            </g>
          );
        })}
      </Chart>
    </Figure>
  );
}

interface FigureProps {
  readonly id: string;
  readonly title: string;
  readonly summary: string;
  readonly children?: ComponentChildren;
}

const Figure = ({ id, title, summary, children }: FigureProps) => (
  <figure id={id} class="plot">
    <figcaption>
      <h2>{title}</h2>
      <p class="quiet">{summary}</p>
    </figcaption>
    {children}
  </figure>
);

interface ChartProps {
  /** The text alternative. */
  readonly label: string;
  readonly objective: 'RPO' | 'RTO';
  readonly target: Millis;
  /** The position of the objective's line. */
  readonly y: number;
  readonly children: ComponentChildren;
}

const Chart = ({ label, objective, target, y, children }: ChartProps) => (
  <svg role="img" aria-label={`${label} The ${objective} is ${span(target)}.`} height={HEIGHT}>
    <line class="baseline" x1="0" x2="100%" y1={BASELINE} y2={BASELINE} />
    <line class="objective" x1="0" x2="100%" y1={y} y2={y} />
    <text class="value" x={-6} y={y - 2} text-anchor="end">
      {objective}
    </text>
    <text x={-6} y={y + 12} text-anchor="end">
      {span(target)}
    </text>
    {children}
  </svg>
);
