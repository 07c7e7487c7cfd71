/** What commands share that talk to the objective cluster: their options, and the connection. */
import { type Command, Option } from 'commander';
import type { Cluster } from '../kube/cluster.ts';
import { chooseConnection } from './objective.ts';
import { type Outcome, problem } from './outcome.ts';
import { harmless, type Rights } from './restricted-client.ts';
import type { Surroundings } from './surroundings.ts';

export interface CommonOptions {
  readonly namespace?: string;
  readonly kubeconfig?: string;
  readonly context?: string;
}

/** Of commands that answer to people, or with `-o json` to programs. */
export interface AnswerOptions extends CommonOptions {
  readonly output: TextFormat;
}

/** Adds a command to the program; `run` is told what came of it. */
export type AddCommand = (program: Command, around: Surroundings, ended: (outcome: Outcome) => void) => void;

const TEXT_FORMATS = ['text', 'json'] as const;
export type TextFormat = (typeof TEXT_FORMATS)[number];

export const outputOption = (): Option =>
  new Option('-o, --output <format>', 'form of the output').choices(TEXT_FORMATS).default('text');

export const operatorNamespaceOption = (): Option =>
  new Option(
    '--operator-namespace <name>',
    'where the operator and the kubeconfig Secrets of the regions are',
  ).default('antipode-system');

/** Which cluster. */
export function withClusterOptions(command: Command): Command {
  return command
    .option(
      '--kubeconfig <file>',
      'kubeconfig of the objective cluster (default: KUBECONFIG, ~/.kube/config)',
    )
    .option('--context <name>', 'context of the kubeconfig (default: its current one)');
}

export const withCommonOptions = (command: Command): Command =>
  withClusterOptions(
    command.option(
      '-n, --namespace <name>',
      'namespace of the scenario (default: of the kubeconfig context)',
    ),
  );

export const withAnswerOptions = (command: Command): Command =>
  withCommonOptions(command).addOption(outputOption());

/**
 * Connects to the objective cluster for as long as `use` takes, without the means to change more of it than `rights` say.
 * @param rights default: to read
 */
export async function withObjective(
  options: CommonOptions,
  around: Surroundings,
  use: (objective: Cluster, namespace: string) => Promise<Outcome>,
  rights?: Rights,
): Promise<Outcome> {
  const { environment, read, clock, connect } = around;
  const { kubeconfig, context } = options;
  const chosen = await chooseConnection({ kubeconfig, context, environment, read }, clock.now());
  if (chosen.kind === 'problem') return problem(chosen.message);
  const objective = harmless(connect(chosen.connection, 'objective'), rights);
  try {
    return await use(objective, options.namespace ?? chosen.namespace);
  } finally {
    await objective.close();
  }
}
