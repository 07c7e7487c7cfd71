/** The confirmation prompt shared by commands that change production. */

import type { Command } from 'commander';
import { gatherScenarioFacts, type ScenarioFacts } from '../../domain/records/scenario/facts.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { noScenario } from '../connection/find-namespace.ts';
import { readFacts } from '../connection/read-overview.ts';
import type { ScenarioKey } from '../connection/read-scenario.ts';
import type { AnswerOptions } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { type Outcome, type Problem, problem } from '../output/outcome.ts';
import { line } from '../output/table.ts';
import { progressPrinter } from './start-execution.ts';

export interface YesOption {
  readonly yes?: true;
}

/** Adds `--yes`, which is required without a terminal. @param verb completes "to …" */
export const withYesOption = (command: Command, verb: string, { ask }: CliContext): Command =>
  command
    .option('--yes', 'skip the confirmation prompt; required without a terminal')
    .hook('preAction', () => {
      if (command.opts<YesOption>().yes !== true && ask === undefined)
        command.error(`error: cannot prompt for confirmation without a terminal: pass --yes to ${verb}`);
    });

/** @returns the outcome if the user declined; undefined if they typed the name or passed --yes */
export async function promptForName(
  name: string,
  verb: string,
  { yes }: YesOption,
  { ask }: CliContext,
): Promise<Outcome | undefined> {
  if (yes === true) return undefined;
  const answer = await ask?.(`Type ${name} to ${verb}: `);
  return answer?.trim() === name
    ? undefined
    : problem(`cancelled: the answer was not ${name}. Nothing was changed`);
}

/** Shows what a command will do, where it prints its progress, and then prompts like {@link promptForName}. */
export function announceAndConfirm(
  title: string,
  lines: readonly string[],
  [name, verb]: readonly [name: string, verb: string],
  options: YesOption & Pick<AnswerOptions, 'output'>,
  cli: CliContext,
): Promise<Outcome | undefined> {
  progressPrinter(options.output, cli)(announcement(title, lines));
  return promptForName(name, verb, options, cli);
}

export const announcement = (title: string, lines: readonly string[]): string =>
  `${line(title)}\n${lines.map((text) => `  ${line(text)}\n`).join('')}`;

/** @throws KubeError */
export async function readSurveyed(
  objective: Cluster,
  { namespace, name }: ScenarioKey,
  { clock, signal }: CliContext,
): Promise<{ readonly kind: 'found'; readonly facts: ScenarioFacts } | Problem> {
  const { value, notes } = await readFacts(objective, { namespace, name }, signal);
  const scenario = value.scenarios.find((one) => one.name === name);
  return scenario === undefined
    ? { ...noScenario({ namespace, name }), notes }
    : { kind: 'found', facts: gatherScenarioFacts(scenario, { ...value, now: clock.now() }) };
}
