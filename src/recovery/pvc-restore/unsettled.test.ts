import { assert, expect, test } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { textAt } from '../../api/fields.ts';
import { instant } from '../../domain/base/time.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { liftHold } from './hold.ts';
import { createRestoreRecord, listRestoreRecords, type RestoreRecord, recordName } from './record.ts';
import { releasePvcs } from './swap.ts';
import { captureObstacle, restoreObstacle } from './unsettled.ts';

const { signal } = new AbortController();
const scenario = { namespace: 'dr', name: 'shop' };
const pvc = anObject('PersistentVolumeClaim', 'shop/data', { spec: { volumeName: 'disk' } });

async function aRegion(record?: Partial<RestoreRecord>, kinds: string[] = []) {
  const region = memoryCluster('west', {
    '': ['ConfigMap', 'PersistentVolume', ...kinds],
    'admissionregistration.k8s.io': ['ValidatingAdmissionPolicy'],
  });
  const { cluster } = region;
  const base = { id: 'a', execution: 'oops', scenario, pvcs: [pvc], members: [] };
  if (record !== undefined)
    await createRestoreRecord(
      cluster,
      { ...base, state: 'Stopped', ...record },
      { ...scenario, uid: '1', objective: '2' },
      signal,
    );
  return {
    ...region,
    obstacle: (namespace = 'shop') => restoreObstacle({ cluster, scenario }, [namespace], signal),
    release: async () => {
      for (const found of await listRestoreRecords(cluster, signal))
        await releasePvcs({ cluster, scenario }, found, instant(0), signal);
    },
  };
}

test.each<[Partial<RestoreRecord> | undefined, boolean]>([
  [undefined, false],
  [{ state: 'Filling' }, false],
  [{ state: 'Filling', members: ['StatefulSet/shop/db'] }, true],
  [{ state: 'Stopped' }, true],
  [{ state: 'Settled' }, true],
  [{ state: 'Released' }, false],
])('the record %j is an obstacle: %s', async (record, isObstacle) => {
  const { obstacle } = await aRegion(record);

  expect((await obstacle()) !== undefined).toBe(isObstacle);
});

test('a record that may not be read blocks a move, and the capture after a restore', async () => {
  const denied = new KubeError('Forbidden', 'denied', { cluster: 'west', denial: 'rbac' });
  const place = { scenario, cluster: { ...(await aRegion({})).cluster, list: () => Promise.reject(denied) } };
  const capture = (isRestoreKnown: boolean) =>
    captureObstacle(place, { namespaces: ['shop'], isRestoreKnown }, signal);

  await expect(restoreObstacle(place, ['shop'], signal)).rejects.toBe(denied);
  await expect(capture(true)).rejects.toBe(denied);
  await expect(capture(false)).resolves.toBeUndefined();
});

test('the cause of a stuck rollback is reported', async () => {
  const region = await aRegion({});
  region.put(anObject('Namespace', 'shop'));

  await region.release();

  expect(await region.obstacle()).toMatch(/shop\/data.*oops.*disk was deleted/);
});

test("another scenario's restore counts only in a shared namespace, and is not named", async () => {
  const { obstacle } = await aRegion({ scenario: { namespace: 'other', name: 'shop' } });

  expect(await obstacle('blog')).toBeUndefined();
  expect(await obstacle()).toContain('shop/data by another scenario');
});

test.each([
  anObject('ConfigMap', `antipode-data/${recordName(scenario)}`, { data: { record: '{' } }),
  anObject('ValidatingAdmissionPolicy', recordName(scenario), {
    apiVersion: 'admissionregistration.k8s.io/v1',
  }),
])('a $kind without a readable record is reported', async (object) => {
  const region = await aRegion();
  region.put(object);

  expect(await region.obstacle()).toContain('missing or damaged');
});

test('a settled restore gives the new volume the recorded reclaim policy, and ends the obstacle', async () => {
  const region = await aRegion({ state: 'Settled', reclaimPolicies: { 'shop/data': 'Retain' } });
  region.put(
    pvc,
    anObject('PersistentVolume', 'disk', { spec: { persistentVolumeReclaimPolicy: 'Delete' } }),
  );

  await region.release();

  expect(textAt(region.objects.get('PersistentVolume/disk'), 'spec', 'persistentVolumeReclaimPolicy')).toBe(
    'Retain',
  );
  expect(await region.obstacle()).toBeUndefined();
});

test.each([
  ['namespace shop is being terminated', undefined],
  ['ValidatingAdmissionPolicy: held by Antipode: DRExecution oops is restoring the PVC', expect.any(String)],
])('the end of a hold, if the API server answers "%s"', async (message, waiting) => {
  const { cluster, put } = await aRegion({ state: 'Settled' }, ['PersistentVolumeClaim']);
  put(pvc);
  const [record] = await listRestoreRecords(cluster, signal);
  assert(record);
  const create = () => Promise.reject(new KubeError('Forbidden', message, { cluster: 'west' }));

  expect(await liftHold({ scenario, cluster: { ...cluster, create } }, record, instant(0), signal)).toEqual(
    waiting,
  );
});
