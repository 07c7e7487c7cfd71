import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL } from '../../api/ownership.ts';
import { describeUnknownPrimary, RESTART_PHASE } from '../../domain/data/cloudnative-pg/restarts.ts';
import { restoreObjects } from '../../replication/restore/restore.ts';
import { Target } from '../../replication/restore/target.ts';
import { replacedInstances, retirePvc } from '../../replication/volumes/kept-volumes.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { clear, clearingFor } from '../fencing/divergence/clear-leftovers.ts';
import { keepPrimaries } from './keep-primaries.ts';

const { signal } = new AbortController();
const PAUSE = 'cnpg.io/reconciliationLoop';
const scenario = { namespace: 'dr', name: 'shop', uid: 'uid-1' };
const labels = { [SCENARIO_LABEL]: 'dr.shop', 'cnpg.io/cluster': 'db' };
const marked = (object: KubeObject, more = {}, annotations = {}): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, labels: { ...labels, ...more }, annotations },
});
const aPvc = (name: string, role: string) =>
  marked(anObject('PersistentVolumeClaim', `shop/${name}`), {
    'cnpg.io/instanceName': name,
    'cnpg.io/instanceRole': role,
  });
const captured = anObject('Cluster', 'shop/db', { apiVersion: 'postgresql.cnpg.io/v1' });
const primary = aPvc('db-2', 'primary');
const key = objectKey(captured);
const oldStatus = { currentPrimary: 'db-1', targetPrimary: 'db-1' };
const leftover = marked({ ...captured, status: oldStatus });

/** `seen` has each status that CloudNativePG would have acted on. */
function region(existing: readonly KubeObject[], volumesWithoutData: string[] = []) {
  const seen: unknown[] = [];
  const live = () => memory.objects.get(key);
  const kinds = {
    'postgresql.cnpg.io': ['Cluster'],
    '': ['PersistentVolume', 'PersistentVolumeClaim', 'Pod'],
  };
  const memory = memoryCluster('eu-west', kinds, () => {
    if (live()?.metadata.annotations?.[PAUSE] !== 'disabled') seen.push(live()?.['status']);
  });
  memory.put(...existing);
  seen.length = 0;
  const { cluster } = memory;
  const all = new Map([captured, aPvc('db-1', 'replica'), primary].map((one) => [objectKey(one), one]));
  const objects = [...all.keys()].map((one) => ({
    key: one,
    apiVersion: 'v1',
    digest: '',
    resourceVersion: '',
    bytes: 0,
  }));
  const manifest = { ...manifestOf({ units: [key] }), name: 'new', objects, volumesWithoutData };
  const point = { manifest, digest: 'sha256:m', object: (wanted: string) => all.get(wanted) };
  const clearing = { ...clearingFor(point, undefined, ['shop']), replaced: [objectKey(primary)] };
  const options = { conflicts: 'Report' as const, returnsTo: ['shop'] };
  return {
    ...memory,
    seen,
    status: () => live()?.['status'],
    clear: () => clear({ cluster, scenario }, clearing, 'new', signal),
    restore: () =>
      restoreObjects(
        { target: new Target(cluster, point), recreating: new Map(), point, scenario, options, log: silent },
        [key],
        signal,
      ),
    remark: describeUnknownPrimary(captured, point),
    reopen: (more = {}, restored: readonly KubeObject[] = []) =>
      keepPrimaries(
        { stopped: [primary], restored },
        { cluster, warn: expect.unreachable, isOverdue: false, ...more },
        signal,
      ),
  };
}

test('a new Cluster waits for its primary from the start', async () => {
  const target = region([]);

  await target.restore();

  expect(target.seen).toEqual([{ phase: RESTART_PHASE, currentPrimary: 'db-2', targetPrimary: 'db-2' }]);
});

test('a Cluster that is recreated over existing PVCs gets their primary', async () => {
  const target = region([aPvc('db-1', 'primary'), aPvc('db-2', 'replica')]);

  await target.restore();

  expect(target.seen).toEqual([{ phase: RESTART_PHASE, ...oldStatus }]);
});

