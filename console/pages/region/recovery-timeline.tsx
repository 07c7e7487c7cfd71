/**
 * The recovery of a region on a time axis: a row for each scenario, with its dependencies and its predicted and actual
 * times. It is a table that states in text everything that the bars show.
 */

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { type Millis, millis } from '../../../src/domain/base/time.ts';
import { describeLoss, totalOf } from '../../../src/domain/executions/protection/loss.ts';
import { Toggle } from '../../parts/button.tsx';
import { Search } from '../../parts/field.tsx';
import { count } from '../../parts/names.ts';
import { Section } from '../../parts/section.tsx';
import { Icon } from '../../parts/state.tsx';
import { span } from '../../parts/timestamp.ts';
import { axisLabel, ticks } from '../execution/timeline.ts';
import { Notes } from './plan-table.tsx';
import {
  bySeverity,
  type Connectors,
  connectorsOf,
  inStartOrder,
  matchingRows,
  NOTABLE_ROWS,
  notableRows,
  shareNotes,
} from './recovery-layout.ts';
import { describeState, type Interval, type RecoveryRow } from './recovery-rows.ts';

const SERIES = { predicted: 'Predicted', actual: 'Actual' } as const;

interface Chart {
  readonly length: Millis;
  readonly series: readonly (keyof typeof SERIES)[];
}

interface Props {
  readonly id: string;
  readonly title: string;
  readonly rows: readonly RecoveryRow[];
  readonly children?: ComponentChildren;
}

export function RecoveryTimeline({ id, title, rows: given, children }: Props) {
  const [isAll, setAll] = useState(false);
  const [search, setSearch] = useState('');
  const { rows, shared } = shareNotes(inStartOrder(given));
  const isLong = rows.length > NOTABLE_ROWS;
  const query = isLong ? search.trim().toLowerCase() : '';
  const shown = query !== '' ? matchingRows(rows, query) : isAll ? rows : notableRows(rows);
  const connectors = connectorsOf(shown);
  const series = (['predicted', 'actual'] as const).filter((one) => rows.some((row) => row[one]));
  const chart = { series, length: millis(Math.max(1000, ...series.map((one) => endOf(rows, one)))) };
  const filters = (
    <div class="buttons">
      <Search label={`Search in ${title}`} hint="Scenario or state" value={search} onValue={setSearch} />
      <Toggle
        label="Scenarios shown"
        options={['Notable', `All ${rows.length}`]}
        isOn={isAll}
        onChoose={setAll}
      />
    </div>
  );
  return (
    <Section id={id} title={title} aside={isLong ? filters : undefined}>
      {children}
      <Notes notes={shared} />
      <div class="recovery" role="table" aria-label={title} style={{ '--figures': series.length + 1 }}>
        <Axis chart={chart} />
        {isLong && <Total rows={rows} chart={chart} />}
        {shown.map((row, index) => (
          <ScenarioBar key={row.key} row={row} connectors={connectors[index]} chart={chart} />
        ))}
      </div>
      <div class="recovery-foot quiet">
        <p role="status">
          {shown.length < rows.length &&
            `${shown.length} of ${rows.length} shown: ${query === '' ? 'problems, running ones, the most needed and the last to finish' : 'the matches and their dependencies'}.`}
        </p>
        <p aria-hidden="true">
          {series.map((one) => (
            <span key={one}>
              <i class={`period ${one}`} /> {one}
            </span>
          ))}
          {shown.some(({ after }) => after.length > 0) && (
            <span>
              <i class="arrow" /> dependency
            </span>
          )}
        </p>
      </div>
    </Section>
  );
}

const endOf = (rows: readonly RecoveryRow[], series: keyof typeof SERIES): Millis =>
  millis(Math.max(0, ...rows.map((row) => row[series]?.to ?? 0)));
const percent = (at: number, { length }: Chart): string => `${(100 * at) / length}%`;
const placed = ({ from, to }: Interval, chart: Chart) => ({
  left: percent(from, chart),
  width: percent(to - from, chart),
});

