import { expect, test } from 'vitest';
import { partialCluster } from '../../../test/support/region.ts';
import { findCondition, withConditions } from '../../domain/base/conditions.ts';
import { instant, tick } from '../../domain/base/time.ts';
import { credentialsExpiry } from '../../system/kube/client/certificates.ts';
import type { ClusterAccess } from '../../system/kube/cluster.ts';
import { accessConditions } from './access-conditions.ts';
import type { ControlPlaneCheck } from './control-plane.ts';

const now = instant(Date.parse('2026-06-01T00:00:00Z'));
const answering: ControlPlaneCheck = { kind: 'answers', nodes: [], cluster: { client: undefined, uid: 'u' } };
const silent: ControlPlaneCheck = {
  kind: 'silent',
  reason: 'NoAnswer',
  why: 'is unreachable',
  detail: 'connection refused',
  contact: false,
  indicatesOutage: true,
};
const refusing: ControlPlaneCheck = { ...silent, reason: 'Unauthorized', contact: true };

function conditions(
  access: Extract<ClusterAccess, { kind: 'available' }>,
  controlPlane = answering,
  zones: readonly string[] = [],
) {
  const results = { at: tick(0), begun: now, access, controlPlane, probes: [] };
  const updates = accessConditions(results, { zones, cluster: undefined }, now);
  return (type: string) => findCondition(withConditions([], updates, 1, now), type);
}

const at = (server: string) =>
  ({ kind: 'available', cluster: { ...partialCluster('west', {}), server } }) as const;
const ending = (date: string) =>
  ({ ...at('west:443'), credentialsEnd: { of: 'token', at: instant(Date.parse(date)) } }) as const;

test.each(['127.0.0.1:6443', 'localhost:6443', '[::1]:6443', '0.0.0.0:6443'])(
  'suggests a remedy when the unreachable server is the loopback address %s',
  (server) => {
    expect(conditions(at(server), silent)('Reachable')?.message).toContain(
      'set server to an address that is reachable from there',
    );
  },
);

test.each([
  ['the server is reachable', at('127.0.0.1:6443'), answering, []],
  ['the server was reachable before', at('127.0.0.1:6443'), silent, ['a']],
  ['the server rejects the credentials', at('127.0.0.1:6443'), refusing, []],
  ['the address is not a loopback address', at('api.example:6443'), silent, []],
])('omits the loopback remedy when %s', (_, access, controlPlane, zones) => {
  expect(conditions(access, controlPlane, zones)('Reachable')?.message).not.toContain('loopback');
});

test.each([
  ['2026-06-09T00:00:00Z', 'True', 'CredentialsCurrent', 'expires at 2026-06-09'],
  ['2026-06-07T00:00:00Z', 'False', 'CredentialsExpireSoon', 'expires at 2026-06-07'],
  ['2026-05-31T00:00:00Z', 'False', 'CredentialsExpired', 'expired at 2026-05-31'],
])('reports a token that expires at %s in advance', (date, status, reason, words) => {
  const condition = conditions(ending(date))('CredentialsCurrent');
  expect(condition).toMatchObject({ status, reason });
  expect(condition?.message).toContain(words);
});

test.each([
  ['23 hours', 'True', '2026-05-31T23:00:00Z'],
  ['4 hours', 'False', '2026-05-31T04:00:00Z'],
])('with %s left of a one-day token, CredentialsCurrent is %s', (_, status, issued) => {
  const iat = Date.parse(issued) / 1000;
  const token = `x.${Buffer.from(JSON.stringify({ iat, exp: iat + 86_400 })).toString('base64url')}.y`;
  const access = { ...at('west:443'), credentialsEnd: credentialsExpiry(token, undefined) };

  expect(conditions(access)('CredentialsCurrent')).toMatchObject({
    status,
    message: expect.stringContaining('kubectl dr region add west'),
  });
});

test.each([
  [undefined, answering, 'True', 'CredentialsCurrent'],
  [undefined, refusing, 'Unknown', 'Unauthorized'],
  ['denied', answering, 'False', 'CredentialsNotRenewed'],
])('a short-lived token is judged by its renewal, not its expiry (%#)', (problem, check, status, reason) => {
  const access = { ...ending('2026-06-01T00:10:00Z'), identity: { provider: 'EKS', problem } };

  expect(conditions(access, check)('CredentialsCurrent')).toMatchObject({ status, reason });
});

test("a 401 from GKE's DNS endpoint names the setting that allows tokens", () => {
  const message = (server: string) => conditions(at(server), refusing)('Reachable')?.message;

  expect(message('gke-1.europe-west1.gke.goog:443')).toContain('--enable-k8s-tokens-via-dns');
  expect(message('west:443')).not.toContain('gcloud');
});
