/** Tests the S3 store against a real S3 server: its guarantees and its error messages. */
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { createRateLimiter } from '../../../src/system/store/rate-limit.ts';
import { s3Store } from '../../../src/system/store/s3.ts';
import { PART_SIZE } from '../../../src/system/store/s3-upload.ts';
import { type Store, StoreError } from '../../../src/system/store/store.ts';
import { getLab } from '../lab.ts';
import { base64, bucketStore, credentialsOf, depsWith, type Secrets, specOf } from './support.ts';

const signal = new AbortController().signal;
const BUCKET = 'store-tests';

let server: LabS3;
let secure: LabS3;
let folders = 0;
/** Each call returns a store with an empty prefix. */
const aStore = (): Store => bucketStore(server, BUCKET, { prefix: `folder-${(folders += 1)}/points` });
beforeAll(async () => {
  const lab = await getLab();
  server = await ensureS3(lab);
  secure = await ensureS3(lab, { tls: true });
  await server.makeBucket(BUCKET);
  await secure.makeBucket(BUCKET);
}, ADD_ON_TIMEOUT_MS);

const bytes = (text: string): Uint8Array => Buffer.from(text);
const textOf = (body: Uint8Array | undefined): string | undefined => body && Buffer.from(body).toString();

async function failureOf(work: Promise<unknown>): Promise<StoreError> {
  const error: unknown = await work.then(
    () => new Error('expected the operation to fail'),
    (thrown: unknown) => thrown,
  );
  if (error instanceof StoreError) return error;
  throw error;
}

describe('a bucket', () => {
  test.each([0, 1, 100_000, PART_SIZE, PART_SIZE + 1, 2 * PART_SIZE + 12_345])(
    'returns a body of %i bytes unchanged',
    async (length) => {
      const store = aStore();
      const body = randomBytes(length);
      await store.put('a/b.tar.gz', body, signal);
      expect(Buffer.compare(Buffer.from((await store.get('a/b.tar.gz', signal)) ?? []), body)).toBe(0);
    },
  );

  test('lists only the keys under its prefix, sorted and across pages', async () => {
    const folder = `folder-${(folders += 1)}`;
    const directory = join(server.directory, BUCKET, folder, 'points', 'many');
    await mkdir(directory, { recursive: true });
    const names = Array.from({ length: 2100 }, (_, index) => `many/${String(index).padStart(4, '0')}`);
    for (const name of names) await writeFile(join(directory, '..', name), 'x');
    await bucketStore(server, BUCKET, { prefix: folder }).put('points-of-another', bytes('x'), signal);
    const store = bucketStore(server, BUCKET, { prefix: `${folder}/points` });
    expect(await store.list('', signal)).toEqual(names);
    expect(await store.list('many/20', signal)).toEqual(names.slice(2000));
  });

  test('treats a missing key as absent, not as an error', async () => {
    const store = aStore();
    expect(await store.get('a', signal)).toBeUndefined();
    expect(await store.list('', signal)).toEqual([]);
    await store.remove('a', signal);
  });

  test('creates a key once', async () => {
    const store = aStore();
    expect(await store.create('claim', bytes('first'), signal)).toBe(true);
    expect(await store.create('claim', bytes('second'), signal)).toBe(false);
    expect(textOf(await store.get('claim', signal))).toBe('first');
  });

  test('copies on the server, and the copy outlives the original', async () => {
    const store = aStore();
    await store.put('a/one', bytes('body'), signal);
    expect(await store.copy('a/one', 'b/two', signal)).toBe(true);
    await store.remove('a/one', signal);
    expect(await store.list('', signal)).toEqual(['b/two']);
    expect(textOf(await store.get('b/two', signal))).toBe('body');
    expect(await store.copy('a/one', 'c', signal)).toBe(false);
  });

  test('uploads a complete body within the rate limit', async () => {
    const store = aStore();
    const body = randomBytes(512 * 1024);
    const begun = systemClock.tick();
    await store.put('slow', body, signal, createRateLimiter(512 * 1024, systemClock));
    // The rate limiter delays all but the last of the eight chunks.
    expect(systemClock.tick() - begun).toBeGreaterThan(850);
    expect(Buffer.compare(Buffer.from((await store.get('slow', signal)) ?? []), body)).toBe(0);
  });

  test('leaves no object after an aborted upload', async () => {
    const store = aStore();
    const stop = new AbortController();
    const pace = createRateLimiter(64 * 1024, systemClock);
    const written = store.put('half', randomBytes(PART_SIZE + 1), stop.signal, {
      ...pace,
      take: async (size, waiting) => {
        await pace.take(size, waiting);
        if (!stop.signal.aborted) stop.abort(new Error('the lease was lost'));
      },
    });
    await expect(written).rejects.toThrow('the lease was lost');
    expect(await store.list('', signal)).toEqual([]);
  });

  test('supports server-side encryption', async () => {
    const store = bucketStore(server, BUCKET, { encryption: { algorithm: 'AES256' } });
    await store.put('encrypted', bytes('body'), signal);
    expect(await store.copy('encrypted', 'copied', signal)).toBe(true);
    expect(textOf(await store.get('copied', signal))).toBe('body');
  });

  test('keeps its contents when the server is killed and restarted', async () => {
    const store = aStore();
    await store.put('kept', bytes('body'), signal);
    await server.kill();
    const failure = await failureOf(store.put('lost', bytes('x'), signal));
    expect(failure).toMatchObject({ code: 'StoreUnavailable' });
    expect(failure.message).toContain(server.endpoint);
    await server.start();
    expect(await store.list('', signal)).toEqual(['kept']);
    await store.put('after', bytes('x'), signal);
  });
});

