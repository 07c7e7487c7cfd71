import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { SCENARIO_LABEL } from '../../api/ownership.ts';
import { seconds, tick } from '../../domain/base/time.ts';
import { markSpared } from '../../domain/executions/fencing/spared-objects.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { blockerFromError } from './blockers.ts';
import { ObjectDryRunner } from './dry-run/object.ts';
import { restoreObjects } from './restore.ts';
import { Target } from './target.ts';

const key = 'Deployment.apps/shop/web';
const error = (code: KubeErrorCode, denial?: 'rbac' | 'quota' | 'admission') =>
  new KubeError(code, 'eu-north: cannot create Deployment shop/web: because', {
    cluster: 'eu-north',
    ...(denial === undefined ? {} : { denial }),
  });

test.each([
  ['a full quota', error('Forbidden', 'quota'), 'blocked', 'raise or remove the ResourceQuota'],
  ['a webhook that denies', error('Forbidden', 'admission'), 'blocked', 'adjust or remove the policy'],
  [
    'a LimitRange',
    new KubeError('Forbidden', 'because maximum cpu usage per Container is 1, but limit is 2', {
      cluster: 'eu-north',
      denial: 'admission',
    }),
    'blocked',
    'LimitRange',
  ],
  ['a missing permission', error('Forbidden', 'rbac'), 'refused', 'RBAC permissions'],
  ['a webhook that is down', error('Unavailable'), 'blocked', 'will retry'],
  ['too many requests', error('TooManyRequests'), 'blocked', 'will retry'],
  ['an unreachable server', error('Unreachable'), 'blocked', 'is unreachable'],
  ['an invalid object', error('Invalid'), 'refused', 'exclude it'],
  ['a revoked kubeconfig', error('Unauthorized'), 'blocked', 'renew the kubeconfig'],
])('%s names the object, the reason and the remedy', (_, problem, kind, remedy) => {
  const obstacle = blockerFromError(key, problem);
  expect(obstacle.kind).toBe(kind);
  expect(obstacle.key).toBe(key);
  expect(obstacle.message).toContain(key);
  expect(obstacle.message).toContain('because');
  expect(obstacle.message).toContain(remedy);
});

test('calls run at once up to the limit, and results keep the order of the items', async () => {
  let running = 0;
  let most = 0;
  const results = await inParallel([5, 1, 4, 2, 3], 2, async (item) => {
    running += 1;
    most = Math.max(most, running);
    for (let turn = 0; turn < item; turn += 1) await Promise.resolve();
    running -= 1;
    return item * 10;
  });
  expect(results).toEqual([50, 10, 40, 20, 30]);
  expect(most).toBe(2);
});

test('after a failure no further call is started and the first error is thrown', async () => {
  const started: number[] = [];
  const run = inParallel([1, 2, 3, 4, 5, 6], 2, async (item) => {
    started.push(item);
    await Promise.resolve();
    if (item === 2) throw new Error('two');
    return item;
  });
  await expect(run).rejects.toThrow('two');
  expect(started).not.toContain(6);
});

const { signal } = new AbortController();
const namespaces = ['kube-system', 'shop'];
const adoption = { policy: 'All', namespaces, replacesPvcs: true } as const;
const scenario = { namespace: 'dr', name: 'shop', uid: 'uid-1', adoption };
const binding = anObject('RoleBinding', 'kube-system/shop');

function region(objects: readonly KubeObject[], denial?: KubeErrorCode) {
  const memory = memoryCluster('eu-north', {
    '': ['Namespace', 'ConfigMap'],
    'rbac.authorization.k8s.io': ['RoleBinding'],
  });
  memory.put(...namespaces.map((name) => anObject('Namespace', name)));
  const deny = () =>
    Promise.reject(new KubeError(denial ?? 'Forbidden', 'managed namespace', { cluster: 'eu-north' }));
  const cluster: Cluster = { ...memory.cluster, ...(denial && { create: deny, apply: deny }) };
  const keys = objects.map((object) => objectKey(object));
  const object = (one: string) => objects[keys.indexOf(one)];
  const entries = keys.map((one) => ({
    key: one,
    apiVersion: 'v1',
    digest: '',
    resourceVersion: '',
    bytes: 0,
  }));
  const manifest = manifestOf({ units: keys, objects: markSpared({ objects: entries }, object) });
  const point = { manifest, digest: '', object };
  const context = {
    target: new Target(cluster, point),
    recreating: new Map(),
    point,
    scenario,
    options: { conflicts: 'Report' as const, returnsTo: namespaces },
    log: silent,
  };
  return {
    memory,
    restore: () => restoreObjects(context, keys, signal),
    dryRun: new ObjectDryRunner(point, scenario, cluster, {
      clock: { tick: () => tick(0), sleep: async () => {} },
      time: seconds(1),
    }),
  };
}

test.each(['Forbidden', 'Invalid'] as const)(
  'a binding that is %s in kube-system is only a warning',
  async (code) => {
    const { restore, dryRun } = region([binding], code);
    const note: unknown = expect.stringContaining('managed namespace');

    expect(await restore()).toMatchObject([{ kind: 'applied', note }]);
    expect(await dryRun.check(objectKey(binding), signal)).toMatchObject({
      verdict: { kind: 'not-rehearsed' },
      findings: [],
      notes: [note],
    });
  },
);

test.each<[string, KubeObject[], KubeErrorCode, string]>([
  ['the error is temporary', [binding], 'Unavailable', 'blocked'],
  ['kube-system is selected', [anObject('Namespace', 'kube-system'), binding], 'Forbidden', 'refused'],
  ['it is in another namespace', [anObject('RoleBinding', 'shop/web')], 'Forbidden', 'refused'],
])('a binding is required if %s', async (_, objects, code, kind) => {
  expect((await region(objects, code).restore()).at(-1)).toMatchObject({ kind });
});

test("a failback overwrites the application's originals, but not spared ones in kube-system", async () => {
  const settings = (zone: string, labels = {}) =>
    namespaces.map((name) =>
      anObject('ConfigMap', `${name}/settings`, { metadata: { labels }, data: { zone } }),
    );
  const { memory, restore } = region(settings('away', { [SCENARIO_LABEL]: 'dr.shop' }));
  memory.put(...settings('home'));

  await restore();

  expect(namespaces.map((name) => memory.objects.get(`ConfigMap/${name}/settings`)?.['data'])).toEqual([
    { zone: 'home' },
    { zone: 'away' },
  ]);
});
