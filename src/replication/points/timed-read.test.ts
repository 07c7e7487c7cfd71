import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RELEASED } from '../../../test/support/released.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { instant, tick } from '../../domain/time.ts';
import { MANIFESTS } from './layout.ts';
import { openTimed } from './timed-read.ts';

test('of a point that is opened it is known how fast its archive came, and from where', async () => {
  const folder = join(RELEASED, '6e551e5/store');
  const [file = ''] = await readdir(join(folder, MANIFESTS));
  const store = directoryStore(folder);
  let elapsed = 0;
  // A second passes with every look at the clock: one before the archive, one after it.
  const clock = { now: () => instant(0), tick: () => tick((elapsed += 1000)) };
  const point = await openTimed(store, file.replace(/\.json$/, ''), clock, new AbortController().signal);

  expect(point.read).toEqual({
    from: store.location,
    bytes: point.manifest.archive.bytes,
    took: 1000,
    at: 0,
  });
});
