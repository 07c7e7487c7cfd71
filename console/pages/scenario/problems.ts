/** Turns a scenario's problems into the notices at the top of its page. Pure. */
import { alike } from '../../../src/domain/base/alike.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { Problem } from '../../../src/domain/views/overview/assessment.ts';
import type { ScenarioLine } from '../../../src/domain/views/overview/overview.ts';
import { type Mark, URGENCY_MARKS } from '../../parts/state.tsx';

/** The findings about the RPO share their first remedy, and add their own alternatives. */
const OR = ', or ';

export interface ProblemNotice {
  readonly mark: Mark;
  readonly messages: readonly string[];
  readonly remedy: string | undefined;
  readonly execution?: string | undefined;
}

/** @param line has the next action for the first problem, which a move of the whole region changes */
export function noticesOf(
  { status }: ScenarioObject,
  line: ScenarioLine,
  problems: readonly Problem[],
): readonly ProblemNotice[] {
  const findings = status.feasibility?.findings ?? [];
  const first = problems.find(({ reason }) => reason === line.reason);
  return problems
    .filter((problem) => problem === first || problem.severity !== 'Info')
    .flatMap((problem): readonly ProblemNotice[] => {
      const { urgency, why = '', next, execution } = problem === first ? line : problem;
      if (problem.condition?.type !== 'Feasible' || findings.length === 0)
        return [
          {
            mark: problem.severity === 'Warning' ? 'warn' : URGENCY_MARKS[urgency],
            messages: [why],
            remedy: next,
            execution,
          },
        ];
      return alike(findings, ({ reason, remedy }) => [reason === 'RPOTooShort' || remedy]).map((same) => ({
        mark: 'bad',
        messages: same.map(({ object, message }) => `${object}: ${message}`),
        remedy: [...new Set(same.flatMap(({ remedy }) => remedy.split(OR)))].join(OR),
      }));
    });
}
