import { expect, test } from 'vitest';
import {
  depsOf,
  engineOf,
  openPoint,
  untouchable,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { done, never } from '../../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { millis } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { emptyCache } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import type { StepContext } from './step.ts';
import { verify } from './verify.ts';

const aVolume = (name: string, ...containers: string[]): PointVolume => ({
  claim: `PersistentVolumeClaim/shop/${name}`,
  strategy: 'Mover',
  reason: '',
  databases: containers.map((container) => ({
    profile: 'redis',
    pod: name,
    container,
    mounts: ['/data'],
    paths: [],
  })),
});

/** Verifies a Restore in a namespace where healthy databases run on the PVCs `a` and `b`. */
async function verifyRestore(volumes: PointVolume[], exec: Cluster['exec'] = async () => done) {
  const region = memoryCluster('eu-north', { '': ['Pod'] });
  for (const name of ['a', 'b'])
    region.put(
      anObject('Pod', `shop/${name}`, {
        spec: {
          containers: [{ name: 'db', volumeMounts: [{ name, mountPath: '/data' }] }],
          volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
        },
      }),
    );
  let lists = 0;
  const cluster: Cluster = {
    ...region.cluster,
    exec,
    list: (...request) => {
      lists += 1;
      return region.cluster.list(...request);
    },
  };
  const step = pendingStep('Verify');
  const { plan, ...world } = worldOf([step]);
  const context: StepContext = {
    step,
    world: {
      ...world,
      plan: { ...plan, sourceRegion: plan.recoveryRegion },
    },
    cache: emptyCache(),
    deps: depsOf({
      ...servicesOf(() =>
        engineOf({ point: { ...openPoint(), manifest: { ...openPoint().manifest, volumes } } }),
      ),
      clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster }) },
    }),
    age: millis(0),
    record: () => undefined,
    readerFor: (target) => createPassReader(target, []),
  };
  return { ...(await verify.act(context, never)), lists };
}

test.each([
  ['another healthy database', 'Served', aVolume('b', 'db')],
  ['a database without a Pod', 'Ready', aVolume('c', 'db')],
  ['a PVC on which only one of two databases runs', 'Ready', aVolume('b', 'db', 'cache')],
  ['the PVC of other software', 'Ready', aVolume('b')],
])('a Restore of a healthy database and %s is %s, after one list of Pods', async (_what, token, volume) => {
  expect(await verifyRestore([aVolume('a', 'db'), volume])).toMatchObject({ kind: 'done', token, lists: 1 });
});

test.each([
  [{ problem: 'script paths: Access denied' }, 'done', 'could not be checked'],
  [{ health: { isHealthy: true } }, 'waiting', 'does not accept requests'],
])('a refused login, with %j in the source, is %s', async (source, kind, message) => {
  const volume = aVolume('a', 'db');
  const databases = (volume.databases ?? []).map((database) => ({ ...database, ...source }));

  const result = await verifyRestore([{ ...volume, databases }], async (_pod, { onLine }) => {
    onLine?.('antipode-cannot-check');
    return { kind: 'exited', code: 1, output: 'Access denied' };
  });

  expect(result).toMatchObject({ kind, message: expect.stringContaining(message) });
});
