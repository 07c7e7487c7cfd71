/** `antipode test`, `failover`, `switchover`, `failback` and `restore`: each creates a DRExecution and follows it to its end. */
import type { Command } from 'commander';
import type { Surveyed } from '../domain/overview/facts.ts';
import { type PlannedKind } from '../domain/overview/move-preview.ts';
import { type Consent, readSurveyed, withConsent } from './confirm.ts';
import { confirmFailover } from './confirm-failover.ts';
import { confirmMove, VERBS } from './confirm-move.ts';
import type { Outcome } from './outcome.ts';
import { executionsOnly, type StartOptions, start, type Wish, wishOf } from './start-execution.ts';
import type { Surroundings } from './surroundings.ts';
import { type AddCommand, withAnswerOptions, withObjective } from './with-objective.ts';

interface FailoverOptions extends StartOptions, Consent {
  readonly leaveOut?: readonly string[];
}

const withFollowOptions = (command: Command): Command =>
  withAnswerOptions(command.argument('<scenario>', 'name of the DRScenario'))
    .option('--reason <text>', 'why; kept in the report')
    .option('--no-wait', 'do not follow it to its end');

const withStartOptions = (command: Command): Command =>
  withFollowOptions(command).option(
    '--point <name>',
    'recovery point to take (default: the newest verified one)',
  );

const withFrom = (command: Command): Command =>
  command.option('--from <region>', 'the region to leave: refused when the application is not there');

/** @param confirm says why there is to be none. Default: nobody is asked */
const startFor = (
  wish: Wish,
  options: StartOptions,
  around: Surroundings,
  confirm?: (facts: Surveyed) => Promise<Outcome | undefined>,
): Promise<Outcome> =>
  withObjective(
    options,
    around,
    async (objective, namespace) => {
      const begin = () => start(objective, namespace, wish, options, around);
      if (confirm === undefined) return begin();
      const found = await readSurveyed(objective, { namespace, name: wish.scenario }, around);
      return found.kind === 'problem' ? found : ((await confirm(found.facts)) ?? begin());
    },
    executionsOnly,
  );

export const addTestCommand: AddCommand = (program, around, ended) => {
  withStartOptions(
    program
      .command('test')
      .description('restore a recovery point beside what is at work, ask the application, and remove it'),
  ).action(async (scenario: string, options: StartOptions) => {
    ended(await startFor(wishOf(scenario, 'Test', options), options, around));
  });
};

export const addRestoreCommand: AddCommand = (program, around, ended) => {
  withStartOptions(
    program.command('restore').description('put objects of a recovery point back where the application runs'),
  )
    .argument('<object...>', 'what to put back: Kind/namespace/name')
    .action(async (scenario: string, objects: string[], options: StartOptions) => {
      const wish = { ...wishOf(scenario, 'Restore', options), objects };
      ended(await startFor(wish, options, around));
    });
};

export const addFailoverCommand: AddCommand = (program, around, ended) => {
  const command = program
    .command('failover')
    .description('bring a scenario up in its other region, and move its names');
  withConsent(withFrom(withStartOptions(command)), 'fail over', around)
    .option('--leave-out <object...>', 'objects to leave out: Kind/namespace/name')
    .action(async (scenario: string, options: FailoverOptions) => {
      const { leaveOut } = options;
      const wish = { ...wishOf(scenario, 'Failover', options), ...(leaveOut && { leaveOut: [...leaveOut] }) };
      ended(await startFor(wish, options, around, (facts) => confirmFailover(facts, options, around)));
    });
};

export const addMoveCommands: AddCommand = (program, around, ended) => {
  const add = (kind: PlannedKind, where: string): Command =>
    withConsent(withFollowOptions(program.command(kind.toLowerCase())), VERBS[kind], around)
      .description(`move a scenario ${where} without loss; it is down meanwhile`)
      .action(async (scenario: string, options: StartOptions & Consent) => {
        const wish = wishOf(scenario, kind, options);
        ended(await startFor(wish, options, around, (facts) => confirmMove(kind, facts, options, around)));
      });
  withFrom(add('Switchover', 'to its recovery region'));
  add('Failback', 'home');
};
