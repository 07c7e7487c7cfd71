import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { anObject, ownedBy } from '../../../../test/support/objects.ts';
import {
  CLAIM,
  complete,
  creator,
  DESTINATION,
  IMAGE_CONTENT,
  ORIGIN,
  SNAPSHOTS,
  sync,
  VOLSYNC,
  volSyncWorld,
} from '../../../../test/support/volumes/volsync-world.ts';
import { at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { removeSnapshots } from '../clean/clean.ts';
import { lateContents } from '../clean/late-contents.ts';
import { ownerMetadataFor } from '../kinds.ts';

const signal = new AbortController().signal;
const late = lateContents(manualClock());
const RUNNING = { lastSyncStartTime: '2026-11-23T12:00:00Z', lastManualSync: 'p0' };

const end = (kind: string, trigger: string, status: object, of = creator): KubeObject =>
  anObject(kind, 'shop/antipode-db', {
    apiVersion: `${VOLSYNC}/v1alpha1`,
    metadata: { uid: `${kind}-of-${trigger}`, ...ownerMetadataFor(of, 'volsync', trigger) },
    spec: { trigger: { manual: trigger } },
    status,
  });

test('records the image with its handle and size, and removes its owner references', async () => {
  const world = volSyncWorld();

  const syncs = await sync(world, 'p1');
  complete(world);
  const ended = await syncs?.finish(signal);

  expect(ended?.get(CLAIM)).toMatchObject({
    strategy: 'VolSync',
    image: 'shop/image',
    snapshot: { driver: 'csi.example.com', handle: 'snap-7', restoreSize: '3Gi' },
  });
  const image = world.recovery.objects.get(`VolumeSnapshot.${SNAPSHOTS}/shop/image`);
  expect(image?.metadata.ownerReferences).toBeUndefined();
  expect(image?.metadata.labels).toMatchObject({ 'volsync.backube/do-not-delete': 'true' });
});

test('the image survives the deletion of its namespace, and is deleted with its recovery point', async () => {
  const world = volSyncWorld();
  const syncs = await sync(world, 'p1');
  complete(world);
  await syncs?.finish(signal);

  expect(world.recovery.objects.get(IMAGE_CONTENT)).toMatchObject({
    metadata: ownerMetadataFor(creator, 'point', 'p1'),
    spec: { deletionPolicy: 'Retain' },
  });
  world.recovery.remove(`VolumeSnapshot.${SNAPSHOTS}/shop/image`);
  await removeSnapshots(creator, () => undefined, world.recovery.cluster, late, signal);
  expect(world.recovery.objects.has(IMAGE_CONTENT)).toBe(true);
  await removeSnapshots(creator, () => ({ kind: 'Released' }), world.recovery.cluster, late, signal);
  expect(world.recovery.objects.has(IMAGE_CONTENT)).toBe(false);
  expect(world.deletable).toEqual([IMAGE_CONTENT]);
});

test('the image and its data are deleted with the recovery point while the namespace exists', async () => {
  const world = volSyncWorld();
  const syncs = await sync(world, 'p1');
  complete(world);
  await syncs?.finish(signal);

  await removeSnapshots(creator, () => ({ kind: 'Released' }), world.recovery.cluster, late, signal);

  expect(world.recovery.objects.has(`VolumeSnapshot.${SNAPSHOTS}/shop/image`)).toBe(false);
  expect(world.deletable).toEqual([IMAGE_CONTENT]);
});

test("both ends use the driver's only snapshot class, which VolSync would not find itself", async () => {
  const world = volSyncWorld();
  const classNamed = (name: string, driver: string) =>
    anObject('VolumeSnapshotClass', name, { apiVersion: `${SNAPSHOTS}/v1`, driver });
  world.source.put(classNamed('fast', 'csi.example.com'), classNamed('other', 'csi.elsewhere'));
  world.recovery.put(classNamed('cheap', 'csi.example.com'));

  await sync(world, 'p1');

  const classes = [world.source.objects.get(ORIGIN), world.recovery.objects.get(DESTINATION)].map((one) =>
    at(one, 'spec', 'rsyncTLS', 'volumeSnapshotClassName'),
  );
  expect(classes).toEqual(['fast', 'cheap']);
});

test('reuses objects whose last sync has finished', async () => {
  const world = volSyncWorld();
  world.source.put(end('ReplicationSource', 'p0', { lastManualSync: 'p0' }));
  const listening = { lastManualSync: 'p0', rsyncTLS: { address: '192.0.2.1', keySecret: 'key' } };
  world.recovery.put(end('ReplicationDestination', 'p0', listening));

  await sync(world, 'p1');

  const objects = [world.source.objects.get(ORIGIN), world.recovery.objects.get(DESTINATION)];
  expect(objects.map((object) => object?.metadata.uid)).toEqual([
    'ReplicationSource-of-p0',
    'ReplicationDestination-of-p0',
  ]);
  expect(objects.map((object) => at(object, 'spec', 'trigger', 'manual'))).toEqual(['p1', 'p1']);
});

test('recreates objects with an unfinished sync from an earlier capture', async () => {
  const world = volSyncWorld();
  world.source.put(end('ReplicationSource', 'p1', RUNNING));
  world.recovery.put(end('ReplicationDestination', 'p1', RUNNING));

  await sync(world, 'p2');

  for (const object of [world.source.objects.get(ORIGIN), world.recovery.objects.get(DESTINATION)]) {
    expect(at(object, 'spec', 'trigger', 'manual')).toBe('p2');
    expect(object?.metadata.uid).not.toContain('-of-p1');
    expect(at(object, 'status', 'lastSyncStartTime')).toBeUndefined();
  }
});

test('a failed sync does not fail the next one, once its snapshot is deleted', async () => {
  const world = volSyncWorld();
  const failed = { ...RUNNING, latestMoverStatus: { result: 'Failed', logs: 'no route' } };
  const former = end('ReplicationSource', 'p1', failed);
  const snapshot = anObject('VolumeSnapshot', 'shop/volsync-antipode-db-src', {
    metadata: { ownerReferences: [ownedBy(former)] },
  });
  world.source.put(former, snapshot);

  const waited = await sync(world, 'p2');
  expect((await waited?.finish(signal))?.get(CLAIM)).toBe(
    'an unfinished earlier VolSync sync is being deleted, but VolumeSnapshot.snapshot.storage.k8s.io/shop/volsync-antipode-db-src still exists',
  );
  expect(world.source.objects.get(ORIGIN)).toBeUndefined();
  world.source.remove(`VolumeSnapshot.${SNAPSHOTS}/shop/volsync-antipode-db-src`);
  const syncs = await sync(world, 'p3');
  complete(world);

  expect((await syncs?.finish(signal))?.get(CLAIM)).toMatchObject({ image: 'shop/image' });
});

test("does not delete another scenario's running sync", async () => {
  const world = volSyncWorld();
  const other = { owner: { namespace: 'dr', name: 'other', uid: 'u2' }, store: 'a store' };
  world.source.put(end('ReplicationSource', 'p1', RUNNING, other));

  const syncs = await sync(world, 'p2');

  expect((await syncs?.finish(signal))?.get(CLAIM)).toContain('copies it for another scenario or store');
  expect(world.source.objects.get(ORIGIN)?.metadata.uid).toBe('ReplicationSource-of-p1');
});

test('both movers run as the user whose files they copy, even while the application is scaled to zero', async () => {
  const world = volSyncWorld();
  const files = { name: 'files', persistentVolumeClaim: { claimName: 'db' } };
  world.source.put(
    anObject('Pod', 'shop/db-0', { spec: { volumes: [files], securityContext: { runAsUser: 999 } } }),
  );
  const users = () =>
    [world.source.objects.get(ORIGIN), world.recovery.objects.get(DESTINATION)].map((one) =>
      at(one, 'spec', 'rsyncTLS', 'moverSecurityContext'),
    );
  await sync(world, 'p1');
  expect(users()).toEqual([{ runAsUser: 999 }, { runAsUser: 999 }]);

  complete(world);
  world.source.remove('Pod/shop/db-0');
  await sync(world, 'p2');

  expect(users()).toEqual([{ runAsUser: 999 }, { runAsUser: 999 }]);
});

test('movers that are root in the source are root in the namespace that is created for the copy', async () => {
  const world = volSyncWorld();
  const annotations = { 'volsync.backube/privileged-movers': 'true' };
  world.source.put(anObject('Namespace', 'shop', { metadata: { name: 'shop', annotations } }));

  await sync(world, 'p1');

  expect(world.recovery.objects.get('Namespace/shop')?.metadata.annotations).toEqual(annotations);
});
