/**
 * Serves the console's pages, and a fake API server under /api that supports list, watch, create, patch and delete.
 * It stores objects, but does no validation or admission. The operator is running until a test stores its Lease.
 */
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { type Fields, isFields } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { operatorLease } from './sample-object.ts';

export interface ServedCluster {
  readonly url: string;
  readonly put: (plural: string, object: KubeObject) => void;
  /** The create requests received. */
  readonly created: { readonly path: string; readonly object: KubeObject }[];
  /** The patch and delete requests received. `patch` is undefined for a delete. */
  readonly changed: { readonly path: string; readonly patch: unknown }[];
  /** Switches that a test can change at any time. */
  readonly behavior: { isOffline: boolean; isAllowed: boolean; onWrite: (object: KubeObject) => void };
  readonly close: () => void;
}

const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";
const TYPES: Readonly<Record<string, string>> = { html: 'text/html', js: 'text/javascript', css: 'text/css' };
const NAMED = /\/namespaces\/([^/]+)\/(configmaps|leases)\/([^/]+)$/;

export async function serveCluster(
  pages: string,
  objects: Readonly<Record<string, readonly KubeObject[]>>,
): Promise<ServedCluster> {
  const store = createStore(objects);
  const created: ServedCluster['created'] = [];
  const changed: ServedCluster['changed'] = [];
  const behavior: ServedCluster['behavior'] = { isOffline: false, isAllowed: true, onWrite: () => undefined };
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '/', 'http://localhost');
    const answer = !url.pathname.startsWith('/api/')
      ? page(pages, url.pathname, response)
      : request.method === 'GET' || behavior.isOffline
        ? read(response, url, store, behavior.isOffline)
        : request.method === 'POST'
          ? create(request, response, url.pathname, { kept: store, created, behavior })
          : change(request, response, url.pathname, { kept: store, changed, behavior });
    answer.catch((error: unknown) => response.destroy(error instanceof Error ? error : undefined));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const close = (): void => {
    server.closeAllConnections();
    server.close();
  };
  return {
    url: `http://127.0.0.1:${port}/`,
    put: (plural, object) => store.put(plural, object),
    created,
    changed,
    behavior,
    close,
  };
}

/** An object store keyed by plural resource name, with its watchers. */
function createStore(objects: Readonly<Record<string, readonly KubeObject[]>>) {
  const all = new Map(Object.entries(objects));
  const watchers = new Map<ServerResponse, string>();
  // In resourceVersion order. A watch first replays the changes since the version that it names.
  const changes: { readonly plural: string; readonly line: string }[] = [];
  const isSame = (a: KubeObject, b: KubeObject): boolean =>
    a.metadata.name === b.metadata.name && a.metadata.namespace === b.metadata.namespace;
  return {
    get: (plural: string, namespace: string, name: string) =>
      all.get(plural)?.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace),
    list: (plural: string) => ({
      metadata: { resourceVersion: `${changes.length}` },
      items: all.get(plural) ?? [],
    }),
    put(plural: string, given: KubeObject): void {
      const metadata = { ...given.metadata, resourceVersion: `${changes.length + 1}` };
      const object = { ...given, metadata };
      all.set(plural, [...(all.get(plural) ?? []).filter((one) => !isSame(one, object)), object]);
      const line = `${JSON.stringify({ type: 'MODIFIED', object })}\n`;
      changes.push({ plural, line });
      for (const [response, watched] of watchers) if (watched === plural) response.write(line);
    },
    watch(plural: string, since: number, response: ServerResponse): void {
      for (const one of changes.slice(since)) if (one.plural === plural) response.write(one.line);
      watchers.set(response, plural);
      response.on('close', () => watchers.delete(response));
    },
  };
}
type ObjectStore = ReturnType<typeof createStore>;

function respond(response: ServerResponse, code: number, body: object): void {
  response.writeHead(code, { 'content-type': 'application/json' });
  response.end(JSON.stringify(body));
}

