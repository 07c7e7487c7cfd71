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
import { millis, type Tick } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { drTestPoint } from '../../../replication/points/dr-test-point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { emptyCache, stepState } from '../cache.ts';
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

const PODS = new Map(
  ['a', 'b'].map((name) => [
    `Pod/shop/${name}`,
    anObject('Pod', `shop/${name}`, {
      spec: {
        containers: [{ name: 'db', volumeMounts: [{ name, mountPath: '/data' }] }],
        volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
      },
    }),
  ]),
);

/** Verifies a Restore in a namespace where healthy databases run on the PVCs `a` and `b`. */
async function verifyRestore(
  volumes: PointVolume[],
  exec: Cluster['exec'] = async () => done,
  adapt = (context: StepContext) => context,
) {
  const region = memoryCluster('eu-north', { '': ['Pod'] });
  for (const pod of PODS.values()) region.put(pod);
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
  return { ...(await verify.act(adapt(context), never)), lists };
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

/**
 * Verifies a primary and a replica a minute into a DR test that omits their operator.
 * @param answers the output of `health` in each, with commas for line breaks. It fails if it ends with `down`.
 */
function verifyWithoutOperator(answers: Record<string, string>) {
  const volumes = (['primary', 'replica'] as const).map((role, index) => {
    const volume = aVolume(index === 0 ? 'a' : 'b', 'db');
    const health = { isHealthy: true, cluster: 'one', role };
    return { ...volume, databases: (volume.databases ?? []).map((one) => ({ ...one, health })) };
  });
  const exec: Cluster['exec'] = async ({ name }, { onLine }) => {
    const answer = answers[name];
    if (answer === undefined) throw new KubeError('Unavailable', 'no answer', { cluster: 'eu-north' });
    for (const line of answer.split(',')) onLine?.(line);
    return answer.endsWith('down') ? { kind: 'exited', code: 1, output: 'clone it again' } : done;
  };
  return verifyRestore(volumes, exec, (context) => {
    const { world, cache, step, deps } = context;
    const drill = { id: '1', namespaces: [], customResources: [], checks: [], withoutIsolation: false };
    const point = drTestPoint(openPoint(), drill, []);
    const withoutOperator = { ...point.withoutOperator, workloads: new Set(PODS.keys()) };
    const manifest = { ...point.manifest, volumes };
    cache.point.opened = Object.assign(point, { manifest, withoutOperator, object: PODS.get.bind(PODS) });
    stepState(cache, step).triedSince = (deps.clock.tick() - 60_000) as Tick;
    return { ...context, world: { ...world, plan: { ...world.plan, drill } } };
  });
}

const [PRIMARY, REPLICA] = ['cluster one,role primary', 'cluster one,role replica'];
const UNJOINED = `${REPLICA},antipode-unjoined,down`;

test.each<[string, Record<string, string>]>([
  ['a primary whose log ends early', { a: `${PRIMARY},down`, b: UNJOINED }],
  ['a primary that is still in recovery', { a: 'down', b: UNJOINED }],
  ['a primary that could not be asked', { b: UNJOINED }],
  ['a replica that fails for another reason', { a: PRIMARY, b: `${REPLICA},down` }],
  ['members with different data', { a: `${PRIMARY},agree 7 x`, b: `${REPLICA},agree 7 y` }],
])('a DR test does not blame the omitted operator for %s', async (_, answers) => {
  expect(await verifyWithoutOperator(answers)).toMatchObject({ kind: 'waiting' });
});

test.each<[string, Record<string, string>]>([
  ['a replica does not follow', { a: PRIMARY, b: UNJOINED }],
  ['no member leads', { a: UNJOINED, b: UNJOINED }],
  ['each member leads', { a: PRIMARY, b: 'cluster two,role primary' }],
])('a DR test without the operator passes, and advises no repair, if %s', async (_, answers) => {
  expect(await verifyWithoutOperator(answers)).toMatchObject({
    token: 'NeedsOperator',
    notes: [expect.not.stringContaining('clone it again')],
  });
});
