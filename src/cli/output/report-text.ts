/** Renders an execution's report for the terminal. Pure. */
import { counted, firstFew } from '../../domain/base/first-few.ts';
import type { ExecutionRecord } from '../../reporting/report/report.ts';
import { describeObjective, describeRequester, headline, moment } from '../../reporting/report/text.ts';
import { line, section } from './table.ts';

/** The result in a few lines. */
export function summaryOf(report: ExecutionRecord): string {
  const { execution, outcome, objectives, warnings } = report;
  const against = (value: string, objective: (typeof objectives)['rpo']): string =>
    objective === undefined ? value : `${value} (${describeObjective(objective)})`;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ['execution', `${execution.namespace}/${execution.name}, ended ${moment(report.finishedAt)}`],
    ['requester', describeRequester(report)],
    ['reason', execution.reason],
    ['result', outcome.message],
    // An execution for chosen objects loses no data. Its result message names their point.
    [
      execution.kind === 'Test' ? 'would lose' : 'lost',
      execution.objects !== undefined ? undefined : outcome.lost && against(outcome.lost, objectives.rpo),
    ],
    ['took', outcome.took && against(outcome.took, objectives.rto)],
    ['outage', outcome.outage],
    ['warnings', warnings.length === 0 ? undefined : counted(warnings.length, 'warning')],
  ];
  const rendered = lines.flatMap(([name, value]) =>
    value === undefined ? [] : [`  ${name.padEnd(10)} ${line(value)}\n`],
  );
  return `${line(headline(report))}\n${rendered.join('')}`;
}

/** The full report: summary, failed steps, checks, volume data, critical path, warnings and notes. */
export function reportText(report: ExecutionRecord): string {
  const { checks, claims, replicators = [], criticalPath = [], steps, warnings, notes = [] } = report;
  const sections = {
    'Failed steps': failedStepRows(steps),
    Checks: checks.map(({ name, result, message }) => [
      result,
      message?.startsWith(`${name} `) === true ? message : [name, message].filter(Boolean).join(': '),
    ]),
    Replicators: replicators.map(({ name, method, lost }) => [name, method, `lost ${lost}`]),
    'Volume data': claims.map(({ claim, state, message = '' }) => [state, claim, message]),
    'Critical path': criticalPath.map(({ id, took }) => [took, id]),
    Warnings: warnings.map((text) => [text]),
    Notes: notes.map((text) => [text]),
  };
  const rendered = Object.entries(sections).map(([title, rows]) => section(title, rows));
  return `${summaryOf(report)}${rendered.join('')}`;
}

/** The summary of a region's report has each cause once. */
const MAX_FAILED_SCENARIOS = 3;

function failedStepRows(steps: ExecutionRecord['steps']): readonly (readonly string[])[] {
  const failed = steps.filter(({ phase }) => phase === 'Failed');
  const more = failed.filter(({ kind }) => kind === 'Scenario').slice(MAX_FAILED_SCENARIOS);
  const rows = failed.filter((step) => !more.includes(step)).map(({ id, message = '' }) => [id, message]);
  const ids = more.map(({ id }) => id);
  return more.length === 0 ? rows : [...rows, ['', `also failed: ${firstFew(ids, 20)}`]];
}
