/** The store contract, and the explanations of errors, on the S3 servers that people host themselves. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import {
  S3_SERVER_NAMES,
  S3_SERVERS,
  type S3Server,
  startS3Server,
} from '../../../hack/harness/s3-servers.ts';
import { encryptionProblem } from '../../../src/replication/points/store-checks.ts';
import { releasedBucket } from '../../support/released.ts';
import { laptop } from '../emergency/support.ts';
import { getLab } from '../lab.ts';
import { describeStore, describeVersions } from '../store/contract.ts';
import { bucketStore, makePoint } from '../store/support.ts';

const { signal } = new AbortController();

/** What each does with `encryption` in its default setup. */
const ENCRYPTION = { MinIO: 'refuses', SeaweedFS: 'encrypts', Garage: 'ignores', Ceph: 'refuses' };

describe.each(S3_SERVER_NAMES)('%s', (name) => {
  let server: S3Server;
  const aStore = (more = {}) =>
    bucketStore(server, server.bucket, { prefix: `p${randomBytes(4).toString('hex')}/points`, ...more });
  beforeAll(async () => {
    server = await startS3Server(await getLab(), name, 'contract');
  }, ADD_ON_TIMEOUT_MS);
  afterAll(() => server?.stop());

  describeStore(aStore);
  if (S3_SERVERS[name].hasVersions) describeVersions(async () => aStore());

  test.each(['accessKeyId', 'secretAccessKey'] as const)(
    'names a mistyped %s, and does not show it',
    async (field) => {
      const mistyped = `${server[field].slice(0, -1)}x`;
      const listing = bucketStore({ ...server, [field]: mistyped }, server.bucket).list('', signal);

      await expect(listing).rejects.toMatchObject({
        code: 'StoreUnauthorized',
        message: expect.stringContaining(field),
      });
      await expect(listing).rejects.not.toThrow(mistyped);
    },
  );

  test.each(S3_SERVERS[name].hasVersions ? ['816c95d6' as const] : [])(
    'undelete brings back the points of %s, and fails while their volume data is incomplete',
    async (version) => {
      const [released, store] = [await releasedBucket(version), aStore({ prefix: version })];
      const keys = await released.store.list('', signal);
      const writeAndDelete = async (some: readonly string[]) => {
        for (const key of some)
          await store.put(key, (await released.store.get(key, signal)) ?? Buffer.of(), signal);
        for (const key of await store.list('', signal)) await store.remove(key, signal);
      };
      const cli = laptop(await getLab(), server);
      const where = [
        '--store',
        `s3://${server.bucket}/${version}`,
        '--key',
        join(released.folder, 'test-only-recovery.key'),
      ];
      const undelete = () => cli.run('undelete', `dr/compat-${version}`, ...where, '--yes');
      const isWithheld = (key: string) => key.includes('.files/data/');

      await writeAndDelete(keys.filter((key) => !isWithheld(key)));
      expect(await undelete()).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(`PVC compat-${version}/files`),
      });
      await writeAndDelete(keys.filter(isWithheld));
      expect(await undelete()).toMatchObject({ code: 0 });
      expect(await store.list('', signal)).toEqual(keys);
    },
  );

  test('server-side encryption works, or a message names its field', async () => {
    const store = aStore({ encryption: { algorithm: 'AES256' } });

    const [outcome, message] = await makePoint(store, 0, 'value', signal).then(
      async ({ manifest }) => {
        const problem = await encryptionProblem(store, manifest.name, 'AES256', signal);
        return [problem === undefined ? 'encrypts' : 'ignores', problem];
      },
      (error: unknown) => ['refuses', String(error)],
    );

    expect(outcome).toBe(ENCRYPTION[name]);
    expect(message?.includes('s3.encryption')).toBe(outcome === 'encrypts' ? undefined : true);
  });
});
