import { describe, expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import {
  classifyPvcData,
  DATA_ANNOTATION,
  type ExpectedSnapshot,
  type PvcDataState,
  pvcStates,
  type SnapshotChain,
  snapshotAnnotationValue,
} from './pvc-data-state.ts';

const expected: ExpectedSnapshot = {
  snapshot: 'data-p1',
  content: 'content-p1',
  handle: 'snap-1',
  annotationValue: 'csi.example.com/snap-1',
};
const source = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'data-p1' };

const pvc = (phase: string, spec: object = { dataSource: source }, annotations = {}) =>
  anObject('PersistentVolumeClaim', 'shop/data', { metadata: { annotations }, spec, status: { phase } });
const snapshot = (status: object = { readyToUse: true, boundVolumeSnapshotContentName: 'content-p1' }) =>
  anObject('VolumeSnapshot', 'shop/data-p1', { status });
const content = (handle = 'snap-1', status: object = {}) =>
  anObject('VolumeSnapshotContent', 'content-p1', {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    spec: { source: { snapshotHandle: handle } },
    status,
  });

const complete: SnapshotChain = {
  pvc: pvc('Bound'),
  snapshot: snapshot(),
  content: content(),
  waitsForConsumer: false,
  lastWarning: undefined,
};

test('verifies a bound PVC whose chain leads to the handle in the recovery point', () => {
  expect(classifyPvcData(complete, expected)).toEqual({ kind: 'proven' });
});

test('a verified PVC stays verified after its snapshot objects are deleted', () => {
  const annotated = pvc('Bound', {}, { [DATA_ANNOTATION]: expected.annotationValue });
  expect(
    classifyPvcData({ ...complete, pvc: annotated, snapshot: undefined, content: undefined }, expected),
  ).toEqual({
    kind: 'proven',
  });
});

test('a PVC stays verified if its operator then removes the annotation', () => {
  const chain = { ...complete, snapshot: undefined, content: undefined };
  expect(classifyPvcData(chain, expected)).toEqual({ kind: 'proven' });
  expect(classifyPvcData({ ...chain, pvc: pvc('Bound', {}) }, expected)).toMatchObject({ kind: 'refuted' });
});

describe('a volume that was restored empty', () => {
  test('rejects a bound PVC that already existed without our snapshot', () => {
    expect(classifyPvcData({ ...complete, pvc: pvc('Bound', {}) }, expected)).toMatchObject({
      kind: 'refuted',
      message: expect.stringContaining('already existed'),
    });
  });

  test('rejects a PVC restored from the snapshot of another recovery point', () => {
    const other = pvc('Bound', { dataSource: { ...source, name: 'data-p0' } });
    expect(classifyPvcData({ ...complete, pvc: other }, expected)).toMatchObject({ kind: 'refuted' });
  });

  test('rejects a PVC whose snapshot refers to another handle', () => {
    expect(classifyPvcData({ ...complete, content: content('snap-2') }, expected)).toEqual({
      kind: 'refuted',
      message: 'its snapshot is snap-2 instead of snap-1',
    });
    const elsewhere = snapshot({ readyToUse: true, boundVolumeSnapshotContentName: 'another' });
    expect(classifyPvcData({ ...complete, snapshot: elsewhere }, expected)).toMatchObject({
      kind: 'refuted',
    });
  });

  test('ignores an annotation for another handle', () => {
    const annotated = pvc('Bound', {}, { [DATA_ANNOTATION]: 'csi.example.com/snap-0' });
    expect(classifyPvcData({ ...complete, pvc: annotated }, expected)).toMatchObject({ kind: 'refuted' });
  });
});

describe('a snapshot that is not ready or is deleted', () => {
  test('stays pending and reports the storage error', () => {
    const unready = snapshot({ readyToUse: false });
    const error = content('snap-1', { error: { message: 'can not find snapshot' } });
    expect(
      classifyPvcData({ ...complete, pvc: pvc('Pending'), snapshot: unready, content: error }, expected),
    ).toEqual({
      kind: 'pending',
      message: 'its snapshot is not ready: can not find snapshot',
    });
  });

  test('fails if the VolumeSnapshot was deleted before the PVC had its data', () => {
    const chain: SnapshotChain = { ...complete, pvc: pvc('Pending'), snapshot: undefined };
    expect(classifyPvcData(chain, expected)).toMatchObject({ kind: 'refuted' });
  });

  test("reports the PVC's latest Event once the VolumeSnapshot is ready", () => {
    const chain: SnapshotChain = {
      ...complete,
      pvc: pvc('Pending'),
      lastWarning: 'there is no snapshot snap-1',
    };
    expect(classifyPvcData(chain, expected)).toEqual({
      kind: 'pending',
      message: 'waiting for its volume to be provisioned from the snapshot: there is no snapshot snap-1',
    });
  });
});

test('a WaitForFirstConsumer PVC waits for a Pod until the scheduler has selected a node', () => {
  const waiting: SnapshotChain = { ...complete, pvc: pvc('Pending'), waitsForConsumer: true };
  expect(classifyPvcData(waiting, expected).kind).toBe('waits-for-pod');
  const chosen = pvc('Pending', { dataSource: source }, { 'volume.kubernetes.io/selected-node': 'node-1' });
  expect(classifyPvcData({ ...waiting, pvc: chosen }, expected).kind).toBe('pending');
});

test('the annotation value consists of the driver and the handle', () => {
  expect(snapshotAnnotationValue({ driver: 'csi.example.com', handle: 'snap-1', name: 'shop/x' })).toBe(
    expected.annotationValue,
  );
});

const copied = { strategy: 'SnapshotHandle' as const, reason: 'read', instant: '2026-01-01T00:00:00Z' };
const excluded = { strategy: 'Exclude' as const, reason: 'no snapshot' };

test('describes each PVC, listing those that need attention first', () => {
  const volumes = [
    { claim: 'db', ...copied },
    { claim: 'cache', ...excluded },
    { claim: 'letters', ...excluded },
    { claim: 'post', ...excluded },
    { claim: 'shared', strategy: 'Shared' as const, reason: 'same storage' },
    { claim: 'late', ...excluded },
  ];
  const dataStates = new Map<string, PvcDataState>([
    ['db', { kind: 'proven' }],
    ['cache', { kind: 'empty', message: 'no snapshot' }],
    ['letters', { kind: 'pending', message: 'it waits for PersistentVolume letters' }],
    ['post', { kind: 'refuted', message: 'it was given trash' }],
    ['shared', { kind: 'kept', message: 'it has its own volume', isShared: true }],
  ]);
  expect(pvcStates({ volumes }, dataStates)).toEqual([
    { claim: 'post', state: 'Wrong', message: 'it was given trash' },
    { claim: 'letters', state: 'Waiting', message: 'it waits for PersistentVolume letters' },
    { claim: 'cache', state: 'Empty', message: 'its data was not restored: no snapshot' },
    { claim: 'late', state: 'Empty', message: 'the PVC is created empty: no snapshot' },
    { claim: 'db', state: 'HasData', message: 'restored with data as of 2026-01-01T00:00:00Z' },
    {
      claim: 'shared',
      state: 'HasData',
      message: 'it has its own volume, with the data that was last written there',
    },
  ]);
});
