import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readLimited } from './read-limited.ts';

it('stops reading an endless stream at the limit', async () => {
  async function* endless() {
    for (;;) yield Buffer.alloc(1000);
  }

  expect(await readLimited(endless(), 4096)).toEqual({ bytes: Buffer.alloc(4096), isTruncated: true });
});

it('reads a stream of exactly the limit whole', async () => {
  const bytes = Buffer.from('four');

  expect(await readLimited(Readable.from([bytes]), 4)).toEqual({ bytes, isTruncated: false });
});
