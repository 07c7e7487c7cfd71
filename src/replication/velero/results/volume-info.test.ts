import { expect, test } from 'vitest';
import { failedVolumes, pvcOperations, volumesOf } from './volume-info.ts';

const CLAIM = 'PersistentVolumeClaim/shop/data';
const entry = (rest: object) => [{ pvcName: 'data', pvcNamespace: 'shop', pvName: 'pv-1', ...rest }];
const only = (info: unknown, wanted = true) => volumesOf([{ key: CLAIM, isBlock: false }], info, wanted)[0];

test('a CSI snapshot is imported by its handle', () => {
  const info = entry({
    backupMethod: 'CSISnapshot',
    startTimestamp: '2026-01-01T00:00:00Z',
    csiSnapshotInfo: { snapshotHandle: 'snap-1', driver: 'csi.example.com', vscName: 'vsc-1', size: 1024 },
  });

  expect(only(info)).toMatchObject({
    claim: CLAIM,
    strategy: 'SnapshotHandle',
    instant: '2026-01-01T00:00:00.000Z',
    snapshot: { driver: 'csi.example.com', handle: 'snap-1', restoreSize: '1024' },
  });
});

test("a snapshot in a group is imported with the group's handle", () => {
  const snapshot = { snapshotHandle: 'snap-1', driver: 'csi.example.com', vscName: 'vsc-1' };
  const info = entry({ csiSnapshotInfo: { ...snapshot, volumeGroupSnapshotHandle: 'group-1' } });

  expect(only(info)?.snapshot).toMatchObject({ handle: 'snap-1', groupHandle: 'group-1' });
});

test('moved data uses the data mover strategy, even if there is a snapshot', () => {
  const moved = { snapshotDataMoved: true, csiSnapshotInfo: { snapshotHandle: 'x', driver: 'y' } };
  const upload = { startTimestamp: '2026-01-01T00:00:09Z', result: 'succeeded' };
  const foreign = { snapshotDataMovementInfo: { dataMover: 'ours' } };

  expect(only(entry({ ...moved, ...upload }))).toEqual({
    claim: CLAIM,
    strategy: 'VeleroDataMover',
    reason: "Velero's data mover copied its snapshot into the bucket",
  });
  expect(only(entry({ ...moved, ...upload, ...foreign }))?.reason).toContain('the data mover ours');
});

test.each([
  ['it has no entry', undefined, /EnableCSI/],
  ['it was skipped', entry({ skipped: true, skippedReason: 'no class' }), /no class/],
  ['copying failed', entry({ result: 'failed' }), /failed/],
  ['its transfer did not finish', entry({ snapshotDataMoved: true }), /failed/],
  ['it uses another backup method', entry({ backupMethod: 'PodVolumeBackup' }), /PodVolumeBackup/],
])('a PVC has no data when %s', (_, info, reason) => {
  const volume = only(info);

  expect(volume?.strategy).toBe('Exclude');
  expect(volume?.reason).toMatch(reason);
});

test('a PVC has no data when volume data is excluded', () => {
  expect(only(entry({ snapshotDataMoved: true }), false)?.strategy).toBe('Exclude');
});

test("only failed copies of the point's PVCs are reported", () => {
  const info = [...entry({ result: 'failed' }), { pvcName: 'z', pvcNamespace: 'q', result: 'failed' }];

  expect(failedVolumes([CLAIM], info, [])).toEqual([`${CLAIM}: Velero failed to copy its data`]);
  expect(failedVolumes([CLAIM], undefined, [])).toEqual([]);
});

test("a failed transfer is reported with the data mover's error", () => {
  const operations = [{ claim: CLAIM, isCompleted: false, error: 'the bucket is full' }];

  expect(failedVolumes([CLAIM], entry({ snapshotDataMoved: true }), operations)).toEqual([
    `${CLAIM}: Velero failed to copy its data: the bucket is full`,
  ]);
});

const operation = (Resource: string, Name: string, status: object) => ({
  spec: { resourceIdentifier: { Group: '', Resource, Namespace: 'shop', Name } },
  status,
});

test("reports the result and error of each PVC's data transfer", () => {
  const file = [
    operation('persistentvolumeclaims', 'good', { phase: 'Completed' }),
    operation('persistentvolumeclaims', 'bad', { phase: 'Failed', error: 'the bucket is full' }),
    operation('persistentvolumeclaims', 'slow', { phase: 'InProgress' }),
    operation('volumesnapshots', 'other', { phase: 'Failed' }),
  ];

  expect(pvcOperations(file)).toEqual([
    { claim: 'PersistentVolumeClaim/shop/good', isCompleted: true, error: undefined },
    { claim: 'PersistentVolumeClaim/shop/bad', isCompleted: false, error: 'the bucket is full' },
    { claim: 'PersistentVolumeClaim/shop/slow', isCompleted: false, error: undefined },
  ]);
});

test.each([undefined, null, {}, [null, 'x', {}]])('a malformed file yields no operations: %o', (file) => {
  expect(pvcOperations(file)).toEqual([]);
});
