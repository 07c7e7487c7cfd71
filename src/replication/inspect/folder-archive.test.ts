import { execFileSync } from 'node:child_process';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { expect, test } from 'vitest';
import { joinArchives } from './folder-archive.ts';

/** They need a prefix, a pax header, and a pax header with a line that looks like a record. */
const ODD_NAMES = [`${'a'.repeat(90)}/${'b'.repeat(90)}`, 'é'.repeat(200), 'é\n13 path=gone\n'];

async function archiveOf(names: readonly string[], content: string, chunkLength: number) {
  const archive = pack();
  for (const name of names)
    if (name.endsWith('/')) archive.entry({ name, type: 'directory' });
    else archive.entry({ name }, content);
  archive.finalize();
  const bytes = await buffer(archive);
  const starts = Array.from({ length: Math.ceil(bytes.length / chunkLength) }, (_, n) => n * chunkLength);
  return Readable.from(starts.map((start) => bytes.subarray(start, start + chunkLength)));
}

test.for([7, 512, 100_000])('each entry comes only from its own archive, in chunks of %d', async (length) => {
  const inDatabase = ['db/', ...ODD_NAMES.map((name) => `db/${name}`)];
  const [early, late] = [`early${'\0'.repeat(1024)}`, 'late'];
  const asked: string[] = [];
  const isDatabase = (path: string): boolean => asked.push(path) > 0 && /^db(\/|$)/.test(path);

  const input = await buffer(
    joinArchives([
      { bytes: await archiveOf(['added', 'db/new'], late, length), supplies: (path) => !isDatabase(path) },
      { bytes: await archiveOf(['gone', ...inDatabase, ...ODD_NAMES], early, length), supplies: isDatabase },
    ]),
  );

  expect(asked).toEqual(['added', 'db/new', 'gone', 'db', ...inDatabase.slice(1), ...ODD_NAMES]);
  expect(String(execFileSync('tar', ['xO'], { input }))).toBe(late + early.repeat(ODD_NAMES.length));
});
