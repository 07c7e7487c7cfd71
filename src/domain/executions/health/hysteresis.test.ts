import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import { seconds, type Tick, tick } from '../../base/time.ts';
import { type HealthState, type Observed, resume, type Settled, settle, type Timing } from './hysteresis.ts';

const timing: Timing = { failFor: seconds(30), recoverAfter: seconds(300), maxGap: seconds(20) };
const at = (second: number): Tick => tick(second * 1000);

const calm = (verdict: Verdict): Observed => ({
  verdict,
  provisional: verdict,
  suspicion: 'none',
  unproven: false,
});
const healthy = calm('Healthy');
const failed: Observed = { ...calm('Failed'), provisional: 'Degraded', suspicion: 'loss' };
const suspected: Observed = { ...healthy, suspicion: 'loss' };
const outage: Observed = { ...calm('Degraded'), suspicion: 'probes' };
const silent: Observed = { ...failed, provisional: 'Unreachable', suspicion: 'silence' };

/** Observes the same thing every `step` seconds from `from` to `to`, both included. */
function observe(state: HealthState, raw: Observed, from: number, to: number, step = 5): Settled {
  let settled = settle(state, raw, timing, true, at(from));
  for (let second = from + step; second <= to; second += step)
    settled = settle(settled.state, raw, timing, true, at(second));
  return settled;
}

describe('becoming failed', () => {
  test('takes the configured time, and reports the elapsed time until then', () => {
    const { state, pending } = observe(resume('Healthy'), failed, 0, 25);
    expect(state.verdict).toBe('Degraded');
    expect(pending).toEqual({ kind: 'failing', elapsed: 25_000, remaining: 5_000 });
    expect(settle(state, failed, timing, true, at(30)).state.verdict).toBe('Failed');
  });

  test('counts from the first suspicion, but is reported only when confirmed', () => {
    const { state } = observe(resume('Healthy'), suspected, 0, 30);
    expect(state.verdict).toBe('Healthy');
    expect(settle(state, failed, timing, true, at(31)).state.verdict).toBe('Failed');
  });

  test('restarts after a single interruption', () => {
    const before = observe(resume('Healthy'), failed, 0, 25).state;
    const broken = settle(before, healthy, timing, true, at(28)).state;
    const { state, pending } = settle(broken, failed, timing, true, at(31));
    expect(state.verdict).toBe('Degraded');
    expect(pending).toMatchObject({ elapsed: 0 });
  });

  test('restarts after a long gap between observations', () => {
    const before = settle(resume('Healthy'), failed, timing, true, at(0)).state;
    const { state, pending } = settle(before, failed, timing, true, at(40));
    expect(state.verdict).toBe('Degraded');
    expect(pending).toMatchObject({ elapsed: 0 });
  });

  test('restarts after a process restart', () => {
    const before = observe(resume('Healthy'), failed, 0, 25).state;
    expect(settle(resume(before.verdict), failed, timing, true, at(5)).state.verdict).toBe('Degraded');
  });

  test('is deferred while mayFail is false', () => {
    const before = observe(resume('Healthy'), failed, 0, 25).state;
    const held = settle(before, failed, timing, false, at(40));
    expect(held).toMatchObject({
      state: { verdict: 'Degraded' },
      pending: { kind: 'failing', remaining: 0 },
    });
    expect(settle(held.state, failed, timing, true, at(41)).state.verdict).toBe('Failed');
  });
});

