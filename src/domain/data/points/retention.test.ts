import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { fromRfc3339, type Instant, instant, millis, minutes } from '../../base/time.ts';
import { byNewest, nextSequence } from './point-order.ts';
import { type RetainedPoint, type RetentionPolicy, retained, retentionPolicy } from './retention.ts';

const NOW = at('2026-11-23T14:00:00Z');
const HOUR = 3_600_000;
const none: ReadonlyMap<string, string> = new Map();
const plain: RetentionPolicy = { keep: 1, hourly: 0, daily: 0, weekly: 0, monthly: 0, maxAge: undefined };

function at(text: string): Instant {
  return fromRfc3339(text) ?? instant(0);
}

const point = (time: string, verified = true): RetainedPoint => ({
  name: verified ? time : `${time}?`,
  capturedAt: at(time),
  verified,
});
const names = (points: readonly { readonly name: string }[]) => points.map(({ name }) => name);
const keptOf = (points: readonly RetainedPoint[], policy: Partial<RetentionPolicy>, inUse = none) =>
  names(retained(points, { ...plain, ...policy }, inUse, NOW).kept);

describe('points that are kept', () => {
  const daily = [
    '2026-11-23T12:00:00Z',
    '2026-11-22T12:00:00Z',
    '2026-11-21T12:00:00Z',
    '2026-11-20T12:00:00Z',
  ];

  test('are the newest, as many as asked for', () => {
    expect(
      keptOf(
        daily.map((time) => point(time)),
        { keep: 2 },
      ),
    ).toEqual(daily.slice(0, 2));
  });

  test('are always at least one', () => {
    expect(
      keptOf(
        daily.map((time) => point(time)),
        { keep: 0 },
      ),
    ).toEqual(daily.slice(0, 1));
  });

  test('are counted separately if verified, so that unverified points do not displace them', () => {
    const points = [point('2026-11-23T13:00:00Z', false), point('2026-11-23T12:30:00Z', false)];
    const verified = daily.map((time) => point(time));
    expect(keptOf([...points, ...verified], { keep: 2 })).toEqual([...names(points), ...daily.slice(0, 2)]);
  });

  test('represent the hours that have points, however long ago', () => {
    const points = [
      '2026-11-10T09:50:00Z',
      '2026-11-10T09:10:00Z',
      '2026-11-10T08:59:59Z',
      '2026-11-09T23:00:00Z',
    ];
    expect(
      keptOf(
        points.map((time) => point(time)),
        { hourly: 3 },
      ),
    ).toEqual([points[0], points[2], points[3]]);
  });

  test('represent days, weeks from Monday, and months, all in UTC', () => {
    const points = [
      '2026-11-23T00:00:00Z', // a Monday
      '2026-11-22T23:59:59Z', // the Sunday of the week before
      '2026-11-16T00:00:00Z', // the Monday of that week
      '2026-11-15T23:59:59Z',
      '2026-10-31T23:59:59Z',
      '2026-10-01T00:00:00Z',
      '2025-12-31T23:59:59Z',
    ];
    const all = points.map((time) => point(time));
    expect(keptOf(all, { daily: 3 })).toEqual(points.slice(0, 3));
    expect(keptOf(all, { weekly: 3 })).toEqual([points[0], points[1], points[3]]);
    expect(keptOf(all, { monthly: 3 })).toEqual([points[0], points[4], points[6]]);
  });

  test('represent a period with a verified point if it has one', () => {
    const points = [
      point('2026-11-23T13:00:00Z'),
      point('2026-11-22T13:00:00Z', false),
      point('2026-11-22T12:00:00Z'),
    ];
    expect(keptOf(points, { daily: 2 })).toEqual([points[0]?.name, points[2]?.name]);
  });

  test('are no older than maxAge, though fewer are left than keep asks for', () => {
    expect(
      keptOf(
        daily.map((time) => point(time)),
        { keep: 4, maxAge: millis(30 * HOUR) },
      ),
    ).toEqual(daily.slice(0, 2));
  });

  test('are the newest verified one and those in use, however old', () => {
    const points = [point('2026-11-23T13:59:00Z', false), ...daily.map((time) => point(time))];
    const inUse = new Map([[daily[3] ?? '', 'DRExecution shop-1']]);
    expect(keptOf(points, { maxAge: minutes(10) }, inUse)).toEqual([points[0]?.name, daily[0], daily[3]]);
  });

  test('include the last to contain since-excluded objects, but not beyond maxAge', () => {
    const lastWith = daily.slice(2, 3);
    const points = daily.map((time, index) => ({ ...point(time), ...(index === 0 ? { lastWith } : {}) }));
    expect(keptOf(points, {})).toEqual([daily[0], daily[2]]);
    expect(keptOf(points, { maxAge: millis(30 * HOUR) })).toEqual([daily[0]]);
  });

  test('are the newest of all when none is verified', () => {
    const points = daily.map((time) => point(time, false));
    expect(keptOf(points, { maxAge: minutes(1) })).toEqual([points[0]?.name]);
  });
});

