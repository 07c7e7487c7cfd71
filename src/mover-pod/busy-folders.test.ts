import type { Stats } from 'node:fs';
import { expect, test } from 'vitest';
import { BusyFolders, BYTES_PER_FILE } from './busy-folders.ts';

const CHANGED = { ctimeMs: 9 };
const LARGE: Partial<Stats> = { size: 1000 * BYTES_PER_FILE };

/** The limit is 100 files, and `site` costs more. */
function choice(files: Record<string, Partial<Stats>>, earlier: string[] = [], skipped: string[] = []) {
  const folders = new BusyFolders(5, skipped);
  for (const [name, fields] of Object.entries({ 'site/archive/old': LARGE, ...files })) {
    const stats = { size: 0, nlink: 1, ctimeMs: 0, isFile: () => true, isDirectory: () => false, ...fields };
    folders.add({ path: Buffer.from(`/${name}`, 'latin1'), stats: stats as Stats });
  }
  return folders.choose(earlier, 100);
}

test('a changed folder is widened to its cheap neighbours, and joins the earlier ones that still exist', () => {
  const files = { 'site/cache/a/1': CHANGED, 'site/cache/b/1': {}, 'logs/1': {} };

  expect(choice(files, ['gone', 'logs'])).toEqual(['logs', 'site/cache']);
});

test.for(
  Object.entries({
    'a file in the top directory': { log: CHANGED },
    'a large folder': { 'site/index': CHANGED },
    'a folder with a hard link': { 'logs/1': CHANGED, 'logs/2': { nlink: 2 } },
    'a folder whose name is not text': { 'caf\xe9/1': CHANGED },
    'a folder with an excluded path': { 'tmp/1': CHANGED },
    'too many folders': Object.fromEntries([...'abcde'].map((name) => [`${name.repeat(250)}/1`, CHANGED])),
  }),
)('there is no overlay after a change to %s', ([, files]) => {
  expect(choice(files, [], ['tmp/deep/skipped'])).toEqual([]);
});
