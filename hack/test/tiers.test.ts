import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readdirSync } from 'node:fs';
import { relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { importsOf, readImporters } from './importers.ts';
import {
  AREAS,
  AREAS_BY_FOLDERS,
  affectedAreas,
  affectedRegressions,
  areaOf,
  CORE_CONSOLE_FILES,
  CORE_FILES,
  parseAreas,
} from './tiers.ts';

describe('test files', () => {
  const onDisk = ['src', 'console', 'hack', 'test']
    .flatMap((root) =>
      readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => `${root}/${path}`),
    )
    .filter((path) => /\.(test|spec)\.[cm]?[jt]sx?$/.test(path));
  const listed: { file: string; projectName: string }[] = JSON.parse(
    execFileSync('node_modules/.bin/vitest', ['list', '--filesOnly', '--json'], { encoding: 'utf8' }),
  );

  it('each belong to exactly one Vitest project', () => {
    expect(listed.map(({ file }) => relative('.', file)).toSorted()).toEqual(onDisk.toSorted());
  });

  it('each run in make test, test-kind or test-databases, or in an area', () => {
    const others = listed.filter(
      ({ projectName }) => !['unit', 'console', 'kind', 'databases'].includes(projectName),
    );
    expect(others.filter(({ file }) => areaOf(relative('.', file)) === undefined)).toEqual([]);
  });

  it('exist for every area and every core entry', () => {
    expect(onDisk.map(areaOf)).toEqual(expect.arrayContaining([...AREAS]));
    expect(onDisk).toEqual(expect.arrayContaining([...CORE_FILES, ...CORE_CONSOLE_FILES]));
  });
});

describe('the folders of the areas', () => {
  it('exist', () => {
    const folders = AREAS_BY_FOLDERS.flatMap(([names]) => names.split(' '));

    expect(folders.filter((folder) => !existsSync(`src/${folder}`))).toEqual([]);
  });

  it('leave at most 200 product files that select all areas', () => {
    const actual = readImporters();
    const files = globSync('{src,console}/**/*.{ts,tsx}', { exclude: ['**/*.test.ts'] });

    const shared = files.filter((path) => affectedAreas([path], actual).length === AREAS.length);

    expect(shared.length).toBeLessThanOrEqual(200);
  });
});

const importers = new Map([
  [
    'src/recovery/gitops/suspend.ts',
    ['src/replication/replicators/pair.ts', 'src/operator/reconcilers.ts', 'test/e2e/moves/support.ts'],
  ],
  ['test/e2e/volumes/support.ts', ['test/e2e/volumes/a.test.ts', 'test/e2e/moves/support.ts']],
  ['test/e2e/moves/support.ts', ['test/e2e/moves/a.test.ts', 'test/e2e/volumes/support.ts']],
  ['test/support/unit-only.ts', ['src/system/kube/a.test.ts']],
  ['test/support/for-setup.ts', ['test/e2e/setup.ts']],
]);

it('follows static and dynamic imports, but not those of types', () => {
  const source =
    "import type {\n  A,\n} from './a.ts';\nimport { b } from '../b.ts';\nawait import('./c.tsx');";

  expect(importsOf('src/cli/x.ts', source)).toEqual(['src/b.ts', 'src/cli/c.tsx']);
});

it.each([
  [
    ['src/recovery/fencing/fence.ts', 'src/recovery/dr-test/checks.ts'],
    ['dr-test', 'gitops', 'moves', 'platforms'],
  ],
  [['src/domain/executions/health/region.ts'], ['failover', 'health']],
  [['test/e2e/dns/switching.test.ts'], ['dns']],
  [['src/system/kube/watch/informer.test.ts', 'CHANGELOG.md'], []],
  [['src/new-folder/file.ts'], AREAS],
  [['test/e2e/volumes/support.ts'], ['moves', 'volumes']],
  [['src/recovery/gitops/suspend.ts'], ['gitops', 'moves', 'replicators', 'volumes']],
  [['test/support/unit-only.ts'], []],
  [['test/support/for-setup.ts'], AREAS],
  [['package-lock.json'], AREAS],
])('a change to %j selects its areas', (paths, areas) => {
  expect(affectedAreas(paths, importers)).toEqual(areas);
});

it.each([
  ['src/recovery/fencing/fence.ts', 'all'],
  ['test/simulation/regressions/new.steps', 'all'],
  ['src/recovery/fencing/fence.test.ts', 'sample'],
  ['test/simulation/README.md', 'sample'],
])('a change to %s selects the regressions: %s', (path, regressions) => {
  expect(affectedRegressions(['README.md', path])).toBe(regressions);
});

it.each([
  ['moves', ['moves']],
  [' volumes, moves moves', ['moves', 'volumes']],
  ['', undefined],
  ['moves,volume', undefined],
])('AREA=%j means %j', (text, areas) => {
  expect(parseAreas(text)).toEqual(areas);
});