test('a Cluster does not wait for a primary that has no data', async () => {
  const target = region([], [objectKey(primary)]);

  await target.restore();

  expect(target.seen).toEqual([undefined]);
  expect(target.remark).toBeDefined();
  expect(region([]).remark).toBeUndefined();
});

test.each([{}, { 'antipode.dev/identity-pending': 'paused' }])(
  'a Cluster that returns with %o never acts on its old status',
  async (annotations) => {
    const target = region([marked(leftover, {}, annotations)]);

    await target.clear();
    await target.clear();
    await target.restore();

    expect(target.seen).toEqual([{ phase: RESTART_PHASE, currentPrimary: 'db-2', targetPrimary: 'db-2' }]);
  },
);

test('a repeated move keeps the primary that has run on the restored volumes', async () => {
  const target = region([leftover, marked(primary, {}, { [RECOVERY_POINT_ANNOTATION]: 'new' })]);

  await target.clear();
  await target.restore();

  expect(target.status()).toEqual(oldStatus);
});

test('a Cluster that somebody has resumed keeps its primary', async () => {
  const target = region([marked(leftover, {}, { 'antipode.dev/identity-pending': 'paused' })]);

  await target.restore();

  expect(target.status()).toEqual(oldStatus);
});

test.each([
  ['stopped', [leftover], { ...oldStatus, phase: RESTART_PHASE }],
  ['running', [leftover, marked(anObject('Pod', 'shop/db-1'))], oldStatus],
  ['hibernating', [marked(leftover, {}, { 'cnpg.io/hibernation': 'on' })], oldStatus],
])('a rollback makes only a stopped Cluster wait for its primary: %s', async (_, objects, status) => {
  const source = region([...objects, primary]);

  await source.reopen();

  expect(source.status()).toEqual(status);
});

test.each([
  ['all instances', oldStatus, [aPvc('db-1', 'replica'), primary], 'db-2'],
  ['all instances, during a failover', { ...oldStatus, targetPrimary: 'pending' }, [primary], 'db-2'],
  ['only a standby', oldStatus, [aPvc('db-2', 'replica')], 'db-1'],
])(
  'after a restore in place of %s, the primary is the one with the newest data',
  async (_, status, restored, name) => {
    const source = region([{ ...leftover, status }]);

    await source.reopen({}, restored);

    expect(source.status()).toEqual({ phase: RESTART_PHASE, currentPrimary: name, targetPrimary: name });
  },
);

test('an undo starts the instance that was the primary before the restore', async () => {
  const source = region([leftover]);
  const place = { cluster: source.cluster, scenario };
  for (const pvc of [aPvc('db-1', 'replica'), primary]) {
    const { namespace, name } = pvc.metadata;
    const bound = { ...pvc, spec: { volumeName: name } };
    source.put(bound, anObject('PersistentVolume', name, { spec: { claimRef: { namespace, name } } }));
    await retirePvc(place, bound, signal, 'oops');
  }
  const now = [aPvc('db-1', 'primary'), aPvc('db-2', 'replica')];

  await source.reopen({}, await replacedInstances(place, now, 'oops', signal));

  expect(source.status()).toMatchObject({ currentPrimary: 'db-2', targetPrimary: 'db-2' });
  expect(await replacedInstances(place, now, 'another', signal)).toEqual([]);
});

test('a rollback that cannot read the Cluster retries, and warns once it is overdue', async () => {
  const source = region([leftover, primary]);
  const error = new KubeError('Unreachable', 'connection reset', { cluster: 'eu-west' });
  const cluster: typeof source.cluster = {
    ...source.cluster,
    list: (type, ...rest) =>
      type.kind === 'Cluster' ? Promise.reject(error) : source.cluster.list(type, ...rest),
  };
  const warnings: string[] = [];

  await expect(source.reopen({ cluster })).rejects.toBe(error);
  await source.reopen({ cluster, isOverdue: true, warn: (text: string) => warnings.push(text) });

  expect(warnings).toHaveLength(1);
});
