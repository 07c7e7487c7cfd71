import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const IMPORTS = [
  ['src/cli/allowed.ts', 'src/domain/base/time.ts'],
  ['src/system/upwards.ts', 'src/controllers/shard.ts'],
  ['src/domain/graph/upwards.ts', 'src/domain/views/overview/assess.ts'],
  ['src/domain/unlisted/new.ts', 'src/api/object.ts'],
  ['src/replication/points/upwards.ts', 'src/replication/capture/capture.ts'],
  ['src/controllers/internals.ts', 'src/replication/volumes/mover/pods.ts'],
] as const;

test('lint rejects imports against the layers, and a folder that has no layer', () => {
  const root = mkdtempSync(join(tmpdir(), 'antipode-lint-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [from, to] of IMPORTS) {
    mkdirSync(dirname(join(root, from)), { recursive: true });
    writeFileSync(join(root, from), `export type { T } from './${relative(dirname(from), to)}';\n`);
  }
  const config = {
    jsPlugins: [join(import.meta.dirname, 'lint-plugin.js')],
    rules: { 'antipode/layers': 'error' },
  };
  writeFileSync(join(root, '.oxlintrc.json'), JSON.stringify(config));

  const { stdout } = spawnSync(join(import.meta.dirname, '../node_modules/.bin/oxlint'), ['--format=unix'], {
    cwd: root,
    encoding: 'utf8',
  });

  expect(stdout.match(/^src\S+?\.ts/gm)?.toSorted()).toEqual(
    IMPORTS.slice(1)
      .map(([from]) => from)
      .toSorted(),
  );
});
