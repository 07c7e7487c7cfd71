/** Shows the steps of a switchover or failback, and asks for confirmation. */

import type { ScenarioFacts } from '../../domain/records/scenario/facts.ts';
import { expectedRefusal, type PlannedKind, previewMove } from '../../domain/views/overview/previews.ts';
import type { CliContext } from '../context.ts';
import { type Outcome, problem } from '../output/outcome.ts';
import { announcement, promptForName, type YesOption } from './confirm.ts';
import { progressPrinter, type StartOptions } from './start-execution.ts';

export const VERBS: Readonly<Record<PlannedKind, string>> = {
  Switchover: 'switch over',
  Failback: 'fail back',
};

/** @returns the outcome if it is impossible or the user declined, or undefined to proceed */
export async function confirmMove(
  kind: PlannedKind,
  facts: ScenarioFacts,
  options: StartOptions & YesOption,
  cli: CliContext,
): Promise<Outcome | undefined> {
  const { name } = facts.scenario;
  const preview = previewMove(facts, options);
  const refusal = expectedRefusal(facts, { ...options, kind });
  if (refusal !== undefined) return problem(`${name} cannot ${VERBS[kind]}: ${refusal.message}`);
  const lines = ['the application is DOWN during the move', ...preview.consequences];
  progressPrinter(
    options.output,
    cli,
  )(announcement(`${kind} of ${name} from ${preview.from} to ${preview.to}`, lines));
  return promptForName(name, VERBS[kind], options, cli);
}
