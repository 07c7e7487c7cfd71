/** The steps of an execution in the order in which they began, each with a bar that shows when it was at work. */
import { type StepSpan, spanOf } from '../../domain/execution/step-span.ts';
import { elapsed, formatDuration, fromRfc3339, type Instant, millis } from '../../domain/time.ts';
import type { ReportStep } from '../report.ts';
import { moment } from '../words.ts';
import { mark } from './marks.ts';
import { html, type Markup } from './markup.ts';

/** What a step does, for people; a kind that is not here speaks for itself. */
const DOING: Readonly<Record<string, string>> = {
  DNS: 'Move name',
  Close: 'Close the region that is left',
  Capture: 'Make the last copy',
  Clear: 'Clear what is left from before',
  Open: 'Open the region that takes over',
  Withdraw: 'Go back: close the other region',
  Reopen: 'Go back: open where it ran',
};

export function stepsTable(steps: readonly ReportStep[]): Markup {
  const inOrder = steps.toSorted((a, b) => startOf(a) - startOf(b));
  const all = { from: Math.min(...steps.map(startOf)), to: Math.max(...steps.map(endOf)) };
  return html`<div class="scroll"><table>
<thead><tr><th>Began</th><th>Took</th><th class="line">When</th><th>Step</th><th>Result</th></tr></thead>
<tbody>${inOrder.map((step) => row(step, all))}</tbody></table></div>
<p class="soft">Times are UTC. Full colour: at work. Pale: waiting until it was ready.</p>`;
}

const momentOf = (time: string | undefined): Instant | undefined => fromRfc3339(time ?? '');
/** What never began comes last. */
const startOf = ({ startedAt }: ReportStep): number => momentOf(startedAt) ?? Number.MAX_SAFE_INTEGER;
const endOf = (step: ReportStep): number =>
  step.startedAt === undefined ? 0 : (momentOf(step.finishedAt) ?? 0);

function row(step: ReportStep, all: { readonly from: number; readonly to: number }): Markup {
  const { id, kind, phase, startedAt, message, notes = [] } = step;
  const subject = id.includes('/') ? ` ${id.slice(id.indexOf('/') + 1)}` : '';
  const span = spanOf(step);
  return html`<tr><td class="time">${startedAt === undefined ? 'never' : moment(startedAt).slice(11, 19)}</td>
<td class="time">${span === undefined ? '' : formatDuration(millis(Math.max(0, elapsed(span.from, span.to))))}</td>
<td>${span === undefined ? undefined : bar(step, span, all)}</td>
<td>${DOING[kind] ?? kind}${subject}</td>
<td>${mark(phase)} ${message}${notes.map((note) => html`<br>${note}`)}</td></tr>
`;
}

/** Drawn with attributes alone: the policy of the page allows no style on an element. */
function bar(
  { appliedAt }: ReportStep,
  { from, to }: StepSpan,
  all: { readonly from: number; readonly to: number },
): Markup {
  const scale = 100 / Math.max(1, all.to - all.from);
  const place = (time: number): number => Math.round(Math.max(0, time - all.from) * scale * 10) / 10;
  const applied = Math.min(Math.max(momentOf(appliedAt) ?? to, from), to);
  // So that the shortest step can be seen too, also the last one.
  const start = Math.min(place(from), 99);
  const whole = Math.max(1, place(to) - start);
  const act = Math.max(1, place(applied) - start);
  return html`<svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true"><rect class="wait" x="${start}" width="${whole}" height="10"/><rect class="act" x="${start}" width="${act}" height="10"/></svg>`;
}
