/** An unchanged archive is copied on the S3 server instead of being uploaded again. Each point stays self-contained. */

import { beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import { encryptedArchiveKey } from '../../../src/replication/points/layout.ts';
import { erasePoint } from '../../../src/replication/points/publish.ts';
import { systemClock } from '../../../src/system/clock.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { released } from '../../support/permit.ts';
import { nativeEngine } from '../../support/services.ts';
import { getLab } from '../lab.ts';
import { bucketStore, makePoint, shop, silent } from './support.ts';

const BUCKET = 'copied';
const START = Date.parse('2026-11-23T12:00:00Z');
const MINUTE = 60_000;
const RACES = 20;
const signal = new AbortController().signal;

let server: LabS3;
let folders = 0;
beforeAll(async () => {
  server = await ensureS3(await getLab());
  await server.makeBucket(BUCKET);
}, ADD_ON_TIMEOUT_MS);

/** Returns a store with an empty prefix, and the keys that were uploaded to it. */
function aStore(): { readonly store: Store; readonly sent: readonly string[] } {
  const real = bucketStore(server, BUCKET, { prefix: `run-${(folders += 1)}` });
  const sent: string[] = [];
  const put: Store['put'] = async (key, body, putting, pace) => {
    sent.push(key);
    await real.put(key, body, putting, pace);
  };
  return { store: { ...real, put }, sent };
}

const engineOn = (store: Store) =>
  nativeEngine({ store, clock: systemClock, log: silent, objective: 'cluster-1' });

test('the archive of an unchanged source is not uploaded again, and outlives the point it was copied from', async () => {
  const { store, sent } = aStore();
  const first = await makePoint(store, START, 'same', signal);
  const second = await makePoint(store, START + MINUTE, 'same', signal, { like: first });

  expect(sent).toContain(encryptedArchiveKey(first.manifest.name));
  expect(sent).not.toContain(encryptedArchiveKey(second.manifest.name));
  await erasePoint(store, released(first.manifest.name), signal);
  const opened = await engineOn(store).open(second.manifest.name, signal);
  expect(opened.object('Secret/shop/db')).toMatchObject({ kind: 'Secret' });
  expect((await engineOn(store).list(shop, signal)).map(({ name }) => name)).toEqual([second.manifest.name]);
});

test('the archive of a changed source is uploaded', async () => {
  const { store, sent } = aStore();
  const first = await makePoint(store, START, 'one', signal);
  const second = await makePoint(store, START + MINUTE, 'two', signal, { like: first });

  expect(sent).toContain(encryptedArchiveKey(second.manifest.name));
  await engineOn(store).open(second.manifest.name, signal);
});

test('the archive is uploaded if the point to copy from has been pruned', async () => {
  const { store, sent } = aStore();
  const first = await makePoint(store, START, 'same', signal);
  await erasePoint(store, released(first.manifest.name), signal);
  const second = await makePoint(store, START + MINUTE, 'same', signal, { like: first });

  expect(sent).toContain(encryptedArchiveKey(second.manifest.name));
  await engineOn(store).open(second.manifest.name, signal);
});

test('pruning a point while its archive is being copied breaks neither operation', async () => {
  const { store } = aStore();
  for (let race = 0; race < RACES; race += 1) {
    const at = START + race * 10 * MINUTE;
    const first = await makePoint(store, at, `race ${race}`, signal);
    const [second] = await Promise.all([
      makePoint(store, at + MINUTE, `race ${race}`, signal, { like: first }),
      erasePoint(store, released(first.manifest.name), signal),
    ]);
    await engineOn(store).open(second.manifest.name, signal);
    const names = (await engineOn(store).list(shop, signal)).map(({ name }) => name);
    expect(names).toContain(second.manifest.name);
    expect(names).not.toContain(first.manifest.name);
  }
});
