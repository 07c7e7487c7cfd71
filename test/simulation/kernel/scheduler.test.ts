import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { seconds } from '../../../src/domain/base/time.ts';
import { processClock } from './clock.ts';
import { newProcess, Scheduler, START } from './scheduler.ts';

it('runs events by time, and in their order of creation at the same time', () =>
  fc.assert(
    fc.property(fc.array(fc.nat(20), { maxLength: 60 }), async (delays) => {
      const scheduler = new Scheduler();
      const ran: [number, number][] = [];
      for (const [index, delay] of delays.entries())
        scheduler.after(delay, () => ran.push([index, scheduler.now - START]));

      await scheduler.run(() => scheduler.pause(21));

      expect(ran).toEqual([...delays.entries()].toSorted(([, a], [, b]) => a - b));
    }),
  ));

it.each([
  { state: { isKilled: true }, wakes: [] },
  { state: { frozenUntil: START + 5000 }, wakes: [5000] },
  { state: {}, wakes: [1000] },
])('wakes a sleeping process with $state at $wakes', async ({ state, wakes }) => {
  const scheduler = new Scheduler();
  const clock = processClock(scheduler, { ...newProcess('operator'), ...state });
  const woken: number[] = [];
  void clock.sleep(seconds(1), new AbortController().signal).finally(() => woken.push(clock.tick()));

  await scheduler.run(() => scheduler.pause(10_000));

  expect(woken).toEqual(wakes);
});

it('fails a script that nothing can wake', async () => {
  await expect(new Scheduler().run(() => new Promise(() => undefined))).rejects.toThrow('no event');
});
