import { expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { demandsOf } from './capacity-demand.ts';
import { type NewObject, quotaFindings } from './capacity-quota.ts';

const quota = (hard: object, used: object = {}, spec: object = {}) =>
  anObject('ResourceQuota', 'shop/small', { spec: { hard, ...spec }, status: { hard, used } });
const config = (name: string) => ({ object: anObject('ConfigMap', `shop/${name}`), resource: 'configmaps' });
const pod = { containers: [{ resources: { requests: { cpu: '500m' }, limits: { memory: '1Gi' } } }] };
const web = aWorkload('Deployment', 'shop/web', pod, { replicas: 3 });
const running = (app: string, count: number): readonly KubeObject[] =>
  Array.from({ length: count }, (_, index) =>
    anObject('Pod', `shop/${app}-${index}`, {
      metadata: { labels: { app, 'pod-template-hash': 'x' } },
      spec: pod,
      status: { phase: 'Running' },
    }),
  );
const findings = (
  quotas: readonly KubeObject[],
  added: readonly NewObject[],
  workloads: readonly KubeObject[] = [],
  pods: readonly KubeObject[] = [],
) => quotaFindings(quotas, added, demandsOf(workloads), pods);
const deployments = [{ object: web, resource: 'deployments' }];

test('reports objects that fit individually but not together', () => {
  const found = findings([quota({ configmaps: '3' }, { configmaps: '2' })], [config('a'), config('b')]);

  expect(found).toEqual([
    {
      object: 'ResourceQuota/shop/small',
      reason: 'RecoveryTooSmall',
      message: 'has only 1 of configmaps left (limit 3), but the recovery needs 2',
      remedy: expect.stringContaining('raise or remove'),
    },
  ]);
  expect(findings([quota({ configmaps: '3' }, { configmaps: '2' })], [config('a')])).toEqual([]);
});

test('counts the pods that are not running yet', () => {
  const tight = quota({ 'requests.cpu': '1', 'limits.memory': '4Gi', pods: '10' });

  const found = findings([tight], deployments, [web]);
  expect(found.map(({ message }) => message)).toEqual([
    'has only 1 of requests.cpu left (limit 1), but the recovery needs 1500m',
  ]);
  expect(findings([tight], [config('a')], [web], running('web', 3))).toEqual([]);
});

test('a workload that is there without pods, as in a standby, counts like a new one', () => {
  const tight = quota({ pods: '2' });

  expect(findings([tight], [], [web])[0]?.message).toContain('needs 3');
});

test('counts only the missing pods of a running workload', () => {
  const tight = quota({ pods: '3' }, { pods: '1' });

  expect(findings([tight], [], [web], running('web', 1))).toEqual([]);
  expect(findings([quota({ pods: '2' }, { pods: '1' })], [], [web], running('web', 1))[0]?.message).toContain(
    'has only 1 of pods left (limit 2), but the recovery needs 2',
  );
});

test('surplus pods of one workload do not make room for another', () => {
  const other = aWorkload('Deployment', 'shop/other', pod, { replicas: 1 });
  const full = quota({ pods: '5' }, { pods: '5' });

  const found = findings([full], [], [web, other], running('web', 5));
  expect(found[0]?.message).toContain('has only 0 of pods left (limit 5), but the recovery needs 1');
});

test('terminated pods, unrelated pods and CronJob pods do not count as running', () => {
  const ended = running('web', 3).map((one) => ({ ...one, status: { phase: 'Succeeded' } }));
  const nightly = anObject('CronJob', 'shop/nightly', {
    spec: { jobTemplate: { spec: { template: { metadata: { labels: { app: 'nightly' } }, spec: pod } } } },
  });
  const pods = [...ended, ...running('stranger', 3), ...running('nightly', 3)];

  expect(findings([quota({ pods: '2' })], [], [web, nightly], pods)[0]?.message).toContain('needs 3');
});

test('a pod belongs to the workload with the most matching labels, and a bare Pod matches only itself', () => {
  const part = anObject('Deployment', 'shop/part', {
    spec: { template: { metadata: { labels: { app: 'web', part: 'b' } }, spec: pod } },
  });
  const debug = anObject('Pod', 'shop/debug', { metadata: { labels: { app: 'web' } }, spec: pod });
  const [first] = running('web', 1);
  const ofPart = { ...first, metadata: { name: 'p', namespace: 'shop', labels: { app: 'web', part: 'b' } } };
  const pods = [...running('web', 3), ofPart as KubeObject];

  const found = findings([quota({ pods: '4' }, { pods: '4' })], [], [debug, web, part], pods);
  expect(found[0]?.message).toContain('needs 1');
});

test('counts PVCs by size and class, and Services by type', () => {
  const claim = anObject('PersistentVolumeClaim', 'shop/data', {
    spec: { storageClassName: 'fast', resources: { requests: { storage: '10Gi' } } },
  });
  const service = anObject('Service', 'shop/web', { spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } });
  const hard = {
    'requests.storage': '5Gi',
    'fast.storageclass.storage.k8s.io/persistentvolumeclaims': '0',
    'services.loadbalancers': '0',
    'count/services': '0',
  };
  const added = [
    { object: claim, resource: 'persistentvolumeclaims' },
    { object: service, resource: 'services' },
  ];

  const named = findings([quota(hard)], added).map(({ message }) => message.split(' ')[4]);
  expect(named).toEqual(Object.keys(hard));
});

test('a bare Pod is counted once', () => {
  const single = anObject('Pod', 'shop/once', { spec: pod });
  const added = [{ object: single, resource: 'pods' }];

  expect(findings([quota({ 'count/pods': '1', pods: '1' })], added, [single])).toEqual([]);
  expect(findings([quota({ 'count/pods': '0' })], added, [single])).toHaveLength(1);
});

test('ignores quotas in other namespaces', () => {
  const elsewhere = anObject('ResourceQuota', 'other/none', { status: { hard: { configmaps: '0' } } });

  expect(findings([elsewhere], [config('a'), ...deployments], [web])).toEqual([]);
});

const priority = (operator: string) => ({
  scopeSelector: { matchExpressions: [{ scopeName: 'PriorityClass', operator, values: ['high'] }] },
});

test.each([
  [{ scopes: ['BestEffort'] }, 0],
  [{ scopes: ['NotBestEffort'] }, 1],
  [{ scopes: ['NotBestEffort', 'Terminating'] }, 0],
  [{ scopes: ['NotTerminating'] }, 1],
  [priority('In'), 0],
  [priority('NotIn'), 1],
])('a quota with %j counts only the Pods in its scope', (scope, expected) => {
  expect(findings([quota({ pods: '2' }, {}, scope)], [], [web])).toHaveLength(expected);
});

test('a quota that the recovery creates or changes counts with its new limits', () => {
  const restored = (hard: object) => anObject('ResourceQuota', 'shop/small', { spec: { hard } });
  const count = (existing: KubeObject[], hard: object) =>
    quotaFindings(existing, [config('a')], demandsOf([web]), [], [restored(hard)]).length;

  expect(count([], { pods: '2' })).toBe(1);
  expect(count([], { pods: '3', configmaps: '2' })).toBe(0);
  expect(count([], { configmaps: '1' })).toBe(1);
  expect(count([quota({ pods: '1' })], { pods: '3' })).toBe(0);
  expect(count([quota({ pods: '9' }, { pods: '1' })], { pods: '3' })).toBe(1);
});
