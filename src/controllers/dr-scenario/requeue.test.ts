import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { instant, seconds, tick, toRfc3339 } from '../../domain/base/time.ts';
import { createPacing, isQuiet, requeueDelay, startDelay } from './requeue.ts';

test.each([
  ['FailedOver', 3, 10],
  ['FailedOver', 100, 50],
  ['ExecutionRunning', 1000, 60],
  // A rule that blocks its failover may stop applying with time alone.
  ['SourceFailed', 1000, 10],
] as const)('a scenario held as %s among %i is reconciled after %i s', (reason, scenarios, expected) => {
  const capture = { kind: 'held', reason, message: '' } as const;
  expect(requeueDelay({ effectiveSpec: shopSpec, capture }, false, scenarios, tick(0))).toBe(
    seconds(expected),
  );
});

test('a capture is not late because there are many scenarios', () => {
  const capture = { kind: 'wait', delay: seconds(3), because: '' } as const;
  expect(requeueDelay({ effectiveSpec: shopSpec, capture }, false, 1000, tick(0))).toBe(seconds(3));
});

test.each([
  [100, 10],
  [500, 30],
  [5000, 120],
])('an idle scenario among %i is reconciled after %i s', (scenarios, expected) => {
  const capture = { kind: 'wait', delay: seconds(300), because: '' } as const;
  expect(requeueDelay({ effectiveSpec: shopSpec, capture }, false, scenarios, tick(0))).toBe(
    seconds(expected),
  );
});

test('a queued scenario is reconciled when its point expires', () => {
  const capture = { kind: 'now', deadline: tick(7000), length: 'short' } as const;
  expect(requeueDelay({ effectiveSpec: shopSpec, capture }, false, 2000, tick(0))).toBe(seconds(8));
});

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

test.each([
  [10, 60, 0],
  [100, -5, 0],
  [100, 60, 30],
  [100, 3600, 24],
  [600, 3600, 24],
])('scenario %i, which is due in %i s, begins after %i s', (position, dueIn, expected) => {
  const status = { replication: { nextAt: toRfc3339(instant(dueIn * 1000)) } };
  expect(startDelay(aScenarioInputs({ status }), position, instant(0))).toBe(expected * 1000);
});

test('only a protected, unedited scenario of healthy regions waits', () => {
  const status = { phase: 'Protected', acceptedSpec: shopSpec, acceptedGeneration: 2 } as const;
  const inputs = aScenarioInputs({ status });
  const regions = new Map(
    [...inputs.regions].map(([name, region]) => [name, region && { ...region, verdict: 'Failed' as const }]),
  );
  expect(isQuiet(inputs)).toBe(true);
  expect(isQuiet({ ...inputs, regions })).toBe(false);
  expect(isQuiet(aScenarioInputs({ status: { ...status, acceptedGeneration: 1 } }))).toBe(false);
  expect(isQuiet(aScenarioInputs({ status: { ...status, phase: 'AtRisk' } }))).toBe(false);
});
