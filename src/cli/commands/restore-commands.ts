/** `antipode restore`, `undo` and `open-database`: bring back objects, files and the data of PVCs. */

import { posix } from 'node:path';
import { Option } from 'commander';
import { inPlaceConsequences, undoRequest } from '../../domain/executions/pvc-restore.ts';
import { activeRegionOf, type ScenarioFacts } from '../../domain/records/scenario/facts.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { EXECUTIONS } from '../../system/kube/resource-types.ts';
import { noExecution } from '../connection/find-namespace.ts';
import { executionOf } from '../connection/read-overview.ts';
import { type AddCommand, withAnswerOptions, withObjective } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { specDuration } from '../input/parse-time.ts';
import { since } from '../output/durations.ts';
import { type Outcome, problem } from '../output/outcome.ts';
import { announceAndConfirm, withYesOption, type YesOption } from './confirm.ts';
import { type Confirm, startFor, withStartOptions } from './execution-commands.ts';
import {
  type ExecutionRequest,
  executionRequest,
  executionsOnly,
  type StartOptions,
} from './start-execution.ts';

type RestoreOptions = StartOptions & YesOption & Pick<ExecutionRequest, 'inPlace' | 'copyTo' | 'path'>;

const SKIP_PREFLIGHT = ['--skip-preflight', 'start even if the preflight checks would fail'] as const;

export const addRestoreCommands: AddCommand = (program, cli, ended) => {
  const restore = withStartOptions(program.command('restore'), cli)
    .description('Restore selected objects from a recovery point in the active region')
    .argument('<object...>', 'objects to restore, as Kind/namespace/name')
    .option('--in-place', 'replace the data of existing PVCs; their Pods are restarted')
    .addOption(
      new Option('--copy-to <name>', 'restore one PVC under this name, beside the original').conflicts(
        'inPlace',
      ),
    )
    .addOption(
      new Option('--path <path>', 'put one file or folder back into a PVC, while its Pods run')
        .conflicts(['inPlace', 'copyTo'])
        .argParser((path) => posix.resolve('/', path)),
    )
    .option(...SKIP_PREFLIGHT)
    .option('--yes', 'with --in-place: skip the confirmation prompt; required without a terminal');
  restore.action(async (scenario: string, named: string[], options: RestoreOptions) => {
    const { inPlace, copyTo, path, point, at, yes } = options;
    if (path !== undefined && named.length > 1) restore.error('error: --path needs exactly one PVC');
    if (inPlace && (point ?? at) === undefined)
      restore.error(
        'error: the newest recovery point probably has the damage too: choose one with --at or --point',
      );
    if (inPlace && yes !== true && cli.ask === undefined)
      restore.error(
        'error: cannot prompt for confirmation without a terminal: pass --yes to restore in place',
      );
    const objects = named.map((object) => object.replace(/^pvc\//i, 'PersistentVolumeClaim/'));
    const request = { ...executionRequest(scenario, 'Restore', options), objects, inPlace, copyTo, path };
    const confirmation: Confirm = (facts, chosen) => confirm(request, facts, { ...options, ...chosen }, cli);
    ended(await startFor(request, options, cli, inPlace && confirmation));
  });
  withYesOption(withAnswerOptions(program.command('undo')), 'undo', cli)
    .description('Undo a restore with --in-place or --path: bring back the data that it replaced')
    .argument('<execution>', 'name of the DRExecution that restored the PVCs')
    .option('--reason <text>', 'reason, recorded in the report')
    .option(...SKIP_PREFLIGHT)
    .option('--no-wait', 'return immediately instead of waiting for the result')
    .action(async (name: string, options: StartOptions & YesOption) => ended(await undo(name, options, cli)));
  withStartOptions(program.command('open-database'), cli)
    .description('Start one database as it was in a recovery point, isolated, and print how to connect')
    .argument('<pvc>', 'a PVC of the database, as namespace/name')
    .option('--keep-for <duration>', 'remove the copy after this long', specDuration, '4h')
    .action(async (scenario: string, pvc: string, options: StartOptions & { readonly keepFor: string }) => {
      const objects = [`PersistentVolumeClaim/${pvc.split('/').slice(-2).join('/')}`];
      const request = { ...executionRequest(scenario, 'Test', options), objects, keepFor: options.keepFor };
      ended(await startFor(request, options, cli));
    });
};

function undo(name: string, options: StartOptions & YesOption, cli: CliContext): Promise<Outcome> {
  const use = async (objective: Cluster, namespace: string): Promise<Outcome> => {
    const object = await objective.get(EXECUTIONS, { namespace, name }, cli.signal);
    const earlier = object && executionOf(object);
    if (earlier === undefined) return noExecution({ namespace, name });
    const undoing = undoRequest(earlier);
    if (undoing === undefined)
      return problem(`${name} has not replaced any volume or file, so there is nothing to undo`);
    const request = { ...executionRequest(earlier.spec.scenario, 'Restore', options), ...undoing };
    return startFor(request, options, cli, (facts) => confirm(request, facts, options, cli));
  };
  return withObjective(options, cli, use, executionsOnly);
}

function confirm(
  { objects = [], path, undo: undone }: ExecutionRequest,
  { scenario, now }: ScenarioFacts,
  options: StartOptions & YesOption,
  cli: CliContext,
): Promise<Outcome | undefined> {
  const point = scenario.status.recoveryPoints?.find(({ name }) => name === options.point);
  const age = point === undefined ? '' : `, captured ${since(point.capturedAt, now)} ago`;
  const data =
    undone === undefined ? `recovery point ${options.point}${age}` : `the data from before ${undone}`;
  const title = `Replace volume data of ${scenario.name} in ${activeRegionOf(scenario)} with ${data}`;
  const lines = inPlaceConsequences({ objects, path, undo: undone }, scenario);
  return announceAndConfirm(title, lines, [scenario.name, 'replace the data'], options, cli);
}