test('every reason has a description', () => {
  const [newest, older, oldest] = [
    '2026-11-23T12:00:00Z',
    '2026-11-22T12:00:00Z',
    '2026-11-21T12:00:00Z',
  ].map((time) => point(time));
  if (newest === undefined || older === undefined || oldest === undefined) throw new Error('three points');
  const policy = { ...plain, daily: 1, maxAge: millis(24 * HOUR) };
  const { kept, dropped } = retained(
    [newest, older, oldest],
    policy,
    new Map([[older.name, 'a dry run']]),
    NOW,
  );
  expect(kept.map(({ because }) => because)).toEqual([
    ['the newest verified point', 'the newest one', 'the newest of the day 2026-11-23'],
    ['in use by a dry run'],
  ]);
  expect(dropped.map(({ because }) => because)).toEqual(['older than 24h']);
  const wanted = retained([newest, older], { ...plain, maxAge: undefined }, none, NOW);
  expect(wanted.dropped.map(({ because }) => because)).toEqual([
    'outside the retention policy in spec.replication',
  ]);
});

test('the policy is read from the spec', () => {
  const spec = drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { keep: 3, retention: { daily: 7, maxAge: '48h' } },
  });
  expect(retentionPolicy(spec)).toEqual({
    ...plain,
    keep: 3,
    deduplicated: { hour: 24 },
    daily: 7,
    maxAge: 48 * HOUR,
  });
  const explicit = { ...spec.replication, retention: { ...spec.replication.retention, hourly: 0 } };
  expect(retentionPolicy({ ...spec, replication: explicit })).toMatchObject({ hourly: 0 });
  expect(retentionPolicy({ ...spec, replication: explicit }).deduplicated).toEqual({});
});

test.each([
  [true, 24 + 5, '2026-11-17T23:50:00.000Z'],
  [false, 1, '2026-11-23T14:00:00.000Z'],
])(
  'after ten days of captures, with deduplication %s, %i points reach back to %s',
  (isDeduplicated, count, oldest) => {
    const policy = { ...plain, deduplicated: { hour: 24, day: 7 } };
    let points: readonly RetainedPoint[] = [];

    for (let now = NOW - 240 * HOUR; now <= NOW; now += HOUR / 6) {
      points = [{ ...point(new Date(now).toISOString()), isDeduplicated }, ...points];
      const kept = names(retained(points, policy, none, instant(now)).kept);
      points = points.filter(({ name }) => kept.includes(name));
    }

    expect([points.length, points.at(-1)?.name]).toEqual([count, oldest]);
  },
);

test('keeps the last point that passed a DR test, up to maxAge', () => {
  const points = [point('2026-11-23T13:30:00Z'), { ...point('2026-10-01T00:00:00Z'), isLastProven: true }];

  expect(keptOf(points, {})).toEqual(names(points));
  expect(keptOf(points, { maxAge: millis(HOUR) })).toHaveLength(1);
});

test('keeps the last point before the files shrank by half', () => {
  const points = [10, 12, 30, 40].map((fileBytes, age) => ({
    ...point(`2026-11-23T${13 - age}:00:00Z`),
    fileBytes,
  }));

  expect(keptOf(points, {})).toEqual(['2026-11-23T13:00:00Z', '2026-11-23T11:00:00Z']);
});

test('keeps the point with the most objects of the last day while the newest has fewer', () => {
  const of = (time: string, objects: number) => ({ ...point(time), objects });
  const points = [
    of('2026-11-23T13:00:00Z', 5),
    of('2026-11-23T12:00:00Z', 6),
    of('2026-11-23T11:00:00Z', 9),
    of('2026-11-22T13:00:00Z', 12),
  ];
  expect(keptOf(points, {})).toEqual(['2026-11-23T13:00:00Z', '2026-11-23T11:00:00Z']);
  expect(keptOf([of('2026-11-23T13:30:00Z', 9), ...points], {})).toEqual(['2026-11-23T13:30:00Z']);
});

