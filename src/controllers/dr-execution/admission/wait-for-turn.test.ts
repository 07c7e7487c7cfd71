import { expect, test } from 'vitest';
import { worldOf } from '../../../../test/support/dr-execution/world.ts';
import { SCHEDULED_LABEL } from '../../../api/v1alpha1/scheduled-test.ts';
import { createDrTestSlots } from './wait-for-turn.ts';

function aTest(name: string, isScheduled: boolean) {
  const { execution } = worldOf([]);
  const labels = { [SCHEDULED_LABEL]: String(isScheduled) };
  const spec = { ...execution.spec, kind: 'Test' as const };
  const object = { ...execution.object, metadata: { ...execution.object.metadata, name, labels }, spec };
  return { ...execution, name, object, spec };
}

test('scheduled DR tests run a few at a time, and a manual one never waits', () => {
  const slots = createDrTestSlots();
  const scheduled = ['a', 'b', 'c', 'd'].map((name) => aTest(name, true));
  expect(scheduled.map((drTest) => slots.take(drTest)?.reason)).toEqual([
    undefined,
    undefined,
    undefined,
    'OtherTestsRunning',
  ]);
  expect(scheduled.slice(0, 3).map((drTest) => slots.take(drTest))).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  expect(slots.take(aTest('by-hand', false))).toBeUndefined();
  for (const name of ['dr/a', 'dr/by-hand']) slots.end(name);
  expect(scheduled.slice(1).map((drTest) => slots.take(drTest))).toEqual([undefined, undefined, undefined]);
});
