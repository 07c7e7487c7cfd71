import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { nativeEngine } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { SERVED } from '../../../../test/support/volumes/served.ts';
import type { KubeObject } from '../../../api/object.ts';
import { CHECK_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { PERSISTENT_VOLUMES, PVCS } from '../../../system/kube/resource-types.ts';
import { manifestKey } from '../../points/layout.ts';
import { CONTENT, ownerMetadataFor, SNAPSHOT } from '../kinds.ts';

const signal = new AbortController().signal;
const shop = { namespace: 'dr', name: 'shop', uid: 'u1' };
const clock = manualClock();

/** Creates the leftovers of an interrupted verification. */
function leave(region: MemoryCluster, point: string, store: string): void {
  const { labels, annotations } = ownerMetadataFor({ owner: shop, store }, 'check', point);
  const metadata = { labels: { ...labels }, annotations: { ...annotations } };
  const inside = `${CHECK_NAMESPACE}/check-${point}`;
  const spec = { volumeName: `pv-${point}` };
  region.put(anObject('PersistentVolumeClaim', inside, { metadata, spec }));
  region.put(anObject('VolumeSnapshot', inside, { metadata }));
  region.put(
    anObject('VolumeSnapshotContent', `check-${point}`, {
      apiVersion: 'snapshot.storage.k8s.io/v1',
      metadata,
    }),
  );
  region.put(
    anObject('PersistentVolume', `pv-${point}`, {
      metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'disk' } },
      spec: { persistentVolumeReclaimPolicy: 'Retain' },
    }),
  );
}

const namesOf = (objects: readonly KubeObject[]) => objects.map(({ metadata }) => metadata.name).toSorted();

test('deletes verification leftovers of deleted recovery points with their volumes, but not those of existing points or other stores', async () => {
  const root = await mkdtemp(join(tmpdir(), 'antipode-checks-'));
  try {
    const store = directoryStore(root);
    await store.put(manifestKey('dr-shop-kept'), Buffer.from('{}'), signal);
    const region = memoryCluster('eu-north', SERVED);
    leave(region, 'dr-shop-gone', store.location);
    leave(region, 'dr-shop-kept', store.location);
    leave(region, 'dr-shop-other', 's3://another/');
    const engine = nativeEngine({ store, clock, log: silent });

    expect(await engine.collectGarbage(shop, region.cluster, new Set(), signal)).toBeUndefined();

    for (const kind of [PVCS, SNAPSHOT, CONTENT])
      expect(namesOf(region.all(kind))).toEqual(['check-dr-shop-kept', 'check-dr-shop-other']);
    const policies = region.all(PERSISTENT_VOLUMES).map(({ spec }) => spec);
    expect(policies).toEqual([
      { persistentVolumeReclaimPolicy: 'Delete' },
      { persistentVolumeReclaimPolicy: 'Retain' },
      { persistentVolumeReclaimPolicy: 'Retain' },
    ]);
  } finally {
    await rm(root, { recursive: true, force: true });
  }
});
