import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { at } from '../../../api/fields.ts';
import { minutes } from '../../../domain/base/time.ts';
import { REPLICATION_SOURCE } from '../../../domain/objects/method-kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import type { KindName } from '../../../system/kube/requests.ts';
import { createManifestCache } from '../../points/list.ts';
import { GROUP, ownerMetadataFor } from '../kinds.ts';
import { createDriverKnowledge } from '../snapshot/driver-knowledge.ts';
import { removeOrphanedSnapshots, removeSnapshots } from './clean.ts';
import { lateContents } from './late-contents.ts';

const SNAPSHOTS = 'snapshot.storage.k8s.io';
const GROUPS = 'groupsnapshot.storage.k8s.io';
const VOLSYNC = 'volsync.backube';
const signal = new AbortController().signal;
const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u1' }, store: 'a store' };
const marks = ownerMetadataFor(creator, 'point', 'p1');

/** A content as the controller creates it: with the policy of its class, and without our labels. */
const single = (uid: string) =>
  anObject('VolumeSnapshotContent', `snapcontent-${uid}`, {
    apiVersion: `${SNAPSHOTS}/v1`,
    spec: {
      deletionPolicy: 'Retain',
      volumeSnapshotRef: { namespace: 'shop', name: 'data-p1', uid },
    },
  });
const groupContent = (uid: string) =>
  anObject('VolumeGroupSnapshotContent', `groupsnapcontent-${uid}`, {
    apiVersion: `${GROUPS}/v1`,
    spec: { deletionPolicy: 'Retain', volumeGroupSnapshotRef: { namespace: 'shop', name: 'p1-csi', uid } },
  });

