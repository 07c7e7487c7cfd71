/** Tests how one rejected object affects the others in the same restore. */
import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { groupOf, type KubeObject, objectKey } from '../../api/object.ts';
import { SCENARIO_LABEL } from '../../api/ownership.ts';
import { tick } from '../../domain/base/time.ts';
import { describeLostIdentity, isIdentityPending } from '../../domain/data/operators/status-identity.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import type { OpenPoint } from '../engine.ts';
import { restoreObjects } from './restore.ts';
import { sessions } from './sessions.ts';
import { Target } from './target.ts';

const scenario = { namespace: 'dr', name: 'shop', uid: 'u' };
const secret = (name: string) => anObject('Secret', `shop/${name}`);

/** Restores the objects as one unit into a cluster that returns the given errors for some of them. */
async function restoreAll(objects: readonly KubeObject[], refusals: Readonly<Record<string, KubeErrorCode>>) {
  const { cluster, objects: made } = memoryCluster('eu-north', {
    '': ['Namespace', 'Secret', 'ConfigMap'],
    apps: ['Deployment'],
  });
  await cluster.create(anObject('Namespace', 'shop'), new AbortController().signal);
  const target: Cluster = {
    ...cluster,
    typeFor: async ({ apiVersion, kind }) => ({
      group: groupOf(apiVersion ?? 'v1'),
      version: 'v1',
      resource: `${kind.toLowerCase()}s`,
      kind,
      namespaced: kind !== 'Namespace',
      verbs: [],
    }),
    create: async (object, signal, options) => {
      const code = refusals[object.metadata.name];
      if (code !== undefined) throw new KubeError(code, `${code} it is`, { cluster: 'eu-north' });
      return cluster.create(object, signal, options);
    },
  };
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const [unit = '', ...others] = byKey.keys();
  const manifest = { ...manifestOf({ units: [] }), units: [{ id: unit, objects: [unit, ...others] }] };
  const point: OpenPoint = { digest: '', manifest, object: (key) => byKey.get(key) };
  const session = sessions({ tick: () => tick(0) })(point, target);
  const replay = { ...session, point, scenario, options: { conflicts: 'Report' as const }, log: silent };
  const outcomes = await restoreObjects(replay, [...byKey.keys()], new AbortController().signal);
  return {
    outcomes: outcomes.map((one) => (one.kind === 'applied' ? one.object.metadata.name : one.kind)),
    made: [...made.keys()].filter((key) => key !== 'Namespace/shop'),
  };
}

describe('an object that the target refuses', () => {
  test('blocks only the later objects in its unit', async () => {
    const objects = [secret('a'), secret('b'), aWorkload('Deployment', 'shop/web'), secret('c')];

    const { outcomes, made } = await restoreAll(objects, { a: 'Invalid' });

    expect(outcomes).toEqual(['refused', 'b', 'c']);
    expect(made).toEqual(['Secret/shop/b', 'Secret/shop/c']);
  });

  test('does not block hundreds of unrelated objects', async () => {
    const objects = Array.from({ length: 200 }, (_, index) => secret(`s${index}`));

    const { outcomes, made } = await restoreAll(objects, { s3: 'Forbidden', s77: 'Invalid' });

    expect(outcomes.filter((one) => one === 'refused')).toHaveLength(2);
    expect(made).toHaveLength(198);
  });

  test('stops all remaining objects if the cluster itself is not responding', async () => {
    const objects = Array.from({ length: 200 }, (_, index) => secret(`s${index}`));

    const { made } = await restoreAll(objects, { s3: 'Unreachable' });

    expect(made.length).toBeLessThan(100);
  });
});

const PAUSE = 'strimzi.io/pause-reconciliation';
const PVC = 'PersistentVolumeClaim/shop/data';
const identity = { clusterId: 'first' };
const status = { ...identity, phase: 'Ready', instanceId: 'i-1' };
const kafka = anObject('Kafka', 'shop/db', { apiVersion: 'kafka.strimzi.io/v1', status });
const unknown = anObject('Queue', 'shop/db', { apiVersion: 'tools.example/v1', status });

/** `seen` has each status that an operator would have acted on. */
function region(captured: KubeObject, { hasData = true, isSelective = false } = {}) {
  const key = objectKey(captured);
  const seen: unknown[] = [];
  const live = (): KubeObject => memory.objects.get(key) ?? anObject('Absent', 'shop/db');
  const memory = memoryCluster(
    'eu-north',
    { 'kafka.strimzi.io': ['Kafka'], 'tools.example': ['Queue'] },
    () => {
      if (live().metadata.annotations?.[PAUSE] !== 'true') seen.push(live()['status']);
    },
  );
  const point = {
    manifest: {
      ...manifestOf({ units: [key] }),
      units: [{ id: key, objects: [PVC, key] }],
      volumesWithoutData: hasData ? [] : [PVC],
    },
    digest: 'sha256:m',
    object: (wanted: string) => (wanted === key ? captured : undefined),
  };
  const restore = async (statusError?: KubeErrorCode) => {
    const apply: Cluster['apply'] = (object, options, signal) =>
      statusError !== undefined && options.subresource === 'status'
        ? Promise.reject(new KubeError(statusError, 'rejected', { cluster: 'eu-north' }))
        : memory.cluster.apply(object, options, signal);
    const context = {
      target: new Target({ ...memory.cluster, apply }, point),
      recreating: new Map(),
      point,
      scenario: { namespace: 'dr', name: 'shop', uid: 'uid-1' },
      options: { conflicts: 'Report' as const, ...(isSelective && { overwrites: new Set([key]) }) },
      log: silent,
    };
    return (await restoreObjects(context, [key], new AbortController().signal))[0];
  };
  return { memory, seen, live, restore };
}

