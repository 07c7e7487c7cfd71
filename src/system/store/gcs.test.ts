/** The contract tests cover objects. Their emulator cannot deny a request, so these use a local server. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { numberAt } from '../../api/fields.ts';
import { systemClock } from '../clock.ts';
import { gcsStore } from './gcs.ts';

const { signal } = new AbortController();

/** Like a role that is limited to the objects of one folder, the server denies all requests but one. */
async function regionOf(status: number, body: object) {
  const server = createServer(({ url }, response) => {
    const isAllowed = url === '/storage/v1/b/points/storageLayout?prefix=dr%2F';
    response.writeHead(isAllowed ? status : 403, { 'content-type': 'application/json' });
    response.end(JSON.stringify(isAllowed ? body : {}));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${numberAt(server.address(), 'port')}`;
  const secrets = async () => ({ accessToken: btoa('token') });
  const deps = { clock: systemClock, random: () => 0, proxyFor: () => undefined, secrets };
  return gcsStore({ bucket: 'points', prefix: 'dr', endpoint, credentialsSecret: 'login' }, deps).region?.(
    signal,
  );
}

test('a bucket reports its region as nodes are labelled', async () => {
  expect(await regionOf(200, { location: 'EUROPE-WEST1', locationType: 'region' })).toBe('europe-west1');
});

test.each([403, 404, 501])('the region is unknown if the server answers %d', async (status) => {
  expect(await regionOf(status, {})).toBeUndefined();
});

test('an outage is an error, not an unknown region', async () => {
  await expect(regionOf(500, {})).rejects.toMatchObject({ code: 'StoreUnavailable' });
});
