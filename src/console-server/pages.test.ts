import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { pagesIn } from './pages.ts';

it('serves only known file types from the folder, without caching', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'pages-'));
  try {
    const read = pagesIn(pathToFileURL(`${folder}/`));
    expect(await read('console.js')).toBeUndefined();
    for (const name of ['console.js', 'notes.txt']) await writeFile(join(folder, name), 'text');

    expect(await read('console.js')).toEqual({
      contentType: 'text/javascript; charset=utf-8',
      body: Buffer.from('text'),
    });
    expect(await read('notes.txt')).toBeUndefined();
  } finally {
    await rm(folder, { recursive: true });
  }
});
