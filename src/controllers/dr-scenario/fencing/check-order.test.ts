import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { type Millis, millis, minutes, seconds } from '../../../domain/base/time.ts';
import { type FenceStage, fenceSlot } from '../../../domain/executions/fencing/check-order.ts';
import { createSlots } from '../../../system/runtime/slots.ts';

function region() {
  const [clock, slots] = [manualClock(), createSlots()];
  const started: FenceStage[] = [];
  const check = (stage: FenceStage, took: Millis, { signal } = new AbortController()) =>
    slots.run(fenceSlot('west', stage, clock.tick()), signal, () => {
      started.push(stage);
      return clock.sleep(took, signal);
    });
  return { clock, started, check };
}

const anyDurations = fc.array(fc.integer({ min: 50, max: 2000 }).map(millis), {
  minLength: 150,
  maxLength: 150,
});

test('all applications of a returned region begin to deny Pods before any continues, even while the store hangs', async () => {
  const property = fc.property(anyDurations, async (durations) => {
    const { clock, started, check } = region();
    for (let index = 0; index < 60; index++) void check(index % 2 === 0 ? 'settle' : 'confirm', minutes(60));
    await clock.advance(minutes(2));
    started.length = 0;

    for (const took of durations) void check('deny', took).then(() => check('change', took));
    await clock.advance(minutes(1));

    expect(started).toEqual([...durations.map(() => 'deny'), ...durations.map(() => 'change')]);
  });
  await fc.assert(property, { numRuns: 5 });
});

test('Pods that never terminate do not starve the later stages of other applications', async () => {
  const { clock, started, check } = region();
  const poll = (): Promise<void> => check('change', seconds(2)).then(poll);
  for (let index = 0; index < 50; index++) void poll();

  for (const stage of ['settle', 'confirm'] as const) void check(stage, seconds(1));
  await clock.advance(minutes(1));

  expect(started.filter((stage) => stage !== 'change')).toEqual(['settle', 'confirm']);
});
