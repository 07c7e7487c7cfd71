import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { NO_REPLICATOR_SERVICES, specWith } from '../../../../test/support/replicators.ts';
import { at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { seconds } from '../../../domain/base/time.ts';
import type { InstanceStatus } from '../../../domain/data/cloudnative-pg/following.ts';
import type { Clusters } from '../../../system/kube/cluster.ts';
import type { Overwritable } from '../replicator.ts';
import { openReplicator } from '../replicators.ts';
import { CNPG_CLUSTERS } from './site.ts';

const signal = new AbortController().signal;
const key = { namespace: 'shop', name: 'orders' };
const stagingKey = { ...key, name: 'orders-reclone' };
const BOOTSTRAP = { initdb: { database: 'shop' } };
const KINDS = {
  '': ['Pod', 'Secret', 'ConfigMap', 'PersistentVolumeClaim', 'Namespace', 'PersistentVolume'],
  'postgresql.cnpg.io': ['Cluster'],
  'barmancloud.cnpg.io': ['ObjectStore'],
  batch: ['Job'],
};
const STATUS = {
  currentPrimary: 'orders-1',
  certificates: { replicationTLSSecret: 'tls', serverCASecret: 'tls' },
};

function aRegion(name: string, postgres: InstanceStatus) {
  const memory = memoryCluster(name, KINDS);
  memory.put({ apiVersion: 'v1', kind: 'Secret', metadata: { ...key, name: 'tls' }, data: {} });
  const staged = { ...postgres };
  return {
    ...memory,
    postgres,
    staged,
    cluster: {
      ...memory.cluster,
      raw: async (path: string) => JSON.stringify(path.includes('reclone') ? staged : postgres),
    },
    staging: () => memory.cluster.get(CNPG_CLUSTERS, stagingKey, signal),
    patchStaging: (patch: object) => memory.cluster.mergePatch(CNPG_CLUSTERS, stagingKey, patch, signal),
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
  const spec = {
    imageName: 'registry:5000/postgresql:15.4',
    bootstrap: BOOTSTRAP,
    backup: { barmanObjectStore: {} },
  };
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
      replicatorServices: NO_REPLICATOR_SERVICES,
    },
  );
  const observe = async (overwritable: Overwritable = 'Unused') => {
    await clock.advance(seconds(40));
    return replicator?.replicate(overwritable, signal);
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
  ['has reached the same position on another timeline', { currentWAL: '00000002' }, true],
  ['has moved on', { currentLsn: '0/900' }, false],
] as const)('a replica is not current if the primary %s', async ([, primary, isWalReceiverActive]) => {
  const { west, north, observe } = await aPair();
  Object.assign(west.postgres, primary);
  Object.assign(north.postgres, { isWalReceiverActive });
  const observed = await observe();
  expect([observed?.state, observed?.safeAsOf]).toEqual(['Stalled', undefined]);
});