test('keeps held points, however old', () => {
  const held = { ...point('2026-01-01T00:00:00Z'), held: 'audit' };
  const { kept } = retained(
    [point('2026-11-23T13:00:00Z'), held],
    { ...plain, maxAge: millis(HOUR) },
    none,
    NOW,
  );
  expect(kept.flatMap(({ because }) => because)).toContain('held: audit');
});

test('keeps the last points created, even if a fast clock gave earlier ones later timestamps', () => {
  const ahead = [3, 2, 1].map((sequence) => ({ ...point(`2026-11-23T15:0${sequence}:00Z`), sequence }));
  const right = [5, 4].map((sequence) => ({ ...point(`2026-11-23T13:0${sequence}:00Z`), sequence }));
  expect(keptOf([...ahead, ...right], { keep: 2 })).toEqual(names(right));
  // Each period has one representative, chosen by sequence and not by timestamp.
  expect(keptOf([...ahead, ...right], { keep: 1, daily: 1 })).toEqual(names(right.slice(0, 1)));
});

describe('for any points and policy', () => {
  const count = fc.nat(5);
  const policies: fc.Arbitrary<RetentionPolicy> = fc.record({
    keep: count,
    hourly: count,
    daily: count,
    weekly: count,
    monthly: count,
    maxAge: fc.option(
      fc.integer({ min: 1, max: 90 * 24 }).map((hours) => millis(hours * HOUR)),
      { nil: undefined },
    ),
  });
  const pointArbitrary = fc.record({
    // Up to 120 days ago, and a little in the future: clocks go wrong.
    capturedAt: fc.integer({ min: -2 * 60, max: 120 * 24 * 60 }).map((ago) => instant(NOW - ago * 60_000)),
    verified: fc.boolean(),
    salt: fc.nat(3),
    // In any relation to the instants: clocks differ.
    sequence: fc.option(fc.integer({ min: 1, max: 40 }), { nil: undefined }),
  });
  const named = pointArbitrary.map(
    ({ salt, ...parts }): RetainedPoint => ({ name: `${parts.capturedAt}-${salt}`, ...parts }),
  );
  const sets = fc.uniqueArray(named, { selector: ({ name }) => name, maxLength: 40 });
  const cases = fc
    .record({ points: sets, policy: policies, chosen: fc.array(fc.nat(39), { maxLength: 3 }) })
    .map(({ points, policy, chosen }) => ({
      points,
      policy,
      inUse: new Map(
        chosen.flatMap((index) => (points[index] === undefined ? [] : [[points[index].name, 'a test']])),
      ),
    }));

  test('each point is kept with a reason or dropped with one, never both, and in any order of the input', async () => {
    await fc.assert(
      fc.property(cases, ({ points, policy, inUse }) => {
        const { kept, dropped } = retained(points, policy, inUse, NOW);
        expect([...names(kept), ...names(dropped)].toSorted()).toEqual(names(points).toSorted());
        for (const { because } of kept) expect(because.length).toBeGreaterThan(0);
        expect(retained(points.toReversed(), policy, inUse, NOW)).toEqual({ kept, dropped });
      }),
    );
  });

  test('the newest verified point and what is in use are kept, and something is when there is anything', async () => {
    await fc.assert(
      fc.property(cases, ({ points, policy, inUse }) => {
        const kept = new Set(names(retained(points, policy, inUse, NOW).kept));
        const verified = points.filter((one) => one.verified);
        const [best] = verified.toSorted(byNewest);
        expect(best === undefined || kept.has(best.name)).toBe(true);
        for (const name of inUse.keys()) expect(kept).toContain(name);
        expect(kept.size > 0).toBe(points.length > 0);
      }),
    );
  });

  test('a new point is kept regardless of its timestamp, unless it is too old', async () => {
    await fc.assert(
      fc.property(cases, named, ({ points, policy, inUse }, { name, capturedAt }) => {
        fc.pre(points.every((one) => one.name !== name));
        const made = { name, capturedAt, verified: false, sequence: nextSequence(points) };
        const kept = names(retained([...points, made], { ...policy, maxAge: undefined }, inUse, NOW).kept);
        expect(kept[0]).toBe(name);
      }),
    );
  });

  test('pruning again drops nothing more', async () => {
    await fc.assert(
      fc.property(cases, ({ points, policy, inUse }) => {
        const { kept } = retained(points, policy, inUse, NOW);
        const left = points.filter((one) => names(kept).includes(one.name));
        // There may be more reasons then: a point can stand for a period whose better one was too old.
        const again = retained(left, policy, inUse, NOW);
        expect([names(again.kept), again.dropped]).toEqual([names(kept), []]);
      }),
    );
  });

  test('adding a point brings none back', async () => {
    await fc.assert(
      fc.property(cases, named, ({ points, policy, inUse }, added) => {
        fc.pre(points.every((one) => one.name !== added.name));
        const before = names(retained(points, policy, inUse, NOW).dropped);
        const after = names(retained([...points, added], policy, inUse, NOW).dropped);
        expect(after).toEqual(expect.arrayContaining(before));
      }),
    );
  });

  test('time alone drops points and brings none back', async () => {
    await fc.assert(
      fc.property(cases, fc.nat(60 * 24), ({ points, policy, inUse }, hours) => {
        const before = names(retained(points, policy, inUse, NOW).dropped);
        const later = instant(NOW + hours * HOUR);
        expect(names(retained(points, policy, inUse, later).dropped)).toEqual(expect.arrayContaining(before));
      }),
    );
  });
});

