import { describe, expect, it } from 'vitest';
import { fromRfc3339, type Instant, instant } from '../time.ts';
import { hasLasted, type Standing, standingAfter } from './standing.ts';
import type { Stood } from './stood.ts';

const hour = (hours: number): Instant =>
  instant((fromRfc3339('2026-01-01T00:00:00Z') ?? 0) + hours * 3_600_000);
const of3 = (available: number): Stood => ({ message: `${available} of 3 replicas available`, available });

/** Hour, whether the region was Healthy then, and how the object stood: undefined for ready. */
type Look = readonly [at: number, isHealthy: boolean, stood: Stood | undefined];

const after = (looks: readonly Look[]): Standing | undefined =>
  looks.reduce<Standing | undefined>(
    (before, [at, isHealthy, stood]) =>
      standingAfter({ stood, shown: [] }, before, { isHealthy, at: hour(at) }),
    undefined,
  );

describe('standingAfter', () => {
  const rows: readonly (readonly [string, readonly Look[], Stood | undefined])[] = [
    ['what never was ready stands so from the first look', [[0, true, of3(0)]], of3(0)],
    [
      'what was not ready while the region was not Healthy is not known, and so was ready',
      [[0, false, of3(0)]],
      undefined,
    ],
    [
      'the first look at a Healthy region counts, whatever was seen before',
      [
        [0, false, of3(0)],
        [1, true, of3(0)],
      ],
      of3(0),
    ],
    [
      'what got ready later was ready',
      [
        [0, true, of3(0)],
        [1, true, undefined],
      ],
      undefined,
    ],
    [
      'what got better later was so good',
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
      'what failed an hour ago was ready',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [2, true, of3(0)],
      ],
      undefined,
    ],
    [
      'what lost a replica an hour ago had it',
      [
        [0, true, of3(2)],
        [1, true, of3(1)],
        [2, true, of3(1)],
      ],
      of3(2),
    ],
    [
      'what has failed for a day is as it is now',
      [
        [0, true, undefined],
        [1, true, of3(1)],
        [25, true, of3(0)],
      ],
      of3(0),
    ],
    [
      'what failed and was ready again has its day from anew',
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
      'an outage is no day in which the region was Healthy',
      [
        [0, true, undefined],
        [1, true, of3(0)],
        [2, false, of3(0)],
        [40, true, of3(0)],
      ],
      undefined,
    ],
  ];

  it.each(rows)('%s', (_, looks, expected) => {
    expect(after(looks)?.stood).toEqual(expected);
  });

  it('keeps the words of the first of equal looks, so that a point that says the same is the same', () => {
    const again = { ...of3(1), message: '1 of 3 replicas available: back-off 5m' };

    expect(
      after([
        [0, true, of3(1)],
        [1, true, again],
      ])?.stood,
    ).toEqual(of3(1));
  });

  it('keeps the signs of readiness that an object has shown, while it stands worse', () => {
    const look = { isHealthy: false, at: hour(1) };
    const before = { stood: undefined, shown: ['Ready'] };

    expect(standingAfter({ stood: { message: 'electing' }, shown: ['Synced'] }, before, look)?.shown).toEqual(
      ['Ready', 'Synced'],
    );
  });
});

it('an object is due for another look when it has been worse for a day', () => {
  const standing = { worseSince: '2026-01-01T00:00:00Z' };

  expect(hasLasted(standing, hour(23))).toBe(false);
  expect(hasLasted(standing, hour(24))).toBe(true);
  expect(hasLasted({}, hour(24))).toBe(false);
});