test.for([
  ['000000020000000000000007', 'Replicating'],
  ['000000010000000000000007', 'Stalled'],
  ['00000002.history', 'Stalled'],
])('after a promotion, an idle replica that has received %s is %s', async ([lastArchivedWAL, state]) => {
  const { west, north, observe } = await aPair();
  Object.assign(west.postgres, { currentWAL: '00000002' });
  Object.assign(north.postgres, { lastArchivedWAL });
  expect((await observe())?.state).toBe(state);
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

test("a clone gets the plugin's ObjectStore and its Secret, and an existing one is left alone", async () => {
  const { west, north, observe } = await aPair();
  const metadata = { ...key, name: 'archive' };
  const configuration = { destinationPath: 's3://wal', s3Credentials: { accessKeyId: { name: 'archive' } } };
  const store = {
    apiVersion: 'barmancloud.cnpg.io/v1',
    kind: 'ObjectStore',
    metadata,
    spec: { configuration },
  };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { id: 'YQ==' } };
  const copyOf = async (object: KubeObject) => {
    const type = await north.cluster.typeFor(object, signal);
    return type && north.cluster.get(type, metadata, signal);
  };
  for (const object of [store, secret]) west.put(object);
  await west.patch({ spec: { plugins: [{ parameters: { barmanObjectName: 'archive' } }] } });
  await north.cluster.remove(CNPG_CLUSTERS, key, signal);

  await observe();
  expect([await copyOf(store), await copyOf(secret)]).toMatchObject([store, secret]);

  const own = { ...store, spec: { configuration: { destinationPath: 's3://north' } } };
  north.put(own);
  await observe();
  expect(await copyOf(store)).toMatchObject(own);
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

test("a clone gets its owner's bootstrap method back, and reads the archive that it shares with the primary", async () => {
  const { west, north, observe } = await aPair();
  const source = async () => ((await north.field('spec', 'externalClusters')) as object[]).at(-1);
  expect(await north.field('spec', 'bootstrap')).toEqual(BOOTSTRAP);
  expect(await source()).toMatchObject({ barmanObjectStore: { serverName: 'orders' } });
  await west.patch({ spec: { backup: { barmanObjectStore: { destinationPath: 's3://west-only' } } } });
  await observe();
  expect(await source()).not.toHaveProperty('barmanObjectStore');
});

test('a clone by an earlier release gets initdb with its database', async () => {
  const { west, observe } = await aPair();
  await west.patch({
    spec: { bootstrap: { initdb: null, pg_basebackup: { source: 'antipode-eu-north', database: 'shop' } } },
  });
  await observe();
  expect(await west.field('spec', 'bootstrap')).toEqual({
    initdb: expect.objectContaining({ database: 'shop' }),
  });
});

test("a primary is not linked while that would make its deployer's manifest invalid", async () => {
  const { west, observe } = await aPair();
  const fieldsV1 = { 'f:spec': { 'f:externalClusters': {} } };
  const metadata = { managedFields: [{ manager: 'kustomize-controller', operation: 'Apply', fieldsV1 }] };
  await west.patch({ metadata, spec: { replica: null, externalClusters: [{ name: 'origin' }] } });
  expect(await observe()).toMatchObject({
    state: 'Replicating',
    warning: { message: expect.stringContaining('antipode-eu-north') },
  });
  expect(await west.field('spec', 'replica')).toBeUndefined();
  await west.patch({
    spec: { externalClusters: [{ name: 'antipode-eu-west' }, { name: 'antipode-eu-north' }] },
  });
  expect((await observe())?.warning).toBeUndefined();
  expect(await west.field('spec', 'replica', 'self')).toBe('antipode-eu-west');
});

test('client certificates without a shared CA are a warning', async () => {
  const { west, north, observe } = await aPair();
  await north.patch({ metadata: { annotations: { 'antipode.dev/settings': null } } });
  await west.patch({ spec: { postgresql: { pg_hba: ['hostssl app app all cert'] } } });
  expect((await observe())?.warning?.reason).toBe('ReplicaOutdated');
  await west.patch({ spec: { certificates: { clientCASecret: 'shared' } } });
  expect((await observe())?.warning).toBeUndefined();
});

const RECOVERED = { currentLsn: '0/300', currentWAL: '00000002' };

/** The primary was recovered to an earlier time, and the staging Cluster has caught up with it. */
async function aStagedClone() {
  const pair = await aPair();
  const { west, north, observe } = pair;
  const old = await north.field('metadata', 'uid');
  Object.assign(west.postgres, RECOVERED);
  for (let round = 0; round < 3; round += 1) expect((await observe())?.state).toBe('Stalled');
  await north.patchStaging({ status: { currentPrimary: 'orders-reclone-1' } });
  Object.assign(north.staged, { receivedLsn: '0/300', timeLineID: 2 });
  await observe();
  expect(await north.field('metadata', 'uid')).toBe(old);
  return { ...pair, old };
}

test('a diverged replica is replaced once a new clone is current, and its volume is retained', async () => {
  const { north, observe, old } = await aStagedClone();
  const metadata = { ...key, name: 'orders-1', labels: { 'cnpg.io/cluster': 'orders' } };
  north.put(
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: { volumeName: 'old' } },
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'old' } },
  );
  for (let round = 0; round < 3; round += 1) expect((await observe())?.state).toBe('Stalled');
  expect(north.objects.get('PersistentVolume/old')).toMatchObject({
    spec: { persistentVolumeReclaimPolicy: 'Retain' },
  });
  expect([old, undefined]).not.toContain(await north.field('metadata', 'uid'));
  expect(await north.staging()).toBeDefined();
  await north.patch({ status: STATUS });
  Object.assign(north.postgres, north.staged);
  expect(await observe()).toMatchObject({ state: 'Replicating', safeAsOf: expect.any(Number) });
  expect(await north.staging()).toBeUndefined();
  expect(await north.field('spec', 'bootstrap')).toEqual(BOOTSTRAP);
  expect(await north.field('spec', 'externalClusters')).toHaveLength(2);
});

