import { describe, expect, it } from 'vitest';
import type { ConsoleRequest } from '../routes.ts';
import { type AccessDecision, decideAccess } from './access.ts';

const host = 'console.example';
const own = { host, origin: `https://${host}`, 'sec-fetch-site': 'same-origin' };
const known = { ...own, cookie: '__Host-antipode-token=x' };
const script = { ...known, 'x-antipode': 'console' };
const SCENARIOS = '/api/kube/apis/antipode.dev/v1alpha1/drscenarios';

type Row = readonly [string, string, string, ConsoleRequest['headers'], AccessDecision['kind'] | 401 | 403];

describe('a request to a console in a cluster', () => {
  it.each<Row>([
    ['serves the pages to a logged-in user', 'GET', '/', known, 'open'],
    ['redirects a user without a token to the login page', 'GET', '/', { host }, 'to-log-in'],
    ['redirects a typed URL without a token', 'GET', '/', { host, 'sec-fetch-site': 'none' }, 'to-log-in'],
    [
      'serves the page after a cross-site link, which omits the cookie',
      'GET',
      '/',
      { host, 'sec-fetch-site': 'cross-site' },
      'open',
    ],
    ['serves the stylesheet without a token', 'GET', '/console.css', { host }, 'open'],
    ['serves the login page without a token', 'GET', '/log-in', { host }, 'log-in-page'],
    ['accepts the login form from the same origin', 'POST', '/log-in', own, 'log-in'],
    [
      'refuses a login from another origin',
      'POST',
      '/log-in',
      { ...own, origin: 'https://evil.example' },
      403,
    ],
    ['refuses a login from a null origin', 'POST', '/log-in', { host, origin: 'null' }, 403],
    ['refuses a same-site login', 'POST', '/log-in', { host, 'sec-fetch-site': 'same-site' }, 403],
    ['accepts an API request with a cookie', 'GET', SCENARIOS, known, 'open'],
    [
      'accepts an API request with a bearer token',
      'GET',
      SCENARIOS,
      { host, authorization: 'Bearer x' },
      'open',
    ],
    ['refuses an API request without a token', 'GET', SCENARIOS, { host }, 401],
    ['refuses a session request without a token', 'GET', '/api/session', { host }, 401],
    ['refuses a cross-site API request', 'GET', SCENARIOS, { ...known, 'sec-fetch-site': 'cross-site' }, 403],
    [
      'refuses an API request from another port',
      'GET',
      SCENARIOS,
      { ...known, origin: `https://${host}:8443` },
      403,
    ],
    ['accepts a write with the x-antipode header', 'POST', SCENARIOS, script, 'open'],
    ['refuses a POST without the header', 'POST', SCENARIOS, known, 403],
    ['refuses a DELETE without the header', 'DELETE', SCENARIOS, known, 403],
    ['accepts a logout', 'DELETE', '/api/session', script, 'log-out'],
    ['refuses a logout without the header', 'DELETE', '/api/session', known, 403],
    ['answers the liveness probe', 'GET', '/healthz', { host: '10.0.0.1:8080' }, 'alive'],
  ])('%s', (_, method, url, headers, expected) => {
    const gate = decideAccess({ method, url, headers });

    expect(gate.kind === 'refused' ? gate.status : gate.kind).toBe(expected);
  });
});
