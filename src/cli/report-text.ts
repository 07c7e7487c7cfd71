/** The report of an execution for people at a terminal. Pure. */
import { counted } from '../domain/counted.ts';
import type { ExecutionRecord } from '../report/report.ts';
import { headline, judged, moment, whoAsked } from '../report/words.ts';
import { table } from './table.ts';
import { line } from './terminal-escape.ts';

/** What came of it, in few lines. */
export function summaryOf(report: ExecutionRecord): string {
  const { execution, outcome, objectives, warnings } = report;
  const against = (value: string, objective: (typeof objectives)['rpo']): string =>
    objective === undefined ? value : `${value} (${judged(objective)})`;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ['execution', `${execution.namespace}/${execution.name}, ended ${moment(report.finishedAt)}`],
    ['asked by', whoAsked(report)],
    ['why', execution.reason],
    ['result', outcome.message],
    // Of what was put back the result says how old it is: nothing was lost with it.
    [
      execution.kind === 'Test' ? 'would lose' : 'lost',
      execution.kind === 'Restore' ? undefined : outcome.lost && against(outcome.lost, objectives.rpo),
    ],
    ['took', outcome.took && against(outcome.took, objectives.rto)],
    ['warnings', warnings.length === 0 ? undefined : counted(warnings.length, 'warning')],
  ];
  const told = lines.flatMap(([name, value]) =>
    value === undefined ? [] : [`  ${name.padEnd(10)} ${line(value)}\n`],
  );
  return `${line(headline(report))}\n${told.join('')}`;
}

/** All that a person should read of it: the summary, checks, data, what took long, and what to look at. */
export function reportText(report: ExecutionRecord): string {
  const { checks, claims, criticalPath = [], steps, warnings } = report;
  const blocks: readonly (readonly [string, readonly (readonly string[])[]])[] = [
    [
      'Failed steps',
      steps
        .filter(({ phase }) => phase === 'Failed')
        .map(({ id, message }) => [line(id), line(message ?? '')]),
    ],
    [
      'Checks',
      checks.map(({ name, result, message }) => [
        result,
        line(message === undefined ? name : `${name}: ${message}`),
      ]),
    ],
    ['Data of volumes', claims.map(({ claim, state, message }) => [state, line(claim), line(message ?? '')])],
    ['What took the time', criticalPath.map(({ id, took }) => [took, line(id)])],
    ['Warnings', warnings.map((text) => [line(text)])],
  ];
  const told = blocks.flatMap(([title, rows]) =>
    rows.length === 0 ? [] : [`\n${title}\n${table(rows, '  ').join('\n')}\n`],
  );
  return `${summaryOf(report)}${told.join('')}`;
}
