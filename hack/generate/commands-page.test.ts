import { Command, Option } from 'commander';
import { expect, it } from 'vitest';
import { commandsPage } from './commands-page.ts';

const context = new Option('--context <name>', 'kubeconfig context');
const program = new Command('antipode');
program.command('status').addOption(context).addOption(new Option('--debug').hideHelp());
program
  .command('region')
  .command('add')
  .argument('<name>', 'name of the region')
  .requiredOption('--context <name>', "the region's context")
  .option('--namespaces <list>', 'allowed namespaces', '*');
const page = commandsPage(program, [context]);

it('lists a nested command with its usage, arguments and defaults', () => {
  expect(page).toContain('## region add');
  expect(page).toContain('antipode region add [options] <name>');
  expect(page).toContain('| `name` | name of the region |');
  expect(page).toContain(String.raw`allowed namespaces (default: "\*")`);
});

it('describes a common option once, unless a command gives it another meaning', () => {
  expect(page.match(/kubeconfig context/g)).toHaveLength(1);
  expect(page.match(/Common options: `--context`/g)).toHaveLength(1);
  expect(page).toContain("| `--context <name>` (required) | the region's context |");
});

it('omits hidden options', () => {
  expect(page).not.toContain('--debug');
});
