import { describe, expect, it } from 'vitest';
import { fromRfc3339, type Instant, instant } from '../../base/time.ts';
import { isBaselineExpired, nextBaseline, type ReadinessBaseline } from './baseline.ts';
import type { UnreadyState } from './unready-state.ts';

const hour = (hours: number): Instant =>
  instant((fromRfc3339('2026-01-01T00:00:00Z') ?? 0) + hours * 3_600_000);
const of3 = (available: number): UnreadyState => ({
  message: `${available} of 3 replicas available`,
  available,
});

/** The hour, whether the region was Healthy, and the object's state (undefined if ready). */
type Sample = readonly [at: number, isHealthy: boolean, stood: UnreadyState | undefined];

const after = (samples: readonly Sample[]): ReadinessBaseline | undefined =>
  samples.reduce<ReadinessBaseline | undefined>(
    (before, [at, isHealthy, stood]) =>
      nextBaseline({ stood, shown: [] }, before, { isHealthy, at: hour(at) }),
    undefined,
  );

describe('standingAfter', () => {
  const rows: readonly (readonly [string, readonly Sample[], UnreadyState | undefined])[] = [
    ['the first observation is the baseline of an object that was never ready', [[0, true, of3(0)]], of3(0)],
    ['an unready object in an unhealthy region has no baseline', [[0, false, of3(0)]], undefined],
    [
      'the first observation in a Healthy region sets the baseline',
      [
        [0, false, of3(0)],
        [1, true, of3(0)],
      ],
      of3(0),
    ],
    [
      'becoming ready raises the baseline to ready',
      [
        [0, true, of3(0)],
        [1, true, undefined],
      ],
      undefined,
    ],
    [
      'an improvement raises the baseline',
      [
        [0, true, of3(0)],
        [1, true, of3(2)],
      ],
      of3(2),
    ],
    [
      'a better state counts from any region',
      [
        [0, true, of3(0)],
        [1, false, undefined],
      ],
      undefined,
    ],
    [
      'a failure an hour ago does not lower the baseline',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [2, true, of3(0)],
      ],
      undefined,
    ],
    [
      'a replica lost an hour ago does not lower the baseline',
      [
        [0, true, of3(2)],
        [1, true, of3(1)],
        [2, true, of3(1)],
      ],
      of3(2),
    ],
    [
      'a failure that lasts a day lowers the baseline',
      [
        [0, true, undefined],
        [1, true, of3(1)],
        [25, true, of3(0)],
      ],
      of3(0),
    ],
    [
      'becoming ready again restarts the day',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [20, true, undefined],
        [21, true, of3(0)],
        [30, true, of3(0)],
      ],
      undefined,
    ],
    [
      'an outage does not count towards the day',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [2, false, of3(0)],
        [40, true, of3(0)],
      ],
      undefined,
    ],
  ];

  it.each(rows)('%s', (_, samples, expected) => {
    expect(after(samples)?.stood).toEqual(expected);
  });

  it('keeps the first message for equal states, so that the recovery point does not change', () => {
    const again = { ...of3(1), message: '1 of 3 replicas available: back-off 5m' };

    expect(
      after([
        [0, true, of3(1)],
        [1, true, again],
      ])?.stood,
    ).toEqual(of3(1));
  });

  it('keeps the signals that an outage or a fence takes away, and not those that it causes', () => {
    const shownAfter = (isHealthy: boolean) =>
      nextBaseline(
        { stood: undefined, shown: ['~status.state=Cold'] },
        { shown: ['status.phase'] },
        { isHealthy, at: hour(1) },
      )?.shown;

    expect([shownAfter(false), shownAfter(true)]).toEqual([['status.phase'], ['~status.state=Cold']]);
  });

  it('keeps earlier readiness signals while the object is worse than its baseline', () => {
    const check = { isHealthy: false, at: hour(1) };
    const before = { stood: undefined, shown: ['Ready'] };

    expect(nextBaseline({ stood: { message: 'electing' }, shown: ['Synced'] }, before, check)?.shown).toEqual(
      ['Ready', 'Synced'],
    );
  });
});

it('an object is evaluated again after it has been worse for a day', () => {
  const standing = { worseSince: '2026-01-01T00:00:00Z' };

  expect(isBaselineExpired(standing, hour(23))).toBe(false);
  expect(isBaselineExpired(standing, hour(24))).toBe(true);
  expect(isBaselineExpired({}, hour(24))).toBe(false);
});
