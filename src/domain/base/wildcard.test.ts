import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { matchesWildcard } from './wildcard.ts';

test('* matches any text, and the parts around it never overlap', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '-'), maxLength: 6 });
  await fc.assert(
    fc.property(fc.array(text, { minLength: 1, maxLength: 4 }), text, (parts, name) => {
      const expression = new RegExp(`^${parts.join('.*')}$`);
      expect(matchesWildcard(parts.join('*'), name)).toBe(expression.test(name));
    }),
  );
});
