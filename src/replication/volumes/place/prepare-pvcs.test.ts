import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { moverWithoutBucket } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { SERVED } from '../../../../test/support/volumes/served.ts';
import { fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { tick } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { PERSISTENT_VOLUMES } from '../../../system/kube/resource-types.ts';
import { pvcDataSources } from '../fill/pvc-data-sources.ts';
import { verifyRestoredPvcs } from '../verify/restored-pvcs.ts';
import { sharedLists } from '../verify/shared-lists.ts';
import { createPvcPreparer } from './prepare-pvcs.ts';

const { signal } = new AbortController();
const shop = { namespace: 'dr', name: 'shop', uid: 'uid-1' };
const KEY = 'PersistentVolumeClaim/archive/letters';
const nfs = (path: string) => ({ capacity: { storage: '10Gi' }, nfs: { server: 'files', path } });
const claim = anObject('PersistentVolumeClaim', 'archive/letters', { spec: { storageClassName: '' } });
const excluded: PointVolume = {
  claim: KEY,
  strategy: 'Exclude',
  reason: 'no snapshot',
  volume: { name: 'letters', spec: nfs('/letters') },
};
const volumes = { strategy: 'Auto' as const, claims: [], snapshotTimeout: '5m' };

interface PlaceCase {
  readonly volume?: PointVolume;
  readonly sharedStorage?: string[];
  readonly existing?: KubeObject;
  /** Default: the PVC that waits for a static volume. */
  readonly captured?: KubeObject;
}

/** Returns the PVC spec that a restore would write, after creating its prerequisites. */
async function place(region: MemoryCluster, given: PlaceCase = {}) {
  const { volume = excluded, sharedStorage, existing, captured = claim } = given;
  const manifest = manifestOf({ volumes: [volume] });
  const { cluster: target } = region;
  const lists = sharedLists(target, { tick: () => tick(0) });
  const data = pvcDataSources(manifest, { owner: shop, store: 'points' }, target);
  const point = { manifest, digest: '', object: () => captured };
  const request = sharedStorage === undefined ? undefined : { ...volumes, sharedStorage };
  const creator = { owner: shop, store: 'memory' };
  const mover = moverWithoutBucket({ clock: manualClock(), log: silent });
  const placing = createPvcPreparer({ point, creator, scenario: shop, target, lists, data, request, mover });
  const placed = await placing.placed(KEY, captured, existing, signal);
  const occupied = await placed?.provide?.(signal);
  return { spec: fieldsAt(placed?.object, 'spec'), occupied, note: placed?.note };
}

/** @param found the PVC in the region after the restore */
async function verify(region: MemoryCluster, found: KubeObject, volume = excluded) {
  region.put(found);
  const lists = sharedLists(region.cluster, { tick: () => tick(0) });
  const to = { target: region.cluster, lists };
  return (await verifyRestoredPvcs(manifestOf({ volumes: [volume] }), [KEY], to, signal)).get(KEY);
}

const region = (...objects: readonly KubeObject[]): MemoryCluster => {
  const memory = memoryCluster('eu-north', SERVED);
  memory.put(...objects);
  return memory;
};
const aVolume = (name: string, path: string, metadata: object = {}) =>
  anObject('PersistentVolume', name, { metadata, spec: nfs(path), status: { phase: 'Available' } });
const bound = (volumeName: string) =>
  anObject('PersistentVolumeClaim', 'archive/letters', {
    metadata: { uid: 'u', creationTimestamp: '2026-01-02T00:00:00Z' },
    spec: { volumeName },
    status: { phase: 'Bound' },
  });
const OLD = { creationTimestamp: '2026-01-01T00:00:00Z' };
const BY_CONTROLLER = { ...OLD, annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } };

describe('a PVC on a file server', () => {
  test('is bound by name to the volume of the same storage, and counts as having its data', async () => {
    const recovery = region(aVolume('letters', '/trash'), aVolume('post', '/letters', BY_CONTROLLER));
    expect((await place(recovery)).spec).toEqual({ storageClassName: '', volumeName: 'post' });
    expect(await verify(recovery, bound('post'))).toMatchObject({ kind: 'kept', isShared: true });
  });

  test('waits for a label that no volume has, and reports the missing volume and the fix', async () => {
    const recovery = region(aVolume('letters', '/trash'));
    const { spec } = await place(recovery);
    expect(spec).toEqual({
      storageClassName: '',
      selector: { matchLabels: { 'antipode.dev/volume': 'letters' } },
    });
    expect(await verify(recovery, { ...claim, spec, status: { phase: 'Pending' } })).toEqual({
      kind: 'pending',
      message: expect.stringMatching(
        /letters from eu-west \(nfs files:\/letters\).*add files to .*sharedStorage/,
      ),
    });
  });

  test('has its volume recreated with the Retain policy if the region can reach the server', async () => {
    const recovery = region(aVolume('letters', '/trash'));
    const { spec } = await place(recovery, { sharedStorage: ['files'] });
    const recreated = recovery.objects.get(`PersistentVolume/${String(spec?.['volumeName'])}`);
    expect(recreated).toMatchObject({
      metadata: { labels: { 'antipode.dev/scenario': 'dr.shop' } },
      spec: {
        ...nfs('/letters'),
        persistentVolumeReclaimPolicy: 'Retain',
        claimRef: { namespace: 'archive', name: 'letters' },
      },
    });
    expect(recreated?.metadata.name).toMatch(/^letters-/);
  });

  test('that waits gets its volume in a later recovery, once the server is declared as shared', async () => {
    const recovery = region();
    const { spec } = await place(recovery);
    const waiting = { ...claim, spec, status: { phase: 'Pending' } };
    const later = await place(recovery, { existing: waiting, sharedStorage: ['f*'] });
    expect(later.spec).toEqual(spec);
    expect(recovery.objects.has('PersistentVolume/letters')).toBe(true);
  });
});

