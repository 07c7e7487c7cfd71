/** The report's timeline: steps in order of their start, each with a bar. */

import { elapsed, formatDuration, fromRfc3339, type Instant, millis } from '../../../domain/base/time.ts';
import { type StepSpan, spanOf } from '../../../domain/executions/report/critical-path.ts';
import type { ReportStep } from '../report.ts';
import { moment } from '../text.ts';
import { mark } from './marks.ts';
import { html, type Markup } from './markup.ts';

/** Labels of step kinds. Other kinds are shown by name. */
const STEP_LABELS: Readonly<Record<string, string>> = {
  DNS: 'Switch DNS record',
  Close: 'Fence the previous region',
  Capture: 'Capture the final recovery point',
  Clear: 'Remove leftover objects',
  Open: 'Unfence the target region',
  PrepareDemotion: 'Prepare the demotion of',
  Demote: 'Demote',
  StartPromotion: 'Start the promotion of',
  Promote: 'Promote',
  Revert: 'Roll back the promotion of',
  Clone: 'Test the replica of',
  Withdraw: 'Roll back: fence the target region',
  Reopen: 'Roll back: unfence the original region',
};

export function stepsTable(steps: readonly ReportStep[]): Markup {
  const inOrder = steps.toSorted((a, b) => startOf(a) - startOf(b));
  const all = { from: Math.min(...steps.map(startOf)), to: Math.max(...steps.map(endOf)) };
  return html`<div class="scroll"><table>
<thead><tr><th>Started</th><th>Took</th><th class="line">When</th><th>Step</th><th>Result</th></tr></thead>
<tbody>${inOrder.map((step) => row(step, all))}</tbody></table></div>
<p class="soft">Times are UTC. Solid: applying changes. Pale: waiting for readiness.</p>`;
}

const momentOf = (time: string | undefined): Instant | undefined => fromRfc3339(time ?? '');
/** Steps that never started sort last. */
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
<td>${STEP_LABELS[kind] ?? kind}${subject}</td>
<td>${mark(phase)} ${message}${notes.map((note) => html`<br>${note}`)}</td></tr>
`;
}

/** Uses SVG attributes, because the page's content security policy forbids inline styles. */
function bar(
  { appliedAt }: ReportStep,
  { from, to }: StepSpan,
  all: { readonly from: number; readonly to: number },
): Markup {
  const scale = 100 / Math.max(1, all.to - all.from);
  const place = (time: number): number => Math.round(Math.max(0, time - all.from) * scale * 10) / 10;
  const applied = Math.min(Math.max(momentOf(appliedAt) ?? to, from), to);
  // Keep very short steps visible, even at the right edge.
  const start = Math.min(place(from), 99);
  const whole = Math.max(1, place(to) - start);
  const act = Math.max(1, place(applied) - start);
  return html`<svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true"><rect class="wait" x="${start}" width="${whole}" height="10"/><rect class="act" x="${start}" width="${act}" height="10"/></svg>`;
}
