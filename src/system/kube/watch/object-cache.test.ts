import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createObjectCache } from './object-cache.ts';

const anyObject = fc.record({
  apiVersion: fc.constant('v1'),
  kind: fc.constant('ConfigMap'),
  metadata: fc.record({
    name: fc.constantFrom('a', 'b', 'c'),
    labels: fc.dictionary(fc.constant('team'), fc.constantFrom('red', 'blue', '')),
  }),
});
const anyChanges = fc.array(fc.tuple(fc.constantFrom('set', 'set', 'remove', 'replaceAll'), anyObject), {
  minLength: 5,
});

test('an index gives the same objects as a search, after any changes', async () => {
  await fc.assert(
    fc.property(anyChanges, (changes) => {
      const cache = createObjectCache();
      for (const [change, object] of changes) {
        if (change === 'replaceAll') cache.replaceAll([object]);
        else cache[change](object);

        for (const value of ['red', 'blue', ''])
          expect(new Set(cache.list({ path: ['metadata', 'labels', 'team'], value }))).toEqual(
            new Set(cache.list().filter(({ metadata }) => metadata.labels?.['team'] === value)),
          );
      }
    }),
  );
});
