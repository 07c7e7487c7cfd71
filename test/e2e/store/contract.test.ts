/** What every store guarantees, on a directory, a real S3 server, Azurite and fake-gcs-server. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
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
import type { Store } from '../../../src/system/store/store.ts';
import { createNoKey, createStores } from '../../../src/system/store/stores.ts';
import { storeOpener } from '../../../src/system/store/system-stores.ts';
import { startStoreProxy } from '../../faults/store-proxy.ts';
import { getLab } from '../lab.ts';
import { describeOutages, describeStore, describeVersions } from './contract.ts';
import { base64, bucketStore, depsWith, specOf } from './support.ts';

const { signal } = new AbortController();
const BUCKET = 'contract-of-stores';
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

function open({ store: { filesystem, s3, azure, gcs }, credentials }: Server, changes: object): Store {
  const spec: StoreSpec = {
    filesystem: filesystem && { path: mkdtempSync(join(filesystem.path, 'prefix-')) },
    s3: s3 && { ...s3, ...changes },
    azure: azure && { ...azure, ...changes },
    gcs: gcs && { ...gcs, ...changes },
  };
  const data = Object.fromEntries(Object.entries(credentials).map(([name, value]) => [name, base64(value)]));
  const deps = depsWith({ [EMULATOR_SECRET]: data });
  return createStores(
    {},
    {
      ...deps,
      keyring: async () => undefined,
      createKey: createNoKey,
      openStore: storeOpener({ ...deps, threads: 4 }),
    },
  ).at(spec);
}

describe.each(Object.entries(SERVERS))('%s', (kind, start) => {
  let server: Server;
  const aStore = () => open(server, { prefix: `p${randomBytes(4).toString('hex')}/points` });
  beforeAll(async () => {
    server = await start(await getLab());
  }, ADD_ON_TIMEOUT_MS);
  afterAll(() => server?.stop?.());

  describeStore(aStore);

  test.each(kind === 'directory' ? [] : [{ bucket: 'missing', container: 'missing' }])(
    'names a missing bucket',
    async (changes) => {
      await expect(open(server, changes).put('key', Buffer.from('x'), signal)).rejects.toMatchObject({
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

describeVersions(async () => {
  const s3 = await ensureS3(await getLab(), { objectLock: true });
  await s3.makeBucket(BUCKET);
  return bucketStore(s3, BUCKET, { prefix: `p${randomBytes(4).toString('hex')}` });
});

describeOutages(async () => {
  const s3 = await ensureS3(await getLab());
  await s3.makeBucket(BUCKET);
  const proxy = await startStoreProxy(s3.endpoint);
  onTestFinished(() => proxy.close());
  return {
    store: bucketStore(s3, BUCKET, {
      endpoint: proxy.endpoint,
      prefix: `p${randomBytes(4).toString('hex')}`,
    }),
    fill: () => proxy.faults.add('store full'),
    disconnect: () => proxy.faults.add('store gone'),
  };
});
