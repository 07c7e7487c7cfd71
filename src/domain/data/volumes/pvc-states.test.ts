import { expect, test } from 'vitest';
import type { PvcDataState } from './pvc-data-state.ts';
import { pvcStates } from './pvc-states.ts';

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