test('a failover finishes a replacement without the primary, even if a deployer has filled the gap', async () => {
  const { west, north, observe, replicator } = await aStagedClone();
  await observe();
  await west.cluster.remove(CNPG_CLUSTERS, key, signal);
  north.put({
    apiVersion: 'postgresql.cnpg.io/v1',
    kind: 'Cluster',
    metadata: key,
    spec: { bootstrap: BOOTSTRAP },
  });
  const promote = async () => (await replicator?.promote({ from: 'Lost' }, signal))?.kind;
  expect([await promote(), await promote(), await promote()]).toEqual(['waiting', 'waiting', 'waiting']);
  expect(await north.field('spec')).toMatchObject({
    bootstrap: { pg_basebackup: { source: 'antipode--staging' } },
    replica: { primary: 'antipode-eu-west' },
  });
  await north.patch({ status: STATUS });
  await promote();
  expect(await north.field('spec', 'replica', 'primary')).toBe('antipode-eu-north');
});

test.for([
  ['was promoted', { spec: { replica: { primary: 'antipode-eu-north' } } }, 'Unused'],
  ['has a later epoch', { metadata: { annotations: { 'antipode.dev/epoch': '5' } } }, 'Unused'],
  ['is in a region that may be active', {}, 'InDoubt'],
] as const)('a Cluster that %s is not replaced by a staged clone', async ([, patch, overwritable]) => {
  const { north, observe, old } = await aStagedClone();
  await north.patch(patch);
  await observe(overwritable);
  expect(await north.field('metadata', 'uid')).toBe(old);
});

test('a damaged record of the replacement deletes nothing, and is written again', async () => {
  const { north, observe, old } = await aStagedClone();
  await north.patchStaging({ metadata: { annotations: { 'antipode.dev/replacement': '{"spec' } } });
  await observe();
  expect(await north.field('metadata', 'uid')).toBe(old);
  await observe();
  expect(await north.field()).toBeUndefined();
});

test('a stuck replica gets a clone, which is repeated if it fails and dropped if the replica recovers', async () => {
  const { west, north, observe } = await aPair();
  west.postgres.currentLsn = '0/900';
  for (let round = 0; round < 15; round += 1) await observe();
  expect(await north.staging()).toBeUndefined();
  await observe();
  const first = (await north.staging())?.metadata.uid;
  const metadata = { ...stagingKey, labels: { 'cnpg.io/cluster': stagingKey.name } };
  north.put({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata,
    status: { conditions: [{ type: 'Failed', status: 'True' }] },
  });
  await observe();
  await observe();
  expect(new Set([undefined, first, (await north.staging())?.metadata.uid]).size).toBe(3);
  north.postgres.receivedLsn = '0/900';
  expect((await observe())?.state).toBe('Replicating');
  expect(await north.staging()).toBeUndefined();
});

test('another database is cloned after a major upgrade, but not when the primary was merely created again', async () => {
  const { west, north, observe } = await aPair();
  west.postgres.systemID = '2';
  for (let round = 0; round < 20; round += 1) await observe();
  expect(await north.staging()).toBeUndefined();
  await west.patch({ spec: { imageName: 'postgresql:16' } });
  await observe();
  expect(await north.staging()).toMatchObject({ spec: { imageName: 'postgresql:16', instances: 1 } });
});

test('an idle replica whose checkpoint is on the old timeline is current if the primary lists it', async () => {
  const { west, observe } = await aPair();
  Object.assign(west.postgres, {
    currentWAL: '00000002',
    replicationInfo: [{ applicationName: 'orders-0', state: 'streaming' }],
  });
  expect(await observe()).toMatchObject({ state: 'Replicating', safeAsOf: expect.any(Number) });
});

test('a failover requests the promotion of a ready replica whose status cannot be read', async () => {
  const { north, replicator } = await aPair();
  north.postgres.systemID = '';
  await replicator?.promote({ from: 'Lost' }, signal);
  expect(await north.field('spec', 'replica', 'primary')).toBe('antipode-eu-west');
  await north.patch({ status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  await replicator?.promote({ from: 'Lost' }, signal);
  expect(await north.field('spec', 'replica', 'primary')).toBe('antipode-eu-north');
});
