import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { anObject } from '../../../test/support/objects.ts';
import { aScenario } from '../../../test/support/overview/fixtures.ts';
import { partialCluster } from '../../../test/support/region.ts';
import type { KubeObject } from '../../api/object.ts';
import { millis } from '../../domain/base/time.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import { startKind } from '../source/mirror-kind.ts';
import { pvcsBoundSince } from './urgent-changes.ts';

const aPvc = (key: string, uid: string, phase = 'Bound'): KubeObject =>
  anObject('PersistentVolumeClaim', key, {
    metadata: { uid },
    spec: phase === 'Bound' ? { volumeName: uid } : {},
    status: { phase },
  });

function watching(pvcs: readonly KubeObject[]) {
  const cluster = partialCluster('eu-west', {
    informer: () => ({
      list: () => pvcs,
      get: () => undefined,
      position: () => '1',
      lastError: () => undefined,
      isWatching: () => true,
      synced: async () => undefined,
      staleness: () => millis(0),
    }),
  });
  const coverage = { namespaces: new Set(['shop', 'other']), names: new Set<string>(), everything: false };
  const options = { limit: undefined, watchTimeout: undefined, pvcUse: undefined };
  return startKind(cluster, PVCS, coverage, { at: manualClock().tick(), version: '1' }, options);
}

const data = aPvc('shop/data', 'a');
const pending = aPvc('shop/data', 'a', 'Pending');

test.for([
  ['was created', [], [data], true],
  ['was pending', [pending], [data], true],
  ['was recreated', [aPvc('shop/data', 'earlier')], [data], true],
  ['was bound already', [data], [data], false],
  ['is still pending', [], [pending], false],
  ['is excluded', [], [aPvc('shop/cache', 'b')], false],
  ["is in another scenario's namespace", [], [aPvc('other/data', 'c')], false],
  ['is not watched yet', [], undefined, false],
] as const)('a PVC that %s', ([, found, live, isNew]) => {
  const reads = [{ type: PVCS, namespace: 'shop', name: undefined, found }];
  const resources = { ...aScenario().spec.resources, exclude: ['PersistentVolumeClaim/shop/cache'] };

  expect(pvcsBoundSince(reads, { kind: () => live && watching(live) }, resources)).toEqual(
    isNew ? ['PersistentVolumeClaim/shop/data'] : [],
  );
});