function setup() {
  const clock = manualClock();
  const late = lateContents(clock);
  const allowed: string[] = [];
  const source = memoryCluster(
    'eu-west',
    {
      [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotContent'],
      [GROUPS]: ['VolumeGroupSnapshot', 'VolumeGroupSnapshotContent'],
    },
    (key, cluster) => {
      if (at(cluster.objects.get(key), 'spec', 'deletionPolicy') === 'Delete') allowed.push(key);
    },
  );
  source.put(
    anObject('VolumeSnapshot', 'shop/data-p1', { metadata: { uid: 'a', ...marks } }),
    anObject('VolumeGroupSnapshot', 'shop/p1-csi', {
      apiVersion: `${GROUPS}/v1`,
      metadata: { uid: 'b', ...marks },
    }),
  );
  const remove = () => removeSnapshots(creator, () => ({ kind: 'Released' }), source.cluster, late, signal);
  return { source, remove, allowed, clock };
}

test('deletes a content that appears after its snapshot was deleted, with its data, and no other content', async () => {
  const { source, remove, allowed } = setup();
  await remove();
  expect([...source.objects.keys()]).toEqual([]);
  source.put(single('a'), groupContent('b'), single('foreign'), groupContent('foreign'));

  await remove();

  expect([...source.objects.values()].map(({ metadata }) => metadata.name)).toEqual([
    'snapcontent-foreign',
    'groupsnapcontent-foreign',
  ]);
  expect(allowed.toSorted()).toEqual([
    `VolumeGroupSnapshotContent.${GROUPS}/groupsnapcontent-b`,
    `VolumeSnapshotContent.${SNAPSHOTS}/snapcontent-a`,
  ]);
});

test('stops tracking a content that has not appeared within an hour', async () => {
  const { source, remove, clock } = setup();
  await remove();
  await clock.advance(minutes(61));
  source.put(single('a'));

  await remove();

  expect(source.objects.size).toBe(1);
});

test('keeps the snapshots of listed recovery points while the store is not mounted, and deletes orphaned ones', async () => {
  const clock = manualClock();
  const store = directoryStore('/there/is/no/such/directory');
  const storeOwner = { ...creator, store: store.location };
  const region = memoryCluster('eu-west', { [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotContent'] });
  const of = (point: string, kind: string) =>
    anObject(kind, kind === 'VolumeSnapshot' ? `shop/data-${point}` : `content-${point}`, {
      apiVersion: `${SNAPSHOTS}/v1`,
      metadata: { uid: point, ...ownerMetadataFor(storeOwner, 'point', point) },
    });
  for (const point of ['listed', 'of-a-killed-capture'])
    region.put(of(point, 'VolumeSnapshot'), of(point, 'VolumeSnapshotContent'));
  const none = new Set<string>();
  const deps = {
    creator: storeOwner,
    store,
    manifests: createManifestCache(),
    busy: none,
    removed: none,
    log: silent,
    trials: createDriverKnowledge(clock),
  };
  const sweep = (listed: readonly string[]) =>
    removeOrphanedSnapshots({ ...deps, listed: new Set(listed) }, region.cluster, signal);
  const left = () => [...region.objects.values()].map(({ metadata }) => metadata.name);

  expect(await sweep(['listed'])).toBeUndefined();
  expect(left()).toEqual(['data-listed', 'content-listed']);

  // The recovery point is no longer listed.
  expect(await sweep([])).toBeUndefined();
  expect(left()).toEqual([]);
});

/** Simulates a ServiceAccount that may not delete some kinds. */
const forbidding = (cluster: Cluster, ...kinds: readonly KindName[]): Cluster => ({
  ...cluster,
  remove: async (type, key, ...others) => {
    if (kinds.some(({ kind }) => kind === type.kind))
      throw new KubeError('Forbidden', `${type.kind} ${key.name} may not be deleted`, {
        cluster: cluster.name,
      });
    return cluster.remove(type, key, ...others);
  },
});

test('a kind that may not be deleted does not block other kinds, and is reported', async () => {
  const clock = manualClock();
  const store = directoryStore('/there/is/no/such/directory');
  const storeOwner = { ...creator, store: store.location };
  const region = memoryCluster('eu-west', {
    [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotContent'],
    [GROUPS]: ['VolumeGroupSnapshot', 'VolumeGroupSnapshotContent'],
    [VOLSYNC]: ['ReplicationSource', 'ReplicationDestination'],
  });
  const metadata = { ...ownerMetadataFor(storeOwner, 'point', 'p1') };
  region.put(
    anObject('VolumeGroupSnapshot', 'shop/p1-csi', { apiVersion: `${GROUPS}/v1`, metadata }),
    anObject('VolumeSnapshot', 'shop/data-p1', { metadata }),
    anObject('ReplicationSource', 'shop/data', {
      apiVersion: `${VOLSYNC}/v1alpha1`,
      metadata: { ...ownerMetadataFor(storeOwner, 'volsync', 'p1') },
    }),
    anObject('ReplicationDestination', 'shop/data', {
      apiVersion: `${VOLSYNC}/v1alpha1`,
      metadata: { ...ownerMetadataFor(storeOwner, 'volsync', 'p1') },
    }),
    anObject('VolumeSnapshotContent', 'check-p1', {
      apiVersion: `${SNAPSHOTS}/v1`,
      metadata: { ...ownerMetadataFor(storeOwner, 'check', 'p1') },
    }),
  );
  const none = new Set<string>();
  const deps = {
    creator: storeOwner,
    store,
    manifests: createManifestCache(),
    busy: none,
    listed: none,
    removed: none,
    log: silent,
  };
  const cluster = forbidding(region.cluster, GROUP, REPLICATION_SOURCE);

  const left = await removeOrphanedSnapshots(
    { ...deps, trials: createDriverKnowledge(clock) },
    cluster,
    signal,
  );

  expect(left).toBe(
    'VolumeGroupSnapshot p1-csi may not be deleted; ReplicationSource data may not be deleted',
  );
  expect([...region.objects.keys()]).toEqual([
    `VolumeGroupSnapshot.${GROUPS}/shop/p1-csi`,
    `ReplicationSource.${VOLSYNC}/shop/data`,
  ]);
});

test('stops after the first request if the region is unreachable', async () => {
  const { source, clock } = setup();
  const requested: string[] = [];
  const cluster: Cluster = {
    ...source.cluster,
    list: async ({ kind }) => {
      requested.push(kind);
      throw new KubeError('Unreachable', 'no answer', { cluster: 'eu-west' });
    },
  };

  const { failed } = await removeSnapshots(
    creator,
    () => ({ kind: 'Released' }),
    cluster,
    lateContents(clock),
    signal,
  );

  expect(failed.map(({ code }) => code)).toEqual(['Unreachable']);
  expect(requested).toEqual(['VolumeGroupSnapshot']);
});
