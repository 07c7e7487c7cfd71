/**
 * The CLI's commands, options and exit codes.
 * Everything from outside (files, terminal, clock, clusters) is passed in.
 */

import { Command, CommanderError } from 'commander';
import type { Connection } from '../system/kube/client/kubeconfig.ts';
import { KubeError } from '../system/kube/errors.ts';
import { ANTIPODE_VERSION } from '../system/version.ts';
import { addCompletionCommand, COMPLETE, complete } from './commands/completion.ts';
import { addConsoleCommand } from './commands/console-command.ts';
import { addControlCommands } from './commands/control-commands.ts';
import {
  addCaptureCommand,
  addFailoverCommand,
  addMoveCommands,
  addTestCommand,
} from './commands/execution-commands.ts';
import { addGraphCommand } from './commands/graph-command.ts';
import { addInspectCommands } from './commands/inspect-commands.ts';
import { addKeyCommand } from './commands/key-command.ts';
import { addNotifyCommand } from './commands/notify-command.ts';
import { addOpenCommand } from './commands/open-command.ts';
import { plan } from './commands/plan-command.ts';
import { planPolicy } from './commands/plan-policy.ts';
import { addPointsCommand } from './commands/points-command.ts';
import { addReportCommand } from './commands/report-command.ts';
import { addRestoreCommands } from './commands/restore-commands.ts';
import { addScanCommand } from './commands/scan-command.ts';
import { addStatusCommand } from './commands/status-command.ts';
import { restrictedClient } from './connection/restricted-client.ts';
import {
  type AddCommand,
  type CommonOptions,
  operatorNamespaceOption,
  outputOption,
  type TextFormat,
  withCommonOptions,
  withObjective,
} from './connection/with-objective.ts';
import { type CliContext, FileTooLargeError, styleOf } from './context.ts';
import { addDoctorCommand } from './doctor/doctor-command.ts';
import { helpText } from './help/page.ts';
import { readPlannedFile } from './input/scenario-file.ts';
import { addConnectCommands } from './install/connect-command.ts';
import { addInstallCommand } from './install/install-command.ts';
import { addUninstallCommand } from './install/uninstall-command.ts';
import { explainFailure, type Outcome, problem } from './output/outcome.ts';
import { line } from './output/table.ts';
import { addRecoverCommand } from './recover/recover-command.ts';
import { addResticCommand } from './recover/restic-command.ts';
import { addExportCommand, addUndeleteCommand } from './recover/store-commands.ts';
import { addRegionCommand } from './region/region-command.ts';

const COMMANDS: readonly AddCommand[] = [
  addScanCommand,
  addInstallCommand,
  addUninstallCommand,
  addStatusCommand,
  addPointsCommand,
  addInspectCommands,
  addCaptureCommand,
  addTestCommand,
  addFailoverCommand,
  addMoveCommands,
  addOpenCommand,
  addRestoreCommands,
  addControlCommands,
  addReportCommand,
  addRecoverCommand,
  addExportCommand,
  addUndeleteCommand,
  (program, ...rest) => addConnectCommands(addRegionCommand(program, ...rest), ...rest),
  addKeyCommand,
  addResticCommand,
  addNotifyCommand,
  addDoctorCommand,
  addConsoleCommand,
  addCompletionCommand,
  addGraphCommand,
  addPlanCommand,
];

const OK = 0;
const PROBLEM = 1;
const USAGE = 2;
const INCOMPLETE = 3;

/** Defines all commands. docs/reference/commands.md is generated from the result. */
export function createProgram(cli: CliContext, ended: (outcome: Outcome) => void): Command {
  const program = new Command(cli.name)
    .description('Disaster recovery for Kubernetes: check protection, run DR tests, fail over and fail back')
    .version(ANTIPODE_VERSION, '--version', 'print the version')
    .exitOverride()
    .configureHelp({ formatHelp: (command) => helpText(command, cli.name, cli.columns()) })
    .configureOutput({ writeOut: cli.stdout, writeErr: cli.stderr });
  for (const add of COMMANDS) add(program, cli, ended);
  return program;
}

/**
 * Runs one command.
 * @param args without the program's own name
 * @returns the exit code: 0 on success, 1 for a problem (printed on stderr), 2 for wrong usage
 */
export async function runProgram(args: readonly string[], cli: CliContext): Promise<number> {
  let outcome: Outcome | undefined;
  const program = createProgram(cli, (ended) => {
    outcome = ended;
  });
  if (args[0] === COMPLETE) {
    cli.stdout(await complete(program, args.slice(1), cli));
    return OK;
  }
  // Commander's own `help` ignores all words but the first.
  const isNestedHelp = args[0] === 'help' && args.length > 2;
  try {
    await program.parseAsync(isNestedHelp ? [...args.slice(1), '--help'] : [...args], { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? OK : USAGE;
    if (error instanceof FileTooLargeError) outcome = problem(error.message);
    else if (error instanceof KubeError) outcome = problem(explainFailure(error));
    else throw error;
  }
  return outcome === undefined ? OK : report(outcome, cli);
}

function report(outcome: Outcome, { stdout, stderr }: CliContext): number {
  if (outcome.text !== undefined) stdout(outcome.text);
  for (const note of outcome.notes ?? []) stderr(`note: ${line(note)}\n`);
  if (outcome.kind === 'done') return OK;
  stderr(`antipode: ${line(outcome.message)}\n`);
  return outcome.isIncomplete ? INCOMPLETE : PROBLEM;
}

interface PlanOptions extends CommonOptions {
  readonly filename: string;
  readonly output: TextFormat;
  readonly operatorNamespace: string;
}

function addPlanCommand(program: Command, cli: CliContext, ended: (outcome: Outcome) => void): void {
  withCommonOptions(
    program
      .command('plan')
      .description(
        'Preview a change to a scenario (its objects and order) or a policy (its scenarios); changes nothing',
      )
      .requiredOption('-f, --filename <file>', 'YAML with the DRScenario or DRPolicy; - for stdin'),
  )
    .addOption(outputOption())
    .addOption(operatorNamespaceOption())
    .action(async (options: PlanOptions) => ended(await runPlan(options, cli)));
}

async function runPlan(options: PlanOptions, cli: CliContext): Promise<Outcome> {
  const { filename, namespace, output, operatorNamespace } = options;
  const text = await cli.read(filename);
  if (text === undefined) return problem(`${filename} does not exist or cannot be read: pass -f FILE`);
  return withObjective(options, cli, async (objective, fallback) => {
    const file = readPlannedFile(text, { name: filename, namespace, fallback });
    if (file.kind === 'invalid') return problem(file.message);
    const connect = (connection: Connection, name: string) => restrictedClient(cli.connect(connection, name));
    const { clock, signal } = cli;
    const own = { ...options, ...cli };
    const deps = { objective, operatorNamespace, connect, clock, own, style: styleOf(cli) };
    return file.kind === 'policy' ? planPolicy(file, output, deps, signal) : plan(file, output, deps, signal);
  });
}
