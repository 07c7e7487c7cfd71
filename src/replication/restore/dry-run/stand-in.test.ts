import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { instant, minutes, seconds, tick } from '../../../domain/base/time.ts';
import { STAND_IN_LABEL } from '../../../domain/objects/own-names.ts';
import type { PointObject } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { confinedCluster } from '../../../system/kube/confined-cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import type { DryRunProgress } from '../../apply-outcome.ts';
import { dryRunPoint } from './dry-run.ts';
import { removeAbandonedStandIns } from './stand-in-namespace.ts';

const signal = new AbortController().signal;
const ADMISSION = 'admissionregistration.k8s.io';
const CREATED_AT = '2026-01-01T00:00:00Z';
const shop = anObject('Namespace', 'shop', { metadata: { labels: { mesh: 'on' } } });
const web = aWorkload('Deployment', 'shop/web', { serviceAccountName: 'web' });
const quota = anObject('ResourceQuota', 'shop/team', { spec: { hard: { pods: '5' } } });
const denied = (message: string, denial: 'admission' | 'rbac' = 'admission') =>
  new KubeError('Forbidden', message, { cluster: 'north', denial });
const config = (kind: string, name: string, rest: object): KubeObject => ({
  apiVersion: `${ADMISSION}/v1`,
  kind,
  metadata: { name },
  ...rest,
});
const creating = (resource: string) => [{ apiGroups: [''], resources: [resource], operations: ['CREATE'] }];
const webhook = (namespaceSelector: object, resource = 'pods') =>
  config('ValidatingWebhookConfiguration', 'engine', {
    webhooks: [{ name: 'x.example', namespaceSelector, rules: creating(resource) }],
  });
const byName = (operator: string) => ({
  matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator, values: ['shop'] }],
});

function aTarget(refuse: (object: KubeObject) => KubeError | undefined = () => undefined) {
  const kinds = {
    '': ['Namespace', 'ConfigMap', 'Secret', 'ResourceQuota'],
    apps: ['Deployment'],
    'db.example': ['Database'],
  };
  const memory = memoryCluster('north', kinds, (key, state) => {
    if (key.startsWith('ResourceQuota/') && state.objects.has(key)) state.setStatus(key, { hard: {} });
  });
  const sent: KubeObject[] = [];
  const cluster: Cluster = {
    ...memory.cluster,
    create: async (object, ...rest) => {
      sent.push(object);
      const error = refuse(object);
      if (error !== undefined) throw error;
      const metadata = { ...object.metadata, creationTimestamp: CREATED_AT };
      return memory.cluster.create({ ...object, metadata }, ...rest);
    },
  };
  const namespaces = () => memory.all({ group: '', kind: 'Namespace' }).map(({ metadata }) => metadata.name);
  const created = () => memory.calls.filter((call) => call === 'create Namespace').length;
  return { ...memory, cluster, sent, namespaces, created };
}

function dryRun(
  cluster: Cluster,
  objects: readonly KubeObject[],
  { after, at = 0, last = {} }: { after?: DryRunProgress; at?: number; last?: Partial<PointObject> } = {},
) {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const entries = [...byKey].map(([key, object]) => ({
    key,
    apiVersion: object.apiVersion,
    digest: key,
    resourceVersion: '1',
    bytes: 1,
    ...(object === objects.at(-1) && last),
  }));
  const manifest = manifestOf({ units: [...byKey.keys()], objects: entries });
  const point = { manifest, digest: 'sha256:m', object: (key: string) => byKey.get(key) };
  const clock = { tick: () => tick(at), sleep: async () => {} };
  const budget = { clock, time: seconds(60), earlier: after?.acceptances };
  return dryRunPoint(point, { namespace: 'dr', name: 'shop', uid: 'u' }, cluster, undefined, budget, signal);
}

const deniesPods = (message: string) => (object: KubeObject) =>
  object.kind === 'Pod' ? denied(message) : undefined;

test('a stand-in gets the labels, quotas and ServiceAccounts, but no Secret values, and is deleted', async () => {
  const target = aTarget();
  const secret = anObject('Secret', 'shop/key', { data: { key: 'c2VjcmV0' } });

  const result = await dryRun(target.cluster, [shop, quota, secret, web]);

  expect(result).toMatchObject({ accepted: 4, findings: [], quotas: [quota] });
  const [standIn] = target.sent.filter(({ kind }) => kind === 'Namespace');
  const namespace = standIn?.metadata.name;
  expect(standIn?.metadata).toMatchObject({
    name: expect.stringMatching(/^shop-dry-run-/),
    labels: { mesh: 'on' },
  });
  expect([...target.objects.keys()]).toEqual([
    `ResourceQuota/${namespace}/team`,
    `ServiceAccount/${namespace}/web`,
  ]);
  expect(target.sent.find(({ kind }) => kind === 'Secret')?.['data']).toEqual({ key: 'e30=' });
});

test('a namespace that has its rules already needs no stand-in', async () => {
  const target = aTarget();
  target.put(shop, quota);

  expect(await dryRun(target.cluster, [shop, quota, web])).toMatchObject({ accepted: 3, quotas: [] });
  expect(target.created()).toBe(0);
});

