import { expect, it } from 'vitest';
import { listed } from './obstacles.ts';

it('leaves one message as it is, and drops repetitions', () => {
  expect(listed(['no key', 'no key'])).toBe('no key');
});

it('fits into a condition, and a long message hides no other', () => {
  const short = Array.from({ length: 9 }, (_, index) => `fix ${index}`);
  const message = listed(['a'.repeat(9000), 'b'.repeat(9000), ...short]);

  expect(message.length).toBeLessThan(4000);
  expect(message).toMatch(/^11 problems: \(1\) a+…\. \(2\) b+…\. \(3\) fix 0.*fix 5; and 3 more$/);
});
