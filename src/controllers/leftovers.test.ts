import { expect, test } from 'vitest';
import { manualClock } from '../../test/support/manual-clock.ts';
import { memoryCluster } from '../../test/support/memory-cluster.ts';
import { anObject } from '../../test/support/objects.ts';
import { partialCluster } from '../../test/support/region.ts';
import { silent } from '../../test/support/silent-log.ts';
import { API_VERSION as apiVersion } from '../api/v1alpha1/common.ts';
import { minutes } from '../domain/base/time.ts';
import { ownerMetadataFor } from '../replication/volumes/kinds.ts';
import { KubeError } from '../system/kube/errors.ts';
import { leftoversReconciler } from './leftovers.ts';

function objectiveWith(kind: string, spec: object) {
  const objective = memoryCluster('objective', {});
  objective.put(anObject(kind, 'dr/shop', { apiVersion, metadata: { uid: 'u' }, spec }));
  return objective.cluster;
}
const spec = { source: { region: 'west' }, recovery: { region: 'north' } };
const empty = memoryCluster('objective', {}).cluster;
const unreachable = partialCluster('objective', {
  list: () => Promise.reject(new KubeError('Unreachable', 'timeout', { cluster: 'objective' })),
});

test.for([
  ['is removed if the scenario is gone', empty, 'ours', 0],
  [
    'is removed if the scenario is suspended',
    objectiveWith('DRScenario', { ...spec, suspend: true }),
    'ours',
    0,
  ],
  ['stays if the scenario exists', objectiveWith('DRScenario', spec), 'ours', 1],
  ['stays if an execution runs', objectiveWith('DRExecution', { scenario: 'shop' }), 'ours', 1],
  ['stays if the objective cluster is unreachable', unreachable, 'ours', 1],
  ['stays if another objective cluster created it', empty, 'theirs', 1],
] as const)(
  'a running copy whose scenario the watches lack %s',
  async ([, objective, creator, remaining]) => {
    const [clock, region] = [manualClock(), memoryCluster('west', { '': ['Pod'] })];
    const owner = { namespace: 'dr', name: 'shop', uid: 'u', objective: creator };
    const metadata = { ...ownerMetadataFor({ owner, store: '' }, 'backup', 'p') };
    region.put(anObject('Pod', 'antipode-data/copy', { metadata, status: { phase: 'Running' } }));
    const reconcile = leftoversReconciler({
      clusters: { objective, region: () => ({ kind: 'available', cluster: region.cluster }) },
      objectiveUid: 'ours',
      watched: {
        regions: () => [anObject('RegionHealth', 'west')],
        scenarios: () => [],
        executions: () => [],
      },
      events: { record: () => undefined },
      clock,
      log: silent,
    });
    const sweep = () =>
      reconcile({ name: 'west' }, new AbortController().signal).then(() => region.objects.size);

    const atFirst = await sweep();
    await clock.advance(minutes(2));

    expect([atFirst, await sweep()]).toEqual([1, remaining]);
  },
);

test('the retained volumes of a deleted scenario are reported until they are released', async () => {
  const region = memoryCluster('west', { '': ['Pod', 'PersistentVolume'] });
  for (const [name, scenario, policy] of [
    ['pv-orphan', 'dr.gone', 'Retain'],
    ['pv-released', 'dr.gone', 'Delete'],
    ['pv-listed', 'dr.shop', 'Retain'],
  ] as const)
    region.put(
      anObject('PersistentVolume', name, {
        metadata: { labels: { 'antipode.dev/kept-for': scenario } },
        spec: { persistentVolumeReclaimPolicy: policy },
      }),
    );
  const reported: unknown[] = [];

  await leftoversReconciler({
    clusters: { objective: empty, region: () => ({ kind: 'available', cluster: region.cluster }) },
    objectiveUid: 'ours',
    watched: {
      regions: () => [anObject('RegionHealth', 'west')],
      scenarios: () => [anObject('DRScenario', 'dr/shop')],
      executions: () => [],
    },
    events: {
      record: (_object, _type, reason, message) => void reported.push(reason, message.match(/pv-\w+/g)),
    },
    clock: manualClock(),
    log: silent,
  })({ name: 'west' }, new AbortController().signal);

  expect(reported).toEqual(['VolumesRetained', ['pv-orphan']]);
});