const Axis = ({ chart }: { chart: Chart }) => (
  <div role="row" class="head">
    <span role="columnheader">Scenario</span>
    <span role="columnheader" class="scale">
      <span class="hidden">Start</span>
      {ticks(chart.length).map((at) => (
        <span key={at} style={{ left: percent(at, chart) }} aria-hidden="true">
          {axisLabel(at)}
        </span>
      ))}
    </span>
    {[...chart.series.map((one) => `${SERIES[one]} end`), 'Data loss'].map((label) => (
      <span key={label} role="columnheader" class="value">
        {label}
      </span>
    ))}
  </div>
);

const Value = ({ label, text }: { label: string; text: string | false | undefined }) => (
  <span role="cell" class="value" data-label={label}>
    {text || '–'}
  </span>
);

const isUnfinished = ({ mark }: RecoveryRow): boolean => mark === 'busy' || mark === 'wait';

/** Plots how many scenarios are ready at each time, including those whose rows are hidden. */
function Total({ rows, chart }: { rows: readonly RecoveryRow[]; chart: Chart }) {
  const states = [...Map.groupBy(rows.toSorted(bySeverity), ({ state }) => state)];
  const curve = (series: keyof typeof SERIES): string => {
    const ends = rows
      .filter(({ mark }) => series === 'predicted' || mark === 'ok' || mark === 'warn')
      .flatMap((row) => row[series]?.to ?? [])
      .toSorted((a, b) => a - b);
    return `M0 ${rows.length}${ends.map((at) => `H${at / 1000}v-1`).join('')}H${endOf(rows, series) / 1000}`;
  };
  const losses = rows.flatMap(({ loss }) => loss ?? []);
  return (
    <div role="row" class="total">
      <span role="rowheader">
        <b>All {count(rows.length, 'scenario')}</b>
        <span class="reason">{states.map(([state, same]) => `${same.length} ${state}`).join(', ')}</span>
        <span class="reason" aria-hidden="true">
          The curve counts those that are ready.
        </span>
      </span>
      <span role="cell" class="lane">
        <svg
          viewBox={`0 0 ${chart.length / 1000} ${rows.length}`}
          preserveAspectRatio="none"
          aria-hidden="true"
        >
          {chart.series.map((one) => (
            <path key={one} class={one} d={curve(one)} />
          ))}
        </svg>
      </span>
      {chart.series.map((one) => {
        const isOpen = one === 'actual' && rows.some(isUnfinished);
        return <Value key={one} label={SERIES[one]} text={!isOpen && span(endOf(rows, one))} />;
      })}
      <Value label="Data loss" text={losses.length === rows.length && describeLoss(totalOf(losses), span)} />
    </div>
  );
}

interface BarProps {
  readonly row: RecoveryRow;
  readonly connectors: Connectors | undefined;
  readonly chart: Chart;
}

const ScenarioBar = ({ row, connectors, chart }: BarProps) => (
  <div role="row" class={`is-${row.mark}`}>
    <span role="rowheader">
      <Icon mark={row.mark} /> <a href={row.href}>{row.key}</a>{' '}
      <span class="quiet">{describeState(row)}</span>
    </span>
    <div role="cell" class="lane">
      {connectors?.lines.map(({ at, part }, index) => (
        <i key={index} class={`trunk ${part}`} style={{ left: percent(at, chart) }} />
      ))}
      {chart.series.map((one) => {
        const interval = row[one];
        return (
          interval && (
            <i key={one} class={`period ${one}`} style={placed(interval, chart)}>
              <span class="hidden">{`${SERIES[one]}: ${span(interval.from)}. `}</span>
            </i>
          )
        );
      })}
      {connectors?.arrows.map((arrow, index) => (
        <i key={`arrow ${index}`} class="arrow" style={placed(arrow, chart)} />
      ))}
      <Notes notes={row.notes} />
    </div>
    {chart.series.map((one) => {
      const interval = one === 'actual' && isUnfinished(row) ? undefined : row[one];
      return <Value key={one} label={SERIES[one]} text={interval && span(interval.to)} />;
    })}
    <Value label="Data loss" text={row.loss && describeLoss(row.loss, span)} />
  </div>
);
