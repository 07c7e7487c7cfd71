import { expect, it } from 'vitest';
import { never } from '../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { controllerOf } from '../../api/object.ts';
import { nameOfData } from '../../domain/data/volumes/uncopied-data.ts';
import { onlyCopiesIn } from '../../domain/executions/protection/inventory.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { isolate, isolatedPods, reattachPods } from './isolate-pods.ts';

const side = { region: 'west', namespaces: ['shop'], members: ['Cluster/shop/db'] };

it.each([
  ['still exists', 'first', 'db'],
  ['was replaced', 'second', undefined],
])("returns an operator's Pod to an owner only if that exists: it %s", async (_, uid, expected) => {
  const { cluster } = memoryCluster('west', {
    '': ['Pod'],
    'networking.k8s.io': ['NetworkPolicy'],
    'db.example.com': ['Cluster'],
  });
  const type = { apiVersion: 'db.example.com/v1', kind: 'Cluster' };
  await cluster.create({ ...type, metadata: { namespace: 'shop', name: 'db', uid } }, never);
  const ownerReferences = [{ ...type, name: 'db', uid: 'first', controller: true }];
  const spec = { containers: [{ name: 'main', image: 'postgres:17' }] };
  const pod = await cluster.create(
    anObject('Pod', 'shop/db-1', { metadata: { ownerReferences }, spec }),
    never,
  );

  await isolate(cluster, pod, never);
  expect(onlyCopiesIn(await isolatedPods(cluster, side, never)).map(nameOfData)).toEqual(['shop/db/main']);
  await reattachPods(cluster, side, never);

  const returned = await cluster.get(PODS, pod.metadata, never);
  expect(returned && controllerOf(returned)?.name).toBe(expected);
  expect(await isolatedPods(cluster, side, never)).toEqual([]);
});
