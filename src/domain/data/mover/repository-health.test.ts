import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { isReadBackDue, secondCopyOf } from './repository-health.ts';

const CLAIM = 'PersistentVolumeClaim/shop/data';
const { spec, status } = app('shop');
const listed = (state?: 'Ready' | 'Failed', sourceRegion = spec.source.region): DRScenarioStatus => ({
  recoveryPoint: status.recoveryPoint && { ...status.recoveryPoint, sourceRegion },
  volumes: [{ claim: CLAIM, strategy: 'Mover', reason: '', ...(state && { prefill: { state } }) }],
});
const movedWithoutLoss: DRScenarioStatus = {
  placement: {
    epoch: 3,
    state: 'Whole',
    startedAt: '',
    active: { region: spec.source.region, namespaces: [] },
    departure: { recoveryPoint: 'p', lossless: true },
  },
};

it.each<[string, string, DRScenarioStatus]>([
  ['a pre-filled volume', 'Present', listed('Ready')],
  ['a planned move', 'Present', movedWithoutLoss],
  ['a Restore', 'Outdated', { ...listed('Ready'), unsettledRestore: { region: 'west' } }],
  ['a failed refresh after a planned move', 'Missing', { ...movedWithoutLoss, ...listed('Failed') }],
  ['a volume that is not pre-filled yet', 'Missing', listed()],
  ['the volumes from before a failover', 'Missing', listed('Ready', spec.recovery.region)],
  ['a new status', 'Missing', {}],
])('with %s, the second copy is %s', (_, expected, given) => {
  expect(secondCopyOf(given, spec, CLAIM, true)).toBe(expected);
});

it('does not count the trial restore of a scenario without pre-filling', () => {
  const without = app('shop', [], { replication: { volumes: { mover: { prefill: false } } } }).spec;

  expect(secondCopyOf(listed('Ready'), without, CLAIM, true)).toBe('Missing');
});

it.each([listed('Ready'), movedWithoutLoss])(
  'does not rely on a volume in a region that is down',
  (given) => {
    expect(secondCopyOf(given, spec, CLAIM, false)).toBe('Outdated');
  },
);

const [tiny, large] = [2 ** 20, 2 ** 30];

it.each([
  ['Present', {}, tiny, false],
  ['Missing', { readBackFor: 'uid' }, tiny, true],
  ['Outdated', {}, tiny, true],
  ['Outdated', {}, large, false],
  ['Missing', { readBackFor: 'earlier' }, large, true],
  ['Missing', { readBackFor: 'uid' }, large, false],
  ['Missing', { readBackFor: 'uid', bytes: large }, tiny, false],
] as const)('second copy %s, record %j, %d bytes: read back is %s', (secondCopy, health, bytes, isDue) => {
  expect(isReadBackDue(secondCopy, health, { bytes, volume: 'uid', isFromSnapshot: true })).toBe(isDue);
});

it('reads only a small copy back if it was made without a snapshot', () => {
  const isDue = (bytes: number) =>
    isReadBackDue('Missing', {}, { bytes, volume: 'uid', isFromSnapshot: false });

  expect([tiny, large].map(isDue)).toEqual([true, false]);
});
