import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { s3 as s3Spec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { type Clock, instant, minutes, tick } from '../../domain/base/time.ts';
import { regionCredentials } from './region-credentials.ts';
import { USER_CREDENTIALS } from './secrets.ts';
import type { IssueRequest } from './store.ts';
import { storeOpener } from './system-stores.ts';
import { isOutage } from './system-sts.ts';

const { signal } = new AbortController();
const REQUEST: IssueRequest = { scope: { read: ['own/'] }, life: minutes(12 * 60) };

const healthy = () => ({
  tokenStatus: 200,
  maxSeconds: 12 * 3600,
  /** What a session may list. */
  reach: 'own/',
  isReadOnly: false,
  outsideStatus: 403,
  throttled: 0,
  now: 0,
  sessions: 0,
  keys: new Set<string>(),
});
let bucket = healthy();

function answer(method: string, url: URL, isSession: boolean, form: URLSearchParams): [number, string] {
  const error = (status: number, code: string): [number, string] => [
    status,
    `<Error><Code>${code}</Code></Error>`,
  ];
  if (method === 'POST') {
    const life = Number(form.get('DurationSeconds'));
    if (bucket.tokenStatus !== 200) return error(bucket.tokenStatus, 'Refused');
    if (bucket.throttled-- > 0)
      return [400, '<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>'];
    if (life > bucket.maxSeconds) return error(400, 'InvalidParameterValue');
    bucket.sessions += 1;
    const fields = `<AccessKeyId>session-${bucket.sessions}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>${new Date(bucket.now + life * 1000).toISOString()}</Expiration>`;
    return [
      200,
      `<AssumeRoleResponse><AssumeRoleResult><Credentials>${fields}</Credentials></AssumeRoleResult></AssumeRoleResponse>`,
    ];
  }
  const prefix = url.searchParams.get('prefix');
  if (prefix !== null)
    return isSession && !prefix.startsWith(bucket.reach)
      ? error(bucket.outsideStatus, 'AccessDenied')
      : [200, '<ListBucketResult/>'];
  if (method === 'PUT' && bucket.isReadOnly) return error(403, 'AccessDenied');
  if (method === 'PUT') bucket.keys.add(url.pathname);
  return bucket.keys.has(url.pathname) ? [200, ''] : error(404, 'NoSuchKey');
}

const server = createServer((request, response) => {
  void text(request).then((body) => {
    const url = new URL(request.url ?? '', 'http://127.0.0.1');
    const isSession = request.headers['x-amz-security-token'] !== undefined;
    const [status, xml] = answer(request.method ?? '', url, isSession, new URLSearchParams(body));
    response.writeHead(status).end(xml);
  });
});
beforeEach(async () => {
  bucket = healthy();
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterEach(async () => {
  server.close().closeAllConnections();
  await once(server, 'close');
});

const clock: Clock = {
  now: () => instant(bucket.now),
  tick: () => tick(bucket.now),
  sleep: async () => undefined,
  yield: async () => undefined,
};
const aProcess = () => storeOpener({ clock, random: () => 0, threads: 4, proxyFor: () => undefined });

/** @returns what a process, by default a new one, hands to a region */
function anOperator(secondKey?: string, credentialsSecret = 'whole', prefix?: string, open = aProcess()) {
  const address = server.address();
  const endpoint = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
  const s3 = s3Spec.parse({ bucket: 'points', endpoint, forcePathStyle: true, credentialsSecret, prefix });
  const secrets = async (name: string) => ({ accessKeyId: btoa(name), secretAccessKey: btoa('secret') });
  const store = open({ s3 }, secrets);
  return async (request = REQUEST) => {
    const { credentials, expiresAt } = await regionCredentials(
      { store, s3, secrets, secondKey },
      request,
      signal,
    );
    return { id: credentials?.accessKeyId, expiresAt };
  };
}

test('tasks share a session for ten minutes, if they have the same scope', async () => {
  const handOut = anOperator();

  expect(await handOut()).toEqual({ id: 'session-1', expiresAt: REQUEST.life });
  expect(await handOut()).toMatchObject({ id: 'session-1' });
  expect(await handOut({ ...REQUEST, scope: { read: ['own/'], write: ['own/'] } })).toMatchObject({
    id: 'session-2',
  });
  bucket.now += minutes(10);
  expect(await handOut()).toMatchObject({ id: 'session-3' });
});

test('a life that the server refuses is shortened', async () => {
  bucket.maxSeconds = 3600;

  expect(await anOperator()()).toMatchObject({ expiresAt: minutes(60) });
});

test('a second key is used as it is', async () => {
  expect(await anOperator('second')()).toEqual({ id: 'second' });
});

test.each([
  ['has no token service', { tokenStatus: 405 }],
  ['fails on such requests', { tokenStatus: 500 }],
  ['ignores the policy', { reach: '' }],
  ['rejects its own sessions', { reach: 'nothing' }],
])('a store that %s gives its own key, until that is repaired', async (_, fault) => {
  const handOut = anOperator();
  Object.assign(bucket, fault);

  expect(await handOut()).toEqual({ id: 'whole' });
  bucket = { ...healthy(), now: minutes(10) };
  expect(await handOut()).toMatchObject({ id: 'session-1' });
});

test('an outage at the first request does not give the key away, and the error has the cause and the fix', async () => {
  bucket.tokenStatus = 503;

  await expect(anOperator()()).rejects.toMatchObject({
    code: 'StoreUnavailable',
    message: expect.stringMatching(/HTTP 503.*token service.*volumes\.mover\.credentialsSecret/),
  });
});

test('a key that was withheld for one prefix is not handed out for another', async () => {
  await anOperator()();
  bucket.tokenStatus = 403;
  const restarted = aProcess();
  anOperator(undefined, 'whole', undefined, restarted);

  await expect(anOperator(undefined, 'whole', 'new', restarted)()).rejects.toMatchObject({
    code: 'StoreUnavailable',
  });
  expect(await anOperator(undefined, 'other', 'new', restarted)()).toEqual({ id: 'other' });
});

test.each([400, 403, 405, 500, 503])('after a success, HTTP %i never gives the key away', async (status) => {
  const handOut = anOperator();
  await handOut();
  bucket.tokenStatus = status;

  bucket.now = minutes(5 * 60);
  expect(await handOut()).toMatchObject({ id: 'session-1' });
  bucket.now = minutes(7 * 60);
  await expect(handOut()).rejects.toMatchObject({ code: 'StoreUnavailable' });
  await expect(anOperator()()).rejects.toMatchObject({ code: 'StoreUnavailable' });
});

test('a read-only bucket still issues sessions, and gets its marker later', async () => {
  const handOut = anOperator();
  bucket.isReadOnly = true;

  expect(await handOut()).toMatchObject({ id: 'session-1' });
  Object.assign(bucket, { isReadOnly: false, now: minutes(10) });
  await handOut();
  expect([...bucket.keys]).toEqual(['/points/antipode/issuers/whole']);
});

test('an unrecorded request writes nothing', async () => {
  await anOperator()({ ...REQUEST, isUnrecorded: true });

  expect(bucket.keys.size).toBe(0);
});

test("the store's own Secret is no second key", async () => {
  expect(await anOperator('whole')()).toMatchObject({ id: 'session-1' });
});

test('throttling neither shortens a session nor gives the key away', async () => {
  const handOut = anOperator();
  bucket.throttled = 1;

  await expect(handOut()).rejects.toMatchObject({ code: 'StoreUnavailable' });
  expect(await handOut()).toEqual({ id: 'session-1', expiresAt: REQUEST.life });
});

test('an outage does not prove that a session has limits', async () => {
  bucket.outsideStatus = 503;

  await expect(anOperator()()).rejects.toMatchObject({ code: 'StoreUnavailable' });
});

test('a recovery without the operator goes on while the token service is down', async () => {
  bucket.tokenStatus = 503;

  expect(await anOperator(undefined, USER_CREDENTIALS)()).toEqual({ id: USER_CREDENTIALS });
});

test.each([
  [{ $metadata: { httpStatusCode: 503 } }, true],
  [{ $metadata: { httpStatusCode: 500 } }, true],
  [{ $metadata: { httpStatusCode: 403 } }, false],
  [{ code: 'ETIMEDOUT' }, false],
])('on AWS, %j is an outage: %s', (fields, expected) => {
  expect(isOutage(s3Spec.parse({ bucket: 'points' }), Object.assign(new Error('failed'), fields))).toBe(
    expected,
  );
});
