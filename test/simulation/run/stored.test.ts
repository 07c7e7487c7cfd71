import { expect, it } from 'vitest';
import { parseSequence } from '../sequence.ts';
import { explains, parseStored, readStored, sampleOf } from './stored.ts';

it.each([
  { message: 'a Pod', steps: 'test\ncancel', isExplained: true },
  { message: 'a Secret', steps: 'test\ncancel', isExplained: false },
  { message: 'a Pod', steps: 'cancel\ntest', isExplained: false },
])('a finding needs both its violation and its steps: %j', ({ message, steps, isExplained }) => {
  const finding = parseStored('pod', '# violation: ^leak: .*Pod\n# after: ^test.*^cancel\nsetup');

  expect(explains(finding, { check: 'leak', message }, parseSequence(`setup\n${steps}`))).toBe(isExplained);
});

it('limits each open finding to a violation and to some steps', () => {
  const unlimited = readStored('findings').filter(
    ({ violation, after }) => violation === undefined || after.length === 0,
  );

  expect(unlimited.map(({ name }) => name)).toEqual([]);
});

it('samples other regressions with another seed, and nearly the same ones after an addition', () => {
  const all = readStored('regressions');
  const sample = sampleOf(all, 10, 1);
  const afterAddition = sampleOf([parseStored('added', 'setup'), ...all], 10, 1);

  expect(new Set(sample).size).toBe(10);
  expect(sampleOf(all, 10, 2)).not.toEqual(sample);
  expect(sample.filter((stored) => !afterAddition.includes(stored)).length).toBeLessThanOrEqual(1);
});
