import { describe, expect, test } from 'vitest';
import { scopedStore } from '../../../api/allowlists.ts';
import { access } from '../../../api/v1alpha1/access.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { DEFAULT_ADMINISTRATORS, OPEN_TO_ALL, type RegionAccess } from './grant.ts';
import { accessProblem } from './spec.ts';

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
const DEFAULTS = { ...OPEN_TO_ALL, administrators: DEFAULT_ADMINISTRATORS };
const facts = { namespace: 'team-shop', source: all, recovery: all, policy: DEFAULTS };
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

test('a region without spec.access admits only administrators, and nobody if the installation is closed', () => {
  const open = { ...facts, namespace: 'dr', source: undefined, recovery: undefined };
  expect(accessProblem(spec(), open)).toBeUndefined();
  const denied = accessProblem(spec(), { ...open, namespace: 'team-shop' });
  expect(denied).toMatch(/RegionHealth eu-west .*access\.administrators.*; RegionHealth eu-north /);
  expect(denied).toContain(
    '[{ scenariosIn: [team-shop], namespaces: [shop] }, { scenariosIn: [dr], namespaces: ["*"]',
  );
  const closed = { ...open, policy: { ...DEFAULTS, isClosed: true, stores: undefined } };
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
    [
      'a draft that selects nothing',
      { source: rules() },
      spec({}, []),
      'eu-west does not allow scenarios in team-shop to use it',
    ],
    ['no rule at all', { source: rules() }, spec(), 'protect the namespace shop'],
  ])('is denied with %s, and the missing rule is reported', (_what, changes, requested, message) => {
    expect(accessProblem(requested, { ...facts, ...changes })).toContain(message);
  });
});

