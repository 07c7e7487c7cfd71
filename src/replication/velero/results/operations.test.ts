import { expect, test } from 'vitest';
import { pvcOperations } from './operations.ts';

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
