/** The contract of volume binding, protection and reclaiming, and of snapshots. */
import { expect } from 'vitest';
import { at } from '../json.ts';
import type { ApiObject } from '../objects.ts';
import { type Clauses, type Client, TERMINATING } from './client.ts';
import {
  claim,
  fromSnapshot,
  job,
  mounting,
  type Named,
  named,
  pod,
  snapshot,
  template,
} from './manifests.ts';

const inPhase = (phase: string) => ({ status: { phase } });
const READY = { status: { readyToUse: true } };

const volumeOf = ({ spec }: ApiObject): Named => named('PersistentVolume', String(at(spec, 'volumeName')));
const contentOf = ({ status }: ApiObject): Named =>
  named('VolumeSnapshotContent', String(at(status, 'boundVolumeSnapshotContentName')));

async function boundClaim(client: Client, name: string, spec: object = {}): Promise<ApiObject> {
  const { storageClassName } = client.subject.storage;
  return client.until(await client.create(claim(name, { storageClassName, ...spec })), inPhase('Bound'));
}

async function readySnapshot(client: Client): Promise<ApiObject> {
  const volumeSnapshotClassName = client.namespace;
  const { driver } = client.subject.storage;
  await client.create(
    named('VolumeSnapshotClass', volumeSnapshotClassName, { driver, deletionPolicy: 'Delete' }),
  );
  await boundClaim(client, 'data');
  return client.until(await client.create(snapshot('copy', 'data', { volumeSnapshotClassName })), READY);
}

async function importSnapshot(client: Client, snapshotHandle: unknown): Promise<ApiObject> {
  const {
    namespace,
    subject: {
      storage: { driver },
    },
  } = client;
  await client.create(
    named('VolumeSnapshotContent', namespace, {
      spec: {
        driver,
        deletionPolicy: 'Delete',
        source: { snapshotHandle },
        volumeSnapshotRef: { namespace, name: 'import' },
      },
    }),
  );
  return client.create(
    named('VolumeSnapshot', 'import', { spec: { source: { volumeSnapshotContentName: namespace } } }),
  );
}

export const VOLUMES: Clauses = {
  'a deletion is a dry run if its body says so or, without a body, its query': async (client) => {
    const data = await boundClaim(client, 'data');
    const path = client.path('PersistentVolumeClaim', '/data?dryRun=All');
    const options = {
      apiVersion: 'v1',
      kind: 'DeleteOptions',
      propagationPolicy: 'Background',
      preconditions: {},
    };
    await client.request('DELETE', path, { ...options, dryRun: ['All'] });
    await client.request('DELETE', path);
    expect((await client.get(data)).metadata.deletionTimestamp).toBeUndefined();
    await client.request('DELETE', path, options);
    await client.untilGone(data);
  },
  'a Pod protects its PVC, which protects its volume': async (client) => {
    const data = await boundClaim(client, 'data');
    const user = await client.until(await client.create(pod('a', mounting('data'))), inPhase('Running'));
    await client.remove(volumeOf(data));
    await client.remove(data);
    await client.stays(data, TERMINATING);
    expect(await client.get(volumeOf(data))).toMatchObject({
      metadata: { name: `pvc-${data.metadata.uid}` },
      ...inPhase('Bound'),
    });
    await client.remove(user);
    await client.untilGone(volumeOf(data));
  },

  'a Pod that has completed still protects its PVC': async (client) => {
    const data = await boundClaim(client, 'data');
    const task = await client.create(
      job('task', { template: template('task', { restartPolicy: 'Never', ...mounting('data') }) }),
    );
    await client.until(task, { status: { succeeded: 1 } });
    await client.remove(data);
    await client.stays(data, TERMINATING);
  },

  'a retained volume can be reserved for another PVC': async (client) => {
    const first = await boundClaim(client, 'first');
    const volume = await client.patch(volumeOf(first), { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
    await client.remove(first);
    await client.until(volume, inPhase('Released'));
    await client.patch(volume, { spec: { claimRef: { name: 'second', uid: null, resourceVersion: null } } });
    await client.until(volume, inPhase('Available'));
    const second = await boundClaim(client, 'second');
    expect(volumeOf(second)).toEqual(volumeOf(first));
    await client.remove(second);
    await client.until(volume, inPhase('Released'));
    await client.patch(volume, { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
    await client.untilGone(volume);
  },

  'a free volume is bound despite a data source, and its PVC is lost with it': async (client) => {
    const storageClassName = client.namespace;
    const spec = {
      storageClassName,
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '2Gi' },
      nfs: { server: 'filer.invalid', path: '/shop' },
    };
    const volume = await client.until(
      await client.create(named('PersistentVolume', client.namespace, { spec })),
      inPhase('Available'),
    );
    const data = await boundClaim(client, 'data', { storageClassName, ...fromSnapshot('absent') });
    expect(data.status).toMatchObject({ capacity: spec.capacity });
    await client.remove(volume);
    await client.patch(volume, { metadata: { finalizers: null } });
    await client.until(data, inPhase('Lost'));
  },

  'with late binding, a PVC waits for its first Pod': async (client) => {
    await client.create(
      named('StorageClass', client.namespace, {
        provisioner: client.subject.storage.driver,
        volumeBindingMode: 'WaitForFirstConsumer',
      }),
    );
    const data = await client.create(claim('data', { storageClassName: client.namespace }));
    await client.stays(data, inPhase('Pending'));
    const { spec } = await client.until(await client.create(pod('a', mounting('data'))), inPhase('Running'));
    await client.until(data, {
      metadata: { annotations: { 'volume.kubernetes.io/selected-node': at(spec, 'nodeName') } },
      ...inPhase('Bound'),
    });
  },

  'a snapshot can be cloned, and its content is deleted with it': async (client) => {
    const copy = await readySnapshot(client);
    expect(copy.status).toMatchObject({ restoreSize: '1Gi', creationTime: expect.any(String) });
    expect(await client.get(contentOf(copy))).toMatchObject({
      spec: { volumeSnapshotRef: { uid: copy.metadata.uid } },
      status: { restoreSize: 2 ** 30, creationTime: expect.any(Number) },
    });
    await boundClaim(client, 'clone', fromSnapshot('copy'));
    await client.remove(copy);
    await client.untilGone(contentOf(copy));
    await client.untilGone(copy);
  },

  'a retained snapshot can be imported by its handle': async (client) => {
    const copy = await readySnapshot(client);
    const content = await client.patch(contentOf(copy), { spec: { deletionPolicy: 'Retain' } });
    // The controller must see the new policy before the deletion.
    await client.stays(copy, READY);
    await client.remove(copy);
    await client.untilGone(copy);
    await client.remove(content);
    await client.untilGone(content);
    await client.until(await importSnapshot(client, at(content.status, 'snapshotHandle')), READY);
    await boundClaim(client, 'clone', fromSnapshot('import'));
  },

  'importing an unknown handle reports an error': async (client) => {
    await client.until(await importSnapshot(client, 'snap-unknown'), {
      status: { readyToUse: false, error: { message: expect.any(String) } },
    });
  },
};
