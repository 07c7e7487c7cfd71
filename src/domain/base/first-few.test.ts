import { expect, it, test } from 'vitest';
import { counted, firstFew, listed, withoutRepeatedCauses } from './first-few.ts';

test.each([
  [[], ''],
  [['a', 'b'], 'a, b'],
  [['a', 'b', 'c', 'd'], 'a, b and 2 more'],
])('lists two of %j and counts the rest', (texts, expected) => {
  expect(firstFew(texts, 2)).toBe(expected);
});

test('names a repeated cause once, and keeps the others', () => {
  const full = '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims';

  expect(withoutRepeatedCauses(`a (${full}); b (sealed); c (${full})`)).toBe(
    `a (${full}); b (sealed); and 1 more with the same cause`,
  );
});

it('uses the singular only for a count of one', () => {
  expect([0, 1, 2].map((count) => counted(count, 'unit'))).toEqual(['0 units', '1 unit', '2 units']);
});

it('leaves one message as it is, and drops repetitions', () => {
  expect(listed(['no key', 'no key'])).toBe('no key');
});

it('fits into a condition, and a long message hides no other', () => {
  const short = Array.from({ length: 9 }, (_, index) => `fix ${index}`);
  const message = listed(['a'.repeat(9000), 'b'.repeat(9000), ...short]);

  expect(message.length).toBeLessThan(4000);
  expect(message).toMatch(/^11 problems: \(1\) a+…\. \(2\) b+…\. \(3\) fix 0.*fix 5; and 3 more$/);
});
