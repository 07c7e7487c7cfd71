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
import { ObjectDryRunner } from './dry-run/object.ts';
import { restoreObjects } from './restore.ts';
import { Target } from './target.ts';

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
  const object = (key: string) => objects[keys.indexOf(key)];
  const entries = keys.map((key) => ({ key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 }));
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
