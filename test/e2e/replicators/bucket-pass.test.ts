/** Single passes of a bucket copy, with real rclone and a small S3 server that can be busy and have opaque ETags. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { addOnPrograms } from '../../../hack/harness/add-on.ts';
import { startMover } from '../../../hack/harness/mover-process.ts';

const md5 = (body: Buffer) => createHash('md5').update(body).digest();

async function twoBuckets(opaque: readonly string[] = []) {
  const objects = new Map<string, { body: Buffer; etag: string; time: Date }>();
  const requests: string[] = [];
  const put = (path: string, content: Buffer | string) => {
    const body = Buffer.from(content);
    const etag = `"${(opaque.some((bucket) => path.startsWith(bucket)) ? randomBytes(16) : md5(body)).toString('hex')}"`;
    objects.set(path, { body, etag, time: new Date() });
    return etag;
  };
  const list = (bucket: string, query: URLSearchParams) => {
    const prefix = `${bucket}/${query.get('prefix') ?? ''}`;
    const entries = [...objects]
      .filter(([path]) => path.startsWith(prefix))
      .map(([path, { body, etag, time }]) => {
        const slash = query.get('delimiter') ? path.indexOf('/', prefix.length) : -1;
        return slash >= 0
          ? `<CommonPrefixes><Prefix>${path.slice(bucket.length + 1, slash + 1)}</Prefix></CommonPrefixes>`
          : `<Contents><Key>${path.slice(bucket.length + 1)}</Key><Size>${body.length}</Size><ETag>${etag}</ETag><LastModified>${time.toISOString()}</LastModified></Contents>`;
      });
    return `<ListBucketResult>${[...new Set(entries)].join('')}</ListBucketResult>`;
  };
  const server = createServer(
    (request, response) =>
      void buffer(request).then((body) => {
        const { method, headers } = request;
        const url = new URL(request.url ?? '', 'http://s3');
        const path = decodeURIComponent(url.pathname.slice(1));
        const refuse = (status: number, code: string) =>
          response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
        requests.push(`${url.searchParams.has('list-type') ? 'LIST' : method} ${path}`);
        if (url.searchParams.has('list-type'))
          return response.end(list(path.replace('/', ''), url.searchParams));
        if (method === 'DELETE' || (method === 'GET' && path.endsWith('.tmp'))) objects.delete(path);
        if (method === 'DELETE') return response.writeHead(204).end();
        if (method === 'PUT') {
          const original = objects.get(decodeURIComponent(String(headers['x-amz-copy-source'])));
          if (original !== undefined)
            return response.end(
              `<CopyObjectResult><ETag>${put(path, original.body)}</ETag></CopyObjectResult>`,
            );
          if (![undefined, md5(body).toString('base64')].includes(headers['content-md5']?.toString()))
            return refuse(400, 'BadDigest');
          return response.writeHead(200, { etag: put(path, body) }).end();
        }
        const found = objects.get(path);
        if (found === undefined) return refuse(404, 'NoSuchKey');
        if (path.endsWith('.denied') || (method === 'GET' && path.endsWith('.archived')))
          return refuse(403, 'AccessDenied');
        return response
          .writeHead(200, {
            etag: found.etag,
            'content-length': found.body.length,
            'last-modified': found.time.toUTCString(),
          })
          .end(found.body);
      }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const home = mkdtempSync(join(tmpdir(), 'antipode-buckets-'));
  onTestFinished(() => {
    server.close();
    rmSync(home, { recursive: true });
  });
  const place = { path: dirname((await addOnPrograms(['rclone']))('rclone')), home, repository: '' };
  const remote = (path: string) => ({
    path,
    region: 'us-east-1',
    isPathStyle: true,
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
  });
  return {
    objects,
    put,
    sent: (pattern: RegExp) => requests.filter((request) => pattern.test(request)),
    contents: (folder: string) =>
      Object.fromEntries(
        [...objects]
          .filter(([path]) => path.startsWith(folder))
          .map(([path, { body }]) => [path.slice(folder.length), String(body)]),
      ),
    pass: async (from = 'west', to = 'north', epoch = 0) => {
      requests.length = 0;
      const result = await startMover(
        place,
        {},
        { task: { version: 1, from: remote(from), to: remote(to), epoch, maxDeletions: 1000 } },
      ).result();
      return result.kind === 'Failed' ? result : result.kind;
    },
  };
}

test.for(['west', 'north', 'west and north'])(
  'with opaque ETags in %s, only changes are copied, in both directions',
  async (opaque) => {
    const { objects, put, pass, sent, contents } = await twoBuckets(opaque.split(' and '));
    for (let index = 0; index < 20; index += 1) put(`west/app/${index}`, `first ${index}`);
    expect(await pass()).toBe('BucketCopied');
    put('west/app/3', 'other 3');
    objects.delete('west/app/4');
    expect(await pass()).toBe('BucketCopied');
    expect(new Set(sent(/^PUT north\/app/))).toEqual(new Set(['PUT north/app/3']));
    expect(contents('north/app')).toEqual(contents('west/app'));

    put('north/antipode-replicator/epoch', '1');
    put('west/app/5', 'later 5');
    expect(await pass('north', 'west', 1)).toBe('BucketCopied');
    expect(Object.values(contents('west/antipode-replicator/replaced'))).toEqual(['later 5']);
    expect(await pass('north', 'west', 1)).toBe('BucketCopied');
    expect(sent(/^PUT/)).toEqual([]);

    put('west/antipode-replicator/equal', 'damaged');
    expect(await pass('north', 'west', 1)).toBe('BucketCopied');
    expect(contents('west/app')).toEqual(contents('north/app'));
  },
);

test('the number of listings does not depend on the folders', async () => {
  const { put, pass, sent, contents } = await twoBuckets();
  for (let index = 0; index < 200; index += 1) put(`west/${index}/file`, `${index}`);
  expect(await pass()).toBe('BucketCopied');
  expect(contents('north/')).toEqual(contents('west/'));
  expect(sent(/^LIST/).length).toBeLessThan(10);
  await pass();
  expect(sent(/./).length).toBeLessThan(10);
});

test('an object that vanishes is no error, and unusual keys are copied', async () => {
  const { put, pass, contents } = await twoBuckets();
  for (const key of [
    'upload.tmp',
    'caf\u00e9',
    'cafe\u0301',
    ' #a ',
    'two\nlines',
    'a\u2028b',
    'both',
    'both/below',
    '[x]*',
  ])
    put(`west/${key}`, key);
  expect(await pass()).toBe('BucketCopied');
  expect(contents('north/')).toEqual(contents('west/'));
});

test.for(['a.denied', 'a.archived'])(
  'the unreadable object %s fails the pass, and the others are copied',
  async (key) => {
    const { put, pass, contents } = await twoBuckets();
    for (const name of [key, 'b']) put(`west/${name}`, name);
    expect(await pass()).toMatchObject({ reason: 'RcloneFailed' });
    expect(contents('north/')).toEqual({ b: 'b' });
  },
);
