import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { createSession, loopbackGuard } from './guard.ts';
import type { ConsoleRequest } from './routes.ts';

const PORT = 4321;
const session = createSession(randomBytes);
const guard = loopbackGuard(PORT, session);
const known = { host: `127.0.0.1:${PORT}`, cookie: `other=1; antipode-console-${PORT}=${session.cookie}` };
const allowed = { kind: 'allowed' };

const ask = (headers: ConsoleRequest['headers'], method = 'GET', url = '/') =>
  guard({ method, url, headers });

describe('the guard of a console on loopback', () => {
  it.each<[string, ConsoleRequest['headers']]>([
    ['its own pages', { ...known, origin: `http://127.0.0.1:${PORT}`, 'sec-fetch-site': 'same-origin' }],
    ['a typed URL', { ...known, 'sec-fetch-site': 'none' }],
    ['localhost', { ...known, host: `localhost:${PORT}`, origin: `http://localhost:${PORT}` }],
  ])('allows %s', (_, headers) => {
    expect(ask(headers)).toEqual(allowed);
  });

  it.each<[string, ConsoleRequest['headers'], RegExp]>([
    ['another host name', { ...known, host: `evil.example:${PORT}` }, /address/],
    ['another port', { ...known, host: '127.0.0.1:80' }, /address/],
    ['no host', { cookie: known.cookie }, /address/],
    ['another origin', { ...known, origin: 'https://evil.example' }, /another site/],
    ['another port of this machine', { ...known, origin: 'http://127.0.0.1:80' }, /another site/],
    ['a null origin', { ...known, origin: 'null' }, /another site/],
    ['a page of another site', { ...known, 'sec-fetch-site': 'cross-site' }, /another site/],
    ['a page of the same site', { ...known, 'sec-fetch-site': 'same-site' }, /another site/],
    ['no cookie', { host: known.host }, /no console session/],
    ['a wrong cookie', { ...known, cookie: `antipode-console-${PORT}=x` }, /no console session/],
    [
      'the cookie of another console',
      { ...known, cookie: `antipode-console-1=${session.cookie}` },
      /no console session/,
    ],
    [
      'the link token used as a cookie',
      { ...known, cookie: `antipode-console-${PORT}=${session.token}` },
      /no console session/,
    ],
  ])('refuses %s', (_, headers, message) => {
    expect(ask(headers)).toEqual({ kind: 'refused', message: expect.stringMatching(message) });
  });

  it.each(['POST', 'DELETE'])('refuses a %s without the x-antipode header', (method) => {
    expect(ask(known, method)).toMatchObject({ kind: 'refused' });
    expect(ask({ ...known, 'x-antipode': 'console' }, method)).toEqual(allowed);
  });

  it('exchanges the token of the link for a cookie, as often as the link is opened', () => {
    const entered = {
      kind: 'enter',
      cookie: `antipode-console-${PORT}=${session.cookie}; HttpOnly; SameSite=Strict; Path=/`,
    };

    for (const _ of [1, 2])
      expect(ask({ host: known.host }, 'GET', `/?token=${session.token}`)).toEqual(entered);
  });

  it('accepts a one-time token once, and afterwards only with the session cookie', () => {
    const url = `/?token=${session.createOneTimeToken()}`;

    expect(ask({ host: known.host }, 'GET', url)).toMatchObject({ kind: 'enter' });
    expect(ask({ host: known.host }, 'GET', url)).toMatchObject({ kind: 'refused' });
    expect(ask(known, 'GET', url)).toMatchObject({ kind: 'enter' });
  });

  it.each(['', 'x', session.cookie])('refuses the token "%s"', (token) => {
    expect(ask({ host: known.host }, 'GET', `/?token=${token}`)).toMatchObject({ kind: 'refused' });
  });
});
