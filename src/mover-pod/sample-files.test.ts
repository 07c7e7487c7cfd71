/** Changes real files, and checks which changes count as destruction. */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { instant } from '../domain/base/time.ts';
import { describeDestruction } from '../domain/data/points/volume-destruction.ts';
import { walk } from './files.ts';
import { FileSampler } from './sample-files.ts';

const MINUTE = 60_000;
const START = Date.parse('2026-03-01T12:00:00Z');
let root: string;
let now: number;

beforeEach(() => {
  [root, now] = [fs.mkdtempSync(join(tmpdir(), 'antipode-sample-')), START];
});
afterEach(() => fs.rmSync(root, { recursive: true }));

const text = (size: number) => Buffer.alloc(size, 'GET /orders 200\n');
const noise = (size: number, seed = '') =>
  createHash('shake256', { outputLength: size }).update(seed).digest();
const gzip = (size: number) => gzipSync(noise(size));

function write(prefix: string, count: number, size: number, content: (size: number, seed: string) => Buffer) {
  for (let index = 0; index < count; index += 1) {
    fs.writeFileSync(join(root, prefix + index), content(size, prefix + index));
    fs.utimesSync(join(root, prefix + index), now / 1000, now / 1000);
  }
}

function copy() {
  const sampler = new FileSampler();
  const files = [...walk({ root, skipped: [] })];
  for (const { path, stats } of files) sampler.add(path, stats);
  const bytes = files.reduce((sum, { stats }) => sum + stats.size, 0);
  return { sample: sampler.sample(root, expect.unreachable), bytes, at: instant(now) };
}

const OLD = 600;

test.each([
  ['deleting all files', true, OLD, [200, 1000, text], 200, [0, 0, text]],
  ['deleting one large file', true, 0, [1, 2 ** 21, text], 1, [0, 0, text]],
  ['replacing the files with a note', true, OLD, [200, 1000, text], 200, [1, 500, text]],
  ['recreating a few files on a wiped volume', true, OLD, [12, 20_000, text], 12, [5, 100, text]],
  ['encrypting while a file is deleted', true, 0, [200, 1000, text], 200, [199, 1000, noise]],
  ['encrypting new documents', true, 0, [200, 1000, text], 200, [200, 1016, noise]],
  ['encrypting all but a few', true, OLD, [200, 1000, text], 194, [194, 1016, noise]],
  ['encrypting one database file', true, 0, [1, 50_000, text], 1, [1, 50_016, noise]],
  ['encrypting old files that were encrypted already', true, OLD, [50, 1000, noise], 50, [50, 1016, noise]],
  ['truncating a log', false, 0, [1, 2 ** 21, text], 1, [1, 0, text]],
  ['truncating all logs', false, 0, [10, 20_000, text], 10, [10, 0, text]],
  ['expiring the older of two logs', false, 0, [2, 2 ** 21, text], 2, [1, 100, text]],
  ['rotating all logs', false, 0, [20, 5000, text], 20, [20, 6000, text]],
  ['compressing all logs', false, OLD, [20, 50_000, text], 20, [20, 600, gzip]],
  ['replacing nightly archives', false, OLD, [20, 5000, gzip], 20, [20, 6000, gzip]],
  ['compacting to a tenth', false, OLD, [100, 1000, noise], 100, [1, 10_000, noise]],
  ['compacting without garbage', false, OLD, [100, 1000, noise], 100, [10, 10_000, noise]],
  ['the usual turnover of encrypted files', false, 3, [50, 1000, noise], 50, [50, 1000, noise]],
  ['adding many encrypted files', false, OLD, [12, 1000, text], 0, [600, 1000, noise]],
  ['draining a small queue', false, 0, [5, 1000, text], 5, [0, 0, text]],
] as const)('%s is destruction: %s', (_change, expected, age, first, deleted, added) => {
  write('a', first[0], first[1], first[2]);
  now += age * MINUTE;
  const before = copy();

  now += 5 * MINUTE;
  for (let index = 0; index < deleted; index += 1) fs.rmSync(join(root, `a${index}`));
  write('b', added[0], added[1], added[2]);

  expect(describeDestruction(before, copy()) !== undefined).toBe(expected);
  expect(describeDestruction(before, { ...copy(), excludedPaths: ['a'] })).toBeUndefined();
});

test.each([
  ['a snapshot that drops fractions of seconds', false, 250, 0, 'a'],
  ['a direct read after such a snapshot', false, 0, 250, 'a'],
  ['encrypting again and restoring the times', true, 250, 250, 'b'],
  ['encrypting unpacked files again', true, 0, (OLD + 1) * MINUTE + 250, 'b'],
] as const)(
  'for files that always look encrypted, %s is destruction: %s',
  (_change, expected, first, then, name) => {
    now = START + first;
    write('a', 50, 1000, noise);
    const before = { ...copy(), at: instant(START + OLD * MINUTE) };

    for (const file of fs.readdirSync(root)) fs.rmSync(join(root, file));
    now = START + then;
    write(name, 50, 1000, noise);
    const after = { ...copy(), at: instant(START + (OLD + 5) * MINUTE) };

    expect(describeDestruction(before, after) !== undefined).toBe(expected);
  },
);
