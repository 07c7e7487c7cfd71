/**
 * The report as one HTML file for somebody who was not there: what was asked,
 * whether it worked and what it cost come first, the details last. It loads
 * nothing, runs nothing, and shows the texts of users as text.
 */
import { createHash } from 'node:crypto';
import { isFields } from '../../api/fields.ts';
import { counted } from '../../domain/counted.ts';
import type { ExecutionRecord, ReportObjective } from '../report.ts';
import { isCheck } from '../report-of.ts';
import { headline, moment, whoAsked } from '../words.ts';
import { against, mark } from './marks.ts';
import { html, type Markup, toText, trusted } from './markup.ts';
import { criticalPathList, networkTable } from './measured.ts';
import { stepsTable } from './steps.ts';
import { STYLE } from './style.ts';

const POLICY = `default-src 'none'; style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'; base-uri 'none'; form-action 'none'`;

/** Where the signed report is, which this page only shows. */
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
${asked(report)}
${results(report)}
${section('Steps', shown.length === 0 ? undefined : stepsTable(shown))}
${section('What decided the time', criticalPathList(report))}
${section('Checks', checks(report))}
${section('Network', networkTable(report))}
${section('Warnings', warnings.length === 0 ? undefined : html`<ul id="warnings">${warnings.map((text) => html`<li>${text}</li>`)}</ul>`)}
${section('Details', details(report, signed))}
</body></html>
`);
}

const section = (title: string, content: Markup | undefined): Markup | undefined =>
  content && html`<section><h2>${title}</h2>${content}</section>`;

type Fact = readonly [name: string, value: string | Markup | undefined];

const facts = (all: readonly Fact[]): Markup =>
  html`<dl>${all.flatMap(([name, value]) => (value === undefined ? [] : [html`<dt>${name}</dt><dd>${value}</dd>`]))}</dl>`;

function asked(report: ExecutionRecord): Markup {
  const { execution, outcome, plan = {}, warnings } = report;
  const { sourceRegion, recoveryRegion, pointCapturedAt } = plan;
  const isFromCopy = typeof pointCapturedAt === 'string' && outcome.wentBack === undefined;
  const where =
    sourceRegion === recoveryRegion
      ? `in ${String(sourceRegion)}`
      : `from ${String(sourceRegion)} to ${String(recoveryRegion)}`;
  return facts([
    [
      'Asked for',
      `${execution.kind} of the application ${execution.scenario}${sourceRegion === undefined ? '' : `, ${where}`}`,
    ],
    ['Of', execution.objects?.join('\n')],
    ['Without', execution.leaveOut?.join('\n')],
    ['Why', html`“<bdi>${execution.reason}</bdi>”`],
    ['By', whoAsked(report)],
    ['When', `${moment(report.requestedAt)}; ended ${moment(report.finishedAt)}`],
    ['Result', outcome.message],
    ['Users', outcome.serving],
    ['Data', isFromCopy ? `a copy as of ${moment(pointCapturedAt)}` : undefined],
    [
      'Look at',
      warnings.length === 0
        ? undefined
        : html`<a href="#warnings">${counted(warnings.length, 'warning')}</a>`,
    ],
  ]);
}

/** What the first figure means, where nothing was lost. */
const LOST: Readonly<Record<string, string>> = {
  Restore: 'Put back as it was so long before',
  Test: 'Newest data that a failover would have lost',
};

/** The two figures that everybody asks for, against what was wished. */
function results({
  outcome: { lost, took },
  objectives: { rpo, rto },
  execution,
}: ExecutionRecord): Markup | undefined {
  if (lost === undefined || took === undefined) return undefined;
  const lostName = LOST[execution.kind] ?? 'Newest data lost';
  return html`<ul class="cards">${[card(lostName, lost, rpo), card('Took', took, rto)]}</ul>`;
}

const card = (name: string, value: string, objective: ReportObjective | undefined): Markup =>
  html`<li>${name}<strong>${value}</strong>${objective && against(objective)}</li>`;

function checks({ checks: all, claims, objectives: { rpo } }: ExecutionRecord): Markup | undefined {
  const rows = [
    ...all.map(({ name, result, message }) => [name, result, message] as const),
    ...claims.map(({ claim, state, message, lost }) => {
      const wished = rpo === undefined ? '' : `, at most ${rpo.target} was the objective`;
      const age = lost === undefined ? '' : `; newest data missing: ${lost}${wished}`;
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
    ['Recovery point', `${execution.recoveryPoint}, as asked for`],
    [
      'Objects put in place',
      outcome.objectsRestored === undefined ? undefined : String(outcome.objectsRestored),
    ],
    ['Antipode', versions.antipode],
    [
      'Signed report',
      html`${json}, with key <code>${keyId}</code>. This page shows it and is not signed itself; <code>antipode report verify</code> says whether the report is genuine.`,
    ],
  ])}
<h3>Plan</h3>
${facts(Object.entries(plan).map(([name, value]) => [name, html`<code>${text(value)}</code>`] as const))}`;
}
