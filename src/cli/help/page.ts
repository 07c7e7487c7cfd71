/** Lays out the help of a command for a terminal, from its definition and its catalogue entry. */
import { type Command, Help, type Option } from 'commander';
import { wrapText } from '../../domain/graph/render/tree.ts';
import { CATALOGUE, type Example } from './catalogue.ts';

type Section = readonly [title: string, rows: readonly (readonly [term: string, meaning: string])[]];

const DEFAULT_WIDTH = 80;
const MAX_WIDTH = 100;
/** A term that would leave less room for its meaning gets a line of its own. */
const MIN_MEANING_WIDTH = 46;
const ENTRIES = new Map(Object.values(CATALOGUE).flatMap((entries) => Object.entries(entries)));
const CLUSTER_OPTIONS = new Set(['namespace', 'kubeconfig', 'context', 'as', 'as-group']);

/** The words after the program's name, such as `region add`. Empty for the main page. */
export const pathOf = (command: Command): string =>
  command.parent === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trim();

/** The subcommands by task, in the catalogue's order. Only the main page has several groups. */
export const commandGroups = (
  parent: Command,
): readonly { readonly title: string; readonly commands: readonly Command[] }[] =>
  Object.entries(CATALOGUE)
    .map(([title, entries]) => ({
      title: parent.parent === null ? title : 'Commands',
      commands: Object.keys(entries).flatMap((path) => parent.commands.filter((one) => pathOf(one) === path)),
    }))
    .filter(({ commands }) => commands.length > 0);

export function examplesOf(command: Command): readonly Example[] {
  const [, ...examples] = ENTRIES.get(pathOf(command)) ?? [''];
  return examples;
}

/** @param columns the terminal's width; undefined or 0 if it is unknown */
export function helpText(command: Command, program: string, columns: number | undefined): string {
  const width = Math.min(columns || DEFAULT_WIDTH, MAX_WIDTH);
  const help = Object.assign(new Help(), { helpWidth: width });
  const name = `${program} ${pathOf(command)}`.trim();
  const commands = commandGroups(command).map(
    ({ title, commands: listed }): Section => [
      title,
      listed.map((one) => [one.name(), ENTRIES.get(pathOf(one))?.[0] ?? '']),
    ],
  );
  const examples = examplesOf(command).flatMap(([purpose, args]) => [
    wrapText(`# ${purpose}`, width - 2, '# ').join('\n  '),
    wrapCommand(`${program} ${args}`, width - 4).join(' \\\n  '),
  ]);
  return `${[
    wrapText(`Usage: ${name} ${command.usage()}`, width, '  ').join('\n'),
    help.boxWrap(`${command.description()}.`, width),
    ...tables(commands, help, width),
    ...(examples.length === 0 ? [] : [['Examples:', ...examples].join('\n  ')]),
    ...tables(parametersOf(command, help), help, width),
    ...(commands.length === 0
      ? []
      : [help.boxWrap(`Run "${name} COMMAND --help" for options and examples.`, width)]),
  ].join('\n\n')}\n`;
}

/** A shell must accept the wrapped command, so a quoted text stays together, and a flag with its value. */
function wrapCommand(text: string, width: number): readonly string[] {
  const glued = text.replaceAll(/(?:-\S+ (?!-))?(?:"[^"]*"|\S+)/g, (word) => word.replaceAll(' ', '\0'));
  return wrapText(glued, width, '  ').map((line) => line.replaceAll('\0', ' '));
}

const optionTitle = (option: Option): string => {
  if (option.mandatory) return 'Required options';
  return CLUSTER_OPTIONS.has(option.name()) ? 'Cluster options' : 'Options';
};

const parametersOf = ({ registeredArguments, options }: Command, help: Help): readonly Section[] => [
  ['Arguments', registeredArguments.map((one) => [one.name(), help.argumentDescription(one)])],
  ...['Required options', 'Options', 'Cluster options'].map(
    (title): Section => [
      title,
      options
        .filter((option) => !option.hidden && optionTitle(option) === title)
        .map((option) => [option.flags, help.optionDescription(option)]),
    ],
  ),
];

function tables(sections: readonly Section[], help: Help, width: number): readonly string[] {
  const lengths = sections.flatMap(([, rows]) => rows.map(([term]) => term.length));
  const termWidth = Math.max(2, ...lengths.filter((length) => width - length - 4 >= MIN_MEANING_WIDTH));
  const row = (term: string, meaning: string): string =>
    term.length > termWidth
      ? `  ${term}\n${row('', meaning)}`
      : help.formatItem(term, termWidth, meaning, help);
  return sections.flatMap(([title, rows]) =>
    rows.length === 0 ? [] : [`${title}:`, ...rows.map((cells) => row(...cells))].join('\n'),
  );
}
