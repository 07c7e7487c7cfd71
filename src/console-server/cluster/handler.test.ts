import type { IncomingHttpHeaders } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import { startClusterConsole } from '../../../test/support/console/cluster-console.ts';
import { type Asked, send, textOf } from '../../../test/support/console/console.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';

const SCENARIOS = '/api/kube/apis/antipode.dev/v1alpha1/drscenarios';
const HOST = 'console.example';

const running: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of running.splice(0)) await close();
});

/** Starts the console in front of a fake API server that maps tokens to users. */
async function start(users: Readonly<Record<string, string>>) {
  const seen: { readonly token: string; readonly url: string; readonly headers: IncomingHttpHeaders }[] = [];
  const { port, lose, close } = await startClusterConsole({
    answer: (token, { url = '', headers }, response) => {
      seen.push({ token, url, headers });
      const username = users[token];
      if (username === undefined) return void response.writeHead(401).end('{"message":"Unauthorized"}');
      response.writeHead(200).end(JSON.stringify({ status: { userInfo: { username } } }));
    },
    readPage: async () => ({ contentType: 'text/html', body: Buffer.from('<p>console</p>') }),
    clock: manualClock(),
  });
  running.push(close);
  const ask = async (path: string, { headers, ...asked }: Asked = {}) => {
    const message = await send(port, path, { ...asked, headers: { host: HOST, ...headers } });
    return { status: message.statusCode, headers: message.headers, text: await textOf(message) };
  };
  const logIn = (form: Readonly<Record<string, string>>, headers: Asked['headers'] = {}) =>
    ask('/log-in', {
      method: 'POST',
      body: new URLSearchParams(form).toString(),
      headers: { origin: `https://${HOST}`, ...headers },
    });
  return { ask, logIn, seen, lose };
}

const withCookie = (token: string) => ({ headers: { cookie: `__Host-antipode-token=${token}` } });

describe('a console in a cluster', () => {
  it('forwards the token of the user and no other browser header', async () => {
    const { ask, seen } = await start({ one: 'ann', two: 'bob' });

    for (const token of ['one', 'two', 'one']) await ask(SCENARIOS, withCookie(token));
    await ask(SCENARIOS, {
      headers: { authorization: 'Bearer two', 'impersonate-user': 'admin', 'x-remote-user': 'admin' },
    });

    expect(seen.map(({ token }) => token)).toEqual(['one', 'two', 'one', 'two']);
    expect(new Set(seen.flatMap(({ headers }) => Object.keys(headers)))).toEqual(
      new Set(['accept', 'authorization', 'connection', 'host', 'user-agent']),
    );
  });

  it('forwards nothing without a token', async () => {
    const { ask, seen } = await start({});

    expect(await ask(SCENARIOS)).toMatchObject({ status: 401, text: expect.stringContaining('Log in') });
    expect(await ask('/')).toMatchObject({ status: 303, headers: { location: '/log-in' } });
    expect(seen).toEqual([]);
  });

  it('reports the user and the default namespace', async () => {
    const { ask } = await start({ one: 'ann', two: 'system:serviceaccount:team-a:viewer' });
    const session = async (headers: NonNullable<Asked['headers']>) => {
      const { text } = await ask('/api/session', { headers });
      return JSON.parse(text) as unknown;
    };
    const cookie = '__Host-antipode-token=one; __Host-antipode-namespace=shop';

    expect(await session({ cookie })).toEqual({
      namespace: 'shop',
      user: { name: 'ann', canLogOut: true },
    });
    expect(await session({ authorization: 'Bearer two' })).toMatchObject({
      namespace: 'team-a',
      user: { canLogOut: false },
    });
    expect(await ask('/api/session', withCookie('old'))).toMatchObject({ status: 401 });
  });

  it('clears the cookies on logout', async () => {
    const { ask } = await start({ one: 'ann' });
    const headers = { ...withCookie('one').headers, 'x-antipode': 'console' };

    const { headers: answered } = await ask('/api/session', { method: 'DELETE', headers });

    expect(answered['set-cookie']).toEqual([
      expect.stringMatching(/^__Host-antipode-token=;.*Max-Age=0$/),
      expect.stringMatching(/^__Host-antipode-namespace=;.*Max-Age=0$/),
    ]);
  });
});

describe('the log-in page', () => {
  it('stores a valid token in a cookie', async () => {
    const { logIn } = await start({ one: 'ann' });

    const { status, headers } = await logIn({ token: 'one', namespace: 'shop' });

    expect({ status, location: headers.location }).toEqual({ status: 303, location: '/' });
    expect(headers['set-cookie']).toEqual([
      '__Host-antipode-namespace=shop; HttpOnly; SameSite=Strict; Path=/; Secure',
      '__Host-antipode-token=one; HttpOnly; SameSite=Strict; Path=/; Secure',
    ]);
  });

  it.each<[string, Record<string, string>, Asked['headers'], number, string]>([
    ['that is unknown', { token: 'two' }, {}, 401, 'not accepted'],
    ['that is malformed', { token: 'a:b' }, {}, 400, 'not a valid token'],
    ['with an invalid namespace', { token: 'one', namespace: '"><b>' }, {}, 400, '&quot;&gt;&lt;b&gt;'],
    ['without encryption', { token: 'one' }, { origin: `http://${HOST}` }, 400, 'not encrypted'],
    ['from another origin', { token: 'one' }, { origin: 'https://evil.example' }, 403, 'another site'],
  ])('refuses a token %s, and explains why', async (_, form, more, status, words) => {
    const { logIn } = await start({ one: 'ann' });

    const answer = await logIn(form, more);

    expect(answer).toMatchObject({ status, text: expect.stringContaining(words) });
    expect(answer.headers['set-cookie']).toBeUndefined();
  });

  it('reports that the API server is unreachable', async () => {
    const { logIn, lose } = await start({ one: 'ann' });
    await lose();

    expect(await logIn({ token: 'one' })).toMatchObject({
      status: 502,
      text: expect.stringContaining('The cluster could not verify your identity'),
    });
  });

  it('reports an expired token, and redirects a logged-in user', async () => {
    const { ask } = await start({ one: 'ann' });

    expect(await ask('/log-in', withCookie('old'))).toMatchObject({
      status: 401,
      text: expect.stringContaining('has expired'),
    });
    expect(await ask('/log-in', withCookie('one'))).toMatchObject({
      status: 303,
      headers: { location: '/' },
    });
  });

  it('asks only for a namespace behind an authenticating proxy', async () => {
    const { ask, logIn } = await start({ one: 'ann' });
    const headers = { authorization: 'Bearer one' };

    const page = await ask('/log-in', { headers });
    const chosen = await logIn({ namespace: 'shop' }, headers);

    expect(page.text).toContain('You are logged in as <bdi>ann</bdi>');
    expect(page.text).not.toContain('name="token"');
    expect(chosen.headers['set-cookie']).toEqual([expect.stringContaining('__Host-antipode-namespace=shop')]);
  });

  it('shows no form if the token of the proxy is rejected', async () => {
    const { ask } = await start({ one: 'ann' });

    const { status, text } = await ask('/log-in', { headers: { authorization: 'Bearer old' } });

    expect(status).toBe(401);
    expect(text).toContain('authenticating proxy');
    expect(text).not.toContain('<form');
  });
});
