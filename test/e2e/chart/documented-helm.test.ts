/** The chart renders with the arguments of every documented `helm install`, `upgrade` and `template` command. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { documentedCommands } from '../api/examples.ts';
import { CHART, helm, helmPath } from './helm.ts';

const RENDERS = /^helm (?:--kube-context \S+ )?(?:install|upgrade|template) /;
const commands = (await documentedCommands()).filter(({ command }) =>
  /\bhelm .*\b(install|upgrade|template) /.test(command),
);
const cwd = await mkdtemp(join(tmpdir(), 'antipode-helm-'));

/** Provides the files that the commands name. A command with an outdated version finds no package. */
beforeAll(async () => {
  await symlink(dirname(CHART), join(cwd, 'charts'));
  await symlink(CHART, join(cwd, 'CHART'));
  await writeFile(join(cwd, 'values.yaml'), '');
  await helm(['package', CHART, '--destination', join(cwd, 'dist/release')]);
});
afterAll(() => rm(cwd, { recursive: true }));

test.each(commands)('$page: $command', async ({ command }) => {
  // Any other form would run unchanged, and contact a cluster.
  expect(command).toMatch(RENDERS);
  // The defaults stand in for the values of an installed release, and a region's release is a recovery part.
  const part =
    command.includes('--kube-context') && command.includes('reuse-values') ? '--set part=recovery ' : '';
  const offline = command
    .replace(RENDERS, `"$0" template ${part}`)
    .replace(/--(reset-then-)?reuse-values/, '');

  const { stdout } = await promisify(execFile)('bash', ['-euc', offline, await helmPath()], {
    cwd,
    env: { HOME: cwd },
    maxBuffer: 16 * 1024 * 1024,
  });

  expect(stdout).toContain('kind: ServiceAccount');
});
