import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { SCENARIO_LABEL } from '../../api/ownership.ts';
import { describeLostIdentity, isIdentityPending } from '../../domain/data/operators/status-identity.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { restoreObjects } from './restore.ts';
import { Target } from './target.ts';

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
