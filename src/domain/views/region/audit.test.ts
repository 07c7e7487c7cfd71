import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { MAX_BREACHES } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { instant } from '../../base/time.ts';
import { recordRpo, rpoOver } from './audit.ts';

const at = (minute: number) => instant(minute * 60_000);
const start = recordRpo(undefined, { expiry: undefined, isMet: true, now: at(0) });

it('counts a breach that passed while the operator was down', () => {
  const history = recordRpo(start, { expiry: at(5), isMet: true, now: at(20) });

  expect(history && rpoOver(history, at(-100), at(30))).toEqual({ observed: at(30), missed: at(15) });
});

it('stays small, keeps the total exact, and never understates a part', async () => {
  await fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 400, maxLength: 400 }), fc.nat(399), (minutes, from) => {
      const history = minutes.reduce(
        (before, isMet, minute) => recordRpo(before, { expiry: undefined, isMet, now: at(minute) }),
        start,
      );

      const actual = (since: number) => at(minutes.slice(since).filter((isMet) => !isMet).length);
      expect(history?.breaches.length).toBeLessThanOrEqual(MAX_BREACHES);
      expect(history && rpoOver(history, at(0), at(400)).missed).toBe(actual(0));
      expect(history && rpoOver(history, at(from), at(400)).missed).toBeGreaterThanOrEqual(actual(from));
    }),
    { numRuns: 30 },
  );
});
