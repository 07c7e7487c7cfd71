import { expect, test, vi } from 'vitest';
import { partialCluster } from '../../test/support/region.ts';
import { type Cluster } from '../kube/cluster.ts';
import { publishStatus } from './resources.ts';

const object = {
  apiVersion: 'antipode.dev/v1alpha1',
  kind: 'DRScenario',
  metadata: { namespace: 'dr', name: 'shop' },
  status: { data: '1/1', phase: 'Protected' },
};

test.each([
  ['has the same fields in another order', 0, { phase: 'Protected', vanished: undefined, data: '1/1' }],
  ['has another value', 1, { phase: 'AtRisk', data: '1/1' }],
  ['lacks a field', 1, { phase: 'Protected', data: undefined }],
])('a status that %s is written %i times', async (_what, times, status) => {
  const apply = vi.fn<Cluster['apply']>(async () => object);
  await publishStatus(partialCluster('objective', { apply }), object, status, new AbortController().signal);
  expect(apply).toHaveBeenCalledTimes(times);
});
