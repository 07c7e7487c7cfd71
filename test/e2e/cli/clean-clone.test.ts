/** The documented command installs the CLI from a checkout without node_modules. It needs npm's cache or registry. */
import { execFile } from 'node:child_process';
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { documentedCommands } from '../api/examples.ts';

const ROOT = join(import.meta.dirname, '../../..');
const NOT_CLONED = /^(node_modules|\.git|dist|coverage|test-results|antipode-.*\.tgz)$/;
const run = promisify(execFile);

test('npm pack builds a CLI that installs and runs', async () => {
  const commands = (await documentedCommands()).map(({ command }) => command);
  const [packAndInstall = '', ...variants] = new Set(commands.filter((line) => line.includes('npm pack')));
  expect(variants).toEqual([]);
  const prefix = await mkdtemp(join(tmpdir(), 'antipode-clone-'));
  onTestFinished(() => rm(prefix, { recursive: true }));
  const cwd = join(prefix, 'clone');
  await cp(ROOT, cwd, { recursive: true, filter: (path) => !NOT_CLONED.test(basename(path)) });
  // npx puts this checkout's tsx on PATH, which a user does not have.
  const PATH = process.env['PATH']
    ?.split(delimiter)
    .filter((folder) => !folder.endsWith('node_modules/.bin'))
    .join(delimiter);
  const env = { ...process.env, PATH, npm_config_prefix: prefix, npm_config_prefer_offline: 'true' };

  await run('sh', ['-c', packAndInstall], { cwd, env });

  const { version } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'));
  expect((await run(join(prefix, 'bin/antipode'), ['--version'])).stdout).toContain(version);
  const chart = join(prefix, 'lib/node_modules/antipode/charts/antipode/Chart.yaml');
  expect(await readFile(chart, 'utf8')).toContain(version);
});
