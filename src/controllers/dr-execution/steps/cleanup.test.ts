import { expect, test } from 'vitest';
import { depsOf, engineOf, openPoint, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { seconds } from '../../../domain/base/time.ts';
import { transformedPoint } from '../../../replication/points/transformed-point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { emptyCache } from '../cache.ts';
import { act } from '../running/act.ts';

const never = new AbortController().signal;
const cleanup: StepStatus = { id: 'cleanup', kind: 'Cleanup', phase: 'Running' };
const CLAIM = 'PersistentVolumeClaim/drill-1-shop/db';
/** Builds a region without any DR test resources. `raw` simulates its API server. */
const region = (name: string, raw: Cluster['raw']): Cluster =>
  partialCluster(name, { raw, discover: async () => [] });

async function cleanUp(source: Cluster['raw'], step = cleanup) {
  const clock = manualClock();
  const clusters = new Map([
    ['eu-west', region('eu-west', source)],
    ['eu-north', region('eu-north', () => clock.sleep(seconds(0.02), never).then(() => 'ok'))],
  ]);
  const objective = partialCluster('objective', {});
  const engine = {
    ...engineOf({}),
    verifyVolumes: async () => new Map([[CLAIM, { kind: 'proven' } as const]]),
  };
  const deps = depsOf({
    clock,
    ...servicesOf(() => engine),
    clusters: {
      objective,
      region: (name) => ({ kind: 'available', cluster: clusters.get(name) ?? objective }),
    },
  });
  const world = worldOf([step], { findings: { pvcs: [{ claim: CLAIM, kind: 'waits-for-pod' }] } });
  const drill = { id: '1', namespaces: ['shop'], checks: [], customResources: [], withoutIsolation: false };
  const cache = emptyCache();
  cache.point.opened = transformedPoint(openPoint(), []);
  const acting = act([step], { world: { ...world, plan: { ...world.plan, drill } }, cache, deps }, never);
  await clock.advance(seconds(5));
  const observations = await acting;
  const observed = observations.get('cleanup');
  return { kind: observed?.kind, findings: observed?.findings };
}

test("before cleanup, the DR test's PVCs are verified and the latency to both regions is measured", async () => {
  const { findings, kind } = await cleanUp(async () => 'ok');

  expect(kind).toBe('waiting');
  expect(findings?.pvcs).toEqual([{ claim: CLAIM, kind: 'proven' }]);
  expect(findings?.network?.map(({ to, latency }) => [to, latency])).toEqual([
    ['the API server of eu-west', 'under 1ms'],
    ['the API server of eu-north', '20ms'],
  ]);
});

test.each<[string, Cluster['raw']]>([
  [
    'refuses',
    async () => {
      throw new KubeError('Unreachable', 'connection refused', { cluster: 'eu-west' });
    },
  ],
  [
    'does not respond',
    (_path, signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(new Error('aborted')));
      }),
  ],
])('a region that %s does not block cleanup, and has no measurement', async (_, raw) => {
  const { findings, kind } = await cleanUp(raw);

  expect(kind).toBe('waiting');
  expect(findings?.network?.map(({ to }) => to)).toEqual(['the API server of eu-north']);
});

test('nothing is measured once cleanup has started', async () => {
  const { findings, kind } = await cleanUp(async () => 'ok', { ...cleanup, message: 'waiting for it to go' });

  expect(kind).toBe('done');
  expect(findings).toBeUndefined();
});
