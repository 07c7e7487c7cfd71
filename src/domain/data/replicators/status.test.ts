import { expect, test } from 'vitest';
import { ORDERS, specWith } from '../../../../test/support/replicators.ts';
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { instant, seconds, toRfc3339 } from '../../base/time.ts';
import { describeLagging, lagOf } from './lag.ts';
import { replicatorStatuses, replicatorsCondition } from './status.ts';

const spec = specWith([ORDERS]);
const at = (second: number) => instant(1_800_000_000_000 + second * 1000);
const identity = { name: 'orders', method: 'CloudNativePG', primary: 'eu-west', message: '' } as const;
const streaming: ReplicatorStatus = {
  ...identity,
  state: 'Replicating',
  safeAsOf: toRfc3339(at(0)),
  observedAt: toRfc3339(at(1)),
};

test('a stalled replica keeps its last safe time, and one that is being rebuilt loses it', () => {
  const after = (state: ReplicatorStatus['state']) =>
    replicatorStatuses(spec, [streaming], [{ ...identity, state }])[0]?.safeAsOf;

  expect(after('Stalled')).toBe(streaming.safeAsOf);
  expect(after('Initializing')).toBeUndefined();
});

test('what was measured in the other direction does not count', () => {
  const reversed = [{ ...streaming, primary: 'eu-north' }];
  const statuses = replicatorStatuses(spec, reversed, reversed);

  expect(statuses[0]?.safeAsOf).toBeUndefined();
  expect(replicatorsCondition(statuses)).toMatchObject({ status: 'False', reason: 'ReplicatorInitializing' });
});

test('the lag grows once it is no longer measured', () => {
  expect(lagOf(streaming, at(10))).toBe(1000);
  expect(lagOf(streaming, at(60))).toBe(60_000);
  expect(lagOf({ ...streaming, state: 'Stalled' }, at(10))).toBe(10_000);
});

test('an unknown lag is never zero, and the worst lag counts', () => {
  expect(describeLagging([streaming], seconds(60), at(60))).toBeUndefined();
  expect(describeLagging([streaming], seconds(60), at(61))).toContain('orders');
  expect(describeLagging([streaming, { name: 'queue' }], seconds(60), at(1))).toContain('queue');
});
