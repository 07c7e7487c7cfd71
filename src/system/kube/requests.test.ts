import { expect, test } from 'vitest';
import { never } from '../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { removeFinalizers } from './requests.ts';
import { CONFIG_MAPS } from './resource-types.ts';

test.for([
  ['keeps one that was added', 'first', ['ours', 'early', 'late'], ['early', 'late']],
  ['does not bring back one that was removed', 'first', ['ours', 'late'], ['late']],
  ['spares an object that replaced the one', 'second', ['ours'], ['ours']],
] as const)('removing a finalizer %s since the read', async ([, uid, current, expected]) => {
  const { cluster, put, objects } = memoryCluster('north', {});
  const object = (metadata: object) => anObject('ConfigMap', 'shop/settings', { metadata });
  put(object({ uid: 'first', finalizers: ['ours', 'early'] }));
  const { items } = await cluster.list(CONFIG_MAPS, {}, never);
  put(object({ uid, finalizers: current }));

  for (const read of items)
    await removeFinalizers(cluster, CONFIG_MAPS, read, (one) => one === 'ours', never);

  expect(objects.get('ConfigMap/shop/settings')?.metadata.finalizers).toEqual(expected);
});
