import { expect, test } from 'vitest';
import { worldOf } from '../../../test/support/dr-execution/world.ts';
import { SCHEDULED_LABEL } from '../executions.ts';
import { testTurns } from './test-turns.ts';

function aTest(name: string, isScheduled: boolean) {
  const { execution } = worldOf([]);
  const labels = { [SCHEDULED_LABEL]: String(isScheduled) };
  const object = { ...execution.object, metadata: { ...execution.object.metadata, name, labels } };
  return { ...execution, name, object, spec: { ...execution.spec, kind: 'Test' as const } };
}

test('tests by schedule are made a few at a time, and one that was asked for by hand waits for none', () => {
  const turns = testTurns();
  const scheduled = ['a', 'b', 'c', 'd'].map((name) => aTest(name, true));
  expect(scheduled.map((one) => turns.take(one)?.reason)).toEqual([
    undefined,
    undefined,
    undefined,
    'OtherTestsRunning',
  ]);
  expect(scheduled.slice(0, 3).map((one) => turns.take(one))).toEqual([undefined, undefined, undefined]);
  expect(turns.take(aTest('by-hand', false))).toBeUndefined();
  for (const name of ['dr/a', 'dr/by-hand']) turns.end(name);
  expect(scheduled.slice(1).map((one) => turns.take(one))).toEqual([undefined, undefined, undefined]);
});
