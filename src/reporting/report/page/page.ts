/**
 * Renders the report as one HTML file for a reader who was not involved. The request,
 * the result, the data loss and the duration come first. The page loads
 * no resources, runs no scripts and escapes all user text.
 */
import { createHash } from 'node:crypto';
import { isFields } from '../../../api/fields.ts';
import { stepKind } from '../../../api/v1alpha1/dr-execution.ts';
import { counted } from '../../../domain/base/first-few.ts';
import { elapsed, formatDuration, fromRfc3339, millis } from '../../../domain/base/time.ts';
import { type StepSpan, spanOf } from '../../../domain/executions/report/critical-path.ts';
import { describeStep } from '../../../domain/records/journal/step-kinds.ts';
import { isCheck } from '../build-report.ts';
import type { ExecutionRecord, ReportObjective, ReportStep } from '../report.ts';
import { describeRequester, headline, moment } from '../text.ts';
import { against, html, type Markup, mark, STYLE, toText, trusted } from './markup.ts';

const POLICY = `default-src 'none'; style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'; base-uri 'none'; form-action 'none'`;

/** Location of the signed report. The page itself is not signed. */
export interface Signed {
  /** Key in the store. */
  readonly json: string;
  readonly keyId: string;
}

export function reportPage(report: ExecutionRecord, signed: Signed): string {
  const { steps, warnings } = report;
  const title = headline(report);
  const shown = steps.filter((step) => !isCheck(step));
  return toText(html`<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title><style>${trusted(STYLE)}</style></head><body>
<h1>${title}</h1>
${requestSummary(report)}
${results(report)}
${section('Steps', shown.length === 0 ? undefined : stepsTable(shown))}
${section('Critical path', criticalPathList(report))}
${section('Checks', checks(report))}
${section('Network', networkTable(report))}
${section('Warnings', warnings.length === 0 ? undefined : html`<ul id="warnings">${warnings.map((text) => html`<li>${text}</li>`)}</ul>`)}
${section('Notes', report.notes && html`<ul>${report.notes.map((text) => html`<li>${text}</li>`)}</ul>`)}
${section('Details', details(report, signed))}
</body></html>
`);
}

const section = (title: string, content: Markup | undefined): Markup | undefined =>
  content && html`<section><h2>${title}</h2>${content}</section>`;

type Fact = readonly [name: string, value: string | Markup | undefined];

const facts = (all: readonly Fact[]): Markup =>
  html`<dl>${all.flatMap(([name, value]) => (value === undefined ? [] : [html`<dt>${name}</dt><dd>${value}</dd>`]))}</dl>`;

function requestSummary(report: ExecutionRecord): Markup {
  const { execution, outcome, plan = {}, warnings } = report;
  const { sourceRegion, recoveryRegion, pointCapturedAt } = plan;
  const isFromCopy = typeof pointCapturedAt === 'string' && outcome.wentBack === undefined;
  const where =
    sourceRegion === recoveryRegion
      ? `in ${String(sourceRegion)}`
      : `from ${String(sourceRegion)} to ${String(recoveryRegion)}`;
  return facts([
    [
      'Request',
      `${execution.kind} of the application ${execution.scenario}${sourceRegion === undefined ? '' : `, ${where}`}`,
    ],
    ['Objects', execution.objects?.join('\n')],
    ['Allowed to start empty', execution.acceptEmpty?.join('\n')],
    ['Excluded', execution.leaveOut?.join('\n')],
    ['Reason', html`“<bdi>${execution.reason}</bdi>”`],
    ['Requester', describeRequester(report)],
    ['When', `${moment(report.requestedAt)}; ended ${moment(report.finishedAt)}`],
    ['Result', outcome.message],
    ['Application', outcome.serving],
    ['Data', isFromCopy ? `a copy as of ${moment(pointCapturedAt)}` : undefined],
    [
      'Attention',
      warnings.length === 0
        ? undefined
        : html`<a href="#warnings">${counted(warnings.length, 'warning')}</a>`,
    ],
  ]);
}

/** Label of the data loss figure for kinds that lose no data. */
const LOSS_LABELS: Readonly<Record<string, string>> = {
  Restore: 'Age of the restored objects',
  Test: 'Data loss if this had been a failover',
};

/** Data loss and duration, compared with the objectives. */
function results({ outcome, objectives: { rpo, rto }, execution }: ExecutionRecord): Markup | undefined {
  const { lost, took, outage } = outcome;
  if (lost === undefined || took === undefined) return undefined;
  const lostName = LOSS_LABELS[execution.kind] ?? 'Data loss';
  const whole = outage === undefined ? [] : [card('Whole outage', outage, undefined)];
  return html`<ul class="cards">${[card(lostName, lost, rpo), card('Took', took, rto), ...whole]}</ul>`;
}

const card = (name: string, value: string, objective: ReportObjective | undefined): Markup =>
  html`<li>${name}<strong>${value}</strong>${objective && against(objective)}</li>`;

