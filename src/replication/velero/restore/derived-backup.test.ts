import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Store } from '../../../system/store/store.ts';
import { writeArchive } from '../../points/archive.ts';
import { archiveKey } from '../../points/layout.ts';
import { archivedNamespace, movedDataOf, pvcsWithoutDataMover, withUpload } from './derived-backup.ts';

const { signal } = new AbortController();
const ofVelero = {
  'velero.io/data-upload-name': 'velero/upload-1',
  'velero.io/volume-snapshot-name': 'snap-1',
};
const annotations = { ...ofVelero, other: 'x' };
const claim = anObject('PersistentVolumeClaim', 'shop/data', { metadata: { uid: 'uid-1', annotations } });
const upload: KubeObject = {
  apiVersion: 'velero.io/v2alpha1',
  kind: 'DataUpload',
  metadata: { namespace: 'velero', name: 'upload-1' },
  spec: { sourceNamespace: 'shop', sourcePVC: 'data' },
};

async function storeWith(objects: readonly KubeObject[]): Promise<Store> {
  const type = { resource: 'things', version: 'v1' };
  const archive = await writeArchive(objects.map((object) => ({ object, type })));
  const unexpected = (): never => {
    throw new Error('only the archive is read, in parts');
  };
  return {
    location: 'memory',
    put: unexpected,
    putStream: unexpected,
    get: unexpected,
    create: unexpected,
    copy: unexpected,
    list: unexpected,
    remove: unexpected,
    getRange: async (key, { offset, length }) =>
      key === archiveKey('point') ? archive.subarray(offset, offset + length) : undefined,
  };
}

test('Velero creates only the PVCs that its data mover populates', () => {
  const snapshot = { driver: 'd', handle: 'h', name: 'n' };
  const volumes = [
    { claim: 'PersistentVolumeClaim/shop/a', strategy: 'SnapshotHandle' as const, reason: '', snapshot },
    { claim: 'PersistentVolumeClaim/shop/b', strategy: 'VeleroDataMover' as const, reason: '' },
    { claim: 'PersistentVolumeClaim/shop/c', strategy: 'Exclude' as const, reason: '' },
  ];

  expect([...pvcsWithoutDataMover({ volumes })]).toEqual([
    'PersistentVolumeClaim/shop/a',
    'PersistentVolumeClaim/shop/c',
  ]);
  expect(pvcsWithoutDataMover({}).size).toBe(0);
});

test('a PVC regains only the UID and annotations that identify its upload', () => {
  const prepared = anObject('PersistentVolumeClaim', 'shop/data');

  expect(withUpload(claim, prepared).metadata).toEqual({
    namespace: 'shop',
    name: 'data',
    uid: 'uid-1',
    annotations: ofVelero,
  });
  const plain = anObject('PersistentVolumeClaim', 'shop/other', { metadata: { uid: 'uid-2' } });
  expect(withUpload(plain, prepared)).toBe(prepared);
});

test('uploads are included unchanged, with the source namespace of a PVC that a transform renamed', async () => {
  const store = await storeWith([upload, { ...upload, metadata: { namespace: 'velero', name: 'upload-2' } }]);
  const moved = { ...claim, metadata: { ...claim.metadata, namespace: 'shop-dr' } };
  const secret = anObject('Secret', 'shop/s');

  expect(await movedDataOf([moved, secret], 'point', store, signal)).toEqual({
    uploads: [upload],
    sources: new Map([['shop-dr', 'shop']]),
  });
  expect(await movedDataOf([claim], 'point', store, signal)).toEqual({
    uploads: [upload],
    sources: new Map(),
  });
});

test('objects are archived in the namespace that the mapping turns into their target', () => {
  const data = { uploads: [], sources: new Map([['blue', 'green']]) };

  expect(archivedNamespace(data, 'blue')).toBe('green');
  expect(archivedNamespace(data, 'red')).toBe('red');
  expect(archivedNamespace(data, 'green')).not.toBe('green');
});
