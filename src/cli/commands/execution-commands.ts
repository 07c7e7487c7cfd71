/** `antipode capture`, `test`, `failover`, `switchover` and `failback`: each creates a DRExecution and follows it to its end. */

import type { Command } from 'commander';
import { definedFields } from '../../api/fields.ts';
import { describeLossFully } from '../../domain/executions/protection/loss.ts';
import type { ScenarioFacts } from '../../domain/records/scenario/facts.ts';
import { dependencyWarnings } from '../../domain/records/scenario/order.ts';
import { describePrediction, predict } from '../../domain/views/overview/prediction.ts';
import {
  describeSelfFencing,
  expectedRefusal,
  type FailoverPreview,
  failoverNotes,
  failoverWarnings,
  type PlannedKind,
  previewFailover,
  previewMove,
} from '../../domain/views/overview/previews.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { isScenarioAbsent, noScenario } from '../connection/find-namespace.ts';
import { type AddCommand, withAnswerOptions, withObjective } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { specDuration } from '../input/parse-time.ts';
import { atOption, type PointOptions, resolvePoint } from '../input/point-options.ts';
import { span } from '../output/durations.ts';
import { type Outcome, problem } from '../output/outcome.ts';
import { announceAndConfirm, readSurveyed, withYesOption, type YesOption } from './confirm.ts';
import {
  ACCEPT_EMPTY,
  type ExecutionRequest,
  executionRequest,
  executionsOnly,
  type StartOptions,
  start,
} from './start-execution.ts';

const VERBS: Readonly<Record<PlannedKind, string>> = {
  Switchover: 'switch over',
  Failback: 'fail back',
};

/**
 * Shows the steps of a switchover or failback, and asks for confirmation.
 * @returns the outcome if it is impossible or the user declined, or undefined to proceed
 */
async function confirmMove(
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
  const title = `${kind} of ${name} from ${preview.from} to ${preview.to}`;
  return announceAndConfirm(title, lines, [name, VERBS[kind]], options, cli);
}

/**
 * Shows the data loss and risks of a failover, and asks for confirmation.
 * @returns the outcome if the user declined, or undefined to proceed
 */
async function confirmFailover(
  facts: ScenarioFacts,
  options: StartOptions & YesOption,
  cli: CliContext,
): Promise<Outcome | undefined> {
  const { name } = facts.scenario;
  const recoveryPoint = options.point ?? 'latest';
  const preview = previewFailover(facts, recoveryPoint);
  const { from, to } = preview;
  const request = { ...options, kind: 'Failover', recoveryPoint } as const;
  const refusal = expectedRefusal(facts, request);
  if (refusal?.rule === 'MuchVanished' || refusal?.rule === 'VolumeDataMissing')
    return problem(`${name} cannot fail over: ${refusal.message}`);
  const prediction = predict(facts, request);
  const isPredicted = refusal === undefined && preview.point !== undefined;
  const lines = [
    `recovery point: ${preview.point ?? preview.noPoint}`,
    ...(preview.loss === undefined ? [] : [`data loss: ${describeLossFully(preview.loss, span)}`]),
    ...(isPredicted ? [`prediction: ${describePrediction(prediction)}`] : []),
    ...failoverWarnings(facts, preview).map((warning) => `warning: ${warning}`),
    ...failoverNotes(facts).map((note) => `note: ${note}`),
    `source: ${describeSource(preview, recoveryPoint === 'latest')}`,
    ...dependencyWarnings(facts.scenario),
    // The cause may be gone by the time the user confirms, so the operator decides.
    ...(refusal === undefined ? [] : [`expected to be refused: ${refusal.message}`]),
  ];
  const title = `Failover of ${name} from ${from} to ${to}`;
  return announceAndConfirm(title, lines, [name, 'fail over'], options, cli);
}

function describeSource({ from, source, closes, selfFences }: FailoverPreview, isLatest: boolean): string {
  if (source === 'Left')
    return 'the scenario has already failed over; only an unsuccessful failover can be repeated';
  const state = `${from} ${{ Serves: 'is still serving', Lost: 'is down', Unknown: 'may still be serving' }[source]}`;
  if (closes !== true)
    return `${state}. It will NOT be fenced until Antipode has the permission, so both regions can run the application, and new writes in ${from} are lost (split-brain risk)`;
  const capture = isLatest ? ', and a final capture of up to a minute replaces this recovery point' : '';
  return `${state}. If it answers, it is fenced first${capture}. Otherwise ${describeSelfFencing(selfFences)}`;
}

interface FailoverOptions extends StartOptions, YesOption {
  readonly leaveOut?: string[];
}

