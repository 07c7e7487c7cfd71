import { expect, test } from 'vitest';
import { partialCluster } from '../../../test/support/region.ts';
import { findCondition, withConditions } from '../../domain/conditions.ts';
import { instant, tick } from '../../domain/time.ts';
import type { ClusterAccess } from '../../kube/cluster.ts';
import { accessConditions } from './access-conditions.ts';
import type { ControlPlaneSight } from './control-plane.ts';

const now = instant(Date.parse('2026-06-01T00:00:00Z'));
const answering: ControlPlaneSight = { kind: 'answers', nodes: [], cluster: { client: undefined, uid: 'u' } };
const silent: ControlPlaneSight = {
  kind: 'silent',
  reason: 'NoAnswer',
  why: 'does not answer',
  detail: 'connection refused',
  contact: false,
  asIfLost: true,
};
const refusing: ControlPlaneSight = { ...silent, reason: 'Unauthorized', contact: true };

function conditions(
  access: Extract<ClusterAccess, { kind: 'available' }>,
  controlPlane = answering,
  zones: readonly string[] = [],
) {
  const sights = { at: tick(0), begun: now, access, controlPlane, probes: [] };
  const updates = accessConditions(sights, { zones, cluster: undefined }, now);
  return (type: string) => findCondition(withConditions([], updates, 1, now), type);
}

const at = (server: string) =>
  ({ kind: 'available', cluster: { ...partialCluster('west', {}), server } }) as const;
const ending = (date: string) =>
  ({ ...at('west:443'), credentialsEnd: { of: 'token', at: instant(Date.parse(date)) } }) as const;

test.each(['127.0.0.1:6443', 'localhost:6443', '[::1]:6443', '0.0.0.0:6443'])(
  'a kubeconfig that names %s is told to lead nowhere else, with what to do, where nothing is reached',
  (server) => {
    expect(conditions(at(server), silent)('Reachable')?.message).toContain(
      'put an address in as server that leads to the cluster from there',
    );
  },
);

test.each([
  ['it is reached', at('127.0.0.1:6443'), answering, []],
  ['it was reached before', at('127.0.0.1:6443'), silent, ['a']],
  ['it refuses the credentials', at('127.0.0.1:6443'), refusing, []],
  ['the cluster has an address of its own', at('api.example:6443'), silent, []],
])('nothing is said of the address when %s', (_, access, controlPlane, zones) => {
  expect(conditions(access, controlPlane, zones)('Reachable')?.message).not.toContain('put an address');
});

test.each([
  ['2026-06-09T00:00:00Z', 'True', 'CredentialsCurrent', 'expires at 2026-06-09'],
  ['2026-06-07T00:00:00Z', 'False', 'CredentialsExpireSoon', 'expires at 2026-06-07'],
  ['2026-05-31T00:00:00Z', 'False', 'CredentialsExpired', 'expired at 2026-05-31'],
])('a token that ends at %s is told in good time', (date, status, reason, words) => {
  const condition = conditions(ending(date))('CredentialsCurrent');
  expect(condition).toMatchObject({ status, reason });
  expect(condition?.message).toContain(words);
});
