/** The commands that need only the store: `points --store`, `export` and `undelete`. */

import type { Command } from 'commander';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import { backupFolder } from '../../replication/points/layout.ts';
import { checkRollback, planRollback, rollBack } from '../../replication/points/undelete.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { exists, type Store } from '../../system/store/store.ts';
import { announcement, promptForName, withYesOption, type YesOption } from '../commands/confirm.ts';
import type { AddCommand, AnswerOptions } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { exportPoint, scenarioYaml } from '../emergency/export.ts';
import { openStoredPoint, type StoredPoint, storedPoints } from '../emergency/stored-points.ts';
import { atOption, type PointOptions, pointAt } from '../input/point-options.ts';
import { since } from '../output/durations.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json, line, table } from '../output/table.ts';
import {
  directoryStore,
  type OpenStore,
  type StoreOptions,
  scenarioNamed,
  withStore,
  withStoreOptions,
} from './store-options.ts';

export interface ScenarioOptions extends StoreOptions, PointOptions {
  readonly namespace?: string;
}

/** Declares a command that works on one point of a scenario in a store. */
export const scenarioCommand = (program: Command, name: string, description: string): Command =>
  withStoreOptions(
    program.command(name).description(description).argument('<scenario>', 'NAMESPACE/NAME of the DRScenario'),
  )
    .option('-n, --namespace <name>', 'namespace of the scenario, if the argument has only its name')
    .option('--point <name>', 'recovery point (default: the newest)');

/** @param use receives the options with `--at` resolved to a point */
export function withScenario<Options extends ScenarioOptions>(
  text: string,
  options: Options,
  cli: CliContext,
  use: (scenario: ScenarioName, opened: OpenStore, resolved: Options) => Promise<Outcome>,
): Promise<Outcome> {
  const scenario = scenarioNamed(text, options.namespace);
  if (typeof scenario === 'string') return Promise.resolve(problem(scenario));
  return withStore(options, cli, async (opened) => {
    if (options.at === undefined) return use(scenario, opened, options);
    const usable = (await storedPoints(opened.store, scenario, cli.signal)).filter(
      (one) => one.problem === undefined,
    );
    if (new Set(usable.flatMap(({ objective }) => objective ?? [])).size > 1)
      return problem(
        'several objective clusters have a scenario of this name in the store: choose with --point',
      );
    const point = pointAt(options.at, usable, cli);
    return typeof point === 'string' ? use(scenario, opened, { ...options, point }) : point;
  });
}

/** @param text the scenario, or undefined for all */
export function listStoredPoints(
  text: string | undefined,
  options: StoreOptions & AnswerOptions,
  cli: CliContext,
): Promise<Outcome> {
  const list = async (scenario: ScenarioName | undefined, { store }: OpenStore): Promise<Outcome> => {
    const points = await storedPoints(store, scenario, cli.signal);
    if (points.length === 0)
      return problem(
        `${store.location} has no recovery points${text === undefined ? '' : ` of ${text}`}: check that --store includes the scenario's prefix`,
      );
    const output = options.output === 'json' ? json({ points }) : pointsTable(points, cli);
    return points.some((point) => point.problem === undefined)
      ? done(output)
      : { ...problem(`none of these points can be used: ${points[0]?.problem}`), text: output };
  };
  return text === undefined
    ? withStore(options, cli, (opened) => list(undefined, opened))
    : withScenario(text, options, cli, list);
}

function pointsTable(points: readonly StoredPoint[], { clock }: CliContext): string {
  const rows = points.map(({ scenario, claims, held, ...point }) =>
    [
      scenario === undefined ? '-' : keyText(scenario),
      point.name,
      point.sourceRegion ?? '-',
      since(point.capturedAt, clock.now()),
      String(point.objects ?? '-'),
      claims ? `${point.claimsWithData}/${claims}` : '-',
      point.state,
      point.problem ?? (held === undefined ? '' : `kept: ${held}`),
    ].map(line),
  );
  const byScenario = rows.toSorted(([a = ''], [b = '']) => a.localeCompare(b));
  return `${table([['SCENARIO', 'POINT', 'FROM', 'AGE', 'OBJECTS', 'DATA', 'STATE', 'NOTE'], ...byScenario]).join('\n')}\n`;
}

interface ExportOptions extends ScenarioOptions {
  readonly to?: string;
}

export const addExportCommand: AddCommand = (program, cli, ended) => {
  const description =
    "Print a recovery point's DRScenario, or write its objects as YAML and as a Velero backup";
  scenarioCommand(program, 'export', description)
    .addOption(atOption(cli))
    .option('--to <directory>', 'write scenario.yaml, objects.yaml and velero/ there, unencrypted')
    .action(async (text: string, options: ExportOptions) => {
      ended(await withScenario(text, options, cli, (...request) => exportFrom(...request, cli)));
    });
};

