/** Renders the plan, the coverage and the audit of a region. Pure. */

import { firstFew } from '../../domain/base/first-few.ts';
import { type Instant } from '../../domain/base/time.ts';
import { describeLoss } from '../../domain/executions/protection/loss.ts';
import type { LeftOutScenario } from '../../domain/records/scenario/ownership-states.ts';
import { OUTCOMES, type Prediction } from '../../domain/views/overview/prediction.ts';
import type { Audit } from '../../domain/views/region/audit.ts';
import {
  coverageEntries,
  describeCoverageOf,
  type PolicyObject,
  type RegionPlan,
} from '../../domain/views/region/plan.ts';
import { moment } from '../../reporting/report/text.ts';
import { span } from '../output/durations.ts';
import { line, section } from '../output/table.ts';

/** The summary comes last, where it stays visible below a long list. */
export function planText({ summary, scenarios, leftOut, unprotected }: RegionPlan): string {
  const returning = scenarios
    .filter(({ blocker }) => blocker === undefined)
    .map(({ key, ownMillis, isEstimate, readyMillis, loss, after, outcome, data }) => [
      key,
      OUTCOMES[outcome],
      data === 'None' ? '-' : data.toLowerCase(),
      `${span(ownMillis)}${isEstimate ? ' (estimate)' : ''}`,
      span(readyMillis),
      loss === undefined ? '-' : describeLoss(loss, span),
      firstFew(after, 3),
    ]);
  const byText = (pairs: readonly (readonly [key: string, text: string])[]) =>
    [...Map.groupBy(pairs, ([, text]) => text)].map(([text, all]) => {
      const keys = all.map(([key]) => key);
      return [`${firstFew(keys, 20)}: ${text}`];
    });
  const basesOf = (wanted: Prediction['outcome']) =>
    byText(scenarios.filter(({ outcome }) => outcome === wanted).map(({ key, basis }) => [key, basis]));
  const titles = ['SCENARIO', 'PREDICTION', 'DATA', 'OWN TIME', 'READY IN (P50)', 'DATA LOSS', 'AFTER'];
  const otherWarnings = scenarios.flatMap(({ key, warnings, basis }) =>
    warnings.filter((text) => text !== basis).map((text) => [key, text] as const),
  );
  const blocked = [
    ...scenarios.flatMap(({ key, blocker }) => (blocker === undefined ? [] : [[key, blocker] as const])),
    ...unprotected.map(({ name, message }) => [`namespace ${name}`, message] as const),
  ];
  return [
    section('Order', returning.length === 0 ? [] : [titles, ...returning]),
    section('Expected, but not fully tested', basesOf('Expected')),
    section('Warnings', byText(otherWarnings)),
    section('Uncertain', basesOf('Uncertain')),
    section('Needs a person', basesOf('NeedsAction')),
    section('Not expected to succeed', byText(blocked)),
    leftOutText(leftOut),
    `\n${line(summary)}.\n`,
  ]
    .join('')
    .trimStart();
}

export function leftOutText(leftOut: readonly LeftOutScenario[]): string {
  const choice =
    'If a deletion is part of the disaster, recover those applications too with --include-deleted, or some with --only NAME.';
  const rows = leftOut.map(({ key, message }) => [`${key}: ${message}`]);
  return section('Left out', leftOut.some(({ isDeleted }) => isDeleted) ? [...rows, [choice]] : rows);
}

/** An add-on has dozens of ignored objects, which share a row. */
function objectRows(region: string, policies: readonly PolicyObject[], wanted: string): string[][] {
  const entries = coverageEntries(region, policies, 'objects').filter(({ state }) => state === wanted);
  if (wanted !== 'Ignored') return entries.map(({ name, message }) => [name, message]);
  return [...Map.groupBy(entries, ({ message }) => message)].map(([message, all]) => {
    const names = all.map(({ name }) => name);
    return [firstFew(names, 1), message];
  });
}

/** For the preview of a move, which has no coverage section. */
export function leftBehindText(region: string, policies: readonly PolicyObject[]): string {
  const names = objectRows(region, policies, 'Unprotected').flatMap(([name]) => name ?? []);
  return names.length === 0
    ? ''
    : `${line(`No scenario holds these cluster-scoped or system objects, so create those that you need manually: ${firstFew(names, 10)}`)}.\n`;
}

export function coverageText(region: string, policies: readonly PolicyObject[], now: Instant): string {
  const rows = (wanted: string) => [
    ...coverageEntries(region, policies)
      .filter(({ state }) => state === wanted)
      .map(({ name, message }) => [`${name.includes('/') ? 'PVC' : 'namespace'} ${name}`, message]),
    ...objectRows(region, policies, wanted),
  ];
  const summary = describeCoverageOf(region, policies, now).map((text) => [text]);
  return `${section('Coverage', summary)}${section('Not protected', rows('Unprotected'))}${section('Ignored', rows('Ignored'))}`;
}

export function auditText({ region, from, to, scenarios }: Audit): string {
  const scope = scenarios.map(
    ({ key, phase, objectives: { rpo, rto }, observedMillis, rpoMissedMillis, namespaces }) => [
      key,
      phase,
      rpo,
      rto,
      // Rounded down, so that no breach shows as 100%.
      ...(observedMillis === 0
        ? ['-', '-', '-']
        : [
            `${(Math.floor(10_000 * (1 - rpoMissedMillis / observedMillis)) / 100).toFixed(2)}%`,
            span(rpoMissedMillis),
            span(observedMillis),
          ]),
      namespaces.join(', '),
    ],
  );
  const tests = scenarios.map(({ key, lastPassedTest: test }) =>
    test === undefined ? [key, 'never'] : [key, moment(test.at), test.execution, test.covers ?? ''],
  );
  const open = scenarios.flatMap(({ key, findings }) => findings.map((text) => [key, text]));
  const titles = ['SCENARIO', 'PHASE', 'RPO', 'RTO', 'RPO KEPT', 'MISSED FOR', 'RECORDED', 'NAMESPACES'];
  return [
    `Disaster recovery of ${region}, from ${moment(from)} to ${moment(to)}\n`,
    section('Scope', [titles, ...scope]),
    section('Last passed DR test', tests),
    section('Findings', open),
  ].join('');
}
