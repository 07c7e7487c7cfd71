/** The store contract, and the explanations of errors, on the S3 servers that people host themselves. */
import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import {
  S3_SERVER_NAMES,
  S3_SERVERS,
  type S3Server,
  startS3Server,
} from '../../../hack/harness/s3-servers.ts';
import { encryptionProblem } from '../../../src/replication/points/server-encryption.ts';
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