describe('credentials', () => {
  const wrong = { accessKeyId: base64('antipode-lab'), secretAccessKey: base64('not the key') };

  test('that were rotated are reloaded after the first rejection', async () => {
    const secrets: Secrets = { bucket: credentialsOf(server) };
    const store = s3Store(specOf(server, BUCKET), depsWith(secrets));
    await store.put('rotated', bytes('1'), signal);
    secrets['bucket'] = wrong;
    // The cached credentials still work, so the Secret is not read again yet.
    await store.put('rotated', bytes('2'), signal);
    const other = s3Store(specOf(server, BUCKET), depsWith(secrets));
    const failure = await failureOf(other.put('rotated', bytes('3'), signal));
    expect(failure).toMatchObject({ code: 'StoreUnauthorized' });
    expect(failure.message).toContain('spec.replication.store.s3.credentialsSecret');
    expect(failure.message).not.toContain('not the key');
    secrets['bucket'] = credentialsOf(server);
    await other.put('rotated', bytes('4'), signal);
    expect(textOf(await other.get('rotated', signal))).toBe('4');
  });

  test('may have a trailing newline', async () => {
    const { accessKeyId, secretAccessKey } = server;
    const secret = {
      accessKeyId: base64(`${accessKeyId}\n`),
      secretAccessKey: base64(`${secretAccessKey}\n`),
    };
    const store = s3Store(specOf(server, BUCKET), depsWith({ bucket: secret }));
    expect(await store.get('nothing', signal)).toBeUndefined();
  });

  test('with an unknown access key are distinguished from a wrong secret key', async () => {
    const unknown = { bucket: { ...wrong, accessKeyId: base64('nobody') } };
    const failure = await failureOf(s3Store(specOf(server, BUCKET), depsWith(unknown)).list('', signal));
    expect(failure.code).toBe('StoreUnauthorized');
    expect(failure.message).toContain('accessKeyId');
  });

  test.each([
    [{}, 'Secret bucket (spec.replication.store.s3.credentialsSecret) is not in the operator'],
    [{ bucket: { accessKeyId: base64('x') } }, 'has no secretAccessKey: add it'],
  ])('that are missing are named', async (secrets, expected) => {
    const failure = await failureOf(s3Store(specOf(server, BUCKET), depsWith(secrets)).list('', signal));
    expect(failure.code).toBe('StoreUnauthorized');
    expect(failure.message).toContain(expected);
  });
});

describe('errors name the field to correct', () => {
  const attempt = (more: Parameters<typeof specOf>[2], bucket = BUCKET) =>
    failureOf(bucketStore(server, bucket, more).put('a', bytes('x'), signal));

  test('no such bucket', async () => {
    const failure = await attempt({}, 'no-such-bucket');
    expect(failure.code).toBe('StoreNotFound');
    expect(failure.message).toContain('bucket no-such-bucket at');
    expect(failure.message).toContain('spec.replication.store.s3.bucket');
    // A missing bucket is also an error for reads, where a missing object is not.
    expect(await failureOf(bucketStore(server, 'no-such-bucket').get('a', signal))).toMatchObject({
      code: 'StoreNotFound',
    });
  });

  test.each([
    ['another region', { region: 'eu-west-1' }, 'StoreMisconfigured', 's3.region'],
    [
      'a host name that does not resolve',
      { endpoint: 'http://nowhere.invalid' },
      'StoreUnavailable',
      's3.endpoint',
    ],
  ])('%s', async (_, more, code, field) => {
    const failure = await attempt(more);
    expect(failure.code).toBe(code);
    expect(failure.message).toContain(field);
  });

  test('an https endpoint for a server that speaks http', async () => {
    const failure = await attempt({ endpoint: server.endpoint.replace('http:', 'https:') });
    expect(failure.code).toBe('StoreMisconfigured');
    expect(failure.message).toContain('http or https');
  });

  test('a certificate from an unknown authority, until caSecret provides the CA', async () => {
    const secrets: Secrets = { bucket: credentialsOf(secure) };
    const failure = await failureOf(s3Store(specOf(secure, BUCKET), depsWith(secrets)).list('', signal));
    expect(failure.code).toBe('StoreMisconfigured');
    expect(failure.message).toContain('spec.replication.store.s3.caSecret');
    secrets['authority'] = { 'ca.crt': base64(secure.authority ?? '') };
    const store = s3Store(specOf(secure, BUCKET, { caSecret: 'authority' }), depsWith(secrets));
    const body = randomBytes(3_000_000);
    await store.put('over-tls', body, signal);
    expect(Buffer.compare(Buffer.from((await store.get('over-tls', signal)) ?? []), body)).toBe(0);
  });
});