async function exportFrom(
  scenario: ScenarioName,
  { store }: OpenStore,
  { point: name, to }: ExportOptions,
  cli: CliContext,
): Promise<Outcome> {
  const points = await storedPoints(store, scenario, cli.signal);
  const chosen = await openStoredPoint(store, points, name, cli.signal);
  if (typeof chosen === 'string') return problem(chosen);
  const { point, skipped } = chosen;
  const yaml = scenarioYaml(point.manifest);
  const noScenario = `recovery point ${point.manifest.name} is from an earlier release and does not include its DRScenario`;
  if (to === undefined)
    return yaml === undefined
      ? problem(`${noScenario}. Pass --to DIRECTORY to export its objects`)
      : done(yaml, skipped);
  const directory = directoryStore(to, cli);
  for (const file of ['scenario.yaml', 'objects.yaml'])
    if (await exists(directory, file, cli.signal))
      return problem(`${to} already has a file ${file}: choose another directory`);
  await exportPoint(point, store, directory, cli.signal);
  const files = [
    ...(yaml === undefined ? [] : ['scenario.yaml']),
    'objects.yaml',
    backupFolder(point.manifest.name),
  ];
  const title = `Exported ${point.manifest.name} to ${to}. Its Secrets are not encrypted there.`;
  return done(announcement(title, files), [...skipped, ...(yaml === undefined ? [noScenario] : [])]);
}

export const addUndeleteCommand: AddCommand = (program, cli, ended) => {
  const description =
    "Bring back a scenario's deleted or overwritten recovery points in a versioned S3 bucket";
  const command = scenarioCommand(program, 'undelete', description).addOption(atOption(cli));
  withYesOption(command, 'undelete', cli).action(
    async (text: string, options: ScenarioOptions & YesOption) => {
      // A deleted point is not listed, so planRollback resolves the time.
      const { at: _at, ...untimed } = options;
      const use = (scenario: ScenarioName, { store }: OpenStore) => undelete(store, scenario, options, cli);
      ended(await withScenario(text, untimed, cli, use));
    },
  );
};

async function undelete(
  store: Store,
  scenario: ScenarioName,
  options: ScenarioOptions & YesOption,
  cli: CliContext,
): Promise<Outcome> {
  const { versions, location } = store;
  if (versions === undefined)
    return problem(
      `${location} is not an S3 bucket. Use the storage service's own tools to restore deleted files`,
    );
  const versioned = { ...store, versions, openRepository: cli.outside.openRepository };
  const rollback = await planRollback(versioned, scenario, options.point ?? options.at, cli.signal);
  if (rollback === undefined)
    return problem(
      `${location} has no readable version of ${options.point ?? 'any recovery point of this scenario'}. Check --key, and that the bucket has versioning enabled`,
    );
  const { name, capturedAt } = rollback.point.manifest;
  const { restore, hide, earlier, missing, notes } = rollback;
  const isUntouched = restore.length + hide.length === 0;
  if (!isUntouched) {
    cli.stdout(
      announcement(
        `Roll ${scenario.namespace}/${scenario.name} in ${location} back to ${name}, captured ${since(capturedAt, cli.clock.now())} ago`,
        [
          `restore ${counted(restore.length, 'file')} from earlier versions`,
          `hide ${counted(hide.length, 'later or foreign file')}; no version is deleted`,
          'suspend the scenario first if its operator is still running',
        ],
      ),
    );
    const declined = await promptForName(scenario.name, 'undelete', options, cli);
    if (declined !== undefined) return declined;
    await rollBack(versioned, rollback, cli.signal);
  }
  cli.stderr(`Reading all data of ${name} to verify it. A recovery can start meanwhile.\n`);
  const problems = await checkRollback(versioned, rollback, cli.signal);
  if (problems.length > 0) {
    const next =
      earlier === undefined
        ? 'The bucket has no earlier point'
        : `Run this command again with --point ${earlier}`;
    return {
      ...problem(`recovery point ${name} is incomplete: ${firstFew(problems, 5, '; ')}. ${next}`),
      notes,
    };
  }
  const state = isUntouched
    ? `No file of ${name} was deleted or overwritten`
    : `Recovery point ${name} is back`;
  const text = `${state}, and all of its data in the bucket matches its digests.\n`;
  if (missing.length === 0) return done(text, notes);
  const message = `${counted(missing.length, 'earlier recovery point')} did not return, because some data has no intact version or its repository was created again since: ${missing.join(', ')}. Before the versions expire, run this command again with --point ${missing[0]}, or with another of these. That hides the later points until you run it without --point`;
  return { ...problem(message), text, notes };
}
