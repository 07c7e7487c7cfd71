/** `antipode diff`, `files` and `download`: read from a recovery point through the operator. */

import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Command, Option } from 'commander';
import { definedFields } from '../../api/fields.ts';
import type { InspectRequest } from '../../api/v1alpha1/dr-execution-control.ts';
import { formatBytes } from '../../domain/base/progress.ts';
import type { Instant } from '../../domain/base/time.ts';
import { type FileEntry, parseFileList } from '../../domain/data/mover/file-list.ts';
import { inspection, readInspection } from '../../replication/inspect/client.ts';
import { InspectError } from '../../replication/inspect/error.ts';
import { printableName } from '../../replication/inspect/file-names.ts';
import { folderMark, peek } from '../../replication/inspect/folder-archive.ts';
import { visible } from '../../reporting/report/text.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { closing } from '../../system/runtime/disposal.ts';
import { isScenarioAbsent, noScenario } from '../connection/find-namespace.ts';
import { livenessMonitor } from '../connection/liveness.ts';
import {
  type AddCommand,
  type AnswerOptions,
  type CommonOptions,
  outputOption,
  withCommonOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { parseTime } from '../input/parse-time.ts';
import { atOption, type PointOptions, resolvePoint } from '../input/point-options.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json, line, table } from '../output/table.ts';

type Options = CommonOptions & PointOptions;
type Content = AsyncIterable<Uint8Array>;

const NO_CHANGES = 'No object has changed. Files in volumes are not compared.\n';

export const addInspectCommands: AddCommand = (program, cli, ended) => {
  const add = (name: string, description: string): Command =>
    withCommonOptions(program.command(name).description(description))
      .addOption(atOption(cli))
      .argument('<scenario>', 'name of the DRScenario')
      .option('--point <name>', 'recovery point or named capture (default: the newest verified point)');
  add('diff', 'Show how the objects have changed since a recovery point; Secret values are hidden')
    .option('--to-point <name>', 'compare with this point or named capture instead of the active region')
    .addOption(
      new Option('--to-time <time>', 'compare with the last point up to this time')
        .conflicts('toPoint')
        .argParser((time) => parseTime(time, cli.clock.now())),
    )
    .action(async (scenario: string, options: Options & { toPoint?: string; toTime?: Instant }) => {
      const against = definedFields({ point: options.toPoint, at: options.toTime });
      const print = async (result: Content) => done(visible(await text(result)) || NO_CHANGES);
      ended(await read(scenario, { action: 'Diff', against }, options, cli, print));
    });

  add('files', 'List a folder of a PVC in a recovery point')
    .argument('<pvc>', 'the PVC, as namespace/name')
    .argument('[path]', 'folder within the volume', '/')
    .addOption(outputOption())
    .action(async (scenario: string, pvc: string, path: string, options: Options & AnswerOptions) => {
      const print = async (result: Content) => {
        const files = parseFileList(await text(result));
        return done(options.output === 'json' ? json({ files }) : listing(files));
      };
      ended(await read(scenario, { action: 'List', ...placeOf(pvc, path) }, options, cli, print));
    });
  add('download', 'Download a file of a PVC from a recovery point, or a folder as a tar archive')
    .argument('<pvc>', 'the PVC, as namespace/name')
    .argument('<path>', 'file or folder within the volume')
    .option('--to <file>', 'the file to create (default: the same name, in the current directory)')
    .action(async (scenario: string, pvc: string, path: string, options: Options & { to?: string }) => {
      const keep = (result: Content) =>
        options.to === undefined ? saveUnderOwnName(path, result, cli) : save(options.to, result, cli);
      ended(await read(scenario, { action: 'Download', ...placeOf(pvc, path) }, options, cli, keep));
    });
};

async function save(to: string, content: Content, cli: CliContext): Promise<Outcome> {
  const failure = await cli.createPrivateFile(to, content);
  return failure === undefined ? done(`Saved ${line(to)}\n`) : problem(`${to} was not saved: ${failure}`);
}

async function saveUnderOwnName(path: string, content: Content, cli: CliContext): Promise<Outcome> {
  await using peeked = await peek(content);
  const isFolder = peeked.head.equals(folderMark());
  const name = posix.basename(posix.resolve('/', path)) || 'volume';
  return await save(isFolder ? `${name}.tar` : name, peeked.all, cli);
}

const placeOf = (pvc: string, path: string): Pick<InspectRequest, 'pvc' | 'path'> => ({
  pvc: pvc.split('/').slice(-2).join('/'),
  path: posix.resolve('/', path),
});

function listing(files: readonly FileEntry[]): string {
  const rows = files.map(({ path, type, size, mtime, target }) => [
    mtime.replace(/\.\d+/, ''),
    type === 'file' ? formatBytes(size) : type,
    `${printableName(path)}${type === 'dir' ? '/' : ''}${target === undefined ? '' : ` -> ${printableName(target)}`}`,
  ]);
  return files.length === 0
    ? 'The folder is empty.\n'
    : `${table([['MODIFIED', 'SIZE', 'PATH'], ...rows]).join('\n')}\n`;
}

function read(
  scenario: string,
  wanted: Partial<Omit<InspectRequest, 'against'>> & { readonly against?: PointOptions },
  options: Options,
  cli: CliContext,
  use: (result: Content) => Promise<Outcome>,
): Promise<Outcome> {
  return withObjective(options, cli, async (objective, namespace, connection) => {
    const key = { namespace, name: scenario };
    if (await isScenarioAbsent(objective, key, cli.signal)) return noScenario(key);
    const recoveryPoint = await resolvePoint(options, key, objective, cli);
    if (typeof recoveryPoint === 'object') return recoveryPoint;
    const against = await resolvePoint(wanted.against ?? {}, key, objective, cli);
    if (typeof against === 'object') return against;
    const inspect = { ...wanted, against };
    const request = inspection.safeParse({ namespace, scenario, recoveryPoint, inspect });
    if (!request.success)
      return problem(
        request.error.issues.map(({ path, message }) => `${String(path.at(-1))}: ${message}`).join('; '),
      );
    await using transport = closing(cli.console.openTransport(connection));
    const whileWaiting = livenessMonitor(objective, key, cli);
    const client = { ...cli, transport, whileWaiting, getLocal: cli.outside.getLocal };
    const outcome = await orError(use(readInspection(request.data, client)), InspectError);
    return outcome instanceof InspectError ? problem(outcome.message) : outcome;
  });
}
