/** A local server with the S3 calls that a store makes. It keeps one bucket in memory and checks no credentials. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { systemClock } from '../../../src/system/clock.ts';
import { s3Store } from '../../../src/system/store/s3.ts';
import type { Store } from '../../../src/system/store/store.ts';

export interface S3Server {
  readonly port: number;
  /** The parts of each multipart upload that is neither completed nor aborted, by key. */
  readonly uploads: Map<string, Buffer[]>;
  readonly objects: Map<string, Buffer>;
  /** Whether to complete the next upload but reply as to a retry, which no longer finds the upload. */
  losesCompletion: boolean;
  close(): void;
}

export async function startS3Server(): Promise<S3Server> {
  const server = createServer((request, response) => {
    buffer(request).then(
      (body) => answer(state, request, body, response),
      () => response.destroy(),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('a server without a port');
  const state: S3Server = {
    port: address.port,
    uploads: new Map(),
    objects: new Map(),
    losesCompletion: false,
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
  return state;
}

export function storeAt(port: number): Store {
  const place = { bucket: 'points', region: 'eu-north-1', endpoint: `http://127.0.0.1:${port}` };
  const secrets = async () => ({ accessKeyId: 'bWU=', secretAccessKey: 'c2VjcmV0' });
  const deps = { secrets, clock: systemClock, random: Math.random, proxyFor: () => undefined };
  return s3Store({ ...place, forcePathStyle: true, credentialsSecret: 'bucket' }, deps);
}

function answer(state: S3Server, request: IncomingMessage, body: Buffer, response: ServerResponse): unknown {
  const { objects, uploads } = state;
  const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://bucket');
  const key = pathname.slice('/points/'.length);
  const ok = (text: string | Buffer = '') => response.writeHead(200, { ETag: '"e"' }).end(text);
  const fail = (status: number, code: string) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
  if (query.has('list-type')) {
    const keys = [...objects.keys()].filter((name) => name.startsWith(query.get('prefix') ?? ''));
    return ok(
      `<ListBucketResult>${keys.map((name) => `<Contents><Key>${name}</Key></Contents>`).join('')}</ListBucketResult>`,
    );
  }
  if (request.method === 'DELETE') {
    (query.has('uploadId') ? uploads : objects).delete(key);
    return response.writeHead(204).end();
  }
  if (query.has('uploads')) {
    uploads.set(key, []);
    return ok('<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>');
  }
  if (request.method === 'PUT') {
    if (query.has('partNumber')) uploads.get(key)?.push(body);
    else objects.set(key, body);
    return ok();
  }
  if (request.method === 'POST') {
    objects.set(key, Buffer.concat(uploads.get(key) ?? []));
    uploads.delete(key);
    if (state.losesCompletion) return fail(404, 'NoSuchUpload');
    return ok('<CompleteMultipartUploadResult><ETag>"e"</ETag></CompleteMultipartUploadResult>');
  }
  const object = objects.get(key);
  if (object === undefined) return fail(404, 'NoSuchKey');
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? '') ?? [];
  if (first === undefined) return ok(object);
  if (Number(first) >= object.length) return fail(416, 'InvalidRange');
  return response.writeHead(206).end(object.subarray(Number(first), Number(last) + 1));
}
