/** `antipode capture`, `test`, `failover`, `switchover` and `failback`: each creates a DRExecution and follows it to its end. */

import type { Command } from 'commander';
import type { ScenarioFacts } from '../../domain/records/scenario/facts.ts';
import { type PlannedKind } from '../../domain/views/overview/previews.ts';
import { isScenarioAbsent, noScenario } from '../connection/find-namespace.ts';
import { type AddCommand, withAnswerOptions, withObjective } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { specDuration } from '../input/parse-time.ts';
import { type PointOptions, resolvePoint, withAtOption } from '../input/point-options.ts';
import type { Outcome } from '../output/outcome.ts';
import { readSurveyed, withYesOption, type YesOption } from './confirm.ts';
import { confirmFailover } from './confirm-failover.ts';
import { confirmMove, VERBS } from './confirm-move.ts';
import {
  ACCEPT_EMPTY,
  type ExecutionRequest,
  executionRequest,
  executionsOnly,
  type StartOptions,
  start,
} from './start-execution.ts';

interface FailoverOptions extends StartOptions, YesOption {
  readonly leaveOut?: string[];
}

const withFollowOptions = (command: Command): Command =>
  withAnswerOptions(command.argument('<scenario>', 'name of the DRScenario'))
    .option('--reason <text>', 'reason, recorded in the report')
    .option('--no-wait', 'return immediately instead of waiting for the result');

export const withStartOptions = (command: Command, cli: CliContext): Command =>
  withAtOption(
    withFollowOptions(command).option(
      '--point <name>',
      'recovery point or named capture to restore (default: the newest verified point)',
    ),
    cli,
  );

const withFrom = (command: Command): Command =>
  command.option('--from <region>', 'the region to leave; refused if the application is not active there');

/** @param confirm returns an outcome to abort. Default: no confirmation */
export const startFor = (
  request: ExecutionRequest,
  options: StartOptions,
  cli: CliContext,
  confirm?: (facts: ScenarioFacts, chosen: PointOptions) => Promise<Outcome | undefined>,
): Promise<Outcome> =>
  withObjective(
    options,
    cli,
    async (objective, namespace) => {
      const key = { namespace, name: request.scenario };
      const point = await resolvePoint(options, key, objective, cli);
      if (typeof point === 'object') return point;
      const begin = () =>
        start(
          objective,
          namespace,
          { ...request, ...(point !== undefined && { recoveryPoint: point }) },
          options,
          cli,
        );
      if (confirm === undefined)
        return (await isScenarioAbsent(objective, key, cli.signal)) ? noScenario(key) : begin();
      const found = await readSurveyed(objective, key, cli);
      return found.kind === 'problem'
        ? found
        : ((await confirm(found.facts, point === undefined ? {} : { point })) ?? begin());
    },
    executionsOnly,
  );

export const withKeepOptions = (command: Command): Command =>
  command
    .option('--keep-for <duration>', 'keep the isolated copy for this long, e.g. 4h', specDuration)
    .option('--keep-failed-for <duration>', 'keep it only if the test fails', specDuration);

export const addTestCommand: AddCommand = (program, cli, ended) => {
  withStartOptions(
    withKeepOptions(program.command('test')).description(
      'Run a DR test: restore into isolated namespaces, run the configured checks, then clean up',
    ),
    cli,
  ).action(
    async (scenario: string, options: StartOptions & Pick<ExecutionRequest, 'keepFor' | 'keepFailedFor'>) => {
      const { keepFor, keepFailedFor } = options;
      ended(
        await startFor(
          { ...executionRequest(scenario, 'Test', options), keepFor, keepFailedFor },
          options,
          cli,
        ),
      );
    },
  );
};

export const addCaptureCommand: AddCommand = (program, cli, ended) => {
  withFollowOptions(program.command('capture'))
    .description('Capture a recovery point now, and wait until it is verified')
    .option('--name <name>', 'name of the DRExecution, which --point then accepts')
    .option('--keep', 'exempt the recovery point from retention')
    .action(async (scenario: string, options: StartOptions & { readonly keep?: true }) => {
      const request = {
        ...executionRequest(scenario, 'Capture', options),
        ...(options.keep && { keep: true }),
      };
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
      const { leaveOut } = options;
      const request = {
        ...executionRequest(scenario, 'Failover', options),
        ...(leaveOut && { leaveOut: [...leaveOut] }),
      };
      ended(
        await startFor(request, options, cli, (facts, chosen) =>
          confirmFailover(facts, { ...options, ...chosen }, cli),
        ),
      );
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