const withFollowOptions = (command: Command): Command =>
  withAnswerOptions(command.argument('<scenario>', 'name of the DRScenario'))
    .option('--reason <text>', 'reason, recorded in the report')
    .option('--no-wait', 'return immediately instead of waiting for the result');

export const withStartOptions = (command: Command, cli: CliContext): Command =>
  withFollowOptions(command)
    .option(
      '--point <name>',
      'recovery point or named capture to restore (default: the newest verified point)',
    )
    .addOption(atOption(cli));

const withFrom = (command: Command): Command =>
  command.option('--from <region>', 'the region to leave; refused if the application is not active there');

/** @returns an outcome to abort */
export type Confirm = (facts: ScenarioFacts, chosen: PointOptions) => Promise<Outcome | undefined>;

export function startFor(
  request: ExecutionRequest,
  options: StartOptions,
  cli: CliContext,
  confirm?: Confirm,
): Promise<Outcome> {
  const use = async (objective: Cluster, namespace: string): Promise<Outcome> => {
    const key = { namespace, name: request.scenario };
    const point = await resolvePoint(options, key, objective, cli);
    if (typeof point === 'object') return point;
    const resolved = { ...request, ...definedFields({ recoveryPoint: point }) };
    const begin = () => start(objective, namespace, resolved, options, cli);
    if (confirm === undefined)
      return (await isScenarioAbsent(objective, key, cli.signal)) ? noScenario(key) : begin();
    const found = await readSurveyed(objective, key, cli);
    if (found.kind === 'problem') return found;
    return (await confirm(found.facts, definedFields({ point }))) ?? begin();
  };
  return withObjective(options, cli, use, executionsOnly);
}

export const withKeepOptions = (command: Command): Command =>
  command
    .option('--keep-for <duration>', 'keep the isolated copy for this long, e.g. 4h', specDuration)
    .option('--keep-failed-for <duration>', 'keep it only if the test fails', specDuration);

export const addTestCommand: AddCommand = (program, cli, ended) => {
  withStartOptions(withKeepOptions(program.command('test')), cli)
    .description('Run a DR test: restore into isolated namespaces, run the configured checks, then clean up')
    .action(
      async (
        scenario: string,
        options: StartOptions & Pick<ExecutionRequest, 'keepFor' | 'keepFailedFor'>,
      ) => {
        const { keepFor, keepFailedFor } = options;
        const request = { ...executionRequest(scenario, 'Test', options), keepFor, keepFailedFor };
        ended(await startFor(request, options, cli));
      },
    );
};

export const addCaptureCommand: AddCommand = (program, cli, ended) => {
  withFollowOptions(program.command('capture'))
    .description('Capture a recovery point now, and wait until it is verified')
    .option('--name <name>', 'name of the DRExecution, which --point then accepts')
    .option('--keep', 'exempt the recovery point from retention')
    .action(async (scenario: string, options: StartOptions & { readonly keep?: true }) => {
      const request = { ...executionRequest(scenario, 'Capture', options), keep: options.keep };
      ended(await startFor(request, options, cli));
    });
};

export const addFailoverCommand: AddCommand = (program, cli, ended) => {
  const command = program
    .command('failover')
    .description('Move the application to the other region, even if its own is down');
  withYesOption(withFrom(withStartOptions(command, cli)), 'fail over', cli)
    .option('--leave-out <object...>', 'objects to exclude, as Kind/namespace/name')
    .option(...ACCEPT_EMPTY)
    .option(
      '--skip-preflight',
      'do not wait for other scenarios; leave a healthy region despite conflicts; with an older --point, accept that replicators are promoted with their newest data',
    )
    .action(async (scenario: string, options: FailoverOptions) => {
      const request = { ...executionRequest(scenario, 'Failover', options), leaveOut: options.leaveOut };
      const confirm: Confirm = (facts, chosen) => confirmFailover(facts, { ...options, ...chosen }, cli);
      ended(await startFor(request, options, cli, confirm));
    });
};

export const addMoveCommands: AddCommand = (program, cli, ended) => {
  const add = (kind: PlannedKind, where: string): Command =>
    withYesOption(withFollowOptions(program.command(kind.toLowerCase())), VERBS[kind], cli)
      .description(`Move the application ${where} without data loss; it is down during the move`)
      .option(...ACCEPT_EMPTY)
      .option(
        '--skip-preflight',
        'move even if captures, DNS or the dry run in the target region show problems',
      )
      .action(async (scenario: string, options: StartOptions & YesOption) => {
        const request = executionRequest(scenario, kind, options);
        ended(await startFor(request, options, cli, (facts) => confirmMove(kind, facts, options, cli)));
      });
  withFrom(add('Switchover', 'to its recovery region'));
  add('Failback', 'back to its primary region');
};
