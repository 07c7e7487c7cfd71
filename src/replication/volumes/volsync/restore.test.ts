import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import { pvcDataSources } from '../fill/pvc-data-sources.ts';
import { verifyRestoredPvcs } from '../verify/restored-pvcs.ts';
import { sharedLists } from '../verify/shared-lists.ts';

const SNAPSHOTS = 'snapshot.storage.k8s.io';
const signal = new AbortController().signal;
const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u1' }, store: 'a store' };
/** The namespace has another name in the recovery region than when the copy was made. */
const CLAIM = 'PersistentVolumeClaim/store/db';
const claim = anObject('PersistentVolumeClaim', 'store/db', {
  spec: { resources: { requests: { storage: '1Gi' } } },
});
const copied: PointVolume = {
  claim: CLAIM,
  strategy: 'VolSync',
  reason: '',
  image: 'shop/image',
  snapshot: { driver: 'csi.example.com', handle: 'snap-7', name: 'shop/image', restoreSize: '3Gi' },
};
const manifestOf = (volume: PointVolume): PointManifest => ({
  formatVersion: 1,
  name: 'p1',
  scenario: creator.owner,
  sourceRegion: 'eu-west',
  capturedAt: '',
  finishedAt: '',
  resourceVersions: {},
  objects: [],
  leftOut: [],
  units: [],
  edges: [],
  longestPath: [],
  volumes: [volume],
  volumesWithoutData: [],
  archive: { sha256: '', bytes: 0 },
});
const target = (...objects: readonly KubeObject[]) => {
  const kinds = ['VolumeSnapshot', 'VolumeSnapshotContent', 'VolumeSnapshotClass'];
  const cluster = memoryCluster('eu-north', { '': ['PersistentVolumeClaim'], [SNAPSHOTS]: kinds });
  cluster.put(...objects);
  return cluster;
};

test("restores a VolSync image by its handle, at its full size, in the PVC's current namespace", async () => {
  const recovery = target();
  const data = pvcDataSources(manifestOf(copied), creator, recovery.cluster);

  await data.provide(CLAIM, signal);

  expect(at(data.filled(CLAIM, claim), 'spec')).toMatchObject({
    resources: { requests: { storage: '3Gi' } },
    dataSource: { kind: 'VolumeSnapshot', name: 'db-p1' },
  });
  const snapshot = recovery.objects.get(`VolumeSnapshot.${SNAPSHOTS}/store/db-p1`);
  const content = textAt(snapshot, 'spec', 'source', 'volumeSnapshotContentName') ?? '';
  expect(recovery.objects.get(`VolumeSnapshotContent.${SNAPSHOTS}/${content}`)).toMatchObject({
    spec: { source: { snapshotHandle: 'snap-7' }, deletionPolicy: 'Retain' },
  });
});

test('a PVC restored directly from an image with the same name fails verification', async () => {
  const dataSource = { kind: 'VolumeSnapshot', name: 'image' };
  const bound = { ...claim, spec: { dataSource }, status: { phase: 'Bound' } };
  const image = anObject('VolumeSnapshot', 'store/image', {
    status: { readyToUse: true, boundVolumeSnapshotContentName: 'another' },
  });
  const { cluster } = target(bound, image);

  const proofTarget = { target: cluster, lists: sharedLists(cluster, manualClock()) };
  const evidence = await verifyRestoredPvcs(manifestOf(copied), [CLAIM], proofTarget, signal);

  expect(evidence.get(CLAIM)).toMatchObject({ kind: 'refuted' });
});
