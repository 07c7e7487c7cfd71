import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { NO_REPLICATOR_SERVICES, specWith } from '../../../test/support/replicators.ts';
import { at } from '../../api/fields.ts';
import type { InstanceStatus } from '../../domain/cloudnative-pg/lag.ts';
import { seconds } from '../../domain/time.ts';
import type { Clusters } from '../../kube/cluster.ts';
import type { Standby } from '../replicator.ts';
import { openReplicator } from '../replicators.ts';
import { CNPG_CLUSTERS } from './site.ts';

const signal = new AbortController().signal;
const key = { namespace: 'shop', name: 'orders' };
const KINDS = {
  '': ['Pod', 'Secret', 'ConfigMap', 'PersistentVolumeClaim', 'Namespace'],
  'postgresql.cnpg.io': ['Cluster'],
};
const STATUS = {
  currentPrimary: 'orders-1',
  certificates: { replicationTLSSecret: 'tls', serverCASecret: 'tls' },
};

function aRegion(name: string, postgres: InstanceStatus) {
  const memory = memoryCluster(name, KINDS);
  memory.put({ apiVersion: 'v1', kind: 'Secret', metadata: { ...key, name: 'tls' }, data: {} });
  return {
    ...memory,
    postgres,
    cluster: { ...memory.cluster, raw: async () => JSON.stringify(postgres) },
    field: async (...path: string[]) => at(await memory.cluster.get(CNPG_CLUSTERS, key, signal), ...path),
    patch: (patch: object) => memory.cluster.mergePatch(CNPG_CLUSTERS, key, patch, signal),
  };
}

/** A primary with an archive, and the replica that Antipode has built for it. */
async function aPair() {
  const west = aRegion('eu-west', {
    isPrimary: true,
    systemID: '1',
    currentLsn: '0/500',
    currentWAL: '00000001',
  });
  const north = aRegion('eu-north', {
    isPrimary: false,
    systemID: '1',
    receivedLsn: '0/500',
    timeLineID: 1,
    isWalReceiverActive: true,
  });
  const spec = { imageName: 'registry:5000/postgresql:15.4', backup: { barmanObjectStore: {} } };
  west.put({ apiVersion: 'postgresql.cnpg.io/v1', kind: 'Cluster', metadata: key, spec, status: STATUS });
  const clock = manualClock();
  const region = (name: string) => ({
    kind: 'available',
    cluster: (name === 'eu-west' ? west : north).cluster,
  });
  const orders = {
    name: 'orders',
    cloudNativePG: { cluster: 'shop/orders', addresses: { source: 'west', recovery: 'north' } },
  };
  const replicator = openReplicator(
    { scenario: { namespace: 'dr', name: 'shop' }, spec: specWith([orders]), name: 'orders', epoch: 3 },
    {
      clusters: { region } as unknown as Clusters,
      clock,
      assertLeading: () => undefined,
      replicatorServices: NO_REPLICATOR_SERVICES,
    },
  );
  const observe = async (standby: Standby = 'Unused') => {
    await clock.advance(seconds(40));
    return replicator?.replicate(standby, signal);
  };
  await observe();
  await north.patch({ status: STATUS });
  expect(await observe()).toMatchObject({
    state: 'Replicating',
    safeAsOf: clock.now(),
    history: expect.any(String),
  });
  return { west, north, observe, replicator };
}

test.for([
  ['was recovered to an earlier time', { currentLsn: '0/300', currentWAL: '00000002' }, true],
  ['has reached the same position on another timeline', { currentWAL: '00000002' }, false],
  ['has moved on, and only it has the archive', { currentLsn: '0/900' }, false],
] as const)('a replica is not current if the primary %s', async ([, primary, isWalReceiverActive]) => {
  const { west, north, observe } = await aPair();
  Object.assign(west.postgres, primary);
  Object.assign(north.postgres, { isWalReceiverActive });
  const observed = await observe();
  expect([observed?.state, observed?.safeAsOf]).toEqual(['Stalled', undefined]);
});

test('each clone has an archive of its own, and one that fails is not called history', async () => {
  const { north, observe } = await aPair();
  await north.patch({
    status: { conditions: [{ type: 'ContinuousArchiving', status: 'False', message: 'not empty' }] },
  });
  const observed = await observe();
  expect([observed?.history, observed?.warning?.reason]).toEqual([undefined, 'NoHistory']);
  const archive = () => north.field('spec', 'backup', 'barmanObjectStore', 'serverName');
  const first = await archive();
  await north.cluster.remove(CNPG_CLUSTERS, key, signal);
  await observe();
  expect([first, undefined]).not.toContain(await archive());
});

test('a major upgrade is not applied to the replica', async () => {
  const { west, north, observe } = await aPair();
  await west.patch({ spec: { imageName: 'registry:5000/postgresql:16.1@sha256:15ab' } });
  expect((await observe())?.warning?.reason).toBe('ReplicaOutdated');
  expect(await north.field('spec', 'imageName')).toMatch(/15\.4$/);
});

test('a demotion ends with its own token, not with that of an earlier one', async () => {
  const { west, replicator } = await aPair();
  await west.patch({ status: { demotionToken: 'old' } });
  const demote = () => replicator?.demote({ isRollback: false }, signal);
  expect([await demote(), await demote()]).toMatchObject([{ kind: 'waiting' }, { kind: 'waiting' }]);
  expect(await west.field('spec', 'replica', 'primary')).toBe('antipode-eu-north');
  await west.patch({ status: { demotionToken: 'new' } });
  expect(await demote()).toMatchObject({ kind: 'done', token: 'new' });
});

test('a former primary is stopped, and rebuilt as a replica only once its region is fenced', async () => {
  const { west, north, observe } = await aPair();
  await west.patch({ metadata: { annotations: { 'antipode.dev/epoch': '3' } } });
  await north.patch({
    metadata: { annotations: { 'antipode.dev/epoch': '0' } },
    spec: { replica: { primary: 'antipode-eu-north' } },
  });
  await observe('InDoubt');
  await observe('InDoubt');
  expect(await north.field('metadata', 'annotations', 'cnpg.io/fencedInstances')).toBe('["*"]');
  await observe('Fenced');
  expect(await north.field()).toBeUndefined();
  await observe('Fenced');
  expect(await north.field('spec', 'replica', 'primary')).toBe('antipode-eu-west');
  expect(await north.field('metadata', 'annotations', 'cnpg.io/fencedInstances')).toBeUndefined();
});
