import { type Stats, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { BusyFolders, BYTES_PER_FILE } from './busy-folders.ts';

const CHANGED = { ctimeMs: 9 };
const LARGE: Partial<Stats> = { size: 1000 * BYTES_PER_FILE };

/** The limit is 100 files, and `site` costs more. */
function choice(files: Record<string, Partial<Stats>>, omitted: string[] = [], skipped: string[] = []) {
  const folders = new BusyFolders({ since: 5, limit: 100, omitted, skipped });
  const all: Record<string, Partial<Stats>> = { 'site/archive/old': LARGE, ...files };
  const withFolders = Object.keys(all).flatMap((name) =>
    name.split('/').map((_, index, parts) => parts.slice(0, index + 1).join('\0')),
  );
  const left: string[] = [];
  for (const name of [...new Set(withFolders)].toSorted().map((one) => one.replaceAll('\0', '/'))) {
    const type = { isFile: () => name in all, isDirectory: () => !(name in all) };
    const stats = Object.assign(statSync('.'), { size: 0, nlink: 1, ctimeMs: 0 }, type, all[name]);
    if (folders.add({ path: Buffer.from(`/${name}`, 'latin1'), stats })) left.push(name);
  }
  return { chosen: folders.choose(1000), left };
}

test('a changed folder is widened to its cheap neighbours, and joins the earlier ones that still exist', () => {
  const files = { 'site/cache/a/1': CHANGED, 'site/cache/b/1': {}, 'logs/a/1': {}, logs2: {} };

  expect(choice(files, ['gone', 'logs'])).toEqual({
    chosen: ['logs', 'site/cache'],
    left: ['logs', 'logs/a', 'logs/a/1'],
  });
});

test.for(
  Object.entries({
    'a file in the top directory': { log: CHANGED },
    'a large folder': { 'site/index': CHANGED },
    'a folder with a hard link': { 'logs/1': CHANGED, 'logs/2': { nlink: 2 } },
    'a folder whose name is not text': { 'caf\xe9/1': CHANGED },
    'a folder whose name restic prints like one that is not': { '\xef\xbf\xbd/1': CHANGED },
    'a folder with an excluded path': { 'tmp/1': CHANGED },
    'too many folders': Object.fromEntries(
      ['a', 'b', 'c', 'd', 'e'].map((name) => [`${name.repeat(250)}/1`, CHANGED]),
    ),
  }),
)('there is no overlay after a change to %s', ([, files]) => {
  expect(choice(files, [], ['tmp/deep/skipped']).chosen).toEqual([]);
});
