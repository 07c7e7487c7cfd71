import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { textAt } from '../../../api/fields.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { clear, clearingFor } from './clear-leftovers.ts';

const { signal } = new AbortController();
const [CLAIM, VOLUME] = ['PersistentVolumeClaim/shop/db', 'PersistentVolume/old'];
const listed = (key: string) => ({ key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 });

function aRegion(owner = 'dr.shop', metadata = {}) {
  const region = memoryCluster('eu-west', { '': ['PersistentVolumeClaim', 'PersistentVolume', 'Pod'] });
  region.put(
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'old' },
      spec: { persistentVolumeReclaimPolicy: 'Delete' },
    },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'shop', name: 'db', labels: { [SCENARIO_LABEL]: owner }, ...metadata },
      spec: { volumeName: 'old' },
    },
  );
  const place = {
    cluster: region.cluster,
    scenario: { namespace: 'dr', name: 'shop' },
  };
  return {
    ...region,
    clear: () =>
      clear(place, { replaced: [CLAIM], stale: [], stopped: [], paused: [], removed: [] }, 'new', signal),
  };
}

test('only deleted objects are removed, not newly excluded or shared ones', () => {
  const supporting = { ...listed('Secret/shop/shared'), why: { by: 'web', rule: 'pods', field: 'env' } };
  const departed = {
    ...manifestOf({ units: [] }),
    objects: [
      ...['Secret/shop/deleted', 'Secret/shop/excluded', 'Secret/platform/other'].map(listed),
      supporting,
    ],
  };
  const manifest = {
    ...manifestOf({ units: [] }),
    leftOut: [{ key: 'Secret/shop/excluded', reason: 'ExcludedByUser' }],
  };

  expect(clearingFor({ manifest, digest: '', object: () => undefined }, departed, ['shop']).removed).toEqual([
    'Secret/shop/deleted',
  ]);
});

test('the volume of a replaced PVC is retained', async () => {
  const region = aRegion();

  await region.clear();

  expect(region.objects.has(CLAIM)).toBe(false);
  expect(textAt(region.objects.get(VOLUME), 'spec', 'persistentVolumeReclaimPolicy')).toBe('Retain');
});

test('a PVC of another scenario is kept', async () => {
  const region = aRegion('dr.other');
  await region.clear();
  expect(region.objects.has(CLAIM)).toBe(true);
});

test('a PVC that a foreign Pod uses is kept, and the Pod is named', async () => {
  const region = aRegion();
  region.put({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'theirs' },
    spec: { volumes: [{ persistentVolumeClaim: { claimName: 'db' } }] },
  });

  expect(await region.clear()).toEqual([expect.stringContaining('used by Pod theirs')]);
  expect(region.objects.has(CLAIM)).toBe(true);
});

test("another controller's finalizer on a replaced PVC is named", async () => {
  const region = aRegion('dr.shop', {
    finalizers: ['example.com/backup'],
    deletionTimestamp: '2030-01-01T00:00:00Z',
  });

  expect(await region.clear()).toEqual([expect.stringContaining('example.com/backup')]);
});
