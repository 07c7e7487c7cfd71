import { expect, test } from 'vitest';
import { largeSecret, smallMemory } from '../../../test/support/memory.ts';
import { type Memory, ScenarioTooLargeError } from './size-limits.ts';

/** Reads Secrets of 100 KiB for a scenario. */
function read(memory: Memory, scenario: string | undefined, count: number): void {
  const budget = memory.budget(scenario);
  budget.expect('Secret', 'shop', count);
  for (let index = 0; index < count; index += 1) budget.add(memory.offload(largeSecret(`s${index}`, 100)));
}

test('a refusal gives the estimated size, the limit, the largest part and the fix', () => {
  expect(() => read(smallMemory(), 'a', 10)).not.toThrow();
  expect(() => read(smallMemory(), 'a', 50)).toThrow(
    /4\.9 MiB.*limit of 1\.0 MiB.*Secret in namespace shop.*excludeKinds/,
  );
});

test('an object that is read repeatedly counts once', () => {
  const budget = smallMemory().budget('a');
  expect(() => Array.from({ length: 20 }, () => budget.add(largeSecret('a', 100)))).not.toThrow();
});

test('values that the scratch file cannot take count as in memory, and the refusal names the cause', () => {
  expect(() => read(smallMemory(0), 'a', 2)).not.toThrow();
  expect(() => read(smallMemory(0), 'a', 3)).toThrow(/limit of 256\.0 KiB.*scratch file/);
});

test('the sum refuses a further large scenario until another is forgotten, but never a small one', () => {
  const memory = smallMemory();
  read(memory, 'a', 10);
  read(memory, 'b', 10);
  expect(() => read(memory, 'c', 10)).toThrow(ScenarioTooLargeError);
  expect(() => read(memory, 'a', 10)).not.toThrow();
  expect(() => read(memory, 'small', 2)).not.toThrow();
  memory.forget('a');
  expect(() => read(memory, 'c', 8)).not.toThrow();
});

test('the cluster-scoped objects that every scenario reads count once in the sum, and in full for each scenario', () => {
  const memory = smallMemory();
  const readRoles = (scenario: string, count: number) => {
    const budget = memory.budget(scenario);
    for (let index = 0; index < count; index += 1)
      budget.add({ apiVersion: 'v1', kind: 'Role', metadata: { name: `${index}` }, rules: 'x'.repeat(1000) });
  };
  for (let index = 0; index < 50; index += 1) readRoles(`app-${index}`, 100);
  expect(() => read(memory, 'a', 10)).not.toThrow();
  expect(() => readRoles('b', 300)).toThrow(ScenarioTooLargeError);
});

test('a preview of a scenario that is already counted is not refused because of the sum', () => {
  const memory = smallMemory();
  read(memory, 'a', 10);
  read(memory, 'b', 10);
  expect(() => read(memory, undefined, 10)).not.toThrow();
  expect(() => read(memory, undefined, 11)).toThrow(ScenarioTooLargeError);
});

test('a preview does not count against later scenarios', () => {
  const memory = smallMemory();
  read(memory, undefined, 10);
  read(memory, 'a', 10);
  expect(() => read(memory, 'b', 10)).not.toThrow();
});