test('an acceptance is reused until the rules, the object or the webhooks change, or for an hour', async () => {
  const target = aTarget();
  const settings = (v: string) => anObject('ConfigMap', 'shop/settings', { data: { v } });
  const after = await dryRun(target.cluster, [shop, settings('1'), web]);
  const needsStandIn = async (objects: readonly KubeObject[], at = 0) => {
    const before = target.created();
    expect((await dryRun(target.cluster, objects, { after, at })).accepted).toBe(objects.length);
    return target.created() > before;
  };

  expect(await needsStandIn([shop, settings('2'), web], minutes(59))).toBe(false);
  expect(await needsStandIn([shop, web], minutes(60))).toBe(true);
  expect(await needsStandIn([shop, quota, web])).toBe(true);
  expect(await needsStandIn([shop, aWorkload('Deployment', 'shop/web', { hostPID: true })])).toBe(true);
  target.put(webhook({}));
  expect(await needsStandIn([shop, web])).toBe(true);
});

const BY_WEBHOOK = 'admission webhook "x.example" denied the request';
const BY_POLICY = "ValidatingAdmissionPolicy 'p' with binding 'all' denied request";
const policy = (expression: string, binding: object = {}, labels = {}) => [
  {
    ...config('ValidatingAdmissionPolicy', 'p', {
      spec: { matchConstraints: { resourceRules: creating('pods') }, validations: [{ expression }] },
    }),
    metadata: { name: 'p', labels },
  },
  config('ValidatingAdmissionPolicyBinding', 'all', {
    spec: { policyName: 'p', validationActions: ['Deny'], ...binding },
  }),
];
const selecting = (operator: string) =>
  policy('false', { matchResources: { namespaceSelector: byName(operator) } });
const BY_SUFFIX = "!request.namespace.endsWith('op')";
const BY_LABEL = "namespaceObject.metadata.labels.mesh == 'off'";

test.each([
  ['Pod Security denies', [], 'violates PodSecurity "restricted:latest"', 'finding'],
  ['a webhook denies', [webhook({ matchLabels: { mesh: 'on' } })], BY_WEBHOOK, 'doubt'],
  ['a webhook accepts', [webhook({})], undefined, 'doubt'],
  ['a webhook is down', [webhook({})], 'failed calling webhook "x.example"', 'finding'],
  ['a webhook selects only its name', [webhook(byName('In'))], undefined, 'doubt'],
  ['a webhook selects other namespaces', [webhook(byName('NotIn'))], undefined, 'accepted'],
  ['a webhook checks other kinds', [webhook({}, 'services')], undefined, 'accepted'],
  ['a policy that exempts its name denies', selecting('NotIn'), BY_POLICY, 'doubt'],
  ['a policy that exempts its name accepts', selecting('NotIn'), undefined, 'accepted'],
  ['a policy selects only its name', selecting('In'), undefined, 'doubt'],
  ['a policy that reads the name accepts', policy(BY_SUFFIX), undefined, 'doubt'],
  ['a policy that reads the name denies', policy(BY_SUFFIX), BY_POLICY, 'doubt'],
  ["a policy reads the object's namespace", policy("object.metadata.namespace < 't'"), undefined, 'doubt'],
  [
    'a policy reads the name label',
    policy("namespaceObject.metadata.labels['kubernetes.io/metadata.name'] < 't'"),
    undefined,
    'doubt',
  ],
  [
    'a policy has parameters in each namespace',
    policy('true', { paramRef: { name: 'x' } }),
    undefined,
    'doubt',
  ],
  ['a policy only audits', policy(BY_SUFFIX, { validationActions: ['Audit'] }), undefined, 'accepted'],
  [
    "the chart's policy accepts",
    policy(BY_SUFFIX, {}, { 'helm.sh/chart': 'antipode-0.5.0' }),
    undefined,
    'accepted',
  ],
  ['a policy that reads a label accepts', policy(BY_LABEL), undefined, 'accepted'],
  ['a policy that reads a label denies', policy(BY_LABEL), BY_POLICY, 'finding'],
])('if %s, the result is: %s', async (_, configs, message, expected) => {
  const target = aTarget(message === undefined ? undefined : deniesPods(message));
  target.put(...configs);

  const { findings, doubt } = await dryRun(target.cluster, [shop, web]);

  expect([findings.length > 0, doubt !== undefined]).toEqual([expected === 'finding', expected === 'doubt']);
  expect(target.namespaces()).toEqual([]);
});

test.each([
  ['is scaled to zero', aWorkload('Deployment', 'shop/web', {}, { replicas: 0 }), {}],
  ['has no Pods in the source either', web, { stood: { message: 'denied', available: 0 } }],
])('the Pods of a workload that %s may be denied', async (_, workload, last) => {
  const { cluster } = aTarget(deniesPods('violates PodSecurity'));

  expect(await dryRun(cluster, [shop, workload], { last })).toMatchObject({ accepted: 2, findings: [] });
});

