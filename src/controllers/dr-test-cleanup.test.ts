import { beforeEach, expect, it } from 'vitest';
import { manualClock } from '../../test/support/manual-clock.ts';
import { memoryCluster } from '../../test/support/memory-cluster.ts';
import { anObject } from '../../test/support/objects.ts';
import { partialCluster } from '../../test/support/region.ts';
import { silent } from '../../test/support/silent-log.ts';
import type { KubeObject } from '../api/object.ts';
import { drExecutionKind } from '../api/v1alpha1/dr-execution.ts';
import { minutes, seconds } from '../domain/base/time.ts';
import { drTestMetadata } from '../recovery/dr-test/ownership.ts';
import { createRestoreRecord } from '../recovery/pvc-restore/record.ts';
import { systemClock } from '../system/clock.ts';
import { after } from '../system/kube/controller/reconciler.ts';
import { KubeError } from '../system/kube/errors.ts';
import { drTestCleanupReconciler } from './dr-test-cleanup.ts';

const never = new AbortController().signal;
const namespaceType = {
  group: '',
  version: 'v1',
  resource: 'namespaces',
  kind: 'Namespace',
  namespaced: false,
  verbs: [],
};

let phase: string | undefined;
let objective: string;
let isUnreachable: boolean;
let removed: string[];

beforeEach(() => {
  phase = 'Running';
  objective = 'here';
  isUnreachable = false;
  removed = [];
});

/** Runs the cleanup on a region that has the namespace of one DR test. */
function cleanUp(fields = {}, others: readonly KubeObject[] = []) {
  const marks = drTestMetadata('x1', { namespace: 'dr', name: 'audit', uid: 'uid-1', objective });
  const namespace = anObject('Namespace', 'drill-x1-shop', { metadata: { uid: 'n-1', ...marks } });
  const region = partialCluster('eu-north', {
    discover: async () => [namespaceType],
    list: async () => {
      if (isUnreachable) throw new KubeError('Unreachable', 'refused', { cluster: 'eu-north' });
      return { items: removed.length === 0 ? [namespace] : [], resourceVersion: '1' };
    },
    remove: async (_, { name }) => removed.push(name) > 0,
    mergePatch: async () => namespace,
    time: async () => undefined,
  });
  const execution = (): KubeObject | undefined =>
    phase === undefined
      ? undefined
      : {
          ...anObject(drExecutionKind.kind, 'dr/audit', { metadata: { uid: 'uid-1' } }),
          apiVersion: 'antipode.dev/v1alpha1',
          spec: { scenario: 'shop', kind: 'Test' },
          status: { phase },
          ...fields,
        };
  const clusters = {
    objective: partialCluster('objective', {
      get: async ({ kind }) =>
        kind === drExecutionKind.kind ? execution() : others.find((one) => one.kind === kind),
      list: async ({ kind }, { namespace: wanted }) => ({
        items: others.filter((one) => one.kind === kind && one.metadata.namespace === wanted),
        resourceVersion: '1',
      }),
    }),
    region: () => ({ kind: 'available', cluster: region }) as const,
  };
  return drTestCleanupReconciler({
    clock: systemClock,
    clusters,
    cachedObjective: clusters.objective,
    objectiveUid: 'here',
    log: silent,
  })({ name: 'eu-north' }, never);
}

it('a test that is running keeps its namespaces', async () => {
  await cleanUp();
  expect(removed).toEqual([]);
});

it.each(['Failed', 'Succeeded', undefined])(
  'the leftovers of a DR test that is %s are removed',
  async (ended) => {
    phase = ended;
    expect((await cleanUp()).kind).toBe('after');
    expect(removed).toEqual(['drill-x1-shop']);
    expect(await cleanUp()).toEqual({ kind: 'done' });
  },
);

it('the DR tests of another objective cluster are left alone', async () => {
  phase = undefined;
  objective = 'elsewhere';
  await cleanUp();
  expect(removed).toEqual([]);
});

it('an unreachable region is retried', async () => {
  phase = 'Failed';
  isUnreachable = true;
  expect((await cleanUp()).kind).toBe('after');
  isUnreachable = false;
  await cleanUp();
  expect(removed).toEqual(['drill-x1-shop']);
});

const startedAt = new Date(systemClock.now()).toISOString();
const scenario = anObject('DRScenario', 'sales/shop');
const move = (where: string, spec: object) =>
  anObject(drExecutionKind.kind, where, { spec: { kind: 'Failover', ...spec }, status: { startedAt } });
const whole = { scenario: '*', group: { region: 'eu-west' } };

it.each([
  ['stays during the move of another group', [scenario, move('dr/other', whole)], 0],
  ['is removed when a member moves', [scenario, move('sales/fire', { scenario: 'shop' })], 1],
  ['is removed with its last scenario', [], 1],
])('the kept copy of a joint test %s', async (_, others, count) => {
  const steps = Object.entries({
    Prepare: 'prepare',
    Scenario: 'scenario/sales/shop',
    Cleanup: 'cleanup',
  }).map(([kind, id]) => ({ id, kind, phase: 'Succeeded', startedAt }));

  await cleanUp(
    { spec: { ...whole, kind: 'Test', keepFor: '4h' }, status: { phase: 'Succeeded', startedAt, steps } },
    others,
  );

  expect(removed).toHaveLength(count);
});

it('a stuck rollback is checked less often, until its obstacle changes', async () => {
  const clock = manualClock();
  const { cluster, put } = memoryCluster('west', { '': ['ConfigMap', 'PersistentVolume', 'Namespace'] });
  const shop = { namespace: 'dr', name: 'shop' };
  const pvcs = ['a', 'b'].map((name) =>
    anObject('PersistentVolumeClaim', `${name}/data`, { spec: { volumeName: name } }),
  );
  await createRestoreRecord(
    cluster,
    { id: 'x', execution: 'oops', scenario: shop, pvcs, members: [], state: 'Stopped' },
    { ...shop, uid: '1', objective },
    never,
  );
  put(anObject('Namespace', 'b'));
  const clusters = {
    objective: partialCluster('objective', { get: async () => undefined }),
    region: () => ({ kind: 'available', cluster }) as const,
  };
  const reconcile = drTestCleanupReconciler({
    clock,
    clusters,
    cachedObjective: clusters.objective,
    objectiveUid: objective,
    log: silent,
  });

  expect(await reconcile({ name: 'west' }, never)).toEqual(after(seconds(1)));
  await clock.advance(minutes(5));
  expect(await reconcile({ name: 'west' }, never)).toEqual(after(seconds(15)));
  put(anObject('Namespace', 'a'));
  expect(await reconcile({ name: 'west' }, never)).toEqual(after(seconds(1)));
});
