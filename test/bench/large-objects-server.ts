/**
 * Simulates an API server with Namespaces and Secrets for large-objects.ts. It pages, watches and accepts writes, but
 * validates nothing. Secret values are derived from their names, so the server itself needs little memory.
 */

import { createCipheriv, createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fieldsAt, parseJson, textAt } from '../../src/api/fields.ts';
import { discoveryOf, startServer, type TestServer } from '../support/kube/api-server.ts';

export interface Secrets {
  readonly namespace: string;
  readonly count: number;
  readonly kilobytes: number;
}

const VERBS = ['get', 'list', 'watch', 'create', 'patch'];
const DISCOVERY: Readonly<Record<string, object>> = {
  '/readyz': {},
  '/api': discoveryOf([
    { resource: 'namespaces', kind: 'Namespace', namespaced: false, verbs: VERBS },
    { resource: 'secrets', kind: 'Secret', namespaced: true, verbs: VERBS },
  ]),
  '/apis': discoveryOf([]),
};

interface Stored {
  readonly namespace: string;
  readonly name: string;
  json(): string;
}

/** Helm stores base64 text, which the API encodes again. */
function releaseOf(namespace: string, name: string, kilobytes: number): string {
  const key = createHash('sha256').update(`${namespace}/${name}`).digest();
  const random = createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(kilobytes * 750));
  return Buffer.from(random.toString('base64')).toString('base64');
}

/** @param isEmpty whether to start without the Secrets, and to accept them only with their original content */
export function startApiServer(all: readonly Secrets[], isEmpty: boolean): Promise<TestServer> {
  const secrets = new Map<string, Stored>();
  const release = (namespace: string, name: string): string =>
    releaseOf(namespace, name, all.find((entry) => entry.namespace === namespace)?.kilobytes ?? 0);
  const add = (namespace: string, name: string, written: object = {}): Stored => {
    const metadata = { name, namespace, uid: `${namespace}-${name}`, resourceVersion: '1', ...written };
    const json = () =>
      `{"apiVersion":"v1","kind":"Secret","type":"helm.sh/release.v1","metadata":${JSON.stringify(metadata)},"data":{"release":"${release(namespace, name)}"}}`;
    secrets.set(`${namespace}/${name}`, { namespace, name, json });
    return { namespace, name, json };
  };
  for (const { namespace, count } of isEmpty ? [] : all)
    for (let index = 0; index < count; index += 1) add(namespace, `sh.helm.release.v1.app.v${index + 1}`);

  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'https://server');
    const body = await text(request);
    const [, namespace, name] =
      /^\/api\/v1(?:\/namespaces\/([^/]+))?(?:\/secrets(?:\/(.+))?)?$/.exec(pathname) ?? [];
    if (pathname in DISCOVERY) return response.end(JSON.stringify(DISCOVERY[pathname]));
    if (query.has('watch')) return response.flushHeaders();
    if (pathname === '/api/v1/namespaces') {
      const items = all.map((entry) => namespaceOf(entry.namespace));
      return response.end(JSON.stringify({ metadata: { resourceVersion: '1' }, items }));
    }
    if (!pathname.includes('/secrets')) return response.end(JSON.stringify(namespaceOf(namespace ?? '')));
    if (query.has('dryRun')) return response.end(body);
    if (request.method === 'POST' && namespace !== undefined) {
      const object = parseJson(body);
      const created = textAt(object, 'metadata', 'name') ?? '';
      if (textAt(object, 'data', 'release') !== release(namespace, created))
        return response.writeHead(422).end();
      return response.end(add(namespace, created, fieldsAt(object, 'metadata')).json());
    }
    if (name === undefined) {
      const listed = [...secrets.values()].filter(
        (secret) => namespace === undefined || secret.namespace === namespace,
      );
      return Readable.from(pageOf(listed, query)).pipe(response);
    }
    const found = secrets.get(`${namespace}/${name}`);
    if (found !== undefined) return response.end(found.json());
    return response.writeHead(404).end(JSON.stringify({ reason: 'NotFound', details: { name } }));
  };
  return startServer((_token, request, response) => {
    answer(request, response).catch(() => response.destroy());
  });
}

const namespaceOf = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, uid: name, resourceVersion: '1' },
});

function* pageOf(listed: readonly Stored[], query: URLSearchParams): Generator<string> {
  const start = Number(query.get('continue'));
  const end = start + Number(query.get('limit') ?? listed.length);
  const more = end < listed.length ? { continue: String(end), remainingItemCount: listed.length - end } : {};
  yield `{"metadata":${JSON.stringify({ resourceVersion: '1', ...more })},"items":[`;
  for (const [index, secret] of listed.slice(start, end).entries())
    yield `${index === 0 ? '' : ','}${secret.json()}`;
  yield ']}';
}