describe('a PVC that gets a new volume', () => {
  const disk = { ...excluded, volume: { name: 'pvc-1', provisioned: true as const, spec: { csi: {} } } };
  const fast = anObject('StorageClass', 'fast', { provisioner: 'disks' });

  test('is reported as empty, with the cause', async () => {
    const found = await verify(region(), bound('pvc-u'), disk);
    expect(found).toEqual({ kind: 'empty', message: 'no snapshot' });
  });

  test('keeps its existing StorageClass, with a note, if the source now uses another', async () => {
    const ofClass = (storageClassName: string) => ({ ...claim, spec: { storageClassName } });
    const existing = { ...ofClass('slow'), status: { phase: 'Bound' } };
    const { spec, note } = await place(region(), { volume: disk, existing, captured: ofClass('fast') });
    expect(spec).toEqual({ storageClassName: 'slow' });
    expect(note).toContain('keeps its StorageClass slow');
  });

  test('fails verification if the region bound it to an existing volume', async () => {
    const recovery = region(fast, aVolume('old', '/trash', BY_CONTROLLER));
    expect(await verify(recovery, bound('old'), disk)).toMatchObject({
      kind: 'refuted',
      message: expect.stringContaining('PersistentVolume old'),
    });
  });

  test('keeps a volume that was reserved for it', async () => {
    const recovery = region(aVolume('replica', '/replica', OLD));
    expect(await verify(recovery, bound('replica'), disk)).toMatchObject({ kind: 'kept', isShared: false });
  });
});

describe('in the region of the capture', () => {
  const { name: point, sourceRegion } = manifestOf({});
  const copied: PointVolume = { ...excluded, strategy: 'Mover' };
  const dataSource = { kind: 'PersistentVolumeClaim', name: 'template' };
  const captured = { ...claim, spec: { storageClassName: '', dataSource } };
  const claimRef = { namespace: 'archive', name: 'letters' };
  const home = (provisioned: readonly KubeObject[] = []): MemoryCluster => {
    const memory = memoryCluster(sourceRegion, SERVED);
    const spec = { claimRef: { ...claimRef, uid: 'old' }, persistentVolumeReclaimPolicy: 'Retain' };
    const metadata = { creationTimestamp: '2020-01-01T00:00:00Z' };
    memory.put(
      anObject('PersistentVolume', 'letters', { metadata, spec, status: { phase: 'Released' } }),
      ...provisioned,
    );
    return memory;
  };

  test('a static PVC gets its surviving volume, keeps its data source, and is not reported as restored', async () => {
    const memory = home();
    const { spec, note } = await place(memory, { volume: copied, captured });
    expect(spec).toMatchObject({ volumeName: 'letters', dataSource });
    expect(note).toContain(point);
    const volume = await memory.cluster.get(PERSISTENT_VOLUMES, { name: 'letters' }, signal);
    expect(fieldsAt(volume, 'spec', 'claimRef')).toEqual(claimRef);
    await memory.cluster.mergePatch(
      PERSISTENT_VOLUMES,
      { name: 'letters' },
      { spec: { claimRef: { uid: 'u' } } },
      signal,
    );
    expect(await verify(memory, bound('letters'), copied)).toMatchObject({ kind: 'kept', isShared: false });
  });

  test('a static PVC without its volume fails instead of being created empty', async () => {
    const { occupied } = await place(memoryCluster(sourceRegion, SERVED), { volume: copied });
    expect(occupied).toMatchObject({ kind: 'failed', message: expect.stringContaining('letters') });
  });

  test('a volume that is not used is named, with the annotation that would use it', async () => {
    const memory = home([anObject('StorageClass', 'fast', { provisioner: 'ebs' })]);
    const { spec, note } = await place(memory, {
      volume: copied,
      captured: { ...claim, spec: { storageClassName: 'fast' } },
    });
    expect(spec?.['volumeName']).toBeUndefined();
    expect(note).toContain(`pv letters antipode.dev/instead-of=${point}`);
  });
});