test('by default, files can be restored from every ten minutes of the last hour', () => {
  const points = ['13:25', '13:21', '13:15', '13:11', '13:05', '13:01'].map((time) => ({
    ...point(`2026-11-23T${time}:00Z`),
    isDeduplicated: true,
    fileBytes: 1,
  }));

  expect(keptOf(points, { deduplicated: { hour: 24 } }).map((name) => name.slice(11, 16))).toEqual([
    '13:25',
    '13:21',
    '13:11',
    '13:01',
  ]);
  expect(keptOf(points, { hourly: 24 })).toHaveLength(1);
});

test('files that stayed unchanged for long can still be restored after a burst of changes', () => {
  const points = ['13:53', '13:52', '13:51', '13:04', '13:02', '13:01'].map((time) => ({
    ...point(`2026-11-23T${time}:00Z`),
    isDeduplicated: true,
    fileBytes: 1,
  }));

  const kept = keptOf(points, { deduplicated: { hour: 24 } }).map((name) => name.slice(11, 16));

  expect(kept).toEqual(['13:53', '13:51', '13:04', '13:01']);
});

test.each([
  [{ daily: 30, maxAge: '1m' }, undefined],
  [{ monthly: 6, maxAge: '180h' }, undefined],
  [{ maxAge: '12m' }, undefined],
  [{ daily: 0, maxAge: '2h' }, 2 * HOUR],
  [{ monthly: 1, maxAge: '720h' }, 720 * HOUR],
])('the retention %j with an RPO of an hour has the maximum age %s', (retention, maxAge) => {
  const spec = drScenarioSpec.parse({
    source: { region: 'west' },
    recovery: { region: 'north' },
    objectives: { rpo: '1h', rto: '1h' },
    resources: { namespaces: ['shop'] },
    replication: { retention },
  });
  expect(retentionPolicy(spec).maxAge).toBe(maxAge);
});

test('keeps the last point that has everything its workloads need', () => {
  const points = [true, true, false, false].map((isIncomplete, age) => ({
    ...point(`2026-11-23T${13 - age}:00:00Z`),
    isIncomplete,
  }));

  expect(keptOf(points, {})).toEqual(['2026-11-23T13:00:00Z', '2026-11-23T11:00:00Z']);
});

test('keeps the last point of a deleted PVC for a week, and at most three such points', () => {
  const keptDays = (days: Record<number, string[]>) =>
    keptOf(
      Object.entries(days).map(([day, pvcs]) => ({ ...point(`2026-11-${day}T13:00:00Z`), pvcs })),
      {},
    ).map((name) => Number(name.slice(8, 10)));

  expect(keptDays({ 23: ['a'], 22: ['a'], 21: ['a', 'b'], 20: ['a', 'b'], 10: ['c'] })).toEqual([23, 21]);
  expect(keptDays({ 23: ['a'], 22: ['b'], 21: ['c'], 20: ['d'], 19: ['e'] })).toEqual([23, 22, 21, 20]);
});

test('an unverified point does not release the point whose data the newest verified one carries', () => {
  const copied = point('2026-11-20T12:00:00Z');
  const carrying = { ...point('2026-11-21T12:00:00Z'), carriedFrom: [copied.name] };

  expect(keptOf([copied, carrying, point('2026-11-22T12:00:00Z', false)], {})).toContain(copied.name);
});
