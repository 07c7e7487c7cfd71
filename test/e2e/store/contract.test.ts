/** What every store guarantees, on a directory, a real S3 server, Azurite and fake-gcs-server. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import {
  EMULATOR_SECRET,
  type Emulator,
  startAzurite,
  startFakeGcs,
} from '../../../hack/harness/cloud-storage.ts';
import { ensureS3 } from '../../../hack/harness/s3.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import { systemClock } from '../../../src/clock.ts';
import { inParallel } from '../../../src/kube/parallel.ts';
import { sha256 } from '../../../src/replication/objects/digest.ts';
import { openPoint } from '../../../src/replication/points/points.ts';
import { erasePoint } from '../../../src/replication/points/publish.ts';
import { createRateLimiter } from '../../../src/store/rate-limit.ts';
import type { Store } from '../../../src/store/store.ts';
import { createStores } from '../../../src/store/stores.ts';
import { storeOpener } from '../../../src/store/system-stores.ts';
import { aKey, keyringOf, withKeyring } from '../../support/store/keyring.ts';
import { getLab } from '../lab.ts';
import { base64, depsWith, makePoint, specOf } from './support.ts';

const { signal } = new AbortController();
const BUCKET = 'contract-of-stores';
const MIB = 1024 * 1024;
type Server = Pick<Emulator, 'store' | 'credentials'> & Partial<Pick<Emulator, 'stop'>>;

const SERVERS: Record<string, (lab: Lab) => Promise<Server>> = {
  directory: async (lab) => ({
    store: { filesystem: { path: mkdtempSync(join(lab.directory, 'store-')) } },
    credentials: {},
  }),
  S3: async (lab) => {
    const s3 = await ensureS3(lab);
    await s3.makeBucket(BUCKET);
    const { accessKeyId, secretAccessKey } = s3;
    return {
      store: { s3: specOf(s3, BUCKET, { credentialsSecret: EMULATOR_SECRET }) },
      credentials: { accessKeyId, secretAccessKey },
    };
  },
  Azure: (lab) => startAzurite(lab, BUCKET),
  Google: (lab) => startFakeGcs(lab, BUCKET),
};

const bytes = (text: string) => Buffer.from(text);
const textOf = (body: Uint8Array | undefined) => body && Buffer.from(body).toString();

function open({ store: { filesystem, s3, azure, gcs }, credentials }: Server, changes: object): Store {
  const spec: StoreSpec = {
    filesystem: filesystem && { path: mkdtempSync(join(filesystem.path, 'prefix-')) },
    s3: s3 && { ...s3, ...changes },
    azure: azure && { ...azure, ...changes },
    gcs: gcs && { ...gcs, ...changes },
  };
  const data = Object.fromEntries(Object.entries(credentials).map(([name, value]) => [name, base64(value)]));
  const deps = depsWith({ [EMULATOR_SECRET]: data });
  return createStores('/', { ...deps, openStore: storeOpener({ ...deps, threads: 4 }) }).at(spec);
}

describe.each(Object.entries(SERVERS))('%s', (kind, start) => {
  let server: Server;
  const aStore = () => open(server, { prefix: `p${randomBytes(4).toString('hex')}/points` });
  beforeAll(async () => {
    server = await start(await getLab());
  }, ADD_ON_TIMEOUT_MS);
  afterAll(() => server?.stop?.());

  test.each([0, 1, 17 * MIB])('returns the %i bytes of the latest put', async (size) => {
    const [store, body] = [aStore(), randomBytes(size)];
    await store.put('a/file.tar.gz', bytes('earlier'), signal);
    await store.put('a/file.tar.gz', body, signal);

    expect(sha256((await store.get('a/file.tar.gz', signal)) ?? bytes('missing'))).toBe(sha256(body));
  });

  test('treats a missing key as absent', async () => {
    const store = aStore();
    await store.remove('none', signal);

    expect(await store.get('none', signal)).toBeUndefined();
    expect(await store.getRange('none', { offset: 0, length: 1 }, signal)).toBeUndefined();
    expect(await store.copy('none', 'copy', signal)).toBe(false);
    expect(await store.list('', signal)).toEqual([]);
  });

  test('reads ranges, also across and beyond the end', async () => {
    const store = aStore();
    await store.put('digits', bytes('0123456789'), signal);
    const range = async (offset: number, length: number) =>
      textOf(await store.getRange('digits', { offset, length }, signal));

    expect([await range(0, 1), await range(2, 3), await range(8, 5), await range(10, 5)]).toEqual([
      '0',
      '234',
      '89',
      '',
    ]);
  });

  test('lists only its own keys with the prefix, sorted and across pages', async () => {
    const store = aStore();
    const keys = Array.from({ length: 1010 }, (_, index) => `a/b-${index}`);
    await inParallel([...keys, 'a/c', 'ab'], 8, (key) => store.put(key, bytes('x'), signal));
    await aStore().put('a/b-other', bytes('x'), signal);

    expect(await store.list('a/b-', signal)).toEqual(keys.toSorted());
  });

  test('creates a key once', async () => {
    const store = aStore();

    expect(await store.create('marker', bytes('first'), signal)).toBe(true);
    expect(await store.create('marker', bytes('second'), signal)).toBe(false);
    expect(textOf(await store.get('marker', signal))).toBe('first');
  });

  test('keeps a copy when the original is removed', async () => {
    const store = aStore();
    await store.put('a/original', bytes('content'), signal);

    expect(await store.copy('a/original', 'b/copy', signal)).toBe(true);
    await store.remove('a/original', signal);

    expect(await store.list('', signal)).toEqual(['b/copy']);
    expect(textOf(await store.get('b/copy', signal))).toBe('content');
  });

  test('stores a stream whole, and nothing of one that fails', async () => {
    const [store, part, failure] = [aStore(), randomBytes(3 * MIB), new Error('the source failed')];
    async function* chunks(fails: boolean) {
      for (let count = 0; count < 7; count += 1) yield part;
      if (fails) throw failure;
    }

    await store.putStream('whole', chunks(false), signal);
    await expect(store.putStream('broken', chunks(true), signal)).rejects.toThrow(failure.message);

    expect(await store.list('', signal)).toEqual(['whole']);
    expect(sha256((await store.get('whole', signal)) ?? bytes(''))).toBe(
      sha256(Buffer.concat(Array(7).fill(part))),
    );
  });

  test('writes through the rate limiter, and leaves nothing when aborted', async () => {
    const [store, body, stop] = [aStore(), randomBytes(300_000), new AbortController()];
    const limiter = createRateLimiter(10 * MIB, systemClock);
    let taken = 0;
    const counting = (abortAt: number): typeof limiter => ({
      ...limiter,
      take: (count, until) => {
        taken += count;
        if (taken > abortAt) stop.abort(new Error('stopped'));
        return limiter.take(count, until);
      },
    });

    await store.put('paced', body, signal, counting(Number.POSITIVE_INFINITY));
    expect(taken).toBe(body.length);
    await expect(store.put('aborted', body, stop.signal, counting(400_000))).rejects.toThrow('stopped');

    expect(await store.list('', signal)).toEqual(['paced']);
    expect(await store.get('paced', signal).then((stored) => stored && sha256(stored))).toBe(sha256(body));
  });

  test('rejects a key that leaves the store', async () => {
    await expect(aStore().put('../outside', bytes('x'), signal)).rejects.toMatchObject({
      code: 'InvalidKey',
    });
  });

  test('holds an encrypted recovery point until it is erased', async () => {
    const store = withKeyring(aStore(), keyringOf([await aKey()]));
    const { manifest, digest } = await makePoint(store, 0, 'value', signal);

    expect(await openPoint(store, manifest.name, signal)).toMatchObject({ digest });
    await erasePoint(store, manifest.name, signal);
    expect(await store.list('', signal)).toEqual([]);
  });

  test.each(kind === 'directory' ? [] : [{ bucket: 'missing', container: 'missing' }])(
    'names a missing bucket',
    async (changes) => {
      await expect(open(server, changes).put('key', bytes('x'), signal)).rejects.toMatchObject({
        code: 'StoreNotFound',
        message: expect.stringContaining('missing'),
      });
    },
  );

  // fake-gcs-server accepts any credentials.
  test.each(['S3', 'Azure'].filter((name) => name === kind))('%s reports wrong credentials', async () => {
    const credentials = { ...server.credentials, accountKey: base64('wrong'), secretAccessKey: 'wrong' };

    await expect(open({ ...server, credentials }, {}).list('', signal)).rejects.toMatchObject({
      code: 'StoreUnauthorized',
    });
  });
});
