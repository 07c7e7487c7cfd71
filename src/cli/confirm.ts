/** What commands share that ask before they act. */
import type { Command } from 'commander';
import { type Surveyed, survey } from '../domain/overview/facts.ts';
import type { Cluster } from '../kube/cluster.ts';
import { type Outcome, problem } from './outcome.ts';
import { readFacts } from './read-overview.ts';
import type { ScenarioKey } from './read-scenario.ts';
import type { Surroundings } from './surroundings.ts';
import { line } from './terminal-escape.ts';

export interface Consent {
  readonly yes?: true;
}

/** Adds `--yes`; without it and a terminal the usage is wrong. @param verb completes "to …" */
export const withConsent = (command: Command, verb: string, { ask }: Surroundings): Command =>
  command.option('--yes', 'do not ask; needed where nobody can answer').hook('preAction', () => {
    if (command.opts<Consent>().yes !== true && ask === undefined)
      command.error(`error: nobody can be asked without a terminal: pass --yes to ${verb}`);
  });

/** @returns why nothing is to be done; undefined when the user has typed the name, or agreed beforehand */
export async function askFor(
  name: string,
  verb: string,
  { yes }: Consent,
  { ask }: Surroundings,
): Promise<Outcome | undefined> {
  if (yes === true) return undefined;
  const answer = await ask?.(`Type ${name} to ${verb}: `);
  return answer?.trim() === name ? undefined : problem(`nothing was done: the answer was not ${name}`);
}

export const announcement = (title: string, lines: readonly string[]): string =>
  `${line(title)}\n${lines.map((text) => `  ${line(text)}\n`).join('')}`;

/** @throws KubeError */
export async function readSurveyed(
  objective: Cluster,
  { namespace, name }: ScenarioKey,
  { clock, signal }: Surroundings,
): Promise<{ readonly kind: 'found'; readonly facts: Surveyed } | ReturnType<typeof problem>> {
  const { value, notes } = await readFacts(objective, { namespace, name }, signal);
  const scenario = value.scenarios.find((one) => one.name === name);
  return scenario === undefined
    ? { ...problem(`there is no DRScenario ${namespace}/${name}: choose its namespace with -n`), notes }
    : { kind: 'found', facts: survey(scenario, { ...value, now: clock.now() }) };
}
