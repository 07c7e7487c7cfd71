/** Two in-memory regions that serve the VolSync kinds, with a minimal simulation of VolSync. */
import { at, textAt } from '../../../src/api/fields.ts';
import { drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { instant, type Millis, minutes, tick } from '../../../src/domain/base/time.ts';
import { prepareSyncs } from '../../../src/replication/volumes/volsync/volsync.ts';
import { type MemoryCluster, memoryCluster } from '../memory-cluster.ts';
import { anObject, ownedBy } from '../objects.ts';

export const VOLSYNC = 'volsync.backube';
export const SNAPSHOTS = 'snapshot.storage.k8s.io';
export const ORIGIN = `ReplicationSource.${VOLSYNC}/shop/antipode-db`;
export const DESTINATION = `ReplicationDestination.${VOLSYNC}/shop/antipode-db`;
export const CLAIM = 'PersistentVolumeClaim/shop/db';
const CORE = ['Pod', 'PersistentVolumeClaim', 'Secret', 'Service', 'ServiceAccount', 'Namespace'];
const signal = new AbortController().signal;
export const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u1' }, store: 'a store' };
const claim = anObject('PersistentVolumeClaim', 'shop/db', {
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  status: { capacity: { storage: '2Gi' } },
});
const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
});

export const IMAGE_CONTENT = `VolumeSnapshotContent.${SNAPSHOTS}/image-content`;

export interface VolSyncWorld {
  readonly source: MemoryCluster;
  readonly recovery: MemoryCluster;
  /** Keys of the contents whose deletionPolicy was set to Delete. */
  readonly deletable: readonly string[];
}

/** Every destination listens as soon as it is created. */
export function volSyncWorld(): VolSyncWorld {
  const deletable: string[] = [];
  const listening = { rsyncTLS: { address: '192.0.2.1', keySecret: 'key' } };
  const listen = (key: string, cluster: MemoryCluster): void => {
    const object = cluster.objects.get(key);
    if (object?.kind === 'ReplicationDestination' && object['status'] === undefined)
      cluster.setStatus(key, listening);
    if (at(object, 'spec', 'deletionPolicy') === 'Delete') deletable.push(key);
  };
  return {
    deletable,
    source: memoryCluster('eu-west', {
      '': CORE,
      [VOLSYNC]: ['ReplicationSource'],
      batch: ['Job'],
      [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotClass'],
    }),
    recovery: memoryCluster(
      'eu-north',
      {
        '': CORE,
        batch: ['Job'],
        [VOLSYNC]: ['ReplicationDestination'],
        [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotClass', 'VolumeSnapshotContent'],
      },
      listen,
    ),
  };
}

/**
 * Starts a sync of the PVC.
 * @param each called after each sleep, with the time since the sync started
 */
export async function sync(
  world: VolSyncWorld,
  point: string,
  each: (now: number) => void = () => undefined,
) {
  let now = 0;
  const clock = {
    now: () => instant(1_800_000_000_000 + now),
    tick: () => tick(now),
    yield: async () => undefined,
    sleep: async (delay: Millis) => {
      now += delay;
      each(now);
      if (now > minutes(600)) throw new Error('still waiting after 600 minutes');
    },
  };
  const claims = [{ claim, reason: '', drivers: { source: 'csi.example.com', recovery: 'csi.example.com' } }];
  const both = { source: world.source.cluster, recovery: world.recovery.cluster };
  const request = { ...both, point, spec, creator, clock, timeout: minutes(5), since: clock.tick() };
  return (await prepareSyncs(claims, request, signal)).start(signal);
}

/** Simulates VolSync finishing a sync. */
export function complete({ source, recovery }: VolSyncWorld): void {
  const content = anObject('VolumeSnapshotContent', 'image-content', {
    apiVersion: `${SNAPSHOTS}/v1`,
    spec: { driver: 'csi.example.com', deletionPolicy: 'Delete' },
    status: { snapshotHandle: 'snap-7', creationTime: 1_800_000_000_000_000_000 },
  });
  const destination = recovery.objects.get(DESTINATION);
  const image = anObject('VolumeSnapshot', 'shop/image', {
    metadata: destination === undefined ? {} : { ownerReferences: [ownedBy(destination)] },
    status: { readyToUse: true, boundVolumeSnapshotContentName: 'image-content', restoreSize: '3Gi' },
  });
  recovery.put(content, image);
  const echo = (object: unknown) => ({ lastManualSync: textAt(object, 'spec', 'trigger', 'manual') });
  source.setStatus(ORIGIN, echo(source.objects.get(ORIGIN)));
  const latestImage = { apiGroup: SNAPSHOTS, kind: 'VolumeSnapshot', name: 'image' };
  recovery.setStatus(DESTINATION, { ...echo(destination), latestImage });
}
