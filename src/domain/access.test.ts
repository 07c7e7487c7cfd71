import { describe, expect, test } from 'vitest';
import { access } from '../api/v1alpha1/access.ts';
import { drScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { accessProblem, OPEN_TO_ALL, type RegionAccess } from './access.ts';

const spec = (replication: object = {}, namespaces = ['shop']) =>
  drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces },
    replication,
  });
const rules = (...written: object[]): RegionAccess => access.parse(written);
const team = { scenariosIn: ['team-shop'] };
const all = rules({ scenariosIn: ['*'], namespaces: ['*'], into: ['*'], hooks: true, patches: true });
const facts = { namespace: 'team-shop', source: all, recovery: all, policy: OPEN_TO_ALL };
const hook = (when: string) => ({
  name: 'freeze',
  when,
  namespace: 'shop',
  podSelector: { app: 'db' },
  command: ['sync'],
});
const to = (name: string) => ({ name: 'move', namespaces: [{ from: 'shop', to: name }] });
const patch = {
  name: 'edge',
  match: "object.kind == 'Ingress'",
  patch: [{ op: 'remove', path: '/spec/tls' }],
};

test('a region without spec.access allows all scenarios, unless the installation denies by default', () => {
  const open = { ...facts, source: undefined, recovery: undefined };
  expect(accessProblem(spec(), open)).toBeUndefined();
  const closed = { ...open, policy: { isClosed: true, stores: undefined } };
  expect(accessProblem(spec(), closed)).toMatch(/RegionHealth eu-west .*; RegionHealth eu-north /);
});

describe('a scenario of a team', () => {
  test.each([
    ['protects its own namespace', { source: rules({ ...team, namespaces: ['shop'] }) }, spec()],
    [
      'protects what a pattern covers',
      { source: rules({ ...team, namespaces: ['sh*p-*'] }) },
      spec({}, ['shop-data']),
    ],
    ['restores into its own namespace', { recovery: rules({ ...team, into: ['shop'] }) }, spec()],
    [
      'restores under another name',
      { recovery: rules({ ...team, into: ['pay'] }) },
      spec({ transforms: [to('pay')] }),
    ],
    [
      'runs hooks before a capture',
      { source: rules({ ...team, namespaces: ['shop'], hooks: true }) },
      spec({ hooks: [hook('BeforeCapture')] }),
    ],
    [
      'patches what it restores',
      { recovery: rules({ ...team, into: ['shop'], patches: true }) },
      spec({ transforms: [patch] }),
    ],
  ])('%s if a rule allows it', (_what, changes, requested) => {
    expect(accessProblem(requested, { ...facts, ...changes })).toBeUndefined();
  });

  test.each([
    [
      'another namespace',
      { source: rules({ ...team, namespaces: ['shop'] }) },
      spec({}, ['shop', 'pay']),
      "RegionHealth eu-west does not allow scenarios in team-shop to protect the namespace pay: the region's owner can add { scenariosIn: [team-shop], namespaces: [pay] } to its spec.access",
    ],
    [
      'the rule of another team',
      { source: rules({ scenariosIn: ['team-pay'], namespaces: ['*'] }) },
      spec(),
      'does not allow scenarios in team-shop to protect the namespace shop',
    ],
    [
      "another team's namespace in the recovery region",
      { recovery: rules({ ...team, into: ['shop'] }) },
      spec({ transforms: [to('pay')] }),
      'RegionHealth eu-north does not allow scenarios in team-shop to restore into the namespace pay',
    ],
    [
      'hooks with a rule for the namespace alone',
      { source: rules({ ...team, namespaces: ['shop'] }, { ...team, hooks: true }) },
      spec({ hooks: [hook('AfterCapture')] }),
      "run hooks in the namespace shop: the region's owner can add { scenariosIn: [team-shop], namespaces: [shop], hooks: true }",
    ],
    [
      'post-restore hooks in the renamed namespace',
      { recovery: rules({ ...team, into: ['pay'] }) },
      spec({ transforms: [to('pay')], hooks: [hook('AfterRestore')] }),
      'RegionHealth eu-north does not allow scenarios in team-shop to run hooks in the namespace pay',
    ],
    [
      'patches',
      { recovery: rules({ ...team, into: ['*'] }) },
      spec({ transforms: [patch] }),
      "patch objects with transforms: the region's owner can add { scenariosIn: [team-shop], patches: true }",
    ],
    ['no rule at all', { source: rules() }, spec(), 'protect the namespace shop'],
  ])('is denied with %s, and the missing rule is reported', (_what, changes, requested, message) => {
    expect(accessProblem(requested, { ...facts, ...changes })).toContain(message);
  });
});

const policy = {
  isClosed: false,
  stores: ['/points/team-shop', 's3://points/shop', 'https://s3.test/points/'],
};

test.each([
  [{}, true],
  [{ filesystem: { path: '/points/team-shop' } }, true],
  [{ filesystem: { path: '/points/team-shop/west/' } }, true],
  [{ filesystem: { path: '/points/team-shop-2' } }, false],
  [{ filesystem: { path: '/points/team-shop/../team-pay' } }, false],
  [{ filesystem: { path: '/' } }, false],
  [{ s3: { bucket: 'points', prefix: 'shop/west' } }, true],
  [{ s3: { bucket: 'points' } }, false],
  [{ s3: { bucket: 'points', prefix: 'shop', endpoint: 'https://elsewhere.test' } }, false],
  [{ s3: { bucket: 'points', endpoint: 'https://s3.test' } }, true],
])('checks the store %j against access.stores: %s', (store, isAllowed) => {
  const problem = accessProblem(spec({ store }), { ...facts, policy }) ?? 'allowed';
  expect(problem).toMatch(isAllowed ? /^allowed$/ : /access\.stores/);
});

test.each([
  { http: { service: 'kube-system/dns:80' } },
  { exec: { namespace: 'kube-system', podSelector: { app: 'dns' }, command: ['id'] } },
  { job: { fromCronJob: 'kube-system/dns' } },
])('a check that runs in production needs the permission for hooks in its namespace: %j', (action) => {
  const withCheck = (beforeDNS: boolean) =>
    drScenarioSpec.parse({ ...spec(), verification: { checks: [{ name: 'c', beforeDNS, ...action }] } });
  const ownOnly = { ...facts, recovery: rules({ ...team, into: ['shop'], hooks: true }) };

  expect(accessProblem(withCheck(true), ownOnly)).toContain('into: [kube-system], hooks: true');
  expect(accessProblem(withCheck(true), facts)).toBeUndefined();
  expect(accessProblem(withCheck(false), ownOnly)).toBeUndefined();
});