function checks({ checks: all, claims, replicators = [], objectives }: ExecutionRecord): Markup | undefined {
  const { rpo } = objectives;
  const rows = [
    ...all.map(({ name, result, message }) => [name, result, message] as const),
    ...replicators.map(
      ({ name, method, lost }) => [`Replicator ${name}`, method, `data loss: ${lost}`] as const,
    ),
    ...claims.map(({ claim, state, message, lost }) => {
      const objective = rpo === undefined ? '' : `, the objective was ${rpo.target}`;
      const age = lost === undefined ? '' : `; data loss: ${lost}${objective}`;
      return [`Data of ${claim}`, state, `${message ?? ''}${age}`] as const;
    }),
  ];
  if (rows.length === 0) return undefined;
  return html`<table><tbody>${rows.map(([name, result, message]) => html`<tr><td>${name}</td><td>${mark(result)}</td><td>${message}</td></tr>`)}</tbody></table>`;
}

function details(
  { execution, versions, plan = {}, outcome }: ExecutionRecord,
  { json, keyId }: Signed,
): Markup {
  const text = (value: unknown): string =>
    isFields(value) || Array.isArray(value) ? JSON.stringify(value) : String(value);
  return html`${facts([
    ['DRExecution', `${execution.namespace}/${execution.name}, ${execution.uid}`],
    ['Recovery point', `${execution.recoveryPoint}, as requested`],
    ['Objects restored', outcome.objectsRestored === undefined ? undefined : String(outcome.objectsRestored)],
    ['Antipode', versions.antipode],
    [
      'Signed report',
      html`${json}, with key <code>${keyId}</code>. This page is not signed. Check the signed report with <code>antipode report verify</code>.`,
    ],
  ])}
<h3>Plan</h3>
${facts(Object.entries(plan).map(([name, value]) => [name, html`<code>${text(value)}</code>`] as const))}`;
}

/** Undefined when nothing was restored. */
function criticalPathList({ criticalPath = [], outcome, objectives }: ExecutionRecord): Markup | undefined {
  const [{ took }, { rto }] = [outcome, objectives];
  if (criticalPath.length === 0) return undefined;
  return html`<p>Each of these steps waited for the one before it. Only speeding up these steps shortens the recovery; all others ran in parallel.</p>
<table><tbody>${criticalPath.map(({ id, took: its }) => html`<tr><td class="time">${its}</td><td>${id}</td></tr>`)}</tbody></table>
<p>The total duration was ${took}.${rto && html` ${against(rto)}`}</p>`;
}

/** Undefined when nothing was measured. */
function networkTable({ network = [] }: ExecutionRecord): Markup | undefined {
  if (network.length === 0) return undefined;
  const rows = network.map(({ from, to, latency, bandwidth, measuredAt }) => {
    const figure = [latency && `${latency} round trip`, bandwidth].filter(Boolean).join(', ');
    return html`<tr><td>From ${from} to ${to}</td><td>${figure}</td><td>${moment(measuredAt)}</td></tr>`;
  });
  return html`<table><tbody>${rows}</tbody></table>
<p class="soft">Measured from the objective cluster. The link between the two regions was not measured.</p>`;
}

/** The report's timeline: steps in order of their start, each with a bar. */
function stepsTable(steps: readonly ReportStep[]): Markup {
  const inOrder = steps.toSorted((a, b) => startOf(a) - startOf(b));
  const all = { from: Math.min(...steps.map(startOf)), to: Math.max(...steps.map(endOf)) };
  return html`<div class="scroll"><table>
<thead><tr><th>Started</th><th>Took</th><th class="line">When</th><th>Step</th><th>Result</th></tr></thead>
<tbody>${inOrder.map((step) => row(step, all))}</tbody></table></div>
<p class="soft">Times are UTC. Solid: applying changes. Pale: waiting for readiness.</p>`;
}

/** Steps that never started sort last. */
const startOf = ({ startedAt }: ReportStep): number => fromRfc3339(startedAt) ?? Number.MAX_SAFE_INTEGER;
const endOf = (step: ReportStep): number =>
  step.startedAt === undefined ? 0 : (fromRfc3339(step.finishedAt) ?? 0);

function row(step: ReportStep, all: { readonly from: number; readonly to: number }): Markup {
  const { id, kind, phase, startedAt, message, notes = [] } = step;
  // A report of a later version may have a kind that this one does not know.
  const known = stepKind.safeParse(kind).data;
  const span = spanOf(step);
  return html`<tr><td class="time">${startedAt === undefined ? 'never' : moment(startedAt).slice(11, 19)}</td>
<td class="time">${span === undefined ? '' : formatDuration(millis(Math.max(0, elapsed(span.from, span.to))))}</td>
<td>${span === undefined ? undefined : bar(step, span, all)}</td>
<td>${known === undefined ? id : describeStep({ id, kind: known })}</td>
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
  const applied = Math.min(Math.max(fromRfc3339(appliedAt) ?? to, from), to);
  // Keep very short steps visible, even at the right edge.
  const start = Math.min(place(from), 99);
  const whole = Math.max(1, place(to) - start);
  const act = Math.max(1, place(applied) - start);
  return html`<svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true"><rect class="wait" x="${start}" width="${whole}" height="10"/><rect class="act" x="${start}" width="${act}" height="10"/></svg>`;
}
