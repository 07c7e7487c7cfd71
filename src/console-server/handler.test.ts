import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { afterEach, describe, expect, it } from 'vitest';
import { send, startConsole, textOf } from '../../test/support/console/console.ts';
import { seconds } from '../domain/base/time.ts';
import { MAX_BODY_BYTES } from './routes.ts';

const SCENARIOS = '/api/kube/apis/antipode.dev/v1alpha1/drscenarios';
const EXECUTIONS = '/api/kube/apis/antipode.dev/v1alpha1/namespaces/dr/drexecutions';
const DRAFT = '/api/kube/apis/antipode.dev/v1alpha1/namespaces/dr/drscenarios/antipode-draft-x';
const DATE = 'Mon, 01 Jun 2026 00:00:00 GMT';

const running: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of running.splice(0)) await close();
});

async function start(answer?: (request: IncomingMessage, response: ServerResponse) => void) {
  const started = await startConsole(answer);
  running.push(started.close);
  return started;
}

/** A fake API server that records its requests. */
function echo() {
  const seen: { url: string | undefined; headers: IncomingMessage['headers']; body: string }[] = [];
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    seen.push({ url: request.url, headers: request.headers, body: await textOf(request) });
    response
      .writeHead(200, { 'content-type': 'application/json', date: DATE, 'audit-id': 'x' })
      .end('{"a":1}');
  };
  return { seen, answer: (...args: Parameters<typeof answer>) => void answer(...args) };
}

describe('the console', () => {
  it('exchanges the token for a cookie and redirects; the cookie grants access to the pages', async () => {
    const { port, session } = await start();

    const entered = await send(port, `/?token=${session.token}`);
    const cookie = String(entered.headers['set-cookie']).split(';')[0];
    const page = await send(port, '/', { headers: { cookie } });

    expect({ status: entered.statusCode, location: entered.headers.location }).toEqual({
      status: 303,
      location: '/',
    });
    expect(await textOf(page)).toBe('<p>console</p>');
    expect(page.headers).toMatchObject({
      'content-security-policy': expect.stringContaining("default-src 'none'; script-src 'self'"),
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'no-referrer',
    });
  });

  it('explains a refusal in HTML for pages, and in JSON for the API', async () => {
    const { port } = await start();

    const page = await send(port, '/?token=wrong');
    const answer = await send(port, SCENARIOS);

    expect([page.statusCode, answer.statusCode]).toEqual([403, 403]);
    expect(await textOf(page)).toContain('kubectl dr console');
    expect(JSON.parse(await textOf(answer))).toEqual({ message: expect.any(String) });
  });

  it('compresses pages for browsers that accept gzip', async () => {
    const { open } = await start();

    const page = await open('/', { headers: { 'accept-encoding': 'gzip, br' } });

    expect(page.headers['content-encoding']).toBe('gzip');
    expect(gunzipSync(await buffer(page)).toString()).toBe('<p>console</p>');
  });

  it('reports the cluster that it is connected to', async () => {
    const { ask } = await start();

    const { text, headers } = await ask('/api/session');

    expect(JSON.parse(text)).toEqual({ context: 'main', namespace: 'dr' });
    expect(headers.date).toBeUndefined();
  });

  it('forwards a request with the credentials of the user and no browser header', async () => {
    const { seen, answer } = echo();
    const { ask } = await start(answer);

    const { status, headers, text } = await ask(`${SCENARIOS}?limit=5`, {
      headers: { authorization: 'Bearer other', 'impersonate-user': 'admin', accept: 'application/json' },
    });

    expect({ status, text }).toEqual({ status: 200, text: '{"a":1}' });
    expect(headers).toMatchObject({
      date: DATE,
      'content-type': 'application/json',
      'cache-control': 'no-store',
    });
    expect(headers).not.toHaveProperty('audit-id');
    expect(seen.map(({ url }) => url)).toEqual(['/apis/antipode.dev/v1alpha1/drscenarios?limit=5']);
    expect(seen[0]?.headers.authorization).toBe('Bearer of-the-user');
    expect(Object.keys(seen[0]?.headers ?? {}).toSorted()).toEqual(
      ['accept', 'authorization', 'connection', 'host', 'user-agent'].toSorted(),
    );
  });

  it('forwards a request body up to the size limit of the API server', async () => {
    const { seen, answer } = echo();
    const { ask } = await start(answer);
    const make = (body: string, more = {}) =>
      ask(EXECUTIONS, { method: 'POST', body, headers: { 'content-type': 'application/json', ...more } });

    expect(await make('{"kind":"DRExecution","ü":1}')).toMatchObject({ status: 200 });
    expect(await make('x'.repeat(MAX_BODY_BYTES + 1))).toMatchObject({ status: 413 });
    expect(await make('x'.repeat(MAX_BODY_BYTES + 1), { 'transfer-encoding': 'chunked' })).toMatchObject({
      status: 413,
    });
    expect(seen.map(({ body }) => body)).toEqual(['{"kind":"DRExecution","ü":1}']);
  });

  it('forwards the deletion of a draft with its preconditions', async () => {
    const { seen, answer } = echo();
    const { ask } = await start(answer);
    const body = '{"preconditions":{"uid":"1"}}';

    await ask(DRAFT, { method: 'DELETE' });
    // Node's client sends a DELETE without it, as if it had no body.
    const headers = { 'content-type': 'application/json', 'content-length': body.length };
    await ask(DRAFT, { method: 'DELETE', body, headers });

    expect(seen.map((request) => [request.body, request.headers['content-type']])).toEqual([
      ['', undefined],
      [body, 'application/json'],
    ]);
  });

  it.each([
    '/api/kube/api/v1/secrets',
    '/api/kube/apis/antipode.dev/v1alpha1/drscenarios/../../../../api/v1/secrets',
    '/api/kube/apis/antipode.dev/v1alpha1/namespaces/dr%2f..%2f/drscenarios',
    '/api/kube//version',
    '/api/kube',
    '/api/other',
    '/../package.json',
    '/%2e%2e/package.json',
    '//version',
  ])('returns 404 for %s without forwarding it', async (path) => {
    const { seen, answer } = echo();
    const { ask } = await start(answer);

    expect(await ask(path)).toMatchObject({ status: 404 });
    expect(await ask(path, { method: 'DELETE' })).toMatchObject({ status: 404 });
    expect(seen).toEqual([]);
  });

  it('returns an error response unchanged', async () => {
    const { ask } = await start((_, response) => response.writeHead(403).end('{"reason":"Forbidden"}'));

    expect(await ask(SCENARIOS)).toMatchObject({ status: 403, text: '{"reason":"Forbidden"}' });
  });

  it('reports that the API server is unreachable', async () => {
    const { ask } = await start();

    const { status, text } = await ask(SCENARIOS);

    expect(status).toBe(502);
    expect(JSON.parse(text)).toEqual({ message: expect.stringContaining('connection closed') });
  });

  it('reports that the API server timed out', async () => {
    let isAsked = (): void => undefined;
    const asked = new Promise<void>((resolve) => (isAsked = resolve));
    const { ask, clock } = await start(() => isAsked());

    const answer = ask(SCENARIOS);
    await asked;
    await clock.advance(seconds(11));

    expect(await answer).toMatchObject({
      status: 502,
      text: expect.stringContaining('no answer within 10s'),
    });
  });
});

