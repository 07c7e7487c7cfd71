/** Lays out one page of help for a terminal. */

export type Row = readonly [term: string, meaning: string];
/** The arguments exclude the program's name. */
export type Example = readonly [purpose: string, args: string];

export interface HelpPage {
  /** The words after the program's name, such as `region add`. Empty for the main page. */
  readonly path: string;
  readonly usage: string;
  readonly description: string;
  readonly commands: readonly Section[];
  readonly examples: readonly Example[];
  readonly parameters: readonly Section[];
}

export interface Section {
  readonly title: string;
  readonly rows: readonly Row[];
}

const DEFAULT_WIDTH = 80;
const MAX_WIDTH = 100;
/** A term that would leave less room for its meaning gets a line of its own. */
const MIN_MEANING_WIDTH = 46;

/** @param columns the terminal's width; undefined or 0 if it is unknown */
export function helpText(page: HelpPage, program: string, columns: number | undefined): string {
  const width = Math.min(columns || DEFAULT_WIDTH, MAX_WIDTH);
  const command = `${program} ${page.path}`.trim();
  const examples = page.examples.flatMap(([purpose, args]) => [
    wrap(purpose, width, '  # '),
    // A shell must accept the wrapped command.
    fill(shellWords(`${program} ${args}`), width - 2, '  ', '    ').join(' \\\n'),
  ]);
  return `${[
    wrap(`${command} ${page.usage}`, width, 'Usage: ', '  '),
    wrap(`${page.description}.`, width),
    ...tables(page.commands, width),
    ...(examples.length === 0 ? [] : [['Examples:', ...examples].join('\n')]),
    ...tables(page.parameters, width),
    ...(page.commands.length === 0
      ? []
      : [wrap(`Run "${command} COMMAND --help" for options and examples.`, width)]),
  ].join('\n\n')}\n`;
}

/** Keeps a quoted text together, and a flag with its value. */
const shellWords = (text: string): readonly string[] => text.match(/(?:-\S+ (?!-))?(?:"[^"]*"|\S+)/g) ?? [];

function tables(sections: readonly Section[], width: number): readonly string[] {
  const indents = sections.flatMap(({ rows }) => rows.map(([term]) => term.length + 4));
  const indent = ' '.repeat(Math.max(6, ...indents.filter((size) => width - size >= MIN_MEANING_WIDTH)));
  const row = ([term, meaning]: Row): string =>
    term.length + 4 <= indent.length
      ? wrap(meaning, width, `  ${term}`.padEnd(indent.length), indent)
      : `  ${term}\n${wrap(meaning, width, indent)}`;
  return sections.map(({ title, rows }) => [`${title}:`, ...rows.map(row)].join('\n'));
}

const wrap = (text: string, width: number, first = '', rest = first): string =>
  fill(text.split(/\s+/), width, first, rest).join('\n');

function fill(words: readonly string[], width: number, first: string, rest: string): readonly string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.pop();
    if (last === undefined) lines.push(first + word);
    else if (last.length + 1 + word.length <= width) lines.push(`${last} ${word}`);
    else lines.push(last, rest + word);
  }
  return lines;
}
