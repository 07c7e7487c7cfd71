/** Chooses the notices at the top of a scenario's page, with each message and each remedy once. Pure. */
import { alike } from '../../../src/domain/base/alike.ts';
import { findCondition } from '../../../src/domain/base/conditions.ts';
import { isRecoveryOut } from '../../../src/domain/overview/outage.ts';
import type { ScenarioLine } from '../../../src/domain/overview/overview.ts';
import { isMoved, type ScenarioObject } from '../../../src/domain/scenario/facts.ts';
import { describeFinding } from '../../../src/domain/scenario/feasibility-finding.ts';
import type { Mark } from '../../parts/state.tsx';
import { URGENCY_MARKS } from '../../parts/urgency.ts';

/** The findings about the RPO share their first remedy, and add their own alternatives. */
const OR = ', or ';

export interface Problem {
  readonly mark: Mark;
  readonly messages: readonly string[];
  readonly remedy: string | undefined;
  readonly execution?: string | undefined;
}

/** @returns in `covered` the texts that the conditions need not repeat */
export function problemsOf(
  scenario: ScenarioObject,
  line: ScenarioLine,
): { readonly problems: readonly Problem[]; readonly covered: readonly string[] } {
  const { urgency, why, next, execution } = line;
  const { feasibility, conditions } = scenario.status;
  // After a move, the findings describe the failover that has already happened, and in an outage one that cannot.
  const findings = isMoved(scenario) || isRecoveryOut(line) ? [] : (feasibility?.findings ?? []);
  const feasible = findCondition(conditions, 'Feasible');
  const summary = findings.length > 0 && feasible?.status === 'False' ? feasible.message : undefined;
  const state: readonly Problem[] =
    why === undefined || why === summary
      ? []
      : [
          {
            mark: URGENCY_MARKS[urgency],
            messages: [why],
            remedy: next,
            execution,
          },
        ];
  const found = alike(findings, ({ reason, remedy }) => [reason === 'RPOTooShort' || remedy]).map(
    (same): Problem => ({
      mark: 'bad',
      messages: same.map(({ object, message }) => `${object}: ${message}`),
      remedy: [...new Set(same.flatMap(({ remedy }) => remedy.split(OR)))].join(OR),
    }),
  );
  const covered = [...state.flatMap(({ messages }) => messages), ...findings.map(describeFinding)];
  return { problems: [...state, ...found], covered };
}