describe('a watch', () => {
  it('streams events beyond the request timeout, and ends when the client disconnects', async () => {
    const watches: ServerResponse[] = [];
    const { open, clock } = await start((_, response) => {
      watches.push(response.writeHead(200, { 'content-type': 'application/json' }));
      response.flushHeaders();
    });

    const stream = await open(`${SCENARIOS}?watch=1`);
    const [watch] = watches;
    if (watch === undefined) throw new Error('the watch did not arrive');
    for (const event of ['{"type":"ADDED"}\n', '{"type":"DELETED"}\n']) {
      await clock.advance(seconds(60));
      watch.write(event);
      const [chunk] = await once(stream, 'data');
      expect(String(chunk)).toBe(event);
    }
    stream.destroy();
    await expect.poll(() => watch.closed).toBe(true);
  });

  it('ends with the console', async () => {
    const { open, end } = await start((_, response) => response.writeHead(200).flushHeaders());

    const stream = await open(`${SCENARIOS}?watch=1`);
    const broken = textOf(stream);
    await end();

    await expect(broken).rejects.toThrow('aborted');
  });

  it('is refused when too many are open, and not after one has ended', async () => {
    const { open, ask } = await start((_, response) => response.writeHead(200).flushHeaders());
    const path = `${SCENARIOS}?watch=1`;

    const streams = await Promise.all(Array.from({ length: 64 }, () => open(path)));
    expect(await ask(path)).toMatchObject({ status: 429 });
    for (const stream of streams) stream.destroy();

    await expect.poll(async () => (await open(path)).statusCode).toBe(200);
  });
});
