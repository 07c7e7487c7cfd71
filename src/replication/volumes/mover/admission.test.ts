import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { seconds } from '../../../domain/base/time.ts';
import type { MoverDemand } from '../../../domain/data/mover/admission.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import type { MoverAccess } from './access.ts';
import { admitted } from './admission.ts';

const { signal } = new AbortController();
const apiVersion = 'storage.k8s.io/v1';

/** Runs work of one second each on nodes a and b. @returns the second in which each started */
async function startTimes(
  demands: readonly MoverDemand[],
  { cpu = '16', count = 99, isReadable = true } = {},
) {
  const clock = manualClock();
  const { cluster, put } = memoryCluster('eu-west', {
    '': ['Node'],
    'storage.k8s.io': ['CSINode', 'CSIStorageCapacity'],
  });
  const status = { allocatable: { cpu }, volumesAttached: [{ name: 'kubernetes.io/csi/lvm^7' }] };
  for (const name of ['a', 'b'])
    put(
      anObject('Node', name, { metadata: { labels: { name } }, status }),
      anObject('CSINode', name, { apiVersion, spec: { drivers: [{ name: 'lvm', allocatable: { count } }] } }),
      {
        ...anObject('CSIStorageCapacity', `lvm/${name}`, { apiVersion }),
        storageClassName: 'thick',
        nodeTopology: { matchLabels: { name } },
        capacity: '30',
      },
    );
  const list = () => Promise.reject(new KubeError('Forbidden', 'no', { cluster: 'eu-west' }));
  const access = {
    region: isReadable ? cluster : { ...cluster, list },
    settings: { maxPods: 4 },
    mover: { clock, log: silent, slots: createSlots() },
  } as unknown as MoverAccess;
  const since = clock.now();
  const times = demands.map(() => -1);
  for (const [index, demand] of demands.entries())
    void admitted(access, demand, signal, () => {
      times[index] = (clock.now() - since) / 1000;
      return clock.sleep(seconds(1), signal);
    });
  await clock.advance(seconds(demands.length));
  return times;
}

const on = (nodeName: string, kind: MoverDemand['kind'] = 'Incremental') => ({ kind, pod: { nodeName } });
const clone = (bytes: number, node = 'a') => ({
  ...on(node),
  driver: 'lvm',
  clone: { storageClass: 'thick', bytes },
});
const first = on('a', 'First');

test('a small node runs one first copy, and still takes an incremental one', async () => {
  expect(await startTimes([first, first, first, on('a'), on('b', 'First')], { cpu: '1930m' })).toEqual([
    0, 1, 2, 0, 0,
  ]);
});

test('clones leave attachments free, and a copy beside its application needs none', async () => {
  expect(await startTimes([clone(1), clone(1), on('a')], { count: 6 })).toEqual([0, 1, 0]);
});

test('a clone that needs much of its pool runs alone, and is not overtaken there', async () => {
  expect(await startTimes([clone(4), clone(4), clone(20), clone(1), clone(9, 'b')])).toEqual([0, 0, 1, 2, 0]);
});

test("only the region's limits apply while its capacity cannot be read", async () => {
  expect(await startTimes([first, first, first, first, on('a'), on('a')], { isReadable: false })).toEqual([
    0, 0, 0, 1, 0, 1,
  ]);
});

test('all work starts however scarce the region is, and urgent work at once', async () => {
  const demand = fc
    .tuple(
      fc.nat(40),
      fc.constantFrom('a', 'b', 'gone'),
      fc.constantFrom<MoverDemand['kind']>('Urgent', 'First', 'Incremental', 'Upkeep'),
    )
    .map(([bytes, node, kind]) => ({ ...clone(bytes, node), kind }));
  await fc.assert(
    fc.property(fc.array(demand), fc.nat(9), async (demands, count) => {
      const times = await startTimes(demands, { cpu: '1', count });
      expect(times).not.toContain(-1);
      expect(times.filter((time, index) => time > 0 && demands[index]?.kind === 'Urgent')).toEqual([]);
    }),
    { numRuns: 30 },
  );
});
