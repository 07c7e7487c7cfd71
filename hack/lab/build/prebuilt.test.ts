import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { fetchPrebuilt } from './prebuilt.ts';

function fetchHelm(files: readonly string[]) {
  const root = mkdtempSync(join(tmpdir(), 'prebuilt-test-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'linux-64'));
  for (const file of files) writeFileSync(join(root, 'linux-64', file), 'other content');
  const environment = {
    PATH: process.env['PATH'],
    XDG_CACHE_HOME: root,
    ANTIPODE_CONDA_FORGE: `file://${root}`,
  };
  return { root, fetched: fetchPrebuilt({ executable: 'helm', names: ['helm'] }, environment) };
}

test('a package that cannot be downloaded yields the reason, so that it can be compiled', async () => {
  expect(await fetchHelm([]).fetched).toContain('Cannot download kubernetes-helm');
});

test('a package with another checksum is an error, and nothing of it is kept', async () => {
  const { root, fetched } = fetchHelm(['kubernetes-helm-4.2.0-h519d9b9_0.conda']);
  await expect(fetched).rejects.toThrow('does not have the checksum');
  expect(readdirSync(join(root, 'antipode', 'prebuilt'))).toEqual([]);
});