const policy = {
  ...DEFAULTS,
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

describe('a tenant', () => {
  const own = { ...team, namespaces: ['shop'], into: ['shop'], replicators: true };
  const problemOf = (requested: object, allowed: object = {}, rule: object = {}) =>
    accessProblem(drScenarioSpec.parse({ ...spec(), ...requested }), {
      ...facts,
      source: rules({ ...own, ...rule }),
      recovery: rules({ ...own, ...rule }),
      policy: { ...DEFAULTS, ...allowed },
    }) ?? 'allowed';
  const stores = [
    ...[
      { ...team, location: 's3://points/shop', secrets: ['shop'], maxLockPeriod: '168h' },
      { ...team, location: 'https://team.test/own', secrets: ['own'] },
      { ...team, location: 's3://uploads', use: 'Replicator' },
      { scenariosIn: ['team-pay'], location: 's3://points/pay', secrets: ['pay'] },
    ].map((entry) => scopedStore.parse(entry)),
    's3://common',
    'https://common.test',
  ];
  const shop = { bucket: 'points', prefix: 'shop', credentialsSecret: 'shop' };
  const copyTo = (recovery: object) => ({
    replicators: [{ name: 'b', bucket: { source: { bucket: 'uploads', prefix: 'a' }, recovery } }],
  });

  test.each([
    ['its store', { store: { s3: shop } }, true],
    ["another team's folder", { store: { s3: { ...shop, prefix: 'pay', credentialsSecret: 'pay' } } }, false],
    ["another team's Secret", { store: { s3: { ...shop, credentialsSecret: 'pay' } } }, false],
    [
      "another team's Secret for the mover",
      { store: { s3: shop }, volumes: { mover: { credentialsSecret: 'pay' } } },
      false,
    ],
    [
      'its Secret at another of its servers',
      { store: { gcs: { bucket: 'own', endpoint: 'https://team.test', credentialsSecret: 'shop' } } },
      false,
    ],
    ['a short lock', { store: { s3: { ...shop, objectLock: { period: '168h' } } } }, true],
    ['a long lock', { store: { s3: { ...shop, objectLock: { period: '169h' } } } }, false],
    [
      'a common bucket of the provider',
      { store: { s3: { bucket: 'common', credentialsSecret: 'any' } } },
      true,
    ],
    [
      'a common bucket with a bound Secret',
      { store: { s3: { bucket: 'common', credentialsSecret: 'pay' } } },
      false,
    ],
    [
      'a common bucket with a ten-year lock',
      { store: { s3: { bucket: 'common', objectLock: { period: '87600h' } } } },
      false,
    ],
    [
      'any Secret at a common server',
      { store: { gcs: { bucket: 'own', endpoint: 'https://common.test', credentialsSecret: 'any' } } },
      false,
    ],
    ['a copy between its buckets', copyTo({ bucket: 'uploads', prefix: 'b' }), true],
    ['a copy over its store', copyTo(shop), false],
    ['a copy over a common store', copyTo({ bucket: 'common' }), false],
  ])('uses %s: %j, allowed: %s', (_what, replication, isAllowed) => {
    expect(problemOf({ replication }, { stores })).toMatch(isAllowed ? /^allowed$/ : /access\.stores/);
  });

  test('needs an entry for its store even without a list, unlike an administrator', () => {
    const replication = { store: { s3: shop } };
    const entry = '{ scenariosIn: [team-shop], location: "s3://points/shop", secrets: [shop] }';

    expect(problemOf({ replication })).toContain(entry);
    expect(accessProblem(spec(replication), { ...facts, isTenantAnywhere: true })).toContain(entry);
    expect(problemOf({ replication }, { administrators: ['team-*'] })).toBe('allowed');
    expect(accessProblem(spec(replication), facts)).toBeUndefined();
  });

  const locked = { ...shop, objectLock: { period: '168h' } };
  test.each<[string, object, boolean]>([
    ['as it is', { store: { s3: locked } }, true],
    ['as it was before the lock', { store: { s3: shop } }, true],
    ['with a longer lock', { store: { s3: { ...shop, objectLock: { period: '169h' } } } }, false],
    ['with a folder inside it', { store: { s3: { ...locked, prefix: 'shop/team-pay' } } }, false],
    [
      'with its Secret at another server',
      { store: { s3: { ...locked, endpoint: 'https://team.test' } } },
      false,
    ],
    ['with another Secret', { store: { s3: { ...locked, credentialsSecret: 'pay' } } }, false],
    [
      'with another Secret for the mover',
      { store: { s3: locked }, volumes: { mover: { credentialsSecret: 'pay' } } },
      false,
    ],
    [
      'as the source of a copy',
      { replicators: [{ name: 'b', bucket: { source: shop, recovery: { bucket: 'other' } } }] },
      false,
    ],
  ])("uses the installation's store %s: %j, allowed: %s", (_what, replication, isAllowed) => {
    const { store } = spec({ store: { s3: locked } }).replication;
    for (const list of [undefined, []])
      expect(problemOf({ replication }, { store, stores: list })).toMatch(
        isAllowed ? /^allowed$/ : /access\.stores/,
      );
  });

  test("an administrator needs no entry for a folder in the installation's store", () => {
    const installation = {
      administrators: ['team-shop'],
      stores: [],
      store: spec({ store: { s3: shop } }).replication.store,
    };
    const problemWith = (s3: object) =>
      problemOf({ replication: { store: { s3: { ...shop, ...s3 } } } }, installation);

    expect(problemWith({ prefix: 'shop/check' })).toBe('allowed');
    expect(problemWith({ prefix: 'shop-2' })).toContain('access.stores');
    expect(problemWith({ prefix: 'shop/check', credentialsSecret: 'pay' })).toContain('access.stores');
  });

  const addresses = { addresses: ['192.0.2.1'] };
  const dns = (record: object, more: object = {}) => ({
    dns: {
      records: [{ hostname: 'www.shop.test', source: addresses, recovery: addresses, ...record }],
      ...more,
    },
  });
  const rule = { hostnames: ['*.shop.test'], frontends: ['edge/public'] };
  const receivers = [
    { ...team, url: 'tcp://192.0.2.1:443' },
    { scenariosIn: ['team-pay'], url: 'tcp://192.0.2.1:22' },
  ];

  test.each([
    [dns({}), 'allowed'],
    [dns({ hostname: 'pay.test' }), 'hostnames: [pay.test]'],
    [dns({ hostname: '*.pay.test' }), 'hostnames: ["*.pay.test"]'],
    [dns({ recovery: { gateway: { namespace: 'edge', name: 'public' } } }), 'allowed'],
    [dns({ recovery: { service: { namespace: 'edge', name: 'private' } } }), 'frontends: [edge/private]'],
    [dns({ source: { ingress: { namespace: 'pay', name: 'web' } } }), 'frontends: [pay/web]'],
    [dns({ check: { protocol: 'TCP' } }), 'allowed'],
    [dns({ check: { protocol: 'TCP', port: 22 } }), 'tcp://192.0.2.1:22'],
    [dns({}, { authoritativeServers: ['192.0.2.1:53'] }), 'tcp://192.0.2.1:53'],
  ])('declares %j: %s', (requested, result) => {
    expect(problemOf(requested, { receivers }, rule)).toContain(result);
  });

  test.each([
    dns({ check: { protocol: 'TCP' } }),
    dns({}, { authoritativeServers: ['192.0.2.1:53'] }),
    dns({
      source: { ingress: { namespace: 'shop', name: 'web' } },
      recovery: { ingress: { namespace: 'shop', name: 'web' } },
      check: { protocol: 'HTTPS' },
    }),
  ])('needs an entry for %j even without a list, unlike an administrator', (requested) => {
    expect(problemOf(requested, {}, rule)).toContain('access.receivers');
    expect(problemOf(requested, { administrators: ['team-shop'] }, rule)).toBe('allowed');
  });

  test('has no host name by default, unlike a scenario that has every namespace', () => {
    expect(problemOf(dns({}))).toContain('hostnames: [www.shop.test]');
    expect(problemOf(dns({}), {}, { into: ['*'] })).toBe('allowed');
  });
});

test('the suggested rule names each field once', () => {
  expect(accessProblem(spec({}, ['shop', 'pay']), { ...facts, source: rules() })).toContain(
    '{ scenariosIn: [team-shop], namespaces: [shop, pay] }',
  );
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

test.each(['source', 'recovery'])(
  'a tenant of the %s region may describe a driver, but not choose a clone class',
  (side) => {
    const tenant = { ...facts, [side]: rules({ ...team, namespaces: ['shop'], into: ['shop'] }) };
    const withDriver = (entry: object) => spec({ volumes: { drivers: [{ name: '*', ...entry }] } });

    expect(accessProblem(withDriver({ clone: 'Never' }), tenant)).toBeUndefined();
    expect(accessProblem(withDriver({ cloneStorageClass: 'gold' }), tenant)).toContain('StorageClass gold');
    expect(accessProblem(withDriver({ cloneStorageClass: 'gold' }), facts)).toBeUndefined();
  },
);

test.each([
  [undefined, { host: 'vault.example.com' }, false],
  [['*.example.com'], { host: 'vault.example.com' }, true],
  [['vault/*'], { service: 'vault/active' }, true],
  [['vault*'], { service: 'vault/active' }, false],
  [['10.0.0.0/24'], { cidr: '10.0.0.0/24' }, true],
  [['10.*', '*/*'], { cidr: '10.0.0.0/1' }, false],
])('testEgress %j decides on %j: %s', (testEgress, entry, isAllowed) => {
  const wanted = drScenarioSpec.parse({
    ...spec(),
    verification: { allowEgress: [{ ...entry, port: 443 }] },
  });

  const problem = accessProblem(wanted, {
    ...facts,
    recovery: rules({ ...team, into: ['shop'], testEgress }),
  });

  expect(problem?.includes('testEgress') !== true).toBe(isAllowed);
});
