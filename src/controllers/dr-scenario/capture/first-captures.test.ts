/** Runs the capture queue with its workers in virtual time, while new scenarios arrive. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { type Millis, millis, minutes, seconds, tick } from '../../../domain/base/time.ts';
import { nextCapture } from '../../../domain/executions/protection/capture-schedule.ts';
import { afterAttempt, NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { runController } from '../../../system/kube/controller/controller-loop.ts';
import { createWorkQueue } from '../../../system/kube/controller/work-queue.ts';
import { createCaptures } from './capture-queue.ts';

const RPO = minutes(5);
const ignore = (): void => undefined;
const observer = { depth: ignore, added: ignore, retried: ignore, reconciled: ignore };
const recoveryPoint = { name: 'point', capturedAt: '2026-01-01T00:00:00Z', objects: 1, bytes: 1, digest: '' };
const [fresh, withPoint] = [aScenarioInputs(), aScenarioInputs({ status: { recoveryPoint } })];

const anyScenario = fc.record({
  createdAt: fc.nat(120).map(seconds),
  first: fc.integer({ min: 20, max: 90 }).map(seconds),
  later: fc.integer({ min: 50, max: 2000 }).map(millis),
  spread: fc.nat(100).map((percent) => percent / 100),
});

test('first captures cost no protected scenario its RPO, and all of them run', async () => {
  const property = fc.property(fc.array(anyScenario, { minLength: 55, maxLength: 70 }), async (all) => {
    const [clock, stop] = [manualClock(), new AbortController()];
    const queue = createWorkQueue({ name: 'captures', clock, random: () => 0, observer });
    const work = new Map<number | undefined, { readonly took: Millis; readonly end: () => void }>();
    const captures = createCaptures({
      queue,
      clock,
      callers: {
        add: (name) => void (captures.state({ name }).kind === 'idle' && work.get(Number(name))?.end()),
      },
      run: async ({ generation }, signal) => {
        const [startedAt, took] = [clock.tick(), work.get(generation)?.took ?? millis(0)];
        await clock.sleep(took, signal);
        // The queue only passes the outcome on.
        return {
          capture: { kind: 'failed', reason: 'CaptureFailed', message: '', startedAt, took },
          announcements: [],
        };
      },
    });
    const pointAt = new Map<number, number>();
    let oldest = 0;
    const lives = all.map(async ({ createdAt, first, later, spread }, index) => {
      await clock.sleep(createdAt, stop.signal);
      while (pointAt.size < all.length) {
        const before = pointAt.get(index);
        const [took, desired] =
          before === undefined
            ? [first, { inputs: fresh, deadline: tick(createdAt), length: 'unknown' } as const]
            : [later, { inputs: withPoint, deadline: tick(before + RPO), length: 'short' } as const];
        await new Promise<void>((end) => {
          work.set(index, { took, end });
          captures.request({ name: `${index}` }, { ...desired, spec: shopSpec, generation: index });
        });
        const [now, startedAt] = [clock.tick(), tick(clock.tick() - took)];
        oldest = Math.max(oldest, now - (before ?? now));
        pointAt.set(index, startedAt);
        const past = afterAttempt(NO_PAST_CAPTURES, { kind: 'succeeded', startedAt, took }, now);
        await clock.sleep(nextCapture({ ...past, rpo: RPO, spread, now }).delay, stop.signal);
      }
    });
    const loop = { name: 'captures', queue, workers: 8, log: silent, clock, observer };
    const workers = runController({ ...loop, reconcile: captures.reconcile.bind(captures) }, stop.signal);

    await clock.advance(minutes(60));

    expect(pointAt.size).toBe(all.length);
    expect(oldest).toBeGreaterThan(0);
    expect(oldest).toBeLessThanOrEqual(RPO);
    await Promise.all(lives);
    stop.abort();
    await workers;
  });
  await fc.assert(property, { numRuns: 5, endOnFailure: true });
});
