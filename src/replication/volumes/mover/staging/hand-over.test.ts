import { expect, test } from 'vitest';
import { never } from '../../../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { textAt } from '../../../../api/fields.ts';
import { KEPT_LABEL } from '../../../../api/ownership.ts';
import { abandon } from './hand-over.ts';

test.for([
  ['restores the reclaim policy of a volume in use', {}, 'Bound', 'Delete'],
  ['leaves a volume retained whose PVC is gone', {}, 'Released', 'Retain'],
  ['leaves a volume retained whose PVC is being replaced', { [KEPT_LABEL]: 'dr.shop' }, 'Bound', 'Retain'],
] as const)('the late end of a hand-over %s', async ([, labels, phase, policy]) => {
  const { cluster, put, all } = memoryCluster('north', { '': ['PersistentVolume'] });
  put({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'data', labels, annotations: { 'antipode.dev/original-reclaim-policy': 'Delete' } },
    spec: { persistentVolumeReclaimPolicy: 'Retain' },
    status: { phase },
  });
  const volumes = () => all({ group: '', kind: 'PersistentVolume' });

  for (const volume of volumes()) await abandon({ kind: 'Unmark', volume }, cluster, never);

  expect(volumes().map((volume) => textAt(volume, 'spec', 'persistentVolumeReclaimPolicy'))).toEqual([
    policy,
  ]);
});
