/** These tests skip the check of the spec, so that they show what holds even if it has a gap. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { released } from '../../test/support/permit.ts';
import { teamObjects, teamWorld } from '../../test/support/teams.ts';
import { arrayAt, at, textAt } from '../api/fields.ts';
import { type DRScenarioSpec, drScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { adoptionOf } from '../domain/graph/gitops/adoption.ts';
import { OPEN_TO_ALL } from '../domain/records/access/grant.ts';
import { withoutFailures } from '../replication/points/transformed-point.ts';
import { wantedPoint } from '../replication/points/wanted-point.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { KubeError } from '../system/kube/errors.ts';
import { SECRETS } from '../system/kube/resource-types.ts';

const { signal } = new AbortController();
const directory = mkdtempSync(join(tmpdir(), 'antipode-teams-'));
afterAll(() => rmSync(directory, { recursive: true }));

const scenario = { namespace: 'team-shop', name: 'shop', uid: 'uid' };
const OWN = { scenariosIn: ['team-shop'], namespaces: ['shop', 'shop-*'], into: ['shop', 'shop-*'] };
const RULES = [OWN, { scenariosIn: ['team-pay'], namespaces: ['*'], into: ['*'], patches: true }];
const isOwn = (namespace = '') => /^shop($|-)/.test(namespace);
const specOf = (fields: object = {}) =>
  drScenarioSpec.parse({
    source: { region: 'west' },
    recovery: { region: 'north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    ...fields,
  });

function aWorld(policy = OPEN_TO_ALL) {
  const world = teamWorld(mkdtempSync(join(directory, 'store-')), policy);
  world.west.put(...['shop', 'shop-b', 'pay'].flatMap(teamObjects));
  const restrict = (rules: unknown = RULES) => void world.rules.set('west', rules).set('north', rules);
  const capture = async (spec: DRScenarioSpec) => {
    const regions = { source: world.client('west', scenario), recovery: undefined };
    const result = await world.access.engine(spec, scenario).capture(scenario, spec, regions, signal);
    return result.kind === 'captured' ? result.point.manifest : undefined;
  };
  const restore = async (spec: DRScenarioSpec, name = '') => {
    const engine = world.access.engine(spec, scenario);
    const point = withoutFailures(
      wantedPoint(
        await world.access.points(spec, scenario).open(name, signal),
        {},
        spec.replication.transforms,
      ),
    );
    const restoring = { ...scenario, adoption: adoptionOf(spec, { replacesPvcs: false }) };
    const outcomes = [];
    for (const { objects } of point.manifest.units)
      outcomes.push(
        ...(await engine.restore(
          point,
          objects,
          restoring,
          world.client('north', scenario),
          { conflicts: spec.replication.conflicts },
          signal,
        )),
      );
    return {
      lacks: point.manifest.lacks?.map(({ object }) => object),
      failed: outcomes.filter(({ kind }) => kind !== 'applied'),
    };
  };
  return { ...world, restrict, capture, restore };
}

const needing = (key: string, index = 0) => ({
  name: `r${index}`,
  match: 'object.kind == "Deployment" && object.metadata.namespace == "shop"',
  needs: { object: `"${key}"` },
});
const ROLE = 'ClusterRole.rbac.authorization.k8s.io';
const BINDING = 'ClusterRoleBinding.rbac.authorization.k8s.io';

const specs = fc
  .record({
    namespaces: fc.constantFrom(['shop'], ['shop'], ['shop', 'shop-b'], ['shop', 'pay']),
    needs: fc.subarray([
      'Secret/pay/db',
      'Service/pay/web',
      'Namespace/pay',
      `${ROLE}/pay`,
      `${ROLE}/shop/pay`,
      `${BINDING}/pay`,
      'Secret/shop-b/db',
    ]),
    from: fc.shuffledSubarray(['shop', 'shop-b', 'pay']),
    to: fc.shuffledSubarray(['shop-x', 'shop-y', 'pay-x', 'kube-system', 'antipode-data'], { minLength: 3 }),
    text: fc.subarray(
      [
        { from: 'list', to: '*' },
        { from: 'nodes', to: 'secrets' },
        { from: 'shop', to: 'pay' },
      ],
      { minLength: 1 },
    ),
    isPatching: fc.boolean(),
  })
  .map(({ namespaces, needs, from, to, text, isPatching }) =>
    specOf({
      resources: { namespaces },
      dependencies: { rules: needs.map(needing) },
      replication: {
        transforms: [
          { name: 'text', text },
          ...from.map((name, index) => ({ name, namespaces: [{ from: name, to: to[index] }] })),
          ...(isPatching
            ? [
                {
                  name: 'patch',
                  match: 'has(object.rules)',
                  patch: [{ op: 'add', path: '/rules/0/verbs/-', value: '"*"' }],
                },
              ]
            : []),
        ],
      },
    }),
  );

test('no spec reads or writes outside its rules, even from a point that is older than them', async () => {
  let written = 0;
  await fc.assert(
    fc.property(
      specs,
      fc.boolean(),
      fc.constantFrom('ClusterRole', 'ClusterRoleBinding'),
      async (spec, isOldPoint, kind) => {
        const world = aWorld();
        const ownerReferences = [
          { apiVersion: 'rbac.authorization.k8s.io/v1', kind, name: 'pay', uid: 'any' },
        ];
        world.west.put({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { namespace: 'shop', name: 'owned', ownerReferences },
        });
        if (!isOldPoint) world.restrict();

        const manifest = await world.capture(spec).catch((error: unknown) => {
          if (!(error instanceof KubeError) || error.denial !== 'access') throw error;
        });
        world.restrict();
        if (manifest !== undefined) await world.restore(spec, manifest.name);

        const restored = [...world.north.objects.values()];
        written += restored.length;
        expect(
          (isOldPoint ? [] : (manifest?.objects ?? [])).filter(({ key }) => key.includes('/pay')),
        ).toEqual([]);
        expect(restored.filter(({ metadata }) => !isOwn(metadata.namespace ?? metadata.name))).toEqual([]);
        expect(restored.filter(({ metadata }) => metadata.annotations?.['origin'] === btoa('pay'))).toEqual(
          [],
        );
        expect(
          restored
            .flatMap((object) => arrayAt(object, 'subjects'))
            .filter((subject) => !isOwn(textAt(subject, 'namespace'))),
        ).toEqual([]);
        // The environment value is the only field that the transforms may have changed.
        expect(JSON.stringify(restored).replaceAll('"value":"*"', '')).not.toMatch(/"\*"|secrets/);
      },
    ),
    { numRuns: 60 },
  );
  expect(written).toBeGreaterThan(100);
});

test.each([true, false])(
  'a team gets its application under its new name, and learns what was denied (old point: %s)',
  async (isOldPoint) => {
    const world = aWorld();
    const transforms = [
      { name: 't', text: [{ from: 'list', to: 'get' }], namespaces: [{ from: 'shop', to: 'shop-x' }] },
    ];
    const spec = specOf({ dependencies: { rules: [needing('Secret/pay/db')] }, replication: { transforms } });
    if (!isOldPoint) world.restrict();
    const manifest = await world.capture(spec);
    world.restrict();

    const { lacks, failed } = await world.restore(spec, manifest?.name);

    expect(failed).toEqual([]);
    expect(lacks).toEqual(expect.arrayContaining(['Secret/pay/db', 'transform t']));
    expect(world.north.objects.get(`${ROLE}/shop`)).toMatchObject({ rules: [{ verbs: ['list'] }] });
    expect(world.north.objects.get(`${BINDING}/shop`)).toMatchObject({ subjects: [{ namespace: 'shop-x' }] });
    expect(
      at(world.north.objects.get('Deployment.apps/shop-x/web'), 'spec', 'template', 'spec', 'containers'),
    ).toMatchObject([{ command: ['list'], env: [{ value: 'get' }] }]);
  },
);

test.each([
  ['no rules', undefined],
  ['patches', [{ ...OWN, patches: true }]],
])('with %s, rules and transforms reach cluster-scoped objects', async (_what, rules) => {
  const world = aWorld();
  if (rules !== undefined) world.restrict(rules);
  const spec = specOf({
    dependencies: { rules: [needing(`${ROLE}/pay`)] },
    replication: { transforms: [{ name: 't', text: [{ from: 'list', to: 'get' }] }] },
  });

  await world.restore(spec, (await world.capture(spec))?.name);

  expect(world.north.objects.get(`${ROLE}/pay`)).toMatchObject({ rules: [{ verbs: ['get'] }] });
});

test.each([
  ['a tenant', true, 'platform', 'Egress'],
  ['a tenant with the same deployer', true, 'shop', 'Ingress'],
  ['a scenario without rules', false, 'platform', 'Ingress'],
])('adopt: All for %s leaves the right NetworkPolicy', async (_who, isRestricted, deployer, expected) => {
  const world = aWorld();
  const policy = (by: string, type: string) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: 'shop', name: 'default', labels: { 'kustomize.toolkit.fluxcd.io/name': by } },
    spec: { podSelector: {}, policyTypes: [type] },
  });
  world.west.put(policy('shop', 'Ingress'));
  world.north.put(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
    policy(deployer, 'Egress'),
  );
  if (isRestricted) world.restrict();
  const spec = specOf({ gitOps: { adopt: 'All' } });

  await world.restore(spec, (await world.capture(spec))?.name);

  expect(world.north.objects.get('NetworkPolicy.networking.k8s.io/shop/default')).toMatchObject({
    spec: { policyTypes: [expected] },
  });
});

test("a team gets the installation's store once a region admits it, and no other, by every route", async () => {
  const [own, other] = ['points', 'other'].map((bucket) =>
    specOf({ replication: { store: { gcs: { bucket, credentialsSecret: 'admin' } } } }),
  );
  const { access, restrict } = aWorld({
    ...OPEN_TO_ALL,
    administrators: ['dr'],
    store: own?.replication.store,
  });
  const uses = async (spec = specOf(), user = scenario) => {
    const results = await Promise.allSettled([
      access.points(spec, user).list(user, signal),
      access.store(spec, user).get('file', signal),
      access.storeAt(spec.replication.store, user).get('file', signal),
    ]);
    return [...new Set(results.map((one) => (one.status === 'rejected' ? one.reason.code : 'allowed')))];
  };
  expect(await uses(own)).toEqual(['StoreUnauthorized']);
  expect(await uses(other, { ...scenario, namespace: 'dr' })).toEqual(['allowed']);

  restrict();

  expect(await uses(own)).toEqual(['allowed']);
  expect(await uses(other)).toEqual(['StoreUnauthorized']);
});

test("a team's earlier move stays readable after the settings of the installation's store have changed", async () => {
  const [recorded, current] = ['old', 'new'].map((credentialsSecret) =>
    specOf({ replication: { store: { gcs: { bucket: 'points', credentialsSecret } } } }),
  );
  const store = current?.replication.store;
  const { access, restrict, opened } = aWorld({ ...OPEN_TO_ALL, administrators: ['dr'], store });
  restrict();

  await access.points(recorded ?? specOf(), scenario).list(scenario, signal);
  await access.storeAt(recorded?.replication.store ?? {}, scenario).get('file', signal);

  expect([...new Set(opened)]).toEqual([store]);
});

test("a team neither imports nor removes a Velero backup in the installation's store", async () => {
  const spec = specOf({ replication: { store: { gcs: { bucket: 'points' } } } });
  const { access, restrict } = aWorld({
    ...OPEN_TO_ALL,
    administrators: ['dr'],
    store: spec.replication.store,
  });
  const [store, file] = [
    access.store(spec, { ...scenario, namespace: 'dr' }),
    'velero/backups/daily/daily.tar.gz',
  ];
  await store.put(file, Buffer.from('everything'), signal);
  restrict();

  expect(await access.points(spec, scenario).importBackup?.('daily', scenario, spec, signal)).toMatchObject({
    kind: 'unusable',
  });
  expect(await access.engine(spec, scenario).remove(scenario, released('daily'), signal)).toBe(false);
  expect(await store.get(file, signal)).toBeDefined();
});

const mayRead = (cluster: Cluster, namespace: string) =>
  cluster.get(SECRETS, { namespace, name: 'db' }, signal).then(
    () => true,
    () => false,
  );

test('rules that are damaged or have not arrived allow nothing', async () => {
  const { restrict, rules, client, access } = aWorld();

  restrict([{ ...OWN, into: 'shop' }]);
  rules.delete('north');

  expect(await mayRead(client('west', scenario), 'shop')).toBe(false);
  expect(access.clusters.region('north', scenario).kind).toBe('unavailable');
});

test('a running execution keeps a rule that is withdrawn, and gains one that is added', async () => {
  const { restrict, client } = aWorld();
  const execution = { ...scenario, execution: { drTestId: undefined } };
  restrict();
  expect(client('west', execution)).toBe(client('west', execution));

  restrict([{ scenariosIn: ['team-shop'], namespaces: ['pay'] }]);

  expect(await mayRead(client('west', scenario), 'shop')).toBe(false);
  expect(await mayRead(client('west', execution), 'shop')).toBe(true);
  expect(await mayRead(client('west', execution), 'pay')).toBe(true);
});

test.each([
  [[], false],
  [['shop/web'], true],
])(
  'with deployers: %j, a tenant may suspend one in the objective cluster: %s',
  async (deployers, isAllowed) => {
    const { access, restrict, west: objective } = aWorld();
    const deployer = {
      apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
      kind: 'Kustomization',
      metadata: { namespace: 'shop', name: 'web' },
    };
    objective.put(deployer);
    restrict([{ ...OWN, deployers }]);
    const region = access.clusters.region('north', scenario);
    const hub = region.kind === 'available' ? region.management?.access : undefined;
    const type = await objective.cluster.typeFor(deployer, signal);
    if (hub?.kind !== 'available' || type === undefined) throw new Error('no management cluster');

    const [patch] = await Promise.allSettled([
      hub.cluster.mergePatch(type, deployer.metadata, { spec: { suspend: true } }, signal),
    ]);

    expect(patch.status === 'fulfilled').toBe(isAllowed);
    expect(await mayRead(hub.cluster, 'shop')).toBe(false);
  },
);
