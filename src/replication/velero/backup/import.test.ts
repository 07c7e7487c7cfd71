import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { shop, specWith, type VeleroWorld, veleroWorld } from '../../../../test/support/velero/world.ts';
import type { KubeObject } from '../../../api/object.ts';
import { unlimitedMemory } from '../../../system/memory/size-limits.ts';
import { OversizedFileError } from '../../../system/store/limits.ts';
import type { Store } from '../../../system/store/store.ts';
import { writeArchive } from '../../points/archive.ts';
import { archiveKey, backupKey, extraKey, manifestKey } from '../../points/layout.ts';
import { typeOf } from './assemble.ts';
import { importVeleroBackup } from './import.ts';

const { signal } = new AbortController();
const NAME = 'nightly';
let world: VeleroWorld;
beforeEach(async () => {
  world = await veleroWorld();
});
afterEach(() => world.remove());

const application: readonly KubeObject[] = [
  anObject('Namespace', 'shop'),
  anObject('ConfigMap', 'shop/settings', { data: { colour: 'green' } }),
  anObject('ConfigMap', 'shop/kube-root-ca.crt'),
  anObject('PersistentVolumeClaim', 'shop/data', { spec: { volumeName: 'pv-1' } }),
  anObject('PersistentVolumeClaim', 'shop/unbound'),
  anObject('Deployment', 'shop/web', {
    spec: {
      template: {
        spec: {
          priorityClassName: 'urgent',
          containers: [{ name: 'web', image: 'a:1', envFrom: [{ configMapRef: { name: 'settings' } }] }],
        },
      },
    },
  }),
];

/** @param errors as in the results of a backup */
async function imported(status: object, errors: object | undefined, log = '', spec = specWith()) {
  const { store, clock } = world;
  const startTimestamp = '2026-01-02T03:04:05Z';
  const record = { kind: 'Backup', metadata: { name: NAME }, status: { startTimestamp, ...status } };
  const archived = application.map((object) => ({ object, type: typeOf(object) }));
  await store.put(backupKey(NAME), Buffer.from(JSON.stringify(record)), signal);
  await store.put(archiveKey(NAME), await writeArchive(archived), signal);
  await store.put(extraKey(NAME, 'logs.gz'), gzipSync(log), signal);
  if (errors !== undefined)
    await store.put(extraKey(NAME, 'results.gz'), gzipSync(JSON.stringify({ errors })), signal);
  return importVeleroBackup({ store, clock, memory: unlimitedMemory() }, NAME, shop, spec, signal);
}

const errorFor = (resource: string, name: string) =>
  ` resource: /${resource} name: /${name} message: /Error backing up item error: /${name} timed out`;

describe('a backup that is PartiallyFailed', () => {
  const status = { phase: 'PartiallyFailed', errors: 2 };

  test.each([
    ['in another namespace', { namespaces: { other: [errorFor('secrets', 'key')] } }],
    [
      'in an object that is never copied',
      { namespaces: { shop: [errorFor('configmaps', 'kube-root-ca.crt')] } },
    ],
    [
      'in a cluster-scoped object that nothing selected needs',
      { cluster: [errorFor('persistentvolumes', 'pv-7')] },
    ],
  ])('%s is imported with a warning', async (_, errors) => {
    expect(await imported(status, errors)).toMatchObject({
      kind: 'imported',
      point: {
        manifest: { warnings: [expect.stringMatching(/PartiallyFailed with 2 errors.*timed out/)] },
      },
    });
  });

  test.each([
    [
      'in a selected object',
      { namespaces: { shop: [errorFor('deployments.apps', 'web')] } },
      'web timed out',
    ],
    [
      'in an object of the namespace that is missing from the archive',
      { namespaces: { shop: [errorFor('secrets', 'a')] } },
      'a timed out',
    ],
    [
      'in a dependency of a selected object',
      { cluster: [errorFor('priorityclasses.scheduling.k8s.io', 'urgent')] },
      'urgent timed out',
    ],
    [
      'in a binding that may apply to a selected ServiceAccount',
      { cluster: [errorFor('clusterrolebindings.rbac.authorization.k8s.io', 'reader')] },
      'reader timed out',
    ],
    ['in no object', { velero: [' message: /Error listing items error: /busy'] }, 'listing items: busy'],
  ])('%s is rejected with the error', async (_, errors, expected) => {
    expect(await imported(status, errors)).toEqual({
      kind: 'unusable',
      message: expect.stringMatching(
        new RegExp(`PartiallyFailed with errors in objects that the scenario selects: .*${expected}$`),
      ),
    });
  });

  test('without a results file is rejected', async () => {
    expect(await imported(status, undefined)).toMatchObject({
      kind: 'unusable',
      message: expect.stringContaining('results file is missing from'),
    });
  });
});

