/** A mass deletion that an earlier release recorded can still be confirmed, and a confirmation stays in effect. */
import { expect, test } from 'vitest';
import { releasedObjects } from '../../../../test/support/released.ts';
import { drScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { afterConfirmation, baselinesFor, openLosses } from './source-losses.ts';

async function statusIn(file: string) {
  const [scenario] = await releasedObjects('b1b6eeb1', `defaults/${file}.yaml`);
  return drScenarioStatus.parse(scenario?.['status']);
}

const [pending, confirmed] = [await statusIn('confirmation-required'), await statusIn('confirmed')];

test('a pending finding of b1b6eeb1 keeps its point, and is confirmed as that release did', () => {
  const { vanished, recoveryPoints = [] } = pending;

  expect(openLosses(vanished)).toMatchObject([{ point: 'dr-defaults-b1b6eeb1-20270108125115' }]);
  expect(afterConfirmation(vanished, () => true, recoveryPoints)).toEqual(confirmed.vanished);
});

test('after a confirmation in b1b6eeb1, the point before the deletion is no longer compared', () => {
  expect(openLosses(confirmed.vanished)).toEqual([]);
  expect(baselinesFor(3, confirmed.vanished).baselines).toEqual([{ sequence: 2 }]);
});
