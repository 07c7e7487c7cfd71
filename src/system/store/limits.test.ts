/** Each kind of store gets a file above its limit from a local server or directory. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { numberAt } from '../../api/fields.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { readManifest } from '../../replication/points/manifest-file.ts';
import { readRecord } from '../../replication/points/record-file.ts';
import { RECORDS } from '../../replication/points/records.ts';
import { readIntact } from '../../replication/points/repositories.ts';
import { systemClock } from '../clock.ts';
import { limitOf, OversizedFileError } from './limits.ts';
import { storeOpener } from './system-stores.ts';

const { signal } = new AbortController();
const KEY = `antipode/volumes/dr.shop/shop.data/keys/${'0'.repeat(64)}`;
const secret = { accessKeyId: 'id', secretAccessKey: 'key', accountKey: btoa('key'), accessToken: 'token' };
const open = (place: StoreSpec) =>
  storeOpener({ threads: 4, clock: systemClock, random: Math.random, proxyFor: () => undefined })(
    place,
    async () => Object.fromEntries(Object.entries(secret).map(([name, value]) => [name, btoa(value)])),
  );

/** The file `small` has three bytes. Any other is stated to have 600 MiB, and never ends. */
async function serve(): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    const isSmall = url.includes('small');
    response.writeHead(200, { 'content-length': isSmall ? 3 : 600 * 2 ** 20, etag: '"1"' });
    if (isSmall) response.end('abc');
    else response.write(Buffer.alloc(2 * limitOf(KEY)));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${numberAt(server.address(), 'port')}`;
}

const access = { bucket: 'b', credentialsSecret: 'login' };

test.each<[string, (endpoint: string) => StoreSpec]>([
  ['S3', (endpoint) => ({ s3: { ...access, endpoint, region: 'eu-west-1', forcePathStyle: true } })],
  [
    'Azure',
    (endpoint) => ({ azure: { ...access, endpoint: `${endpoint}/a`, account: 'a', container: 'b' } }),
  ],
  ['Google', (endpoint) => ({ gcs: { ...access, endpoint } })],
])('%s stops reading an oversized file, and names it', async (_, placeAt) => {
  const store = open(placeAt(await serve()));

  const outcome = await store.get(KEY, signal).catch((error: unknown) => error);

  expect(outcome).toBeInstanceOf(OversizedFileError);
  expect(String(outcome)).toContain(KEY);
  expect(String(await store.get('small', signal))).toBe('abc');
});

test('an oversized key file, manifest or record counts as damaged', async () => {
  const path = mkdtempSync(join(tmpdir(), 'antipode-limits-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const [manifest, hold] = ['antipode/points/p.json', 'antipode/holds/p.json'];
  for (const key of [KEY, manifest, hold]) {
    mkdirSync(dirname(join(path, key)), { recursive: true });
    writeFileSync(join(path, key), '');
    truncateSync(join(path, key), limitOf(key) + 1);
  }
  const store = open({ filesystem: { path } });

  expect(await readIntact(store, KEY, signal)).toBeUndefined();
  expect(await readRecord(store, RECORDS.hold, hold, signal)).toEqual(RECORDS.hold.ifUnreadable);
  expect(await readManifest(store, 'p', signal)).toEqual({
    kind: 'damaged',
    problem: expect.stringContaining(manifest),
  });
});
