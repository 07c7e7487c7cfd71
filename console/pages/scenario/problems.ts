/** Chooses the notices at the top of a scenario's page, with each message and each remedy once. Pure. */
import { alike } from '../../../src/domain/alike.ts';
import { findCondition } from '../../../src/domain/conditions.ts';
import { isMoved, type ScenarioObject } from '../../../src/domain/overview/facts.ts';
import type { ScenarioLine } from '../../../src/domain/overview/overview.ts';
import type { Mark } from '../../parts/state.tsx';
import { URGENCY_MARKS } from '../../parts/urgency.ts';

export interface Problem {
  readonly mark: Mark;
  readonly messages: readonly string[];
  readonly remedies: readonly string[];
  readonly execution?: string | undefined;
}

/** @returns in `covered` the messages of conditions that these notices make redundant */
export function problemsOf(
  scenario: ScenarioObject,
  { urgency, why, next, execution }: ScenarioLine,
): { readonly problems: readonly Problem[]; readonly covered: readonly string[] } {
  const { feasibility, conditions } = scenario.status;
  // After a move, the findings describe the failover that has already happened.
  const findings = isMoved(scenario) ? [] : (feasibility?.findings ?? []);
  const feasible = findCondition(conditions, 'Feasible');
  const summary = findings.length > 0 && feasible?.status === 'False' ? feasible.message : undefined;
  const state: readonly Problem[] =
    why === undefined || why === summary
      ? []
      : [
          {
            mark: URGENCY_MARKS[urgency],
            messages: [why],
            remedies: next === undefined ? [] : [next],
            execution,
          },
        ];
  const found = alike(findings, ({ reason, remedy }) => [reason === 'RPOTooShort' || remedy]).map(
    (same): Problem => ({
      mark: 'bad',
      messages: same.map(({ object, message }) => `${object}: ${message}`),
      remedies: [...new Set(same.map(({ remedy }) => remedy))],
    }),
  );
  // Without a dry run, the condition also explains why there was none.
  const covered = [
    ...state.flatMap(({ messages }) => messages),
    ...(summary !== undefined && feasibility?.accepted !== undefined ? [summary] : []),
  ];
  return { problems: [...state, ...found], covered };
}
