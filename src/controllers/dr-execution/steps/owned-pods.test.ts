import { expect, test } from 'vitest';
import { worldOf } from '../../../../test/support/dr-execution/world.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { UNFENCED_ANNOTATION } from '../../../api/ownership.ts';
import { seconds } from '../../../domain/base/time.ts';
import { POD_SET } from '../../../domain/graph/operators.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { nudgePodSets } from './owned-pods.ts';

const ownedBy = ({ apiVersion, kind, metadata: { name, uid = '' } }: KubeObject) => ({
  ownerReferences: [{ apiVersion, kind, name, uid }],
});

test('a Pod set is changed every ten seconds until it has a Pod, and only for its owner', async () => {
  const { cluster, put } = memoryCluster('north', { '': ['Pod'], [POD_SET.group]: [POD_SET.kind] });
  const signal = new AbortController().signal;
  const poolOf = (uid: string) =>
    anObject('KafkaNodePool', `kafka/${uid}`, { apiVersion: 'kafka.strimzi.io/v1', metadata: { uid } });
  for (const name of ['brokers', 'other'])
    put(
      anObject(POD_SET.kind, `kafka/${name}`, {
        apiVersion: `${POD_SET.group}/v1`,
        metadata: ownedBy(poolOf(name)),
        spec: { pods: [{}, {}] },
      }),
    );
  const set = async (name: string) =>
    (await getOne(cluster, POD_SET, { namespace: 'kafka', name }, signal)) ?? anObject('Missing', name);
  const versionAt = async (age: number) => {
    const context = {
      reader: { cluster, object: expect.unreachable },
      target: cluster,
      age: seconds(age),
      world: worldOf([]),
    };
    expect(await nudgePodSets(poolOf('brokers'), context, signal)).toBe(2);
    return (await set('brokers')).metadata.resourceVersion;
  };

  const first = await versionAt(0);
  expect(await versionAt(9)).toBe(first);
  const second = await versionAt(10);
  expect(second).not.toBe(first);
  put(anObject('Pod', 'kafka/broker-0', { metadata: ownedBy(await set('brokers')) }));

  expect(await versionAt(60)).toBe(second);
  expect((await set('other')).metadata.annotations?.[UNFENCED_ANNOTATION]).toBeUndefined();
});
