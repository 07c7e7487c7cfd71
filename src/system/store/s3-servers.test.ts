/** Tests how the store handles the responses of S3 servers other than AWS. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { textAt } from '../../api/fields.ts';
import { encryptionProblem } from '../../replication/points/store-checks.ts';
import { systemClock as clock } from '../clock.ts';
import { s3Store } from './s3.ts';
import { PART_SIZE } from './s3-upload.ts';

const { signal } = new AbortController();
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const keys = { accessKeyId: base64('my-id'), secretAccessKey: base64('hush') };

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly query: URLSearchParams;
  readonly body: Buffer;
}
let server: Server;
let respond: (exchange: Exchange) => void;

beforeEach(async () => {
  server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const query = new URL(request.url ?? '', 'http://bucket').searchParams;
      respond({ request, response, query, body: Buffer.concat(chunks) });
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

function testStore() {
  const { port } = server.address() as AddressInfo;
  const where = {
    bucket: 'points',
    region: 'auto',
    endpoint: `http://127.0.0.1:${port}`,
    forcePathStyle: true,
  };
  const spec = { ...where, credentialsSecret: 'dr-bucket' };
  return s3Store(spec, { secrets: async () => keys, clock, random: Math.random, proxyFor: () => undefined });
}

const refuse = (response: ServerResponse, status: number, code: string): unknown =>
  response.writeHead(status).end(`<?xml version="1.0"?><Error><Code>${code}</Code></Error>`);
const page = (key: string, end: string): string =>
  `<?xml version="1.0"?><ListBucketResult><Contents><Key>${key}</Key></Contents>${end}</ListBucketResult>`;

test('a list ends with the page that is not truncated, even if it has an empty token', async () => {
  respond = ({ response, query }) =>
    query.has('continuation-token')
      ? response.end(
          page('b', '<IsTruncated>false</IsTruncated><NextContinuationToken></NextContinuationToken>'),
        )
      : response.end(
          page('a', '<IsTruncated>true</IsTruncated><NextContinuationToken>1</NextContinuationToken>'),
        );

  expect(await testStore().list('', signal)).toEqual(['a', 'b']);
});

test.each([
  ['no token', ''],
  ['a repeated token', '<NextContinuationToken>1</NextContinuationToken>'],
])('a truncated list with %s is an error, not a partial or endless list', async (_, token) => {
  respond = ({ response }) => response.end(page('a', `<IsTruncated>true</IsTruncated>${token}`));

  await expect(testStore().list('', signal)).rejects.toThrow(
    'truncated list without a usable continuation token',
  );
});

test.each([
  [501, 'NotImplemented'],
  [400, 'InvalidArgument'],
  [405, 'MethodNotAllowed'],
])('create checks for the key first if a conditional write returns %i %s', async (status, code) => {
  const held = new Set(['old']);
  respond = ({ request, response }) => {
    const key = new URL(request.url ?? '', 'http://bucket').pathname.split('/').at(-1) ?? '';
    if (request.method === 'GET')
      return held.has(key) ? response.end('x') : refuse(response, 404, 'NoSuchKey');
    if (request.headers['if-none-match'] !== undefined) return refuse(response, status, code);
    held.add(key);
    return response.end();
  };
  const store = testStore();

  expect(await store.create('old', Buffer.from('x'), signal)).toBe(false);
  expect(await store.create('new', Buffer.from('x'), signal)).toBe(true);
  expect([...held]).toEqual(['old', 'new']);
});

test.each([
  ['matches', true],
  ['differs', false],
])('an upload whose completion response was lost is read back: it %s', async (_, isThere) => {
  const body = Buffer.alloc(PART_SIZE + 1, 7);
  let completions = 0;
  respond = ({ request, response, query }) => {
    if (query.has('uploads'))
      return response.end(
        '<?xml version="1.0"?><InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>',
      );
    if (request.method === 'GET') return response.end(isThere ? body : Buffer.from('another'));
    if (request.method === 'DELETE') return response.writeHead(204).end();
    if (query.has('partNumber')) return response.setHeader('ETag', '"e"').end();
    completions += 1;
    return completions === 1 ? response.destroy() : refuse(response, 404, 'NoSuchUpload');
  };

  const sent = testStore().put('archive', body, signal);

  const ended = await sent.then(
    () => 'stored',
    (error: unknown) => textAt(error, 'name'),
  );
  expect(ended).toBe(isThere ? 'stored' : 'StoreError');
});

test("an error has the server's message, without the credentials", async () => {
  respond = ({ response }) =>
    response
      .writeHead(403)
      .end('<Error><Code>AccessDenied</Code><Message>my-id and hush are over quota</Message></Error>');

  await expect(testStore().list('', signal)).rejects.toThrow('"[redacted] and [redacted] are over quota"');
});

test('a missing object is not copied, although the server would accept that', async () => {
  respond = ({ request, response }) =>
    request.method === 'GET' ? refuse(response, 404, 'NoSuchKey') : response.end('<CopyObjectResult/>');

  expect(await testStore().copy('lost', 'copy', signal)).toBe(false);
});

test.each([
  [200, { 'x-amz-server-side-encryption': 'AES256' }, undefined],
  [200, { 'x-amz-server-side-encryption': 'aws:kms' }, expect.stringContaining('reports aws:kms')],
  [200, {}, expect.stringContaining('reports no')],
  [403, {}, expect.stringContaining('could not be verified')],
])('encryption counts only if the server confirms it: %i %j', async (status, headers, problem) => {
  respond = ({ response }) => response.writeHead(status, headers).end();

  expect(await encryptionProblem(testStore(), 'point', 'AES256', signal)).toEqual(problem);
});
