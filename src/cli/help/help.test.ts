import { execFileSync } from 'node:child_process';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { defineProgram } from '../../../hack/generate/cli-definition.ts';
import { run } from '../../../test/support/cli/program.ts';
import { CATALOGUE } from './catalogue.ts';
import { examplesOf, helpText, pathOf } from './page.ts';

const commandsOf = (command: Command): readonly Command[] => [
  command,
  ...command.commands.flatMap(commandsOf),
];
const pages = commandsOf(defineProgram()).map((command) => ({ command, path: pathOf(command) }));

it('has one catalogue entry for each command', () => {
  expect(
    Object.values(CATALOGUE)
      .flatMap((entries) => Object.keys(entries))
      .toSorted(),
  ).toEqual(pages.map(({ path }) => path).toSorted());
});

it.each([
  [50, 50],
  [80, 80],
  [0, 80],
  [undefined, 80],
  [300, 100],
])('in a terminal of %s columns, fits in %s', (columns, width) => {
  const lines = pages.flatMap((page) => helpText(page.command, 'kubectl dr', columns).split('\n'));

  expect(lines.filter((line) => line.length > width)).toEqual([]);
});

it.each(pages)('the wrapped examples of $path are valid in a shell', async (page) => {
  const script = /Examples:\n((?:.+\n)+)/.exec(helpText(page.command, 'antipode', 50))?.[1];
  const calls = execFileSync('sh', ['-ec', `antipode() { printf '%s\t' "$@"; echo; }\n${script}`], {
    encoding: 'utf8',
  });
  const accepted: string[] = [];

  for (const call of calls.trim().split('\n')) {
    const program = defineProgram();
    const args = call.trim().split('\t');
    for (const command of commandsOf(program)) command.action(() => void accepted.push(args.join(' ')));
    await program.parseAsync(args, { from: 'user' });
  }

  expect(accepted).toEqual(examplesOf(page.command).map(() => expect.stringMatching(`^${page.path}`)));
});

it.each(['help region add', 'region add -h', 'region help add', 'region add eu-west --help'])(
  '%s prints the page of the subcommand',
  async (line) => {
    expect(await run(line.split(' '))).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^Usage: antipode region add /),
    });
  },
);