async function read(
  response: ServerResponse,
  url: URL,
  store: ObjectStore,
  isOffline: boolean,
): Promise<void> {
  if (isOffline) return respond(response, 502, { message: 'the API server does not answer' });
  if (url.pathname === '/api/session')
    return respond(response, 200, { context: 'dr-admin@eu-central', namespace: 'dr' });
  const [, namespace = '', resource = '', name] = NAMED.exec(url.pathname) ?? [];
  if (name !== undefined) {
    const found =
      store.get(resource, namespace, name) ?? (resource === 'leases' ? operatorLease(0) : undefined);
    return respond(response, found ? 200 : 404, found ?? { message: `${resource} "${name}" not found` });
  }
  const plural = url.pathname.split('/').at(-1) ?? '';
  if (!url.searchParams.has('watch')) return respond(response, 200, store.list(plural));
  response.writeHead(200, { 'content-type': 'application/json' });
  response.flushHeaders();
  store.watch(plural, Number(url.searchParams.get('resourceVersion')), response);
}

async function create(
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  {
    kept: store,
    created,
    behavior,
  }: Pick<ServedCluster, 'created' | 'behavior'> & { readonly kept: ObjectStore },
): Promise<void> {
  const object = (await json(request)) as KubeObject;
  if (request.headers['x-antipode'] !== 'console')
    return respond(response, 403, { message: 'x-antipode is missing' });
  if (path.endsWith('selfsubjectaccessreviews'))
    return respond(response, 201, { ...object, status: { allowed: behavior.isAllowed } });
  if (path.endsWith('selfsubjectreviews'))
    return respond(response, 201, { ...object, status: { userInfo: { username: 'ada' } } });
  created.push({ path, object });
  const name = object.metadata.name ?? `${String(object.metadata['generateName'])}x7k2p`;
  const creationTimestamp = new Date().toISOString();
  const stored = { ...object, metadata: { ...object.metadata, name, creationTimestamp, generation: 1 } };
  store.put(path.split('/').at(-1) ?? '', stored);
  behavior.onWrite(stored);
  return respond(response, 201, stored);
}

async function change(
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  {
    kept: store,
    changed,
    behavior,
  }: Pick<ServedCluster, 'changed' | 'behavior'> & { readonly kept: ObjectStore },
): Promise<void> {
  if (request.headers['x-antipode'] !== 'console')
    return respond(response, 403, { message: 'x-antipode is missing' });
  const [plural = '', name = ''] = path.split('/').slice(-2);
  const namespace = path.split('/').at(-3) ?? '';
  const known = store.get(plural, namespace, name);
  if (known === undefined) return respond(response, 404, { message: `${plural} "${name}" not found` });
  const patch: unknown = request.method === 'PATCH' ? await json(request) : undefined;
  changed.push({ path, patch });
  if (patch === undefined) return respond(response, 200, {});
  const metadata = { ...known.metadata, generation: (known.metadata.generation ?? 1) + 1 };
  const object = { ...known, ...merged(known, patch), metadata };
  store.put(plural, object);
  behavior.onWrite(object);
  return respond(response, 200, object);
}

/** Applies a JSON merge patch (RFC 7386), in which null removes a field. */
function merged(target: unknown, patch: unknown): Fields {
  const fields = isFields(target) ? { ...target } : {};
  for (const [name, value] of Object.entries(isFields(patch) ? patch : {}))
    if (value === null) delete fields[name];
    else fields[name] = isFields(value) ? merged(fields[name], value) : value;
  return fields;
}

async function page(folder: string, path: string, response: ServerResponse): Promise<void> {
  const name = path === '/' ? 'index.html' : path.slice(1);
  const type = TYPES[name.split('.').at(-1) ?? ''];
  if (type === undefined || name.includes('/')) return void response.writeHead(404).end();
  const text = await readFile(join(folder, name));
  response.writeHead(200, { 'content-type': `${type}; charset=utf-8`, 'content-security-policy': POLICY });
  response.end(text);
}