test.each([false, true])(
  'Strimzi never sees a Kafka without its ID, also after an interruption (selective: %s)',
  async (isSelective) => {
    const { seen, live, restore } = region(kafka, { hasData: false, isSelective });

    expect(await restore('Conflict')).toMatchObject({ kind: 'blocked' });
    await restore();

    expect(seen).toEqual([identity]);
    expect(isIdentityPending(live())).toBe(false);
  },
);

test('a Kafka that was paused in the source stays paused', async () => {
  const { seen, live, restore } = region({
    ...kafka,
    metadata: { ...kafka.metadata, annotations: { [PAUSE]: 'true' } },
  });

  await restore();

  expect([seen, live()['status']]).toEqual([[], identity]);
});

test('a repeated restore keeps an identity that has changed since', async () => {
  const { memory, live, restore } = region(kafka);
  await restore();
  memory.setStatus(objectKey(kafka), { clusterId: 'later' });

  await restore();

  expect(live()['status']).toEqual({ clusterId: 'later' });
});

test.each([
  [true, 'first'],
  [false, 'own'],
])("the target's own identity is replaced only together with the data (%s)", async (hasData, clusterId) => {
  const { memory, live, restore } = region(kafka, { hasData });
  memory.put({
    ...kafka,
    metadata: { ...kafka.metadata, labels: { [SCENARIO_LABEL]: 'dr.shop' } },
    status: { clusterId: 'own' },
  });

  await restore();

  expect(live()['status']).toEqual({ clusterId });
});

test.each([undefined, 'NotFound'] as const)(
  'an unknown kind with data gets only its identity (subresource: %s)',
  async (error) => {
    const { live, restore } = region(unknown);

    await restore(error);

    expect(live()['status']).toEqual(identity);
    expect(describeLostIdentity(unknown, live())).toBeUndefined();
  },
);

test.each([
  [false, undefined],
  [true, 'Invalid'],
] as const)(
  'an unknown kind without its identity is restored and reported (data: %s)',
  async (hasData, error) => {
    const { live, restore } = region(unknown, { hasData });

    expect(await restore(error)).toMatchObject({ kind: 'applied' });

    expect(describeLostIdentity(unknown, live())).toContain('{"status":{"clusterId":"first"}}');
  },
);

const idle = { type: 'ScaledToZero', status: 'True' };
const disabled = { type: 'ScalingActive', status: 'False', reason: 'ScalingDisabled' };

test.each([
  ['that was idle scales up again', [idle], 0, {}, 'True'],
  ['that had just scaled down scales up again', [], 0, {}, 'True'],
  ['that was idle scales up again after a failback', [idle], 0, { exists: true }, 'True'],
  ['that was idle scales up again after a selective restore', [idle], 0, { isSelective: true }, 'True'],
  ['that a selective restore keeps is unchanged', [idle], 0, { exists: true, isSelective: true }, undefined],
  ['whose workload was stopped manually stays disabled', [disabled], 0, {}, undefined],
  [
    'that was stopped manually since it was idle here stays disabled',
    [disabled],
    0,
    { exists: true, wasIdle: true },
    'False',
  ],
  ['whose workload runs gets no status', [], 2, {}, undefined],
])('an autoscaler %s', async (_, conditions, replicas, how: Record<string, boolean>, expected) => {
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'worker' };
  const bare = anObject('HorizontalPodAutoscaler', 'shop/worker', {
    apiVersion: 'autoscaling/v1',
    metadata: { labels: { [SCENARIO_LABEL]: 'dr.shop' } },
    spec: { minReplicas: 0, scaleTargetRef },
  });
  const key = objectKey(bare);
  const memory = memoryCluster('eu-north', { apps: ['Deployment'], autoscaling: [bare.kind] });
  memory.put(anObject('Deployment', 'shop/worker', { apiVersion: 'apps/v1', spec: { replicas } }));
  if (how['exists']) memory.put({ ...bare, ...(how['wasIdle'] && { status: { conditions: [idle] } }) });
  const point = {
    manifest: manifestOf({ units: [key] }),
    digest: 'sha256:m',
    object: (wanted: string) => (wanted === key ? { ...bare, status: { conditions } } : undefined),
  };
  const options = {
    conflicts: 'Report' as const,
    ...(how['isSelective'] && { overwrites: new Set<string>() }),
  };
  const context = {
    target: new Target(memory.cluster, point),
    recreating: new Map(),
    point,
    scenario,
    options,
  };

  const outcomes = await restoreObjects({ ...context, log: silent }, [key], new AbortController().signal);

  expect(outcomes).toMatchObject([{ kind: 'applied' }]);
  expect(conditionOf(memory.objects.get(key), 'ScaledToZero')?.status).toBe(expected);
});
