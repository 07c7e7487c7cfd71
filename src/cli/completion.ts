/**
 * What could come next on a half-written command line. Shells and kubectl ask
 * for it in the way of cobra (`__complete WORD…`): a candidate a line, with its
 * description after a tab, then what the shell is to do besides.
 */
import { Command, type Option } from 'commander';
import { textAt } from '../api/fields.ts';
import { type KubeObject } from '../api/object.ts';
import { drExecutionKind } from '../api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../api/v1alpha1/dr-scenario.ts';
import { recoveryPointKind } from '../api/v1alpha1/recovery-point.ts';
import { resourceOf } from '../controllers/resources.ts';
import type { ResourceType } from '../kube/cluster.ts';
import type { Surroundings } from './surroundings.ts';
import { line } from './terminal-escape.ts';
import { type CommonOptions, withCommonOptions, withObjective } from './with-objective.ts';

/** What a shell asks with. */
export const COMPLETE = '__complete';

/** cobra's ShellCompDirectiveDefault and ShellCompDirectiveNoFileComp. */
const FILES_TOO = ':0';
const NO_FILES = ':4';

interface Candidates {
  /** With a description after a tab, where there is one. */
  readonly lines: readonly string[];
  /** Whether it may also be a file. */
  readonly isFile?: true;
}

/** By the name of an argument or option in the help, what of the cluster it names. */
const NAMED: ReadonlyMap<string, ResourceType> = new Map([
  ['scenario', resourceOf(drScenarioKind)],
  // Those that the scenario names: not everybody may list RegionHealths.
  ['region', resourceOf(drScenarioKind)],
  ['from', resourceOf(drScenarioKind)],
  ['execution', resourceOf(drExecutionKind)],
  ['point', resourceOf(recoveryPointKind)],
]);

/** @param words after the program's name; the last one is being written */
export async function complete(
  program: Command,
  words: readonly string[],
  around: Surroundings,
): Promise<string> {
  const last = words.at(-1) ?? '';
  const { lines, isFile } = await candidates(program, words.slice(0, -1), last, around);
  const fitting = lines.filter((text) => text.startsWith(last));
  return [...fitting.map(fit), isFile === true ? FILES_TOO : NO_FILES].map((text) => `${text}\n`).join('');
}

/** Tabs stay: they part a candidate from its description. */
const fit = (text: string): string => text.split('\t').map(line).join('\t');

async function candidates(
  program: Command,
  before: readonly string[],
  last: string,
  around: Surroundings,
): Promise<Candidates> {
  const { command, given, open } = follow(program, before);
  if (open !== undefined)
    return open.argChoices === undefined
      ? named(open.attributeName(), before, around)
      : { lines: open.argChoices };
  if (last.startsWith('-')) return { lines: optionsOf(command) };
  const commands = given === 0 ? command.commands.map((one) => `${one.name()}\t${one.description()}`) : [];
  const { registeredArguments: wanted } = command;
  const argument = wanted[given] ?? (wanted.at(-1)?.variadic === true ? wanted.at(-1) : undefined);
  if (argument === undefined) return { lines: commands };
  if (argument.argChoices !== undefined) return { lines: argument.argChoices };
  const found = await named(argument.name(), before, around);
  return { ...found, lines: [...commands, ...found.lines] };
}

const optionsOf = (command: Command): readonly string[] =>
  command.options.flatMap(({ long, description }) => (long ? `${long}\t${description}` : []));

interface Place {
  readonly command: Command;
  /** Arguments that it has already. */
  readonly given: number;
  /** The option whose value comes next. */
  readonly open: Option | undefined;
}

function follow(program: Command, words: readonly string[]): Place {
  let place: Place = { command: program, given: 0, open: undefined };
  for (const word of words) {
    const { command, given, open } = place;
    const inner = given === 0 ? command.commands.find((one) => one.name() === word) : undefined;
    if (open !== undefined) place = { command, given, open: undefined };
    else if (word.startsWith('-')) {
      const option = command.options.find(({ short, long }) => word === short || word === long);
      place = { command, given, open: option?.required === true ? option : undefined };
    } else if (inner !== undefined) place = { command: inner, given: 0, open: undefined };
    else place = { command, given: given + 1, open: undefined };
  }
  return place;
}

async function named(what: string, words: readonly string[], around: Surroundings): Promise<Candidates> {
  const type = NAMED.get(what);
  if (type === undefined)
    return ['file', 'filename', 'key', 'kubeconfig'].includes(what)
      ? { lines: [], isFile: true }
      : { lines: [] };
  const options = withCommonOptions(new Command()).allowUnknownOption();
  options.parseOptions([...words]);
  let names: readonly string[] = [];
  try {
    await withObjective(options.opts<CommonOptions>(), around, async (objective, namespace) => {
      const { items } = await objective.list(type, { namespace }, around.signal);
      names = items.flatMap((object) => namesIn(object, what, words));
      return { kind: 'done', text: '', notes: [] };
    });
  } catch {
    // Whoever presses Tab wants no error in the middle of their line.
  }
  return { lines: names };
}

/** Points and regions are those of the scenario that stands before. */
function namesIn(object: KubeObject, what: string, words: readonly string[]): readonly string[] {
  const { name } = object.metadata;
  if (what === 'region' || what === 'from')
    return words.includes(name)
      ? ['source', 'recovery'].flatMap((side) => textAt(object, 'spec', side, 'region') ?? [])
      : [];
  return what !== 'point' || words.includes(textAt(object, 'spec', 'scenario') ?? '') ? [name] : [];
}