test('the recorded Pods of an operator are checked, and so are the classes that its resource names', async () => {
  const database = anObject('Database', 'shop/db', {
    apiVersion: 'db.example/v1',
    spec: { priority: 'high' },
  });
  const spec = {
    containers: [{ name: 'db' }],
    priorityClassName: 'high',
    runtimeClassName: 'default',
    priority: 9,
  };
  const target = aTarget(deniesPods('violates PodSecurity'));

  const pods = [{ namespace: 'shop', labels: {}, spec, count: 3, ready: 3 }];
  const { findings } = await dryRun(target.cluster, [shop, database], { last: { pods } });

  expect(findings.map(({ message }) => message)).toEqual([
    expect.stringContaining('names PriorityClass high'),
    'violates PodSecurity',
  ]);
  expect(target.sent.find(({ kind }) => kind === 'Pod')?.['spec']).toEqual({ containers: spec.containers });
});

test("a full quota does not deny an operator's Pods, which may be the ones that fill it", async () => {
  const database = anObject('Database', 'shop/db', { apiVersion: 'db.example/v1' });
  const { cluster } = aTarget(deniesPods('exceeded quota: team'));
  const pods = [{ namespace: 'shop', labels: {}, spec: {}, count: 1, ready: 1 }];

  expect(await dryRun(cluster, [shop, database], { last: { pods } })).toMatchObject({
    accepted: 2,
    findings: [],
  });
});

const noAccess = { region: 'north', namespace: 'dr', rules: [] };

test.each<[string, (target: ReturnType<typeof aTarget>) => Cluster]>([
  [
    'names must be short',
    ({ cluster }) => ({ ...cluster, create: () => Promise.reject(denied('names must be short')) }),
  ],
  ['spec.access', ({ cluster }) => confinedCluster(cluster, noAccess, [])],
])('without a stand-in, nothing is accepted or created: %s', async (cause, restrict) => {
  const target = aTarget();

  const { doubt, added } = await dryRun(restrict(target), [shop, web]);

  expect(doubt).toContain(cause);
  expect(added.map(({ key }) => key)).not.toContain(objectKey(web));
  expect(target.created()).toBe(0);
});

test('stand-ins whose deletion hangs do not pile up', async () => {
  const target = aTarget();
  const remove: Cluster['remove'] = async (_, { name }) => {
    const live = target.objects.get(`Namespace/${name}`);
    if (live) target.put({ ...live, metadata: { ...live.metadata, deletionTimestamp: CREATED_AT } });
    return live !== undefined;
  };
  const doubts = [];

  for (let run = 0; run < 4; run += 1)
    doubts.push((await dryRun({ ...target.cluster, remove }, [shop, web])).doubt);

  expect(doubts).toEqual([undefined, undefined, undefined, expect.stringContaining('Terminating')]);
  expect(target.namespaces()).toHaveLength(3);
});

test('a stand-in that cannot be deleted is reused and reported, and changed rules leave at most three', async () => {
  const target = aTarget();
  const remove = () => Promise.reject(new KubeError('Invalid', 'never deleted', { cluster: 'north' }));
  const revised = (revision: string) => [
    anObject('Namespace', 'shop', { metadata: { annotations: { revision } } }),
    web,
  ];
  const cluster = { ...target.cluster, remove };

  const after = await dryRun(cluster, revised('1'));
  const again = await dryRun(cluster, revised('1'), { after });

  for (const result of [after, again])
    expect([result.accepted, result.doubt, result.notes]).toEqual([
      2,
      undefined,
      [expect.stringContaining('never deleted')],
    ]);
  expect(target.namespaces()).toHaveLength(1);
  for (const revision of ['2', '3', '4']) await dryRun(cluster, revised(revision));
  expect((await dryRun(cluster, revised('5'))).doubt).toContain(STAND_IN_LABEL);
  expect(target.namespaces()).toHaveLength(3);
});

test('a stand-in that another dry run has deleted is created again', async () => {
  const target: ReturnType<typeof aTarget> = aTarget(({ kind, metadata }) => {
    if (kind !== 'Deployment' || target.created() > 1) return undefined;
    target.remove(`Namespace/${metadata.namespace}`);
    return denied('the namespace is being terminated');
  });

  expect(await dryRun(target.cluster, [shop, web])).toMatchObject({ accepted: 2, findings: [] });
});

test('the cleanup deletes an abandoned stand-in, but no other namespace with its label', async () => {
  const down = new KubeError('Unreachable', 'down', { cluster: 'north' });
  const target = aTarget(({ kind }) => (kind === 'Pod' ? down : undefined));
  await expect(dryRun(target.cluster, [shop, web])).rejects.toBe(down);
  target.put(anObject('Namespace', 'bank', { metadata: { labels: { [STAND_IN_LABEL]: 'bank' } } }));
  const cleanUpAfter = async (age: number) => {
    const time = async () => instant(Date.parse(CREATED_AT) + age);
    await removeAbandonedStandIns({ ...target.cluster, time }, signal);
    return target.namespaces();
  };

  expect(await cleanUpAfter(minutes(1))).toHaveLength(2);
  expect(await cleanUpAfter(minutes(5))).toEqual(['bank']);
});
