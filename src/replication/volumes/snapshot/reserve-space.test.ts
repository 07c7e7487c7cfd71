import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { objectKey } from '../../../api/object.ts';
import { seconds } from '../../../domain/base/time.ts';
import { driverProperties } from '../../../domain/data/volumes/drivers.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import type { Choices } from '../choose/choose.ts';
import { reserveSpace, type SpaceRequest } from './reserve-space.ts';

const { signal } = new AbortController();
const apiVersion = 'storage.k8s.io/v1';

function aPool(
  free: number,
  { driver = 'local.csi.openebs.io', thinProvision = 'no', live = 'none/none' } = {},
) {
  const clock = manualClock();
  const { cluster: source, put } = memoryCluster('west', {
    '': ['Node'],
    'storage.k8s.io': ['StorageClass', 'CSIStorageCapacity'],
  });
  const publish = (bytes: number) =>
    put({
      ...anObject('CSIStorageCapacity', 'lvm/a', { apiVersion }),
      storageClassName: 'lvm',
      nodeTopology: {},
      capacity: String(bytes),
    });
  put(anObject('Node', 'a'), anObject('StorageClass', 'lvm', { apiVersion, parameters: { thinProvision } }));
  publish(free);
  const request = {
    regions: { source },
    spec: { replication: { volumes: { mover: { allowLiveCopy: [live] } } } },
    mover: { clock, log: silent, slots: createSlots() },
  } as unknown as SpaceRequest;
  /** Starts a capture of PVCs with these sizes. `shortages` is set once it may take its snapshots. */
  const capture = async (...sizes: number[]) => {
    const entries = sizes.map((size, index) => {
      const claim = anObject('PersistentVolumeClaim', `shop/${index}`, { spec: { storageClassName: 'lvm' } });
      const volume = anObject('PersistentVolume', 'pv', { spec: { capacity: { storage: String(size) } } });
      const surveyed = { claim, volume, facts: {}, properties: driverProperties(driver, {}) };
      return [objectKey(claim), { surveyed, choice: { kind: 'mover', snapshot: {} } }] as const;
    });
    const ending = new AbortController();
    const state: { shortages?: string[]; end(): void } = { end: () => ending.abort() };
    void reserveSpace(
      new Map(entries) as unknown as Choices,
      { ...request, ended: ending.signal },
      signal,
    ).then((found) => Object.assign(state, { shortages: [...found.values()] }));
    await clock.advance(seconds(10));
    return state;
  };
  return { clock, publish, capture };
}

test.each([
  [45, {}, []],
  [44, {}, ['Fail', 'Fail']],
  [44, { live: 'shop/0' }, ['CopyLive']],
  [29, { live: 'shop/0' }, ['CopyLive', 'Fail']],
  [44, { live: '*/*' }, ['Fail', 'Fail']],
  [1, { thinProvision: 'yes' }, []],
  [1, { driver: 'zfs.csi.openebs.io' }, []],
])('two PVCs of 10 bytes with %d free and %j have the shortages %j', async (free, options, expected) => {
  expect((await aPool(free, options).capture(10, 10)).shortages).toEqual(expected);
});

test('a capture waits until its snapshots fit beside those of others', async () => {
  const { clock, capture } = aPool(60);
  const [first, second, third] = [await capture(10), await capture(10), await capture(10)];
  expect([second.shortages, third.shortages]).toEqual([[], undefined]);

  first.end();
  await clock.advance(seconds(1));

  expect(third.shortages).toEqual([]);
});

test('space that another capture is about to free is no shortage', async () => {
  const { clock, publish, capture } = aPool(30);
  const first = await capture(10);
  publish(10);
  await clock.advance(seconds(30));
  const second = await capture(10);

  first.end();
  await clock.advance(seconds(2));
  publish(30);
  await clock.advance(seconds(10));

  expect(second.shortages).toEqual([]);
});

test('a capture that never fits holds up others for at most a minute', async () => {
  const { clock, capture } = aPool(60);
  await capture(10);
  const [large, small] = [await capture(100), await capture(10)];

  await clock.advance(seconds(41));

  expect([large.shortages, small.shortages]).toEqual([['Fail'], []]);
});
