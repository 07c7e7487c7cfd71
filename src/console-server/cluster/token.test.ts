import { describe, expect, it } from 'vitest';
import { callerOf, cookieFor, namespaceOf, parseNamespaceInput, parseTokenInput } from './token.ts';

const HOST = 'console.example';
const FORWARDED = 'localhost:8080';

describe('the token of a request', () => {
  it.each<[string, Parameters<typeof callerOf>[0], ReturnType<typeof callerOf>]>([
    [
      'the header rather than the cookie',
      { host: HOST, authorization: 'Bearer a.b-c_d', cookie: '__Host-antipode-token=x' },
      { token: 'a.b-c_d', by: 'header' },
    ],
    ['the cookie', { host: HOST, cookie: 'a=1; __Host-antipode-token=x' }, { token: 'x', by: 'cookie' }],
    [
      'the cookie if the header has Basic authentication',
      { host: HOST, authorization: 'Basic YTpi', cookie: '__Host-antipode-token=x' },
      { token: 'x', by: 'cookie' },
    ],
    ['none', { host: HOST }, undefined],
    ['absent if the cookie was cleared', { host: HOST, cookie: '__Host-antipode-token=' }, undefined],
    ['absent if it has invalid characters', { host: HOST, authorization: 'Bearer a\u00e9' }, undefined],
    [
      'absent if the cookie lacks the __Host- prefix',
      { host: HOST, cookie: 'antipode-token-80=x' },
      undefined,
    ],
    [
      'absent if the cookie is for another port',
      { host: FORWARDED, cookie: 'antipode-token-8081=x' },
      undefined,
    ],
    [
      'the cookie for its own port',
      { host: FORWARDED, cookie: 'antipode-token-8080=x' },
      { token: 'x', by: 'cookie' },
    ],
  ])('is %s', (_, headers, caller) => {
    expect(callerOf(headers)).toEqual(caller);
  });

  it.each([HOST, FORWARDED, '127.0.0.1', '[::1]:80'])('is read back from the cookie for %s', (host) => {
    const [cookie = ''] = cookieFor('token', 'x', host).split(';');

    expect(callerOf({ host, cookie })).toEqual({ token: 'x', by: 'cookie' });
  });
});

describe('a cookie', () => {
  it('is out of reach of scripts and other sites, and ends with the browser', () => {
    expect(cookieFor('token', 'x', HOST)).toBe(
      '__Host-antipode-token=x; HttpOnly; SameSite=Strict; Path=/; Secure',
    );
  });

  it('is Secure except on localhost itself', () => {
    expect(cookieFor('token', 'x', FORWARDED)).not.toContain('Secure');
    expect(cookieFor('token', 'x', 'localhost.example:80')).toContain('Secure');
  });

  it('is deleted by an empty value', () => {
    expect(cookieFor('namespace', '', HOST)).toContain('; Max-Age=0');
  });

  it('is ignored unless it holds a valid namespace', () => {
    const kept = (value: string) => namespaceOf({ host: HOST, cookie: `__Host-antipode-namespace=${value}` });

    expect([kept('team-a'), kept('../x'), kept('')]).toEqual(['team-a', undefined, undefined]);
  });
});

describe('login input', () => {
  it.each([
    ['abc.def', 'abc.def'],
    ['  Bearer abc\n  def==\n', 'abcdef=='],
  ])('accepts a pasted token: %j', (text, value) => {
    expect(parseTokenInput(text)).toEqual({ kind: 'entered', value });
  });

  it.each([
    ['', /Enter/],
    ['apiVersion: v1', /not a valid token/],
    ['<b>', /not a valid token/],
    ['x'.repeat(4000), /4000 characters/],
  ])('refuses an invalid token with a message: %.20s', (text, message) => {
    expect(parseTokenInput(text)).toEqual({ kind: 'wrong', message: expect.stringMatching(message) });
  });

  it('accepts an empty namespace, but not an invalid one', () => {
    expect([' ', 'team-a ', 'Team', 'a/b', '-a'].map((text) => parseNamespaceInput(text).kind)).toEqual([
      'entered',
      'entered',
      'wrong',
      'wrong',
      'wrong',
    ]);
  });
});
