import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { afterAll, expect, it } from 'vitest';

const home = mkdtempSync(join(tmpdir(), 'antipode-code-cache-'));
const cache = join(home, `.cache/antipode/cli/a.js.${process.arch}`);
const outfile = join(home, 'cache.cjs');
buildSync({ entryPoints: [join(import.meta.dirname, 'system-code-cache.ts')], outfile, format: 'cjs' });
afterAll(() => rmSync(home, { recursive: true }));

const run = (text: string, HOME = home): string =>
  execFileSync(
    process.execPath,
    ['-p', `require('./cache.cjs').runCached('a.js', Buffer.from('module.exports = "${text}"'))`],
    { cwd: home, env: { HOME }, encoding: 'utf8' },
  ).trim();

it('reuses compiled code, but not for another source of the same length', () => {
  run('old');
  const { ino } = statSync(cache);

  expect(run('old')).toBe('old');
  expect(statSync(cache).ino).toBe(ino);
  expect(run('new')).toBe('new');
});

it.each([
  ['is empty', () => writeFileSync(cache, '')],
  [
    'is damaged',
    () => writeFileSync(cache, readFileSync(cache, 'latin1').replace('right', 'wrong'), 'latin1'),
  ],
  ['others can write', () => chmodSync(cache, 0o666)],
])('replaces a cache that %s', (_, spoil) => {
  run('right');
  const { ino } = statSync(cache);
  spoil();

  expect(run('right')).toBe('right');
  expect(statSync(cache).ino).not.toBe(ino);
});

it('runs if the cache cannot be written', () => {
  expect(run('right', outfile)).toBe('right');
});