describe('an application outage in a healthy region', () => {
  test('never fails the region', () => {
    expect(observe(resume('Healthy'), outage, 0, 600).state.verdict).toBe('Degraded');
  });

  test('does not turn a brief API server outage into a region outage', () => {
    const down = observe(resume('Healthy'), outage, 0, 600).state;
    const restarting = observe(down, silent, 605, 625);
    expect(restarting.state.verdict).toBe('Unreachable');
    const back = observe(restarting.state, outage, 630, 660).state;
    expect(observe(back, silent, 665, 690).state.verdict).toBe('Unreachable');
    expect(observe(back, silent, 665, 695).state.verdict).toBe('Failed');
  });

  test('dates the region outage if the API server becomes unreachable right afterwards', () => {
    const first = settle(resume('Healthy'), outage, timing, true, at(0)).state;
    expect(observe(first, silent, 5, 25).state.verdict).toBe('Unreachable');
    expect(observe(first, silent, 5, 30).state.verdict).toBe('Failed');
  });

  test('dates the region outage if nodes are reported lost later', () => {
    const down = observe(resume('Healthy'), outage, 0, 40).state;
    expect(settle(down, failed, timing, true, at(41)).state.verdict).toBe('Failed');
  });
});

describe('recovering', () => {
  test('takes recoverAfter', () => {
    const { state, pending } = observe(resume('Failed'), healthy, 0, 295);
    expect(state.verdict).toBe('Failed');
    expect(pending).toEqual({ kind: 'recovering', elapsed: 295_000, remaining: 5_000 });
    expect(settle(state, healthy, timing, true, at(300)).state.verdict).toBe('Healthy');
  });

  test.each(['Failed', 'Unreachable', 'Unknown'] as const)('restarts after a verdict of %s', (verdict) => {
    const quiet = observe(resume('Failed'), healthy, 0, 295).state;
    const raw = verdict === 'Failed' ? failed : calm(verdict);
    const interrupted = settle(quiet, raw, timing, true, at(300)).state;
    expect(interrupted.verdict).toBe('Failed');
    expect(settle(interrupted, healthy, timing, true, at(305)).pending).toMatchObject({ elapsed: 0 });
  });

  test('is possible if no probe has ever passed but the region is healthy', () => {
    const unproven = { ...calm('Unknown'), unproven: true };
    expect(observe(resume('Failed'), unproven, 0, 300).state.verdict).toBe('Unknown');
  });

  test('stays Failed across a process restart, which resets the timer', () => {
    const quiet = observe(resume('Failed'), healthy, 0, 295).state;
    expect(settle(resume(quiet.verdict), healthy, timing, true, at(10))).toMatchObject({
      state: { verdict: 'Failed' },
      pending: { kind: 'recovering', elapsed: 0 },
    });
  });
});

describe('for any series of observations', () => {
  const verdicts = fc.constantFrom<Verdict>('Healthy', 'Degraded', 'Failed', 'Unreachable', 'Unknown');
  const observed = fc
    .tuple(verdicts, fc.boolean())
    .map(
      ([verdict, doubt]): Observed =>
        verdict === 'Failed' ? failed : { ...calm(verdict), suspicion: doubt ? 'loss' : 'none' },
    );
  const steps = fc.array(fc.tuple(observed, fc.integer({ min: 100, max: 30_000 })), { maxLength: 60 });

  test('Failed requires continuous suspicion for failFor, and ends only after continuous health for recoverAfter', async () => {
    await fc.assert(
      fc.property(steps, (row) => {
        let state = resume('Healthy');
        let now = 0;
        let suspectedSince: number | undefined;
        let quietSince: number | undefined;
        for (const [raw, wait] of row) {
          now += wait;
          if (wait > timing.maxGap) [suspectedSince, quietSince] = [undefined, undefined];
          const before = state.verdict;
          const calmNow = raw.verdict === 'Healthy' || raw.verdict === 'Degraded';
          suspectedSince =
            before !== 'Failed' && raw.suspicion !== 'none' ? (suspectedSince ?? now) : undefined;
          quietSince = before === 'Failed' && calmNow ? (quietSince ?? now) : undefined;
          state = settle(state, raw, timing, true, tick(now)).state;
          const mustFail =
            raw.verdict === 'Failed' &&
            suspectedSince !== undefined &&
            now - suspectedSince >= timing.failFor;
          const mustRecover = quietSince !== undefined && now - quietSince >= timing.recoverAfter;
          expect(state.verdict === 'Failed').toBe(before === 'Failed' ? !mustRecover : mustFail);
        }
      }),
      { numRuns: 500 },
    );
  });
});
