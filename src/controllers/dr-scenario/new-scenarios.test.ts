import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createPacing } from './new-scenarios.ts';

test('every new scenario gets its turn, eight at a time, even if others are deleted while they wait', async () => {
  await fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 20 }), fc.iterator(fc.nat()), (deleted, picks) => {
      const open: string[] = [];
      const pacing = createPacing({ add: (key) => void open.push(key) });
      const keys = deleted.map((_, index) => String(index));
      for (const key of keys)
        if (pacing.admit(key)) open.push(key);
        else pacing.finish(key);
      const served: string[] = [];

      while (open.length > 0) {
        expect(open.length).toBeLessThanOrEqual(8);
        const [key = ''] = open.splice((picks.next().value ?? 0) % open.length, 1);
        if (deleted[Number(key)] === true || pacing.admit(key)) served.push(key);
        pacing.finish(key);
      }

      expect(served.toSorted()).toEqual(keys.toSorted());
    }),
  );
});
