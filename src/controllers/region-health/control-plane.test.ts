import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { seconds } from '../../domain/base/time.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { type ControlPlaneCheck, checkControlPlane } from './control-plane.ts';

const never = new AbortController().signal;

/** Checks an API server whose calls fail with `code` and, if given, an HTTP status. */
function checkWithError(code: KubeErrorCode, status?: number): Promise<ControlPlaneCheck> {
  const details = { cluster: 'west', ...(status === undefined ? {} : { status }) };
  const cluster = partialCluster('west', {
    raw: () => Promise.reject(new KubeError(code, 'west: cannot get /readyz', details)),
  });
  const watch = { cluster, nodes: async () => [], uid: async () => 'uid', stop: () => undefined };
  return checkControlPlane(watch, undefined, manualClock(), seconds(2), never);
}

test.each([
  ['Unauthorized', 401],
  ['Forbidden', 403],
  ['TooManyRequests', 429],
  ['UntrustedCertificate', undefined],
  ['Malformed', undefined],
] as const)('%s with status %s counts as contact and does not indicate an outage', async (code, status) => {
  expect(await checkWithError(code, status)).toMatchObject({
    kind: 'silent',
    contact: true,
    indicatesOutage: false,
  });
});

test('a gateway without a backend counts as contact but may indicate an outage', async () => {
  expect(await checkWithError('Unavailable', 503)).toMatchObject({
    reason: 'NotReady',
    contact: true,
    indicatesOutage: true,
  });
});

test('no response is not contact and indicates an outage', async () => {
  expect(await checkWithError('Unreachable')).toMatchObject({
    reason: 'NoAnswer',
    contact: false,
    indicatesOutage: true,
  });
});

test('no request is sent without credentials', async () => {
  expect(await checkWithError('Unauthorized')).toMatchObject({
    reason: 'NotQueried',
    why: 'cannot be queried',
    detail: 'west: cannot get /readyz',
    contact: false,
    indicatesOutage: false,
  });
});
