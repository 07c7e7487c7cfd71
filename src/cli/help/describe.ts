/** Combines a command's definition and its catalogue entry into a page of help. */
import { type Command, Help, type Option } from 'commander';
import { CATALOGUE } from './catalogue.ts';
import type { HelpPage, Row, Section } from './page.ts';

const help = new Help();
const ENTRIES = new Map(Object.values(CATALOGUE).flatMap((entries) => Object.entries(entries)));
const CLUSTER_OPTIONS = new Set(['namespace', 'kubeconfig', 'context', 'as', 'as-group']);

const pathOf = (command: Command): string =>
  command.parent === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trim();

/** The subcommands by task, in the catalogue's order. Only the main page has several groups. */
export function commandGroups(
  parent: Command,
): readonly { readonly title: string; readonly commands: readonly Command[] }[] {
  const listed = Object.entries(CATALOGUE).map(([title, entries]) => ({
    title: parent.parent === null ? title : 'Commands',
    commands: Object.keys(entries).flatMap((path) => parent.commands.filter((one) => pathOf(one) === path)),
  }));
  const others = {
    title: 'Other commands',
    commands: parent.commands.filter((one) => !ENTRIES.has(pathOf(one))),
  };
  return [...listed, others].filter(({ commands }) => commands.length > 0);
}

export const summaryOf = (command: Command): string =>
  ENTRIES.get(pathOf(command))?.[0] ?? command.description();

export function helpPage(command: Command): HelpPage {
  const path = pathOf(command);
  const [, ...examples] = ENTRIES.get(path) ?? [''];
  return {
    path,
    usage: command.usage(),
    description: [command.description(), ...command.aliases().map((alias) => `Alias: ${alias}`)].join('. '),
    commands: commandGroups(command).map(({ title, commands }) => ({
      title,
      rows: commands.map((one) => [one.name(), summaryOf(one)]),
    })),
    examples,
    parameters: parametersOf(command).filter(({ rows }) => rows.length > 0),
  };
}

const optionTitle = (option: Option): string => {
  if (option.mandatory) return 'Required options';
  return CLUSTER_OPTIONS.has(option.name()) ? 'Cluster options' : 'Options';
};

const parametersOf = (command: Command): readonly Section[] => [
  {
    title: 'Arguments',
    rows: command.registeredArguments.map((one) => [one.name(), help.argumentDescription(one)]),
  },
  ...['Required options', 'Options', 'Cluster options'].map((title) => ({
    title,
    rows: command.options
      .filter((option) => !option.hidden && optionTitle(option) === title)
      .map((option): Row => [option.flags, help.optionDescription(option)]),
  })),
];
