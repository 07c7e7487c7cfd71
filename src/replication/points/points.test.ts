import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RELEASED } from '../../../test/support/released.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { withoutKey } from '../../../test/support/store/keyring.ts';
import { instant, tick } from '../../domain/base/time.ts';
import { MANIFESTS } from './layout.ts';
import { openTimed } from './points.ts';

test('an opened point reports the source, size and duration of its archive download', async () => {
  const folder = join(RELEASED, '6e551e5/store');
  const [file = ''] = await readdir(join(folder, MANIFESTS));
  const store = withoutKey(directoryStore(folder));
  let elapsed = 0;
  // Each clock read advances one second: one before the download and one after it.
  const clock = { now: () => instant(0), tick: () => tick((elapsed += 1000)) };
  const point = await openTimed(store, file.replace(/\.json$/, ''), clock, new AbortController().signal);

  expect(point.read).toEqual({
    from: store.location,
    bytes: point.manifest.archive.bytes,
    took: 1000,
    at: 0,
  });
});
