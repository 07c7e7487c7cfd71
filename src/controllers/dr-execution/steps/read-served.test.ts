import { expect, test } from 'vitest';
import { depsOf, EMPTY_STORE, engineOf, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { reversedStatus } from '../../../../test/support/moves.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { aKey, keyringOf, withKeyring } from '../../../../test/support/store/keyring.ts';
import { millis } from '../../../domain/base/time.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { fencePolicy } from '../../../recovery/fencing/policy.ts';
import { NO_BASELINES } from '../../../replication/capture/baselines.ts';
import { emptyCache } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { readServed } from './read-served.ts';

test('the reading from before the fence outlasts a restart, and is used by no other move', async () => {
  const files = new Map<string, Uint8Array>();
  const plain: typeof EMPTY_STORE = {
    ...EMPTY_STORE,
    get: async (key) => files.get(key),
    put: async (key, body) => void files.set(key, body),
  };
  const store = withKeyring(plain, keyringOf([await aKey()]));
  const objects = new Map([['Deployment.apps/shop/web', { stood: { message: '2 of 3', available: 2 } }]]);
  const baselines = { ...NO_BASELINES, objects, isKnown: true };
  const engine = { ...engineOf({}), baselines: async () => baselines };
  const deps = depsOf({ ...servicesOf(() => engine), store: () => store });
  const { placement } = reversedStatus('eu-west', 'eu-north');
  const { cluster, put } = memoryCluster('eu-west', { '': ['Pod', 'PersistentVolumeClaim'] });
  const [scenario, side] = [{ namespace: 'dr', name: 'shop' }, placement.left];
  const fence = { cluster, scenario, side, placement, move: { epoch: 1, from: side, to: placement.active } };
  const readBy = (uid: string) => {
    const step = pendingStep('Close');
    const { execution, ...rest } = worldOf([step]);
    const object = { ...execution.object, metadata: { ...execution.object.metadata, uid } };
    const world = { ...rest, execution: { ...execution, object } };
    const context = { step, world, deps, cache: emptyCache(), age: millis(0), record: () => undefined };
    return readServed(fence, { ...context, readerFor: (target) => createPassReader(target, []) }, never);
  };

  const pvc = anObject('PersistentVolumeClaim', `${side.namespaces[0]}/data`, {
    metadata: { deletionTimestamp: '2030-01-01T00:00:00Z' },
    status: { phase: 'Bound' },
  });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  put(pvc, anObject('Pod', `${side.namespaces[0]}/web`, { spec: { volumes } }));

  await readBy('first');
  put(fencePolicy(scenario, placement, side));

  expect(await readBy('first')).toMatchObject({ baselines, deletedPvcs: [pvc] });
  expect(await readBy('second')).toEqual({});
});
