/** The documented commands install the CLI from sources without node_modules. They need npm's cache or registry. */
import { execFile } from 'node:child_process';
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { documentedCommands } from '../api/examples.ts';

const ROOT = join(import.meta.dirname, '../../..');
const NOT_CLONED = /^(node_modules|\.git|dist|coverage|test-results|antipode-.*\.tgz)$/;
const COMMIT =
  'git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm test';
const run = promisify(execFile);

async function aClone() {
  const prefix = await mkdtemp(join(tmpdir(), 'antipode-clone-'));
  onTestFinished(() => rm(prefix, { recursive: true }));
  const cwd = join(prefix, 'clone');
  await cp(ROOT, cwd, { recursive: true, filter: (path) => !NOT_CLONED.test(basename(path)) });
  // npx puts this checkout's tools on PATH, which a user does not have.
  const PATH = process.env['PATH']
    ?.split(delimiter)
    .filter((folder) => !folder.endsWith('node_modules/.bin'))
    .join(delimiter);
  const env = { ...process.env, PATH, npm_config_prefix: prefix, npm_config_prefer_offline: 'true' };
  const sh = (command: string) =>
    run('sh', ['-c', command.replace(/git\+https:\S+/, `git+file://${cwd}`)], { cwd, env });
  await sh(COMMIT);
  return { prefix, sh };
}

async function documented(text: string): Promise<string> {
  const commands = (await documentedCommands()).map(({ command }) => command);
  const [command = '', ...variants] = new Set(commands.filter((line) => line.includes(text)));
  expect(variants).toEqual([]);
  return command;
}

test.each(['npm pack', 'git+https'])('the command with %s installs a CLI that runs', async (text) => {
  const { prefix, sh } = await aClone();

  await sh(await documented(text));

  const { version } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'));
  expect((await run(join(prefix, 'bin/antipode'), ['--version'])).stdout).toContain(version);
  const chart = join(prefix, 'lib/node_modules/antipode/charts/antipode/Chart.yaml');
  expect(await readFile(chart, 'utf8')).toContain(version);
});

test('an installation from Git that would leave a broken link names the missing option', async () => {
  const { sh } = await aClone();
  const command = (await documented('git+https')).replace('--install-links', '');

  await expect(sh(command)).rejects.toThrow('--install-links');
});
