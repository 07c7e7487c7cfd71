/**
 * `antipode completion`, and the completions for a partial command line. Shells and kubectl use cobra's protocol
 * (`__complete WORD…`): one candidate per line, with its description after a tab, followed by a directive for the
 * shell.
 */

import { Argument, Command, type Option } from 'commander';
import type { KubeObject } from '../../api/object.ts';
import { storedPoint, storedScenario } from '../../api/v1alpha1/stored.ts';
import { EXECUTIONS, RECOVERY_POINTS, SCENARIOS } from '../../system/kube/resource-types.ts';
import {
  type AddCommand,
  type CommonOptions,
  withCommonOptions,
  withUncheckedObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done } from '../output/outcome.ts';
import { line } from '../output/table.ts';

/** The hidden command that shells call. */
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

/** The kind to list for each argument or option name. */
const KIND_BY_ARGUMENT = new Map([
  ['scenario', SCENARIOS],
  // Regions are taken from the scenario, because not all users may list RegionHealths.
  ['region', SCENARIOS],
  ['from', SCENARIOS],
  ['execution', EXECUTIONS],
  ['point', RECOVERY_POINTS],
]);

/** @param words the arguments after the program name; the last one is incomplete */
export async function complete(program: Command, words: readonly string[], cli: CliContext): Promise<string> {
  const last = words.at(-1) ?? '';
  const { lines, isFile } = await candidates(program, words.slice(0, -1), last, cli);
  const matching = lines.filter((text) => text.startsWith(last));
  return [...matching.map(escapeCandidate), isFile === true ? FILES_TOO : NO_FILES]
    .map((text) => `${text}\n`)
    .join('');
}

/** Escapes a candidate but keeps the tab before its description. */
const escapeCandidate = (text: string): string => text.split('\t').map(line).join('\t');

async function candidates(
  program: Command,
  before: readonly string[],
  last: string,
  cli: CliContext,
): Promise<Candidates> {
  const { command, given, open } = parsePosition(program, before);
  if (open !== undefined)
    return open.argChoices === undefined
      ? namesFromCluster(open.attributeName(), before, cli)
      : { lines: open.argChoices };
  if (last.startsWith('-')) return { lines: optionsOf(command) };
  const commands = given === 0 ? command.commands.map((one) => `${one.name()}\t${one.description()}`) : [];
  const { registeredArguments: wanted } = command;
  const argument = wanted[given] ?? (wanted.at(-1)?.variadic === true ? wanted.at(-1) : undefined);
  if (argument === undefined) return { lines: commands };
  if (argument.argChoices !== undefined) return { lines: argument.argChoices };
  const found = await namesFromCluster(argument.name(), before, cli);
  return { ...found, lines: [...commands, ...found.lines] };
}

const optionsOf = (command: Command): readonly string[] =>
  command.options.flatMap(({ long, description }) => (long ? `${long}\t${description}` : []));

interface Position {
  readonly command: Command;
  /** Number of positional arguments already given. */
  readonly given: number;
  /** The option whose value comes next. */
  readonly open: Option | undefined;
}

function parsePosition(program: Command, words: readonly string[]): Position {
  let place: Position = { command: program, given: 0, open: undefined };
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

async function namesFromCluster(
  argumentName: string,
  words: readonly string[],
  cli: CliContext,
): Promise<Candidates> {
  const kind = KIND_BY_ARGUMENT.get(argumentName);
  if (kind === undefined)
    return ['file', 'filename', 'key', 'kubeconfig'].includes(argumentName)
      ? { lines: [], isFile: true }
      : { lines: [] };
  const options = withCommonOptions(new Command()).allowUnknownOption();
  options.parseOptions([...words]);
  let names: readonly string[] = [];
  try {
    await withUncheckedObjective(options.opts<CommonOptions>(), cli, async (objective, namespace) => {
      const { items } = await objective.list(kind, { namespace }, cli.signal);
      names = items.flatMap((object) => namesIn(object, argumentName, words));
      return done('');
    });
  } catch {
    // An error message would corrupt the command line being typed, so offer no candidates instead.
  }
  return { lines: names };
}

/** Points and regions are limited to the scenario named earlier on the command line. */
function namesIn(object: KubeObject, argumentName: string, words: readonly string[]): readonly string[] {
  const { name } = object.metadata;
  if (argumentName === 'region' || argumentName === 'from')
    return words.includes(name)
      ? (['source', 'recovery'] as const).flatMap((side) => storedScenario(object).spec?.[side]?.region ?? [])
      : [];
  return argumentName !== 'point' || words.includes(storedPoint(object).spec?.scenario ?? '') ? [name] : [];
}

const SHELLS = ['bash', 'zsh', 'fish'] as const;
type Shell = (typeof SHELLS)[number];

// Each script calls the program. The last output line tells the shell whether to complete file names too.
const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: `_antipode() {
  local line last=
  COMPREPLY=()
  while IFS= read -r line; do
    case $line in
      :*) last=$line ;;
      *) COMPREPLY+=("\${line%%$'\\t'*}") ;;
    esac
  done < <(antipode ${COMPLETE} "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  if [ "$last" = :0 ]; then compopt -o default 2>/dev/null; fi
}
complete -F _antipode antipode
`,
  zsh: `#compdef antipode
_antipode() {
  local line last
  local -a found
  while IFS= read -r line; do
    case $line in
      :*) last=$line ;;
      *) found+=("\${\${line//:/\\\\:}/$'\\t'/:}") ;;
    esac
  done < <(antipode ${COMPLETE} "\${(@)words[2,CURRENT]}" 2>/dev/null)
  if [[ $last == :0 ]]; then _files; else _describe antipode found; fi
}
compdef _antipode antipode
`,
  fish: `function __antipode_complete
  set -l words (commandline -opc)
  set -l last (commandline -ct)
  for line in (antipode ${COMPLETE} $words[2..-1] "$last" 2>/dev/null)
    switch $line
      case ':0'
        __fish_complete_path "$last"
      case ':*'
      case '*'
        echo $line
    end
  end
end
complete -c antipode -f -a '(__antipode_complete)'
`,
};

/** `antipode completion`: prints a shell completion script. */
export const addCompletionCommand: AddCommand = (program, _, ended) => {
  program
    .command('completion')
    .description('Print a shell completion script')
    .addArgument(new Argument('<shell>', 'the shell').choices(SHELLS))
    .action((shell: Shell) => ended(done(SCRIPTS[shell])));
};