test('a Failed backup is reported with the last errors in its log', async () => {
  const log = 'time="2026-01-02T03:04:05Z" level=error msg="no space left"\n';

  expect(await imported({ phase: 'Failed' }, undefined, log)).toMatchObject({
    kind: 'unusable',
    message: expect.stringMatching(/is Failed.*last errors in its log: no space left$/),
  });
});

test('a Completed backup is imported', async () => {
  const result = await imported({ phase: 'Completed' }, undefined);

  expect(result).toMatchObject({ kind: 'imported', point: { manifest: { name: NAME } } });
});

describe.each([
  ['has no volumeinfo file', undefined],
  ['has skipped a PVC', [{ pvcName: 'data', pvcNamespace: 'shop', skipped: true }]],
])('a backup that %s', (_, info) => {
  test('lists its bound PVCs as lacking data', async () => {
    if (info)
      await world.store.put(extraKey(NAME, 'volumeinfo.json.gz'), gzipSync(JSON.stringify(info)), signal);

    expect(await imported({ phase: 'Completed' }, undefined)).toMatchObject({
      point: { manifest: { volumesWithoutData: ['PersistentVolumeClaim/shop/data'] } },
    });
  });
});

describe('a backup with volume data that only Velero can restore', () => {
  async function importedWith(backupMethod: string, pvcNamespace: string, spec = specWith()) {
    const snapshotDataMoved = backupMethod === 'CSISnapshot';
    const info = [{ pvcName: 'data', pvcNamespace, backupMethod, snapshotDataMoved, result: 'succeeded' }];
    await world.store.put(extraKey(NAME, 'volumeinfo.json.gz'), gzipSync(JSON.stringify(info)), signal);
    return imported({ phase: 'Completed' }, undefined, '', spec);
  }

  test.each([
    ['PodVolumeBackup', 'file-system backup'],
    ['NativeSnapshot', 'snapshot of a provider plugin'],
  ])('is rejected for a %s, and can be imported once empty PVCs are accepted', async (method, words) => {
    expect(await importedWith(method, 'shop')).toEqual({
      kind: 'unusable',
      message: expect.stringContaining(`shop/data (${words}). These PVCs would come back empty`),
    });

    expect(await importedWith(method, 'shop', specWith({ volumes: { strategy: 'Exclude' } }))).toMatchObject({
      kind: 'imported',
      point: { manifest: { volumesWithoutData: ['PersistentVolumeClaim/shop/data'] } },
    });
  });

  test("needs the Velero engine for a data mover's copy", async () => {
    expect(await importedWith('CSISnapshot', 'shop', specWith({ engine: 'native' }))).toEqual({
      kind: 'unusable',
      message: expect.stringMatching(/shop\/data.*Set spec.replication.engine to velero/),
    });

    expect((await importedWith('CSISnapshot', 'shop')).kind).toBe('imported');
  });

  test('is imported if the scenario excludes that PVC', async () => {
    const volumes = { claims: [{ claim: 'shop/data', strategy: 'Exclude' }] };

    const result = await importedWith('PodVolumeBackup', 'shop', specWith({ engine: 'native', volumes }));

    expect(result.kind).toBe('imported');
  });

  test("is imported if that PVC is not the scenario's", async () => {
    expect((await importedWith('PodVolumeBackup', 'other')).kind).toBe('imported');
  });
});

describe('a large backup', () => {
  async function importedWith(deps: Partial<Parameters<typeof importVeleroBackup>[0]>) {
    await imported({ phase: 'Completed' }, undefined);
    await world.store.remove(manifestKey(NAME), signal);
    const spec = specWith({ volumes: { strategy: 'Exclude' } });
    return importVeleroBackup({ ...world, memory: unlimitedMemory(), ...deps }, NAME, shop, spec, signal);
  }

  test('is read in parts', async () => {
    const get: Store['get'] = (key) =>
      key === archiveKey(NAME) ? Promise.reject(new OversizedFileError(key)) : world.store.get(key, signal);

    expect(await importedWith({ store: { ...world.store, get } })).toMatchObject({ kind: 'imported' });
  });

  test.each(['total', 'inMemory'])(
    "is refused if its objects exceed the operator's %s limit",
    async (measure) => {
      const limit = { total: Infinity, inMemory: Infinity, [measure]: 300 };
      const memory = { ...unlimitedMemory(), limits: { scenario: limit, operator: limit } };

      expect(await importedWith({ memory })).toEqual({
        kind: 'unusable',
        message: expect.stringContaining('resources.limits.memory'),
      });
    },
  );
});
