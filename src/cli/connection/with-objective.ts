/** Options and connection handling shared by commands that use the objective cluster. */

import { type Command, Option } from 'commander';
import { DEFAULT_OPERATOR_NAMESPACE } from '../../domain/executions/liveness/liveness.ts';
import type { Connection } from '../../system/kube/client/kubeconfig.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { closing } from '../../system/runtime/disposal.ts';
import type { CliContext } from '../context.ts';
import { type Outcome, problem } from '../output/outcome.ts';
import { findingNamespace } from './find-namespace.ts';
import { readLiveness, staleBanner } from './liveness.ts';
import { type ClusterOptions, chooseConnection } from './objective.ts';
import { type AllowedWrites, restrictedClient } from './restricted-client.ts';

export interface CommonOptions extends ClusterOptions {
  readonly namespace?: string;
}

/** Options of commands that support `-o json`. */
export interface AnswerOptions extends CommonOptions {
  readonly output: TextFormat;
}

/** Registers a command. It passes its outcome to `ended`. */
export type AddCommand = (program: Command, cli: CliContext, ended: (outcome: Outcome) => void) => void;

const TEXT_FORMATS = ['text', 'json'] as const;
export type TextFormat = (typeof TEXT_FORMATS)[number];

/** @param formats the first is the default */
export const outputOption = (formats: readonly string[] = TEXT_FORMATS): Option =>
  new Option('-o, --output <format>', 'output format').choices(formats).default(formats[0]);

export const operatorNamespaceOption = (): Option =>
  new Option(
    '--operator-namespace <name>',
    "namespace of the operator and of the regions' kubeconfig Secrets",
  ).default(DEFAULT_OPERATOR_NAMESPACE);

/** Collects the values of an option that can be repeated. */
export const repeated = (value: string, earlier: readonly string[] = []): readonly string[] => [
  ...earlier,
  value,
];

/** Like {@link repeated}, for comma-separated values. */
export const commaSeparated = (text: string, earlier: readonly string[] = []): string[] => [
  ...earlier,
  ...text.split(',').map((part) => part.trim()),
];

export const withImpersonationOptions = (command: Command): Command =>
  command
    .option('--as <user>', 'user or ServiceAccount to impersonate')
    .option('--as-group <group>', 'group to impersonate; can be repeated', repeated);

/** Adds the options that select the cluster. */
export function withClusterOptions(command: Command): Command {
  return withImpersonationOptions(command)
    .option(
      '--kubeconfig <file>',
      'kubeconfig of the objective cluster (default: KUBECONFIG, ~/.kube/config)',
    )
    .option('--context <name>', 'kubeconfig context (default: the current context)');
}

export const withCommonOptions = (command: Command): Command =>
  withClusterOptions(
    command.option('-n, --namespace <name>', "namespace of the scenario (default: the context's namespace)"),
  );

export const withAnswerOptions = (command: Command): Command =>
  withCommonOptions(command).addOption(outputOption());

/**
 * Connects to the objective cluster for the duration of `use`. The client can write only what `rights` allows.
 * @param rights default: read-only, and `use` runs again if only another namespace has its object
 */
export async function withUncheckedObjective(
  options: CommonOptions,
  cli: CliContext,
  use: (objective: Cluster, namespace: string, connection: Connection) => Promise<Outcome>,
  rights?: AllowedWrites,
): Promise<Outcome> {
  const { environment, read, clock, connect } = cli;
  const chosen = await chooseConnection({ ...options, environment, read }, clock.now());
  if (chosen.kind === 'problem') return problem(chosen.message);
  await using objective = closing(restrictedClient(connect(chosen.connection, 'objective'), rights));
  const maySwitch = rights === undefined && options.namespace === undefined;
  return await findingNamespace(
    { ...cli, objective, namespace: options.namespace ?? chosen.namespace, maySwitch },
    (namespace) => use(objective, namespace, chosen.connection),
  );
}

/** Like {@link withUncheckedObjective}, but first warns on stderr if the operator is not running. */
export const withObjective: typeof withUncheckedObjective = (options, cli, use, rights) => {
  let banner = '';
  const warnAndUse: typeof use = async (objective, namespace, connection) => {
    if (banner === '') {
      const { liveness } = await readLiveness(objective, { ...options, namespace }, cli);
      banner = staleBanner(liveness, cli.name);
      if (banner !== '') cli.stderr(banner);
    }
    return use(objective, namespace, connection);
  };
  return withUncheckedObjective(options, cli, warnAndUse, rights);
};
