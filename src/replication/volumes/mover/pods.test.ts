import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { millis, seconds } from '../../../domain/base/time.ts';
import type { MoverDemand } from '../../../domain/data/mover/admission.ts';
import { parseSettings } from '../../../domain/data/mover/settings.ts';
import type { Cluster, Informer } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import type { MoverAccess } from './access.ts';
import { admitted, type MoverJob, PodWatch, runPod } from './pods.ts';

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

test.each([
  [true, ['100m', '0']],
  [false, ['100m']],
])(
  'on a full node, a copy of an own volume (%s) is tried once more without requests',
  async (isSourceReadOnly, cpus) => {
    const [clock, requested] = [manualClock(), [] as unknown[]];
    const kinds = { '': ['Pod', 'Secret', 'PersistentVolumeClaim'] };
    const { cluster } = memoryCluster('eu-west', kinds, (key, state) => {
      const [container] = arrayAt(state.objects.get(key), 'spec', 'containers');
      if (container === undefined) return;
      requested.push(textAt(container, 'resources', 'requests', 'cpu'));
      state.setStatus(key, { phase: 'Failed', reason: 'OutOfcpu' });
    });
    const settings = parseSettings({
      ...anObject('ConfigMap', 'antipode-data/mover'),
      data: { image: 'antipode' },
    });
    const region = {
      ...cluster,
      informer: () => ({ get: () => undefined, position: () => undefined, isWatching: () => false }),
    };
    const access = {
      region,
      settings,
      mover: { clock, random: () => requested.length / 10 },
    } as unknown as MoverAccess;
    const pod = { name: 'copy', marks: {}, volume: { claim: 'data', readOnly: true, isSourceReadOnly } };
    const job = {
      pod,
      connection: {},
      operation: { kind: 'Backup' },
      timeout: seconds(60),
    } as unknown as MoverJob;

    const result = runPod(access, job, {}, signal);
    await clock.advance(seconds(5));

    expect(await result).toMatchObject({ reason: 'Interrupted' });
    expect(requested).toEqual(cpus);
  },
);

const PODS = { group: '', version: 'v1', resource: 'pods', kind: 'Pod', namespaced: true, verbs: ['watch'] };
const aPod = (status: object, metadata = {}) =>
  anObject('Pod', 'antipode-data/data', { metadata: { uid: '1', ...metadata }, status });
const [pending, running] = [aPod({ phase: 'Pending' }), aPod({ phase: 'Running' })];

function aWatch({ isWatching = true } = {}) {
  const clock = manualClock();
  const watches: { stopped: AbortSignal; notify: () => void }[] = [];
  let cached: KubeObject | undefined = pending;
  const informer: Cluster['informer'] = (_, { onChange }, stopped) => {
    watches.push({ stopped, notify: () => onChange?.({ group: '', kind: 'Pod', name: 'data' }) });
    return { get: () => cached, position: () => '1', isWatching: () => isWatching } as unknown as Informer;
  };
  const watch = new PodWatch(partialCluster('eu-west', { discover: async () => [PODS], informer }), clock);
  const change = (pod: KubeObject | undefined) => {
    cached = pod;
    watches.at(-1)?.notify();
  };
  const lengthOfPause = async (seen: KubeObject, afterTwoSeconds?: () => void) => {
    const since = clock.tick();
    const ended = watch.pause(seen, { age: millis(0), limit: seconds(10) }, signal).then(() => clock.tick());
    await clock.advance(seconds(2));
    afterTwoSeconds?.();
    await clock.advance(seconds(10));
    return (await ended) - since;
  };
  return { watch, watches, change, lengthOfPause };
}

const unschedulable = { type: 'PodScheduled', status: 'False', message: 'no node fits' };

test.each([
  ['starts', running, 2000],
  ['ends', aPod({ phase: 'Succeeded' }), 2000],
  ['cannot be scheduled', aPod({ phase: 'Pending', conditions: [unschedulable] }), 2000],
  ['is terminating', aPod({ phase: 'Pending' }, { deletionTimestamp: '2027-01-01T00:00:00Z' }), 2000],
  ['is gone', undefined, 2000],
  ['only gets an address', aPod({ phase: 'Pending', podIP: '10.0.0.1' }), 10_000],
])('the length of a pause in which the Pod %s', async (_, pod, length) => {
  const { change, lengthOfPause } = aWatch();

  expect(await lengthOfPause(pending, () => change(pod))).toBe(length);
});

test('a change between the read and the pause is not missed', async () => {
  const { change, lengthOfPause } = aWatch();
  await lengthOfPause(pending);

  change(running);

  expect(await lengthOfPause(pending)).toBe(0);
});

test('a watch that stays behind the reads causes one extra read', async () => {
  const { lengthOfPause } = aWatch();

  expect([await lengthOfPause(running), await lengthOfPause(running)]).toEqual([0, 10_000]);
});

test('it polls while the watch is not open', async () => {
  expect(await aWatch({ isWatching: false }).lengthOfPause(pending)).toBe(200);
});

test('each Pod has one watch, which ends with the next Pod or on close', async () => {
  const { watch, watches, lengthOfPause } = aWatch();
  for (const pod of [pending, running, aPod({}, { uid: '2' })]) await lengthOfPause(pod);
  expect(watches.map(({ stopped }) => stopped.aborted)).toEqual([true, false]);

  watch[Symbol.dispose]();

  expect(watches[1]?.stopped.aborted).toBe(true);
});
