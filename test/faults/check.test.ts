import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { check } from './check.ts';
import type { Claims, Data, Execution, History, RegionSample, Sample, Write } from './history.ts';

const ADDRESSES = { west: '127.1.0.1', north: '127.2.0.1' } as const;
type Region = keyof typeof ADDRESSES;
const seconds = (count: number): number => count * 1000;

const running = (region: Region, data: Partial<Data> = {}): RegionSample => ({
  pods: 1,
  address: ADDRESSES[region],
  data: { volume: region, isIntact: true, edits: [], ...data },
});

/** A healthy sample with a recovery point of the same second. */
const aSample = (
  second: number,
  active: Region,
  claims: Partial<Claims> = {},
  rest: Partial<Sample> = {},
): Sample => ({
  at: seconds(second),
  claims: {
    phase: 'Protected',
    activeRegion: active,
    hasCurrentPoint: true,
    fenced: 'False',
    pointAt: seconds(second),
    ...claims,
  },
  hasOperator: true,
  regions: { [active]: running(active) },
  dns: [ADDRESSES[active]],
  ...rest,
});

const violations = (history: Partial<History>): readonly string[] =>
  check({ samples: [], writes: [], executions: [], checkpoints: [], ...history }).map(
    ({ invariant, message }) => `${invariant}: ${message}`,
  );

describe('Protected means recoverable', () => {
  /** Row N is acknowledged in second N. */
  const rows: readonly Write[] = Array.from({ length: 30 }, (_, index) => ({
    kind: 'row',
    id: `row-${index + 1}`,
    parent: index === 0 ? undefined : `row-${index}`,
    volume: 'west',
    acknowledgedAt: seconds(index + 1),
  }));
  /** Status names a point of second 20, and the region is lost in second 30. */
  const moved = (recovered: Partial<Data>, execution: Partial<Execution> = {}): Partial<History> => ({
    writes: rows,
    samples: [
      aSample(10, 'west'),
      aSample(29, 'west', { pointAt: seconds(20) }),
      aSample(50, 'north', {}, { regions: { north: running('north', recovered) } }),
    ],
    executions: [
      {
        name: 'one',
        kind: 'Failover',
        phase: 'Succeeded',
        from: 'west',
        to: 'north',
        startedAt: seconds(35),
        finishedAt: seconds(45),
        reportedLossMillis: seconds(10),
        isLossGrowing: false,
        ...execution,
      },
    ],
  });

  it('accepts a failover that loses what it reports', () => {
    expect(violations(moved({ lastRow: 'row-20' }))).toEqual([]);
  });

  it('rejects a failover that loses more than it reports', () => {
    expect(violations(moved({ lastRow: 'row-20' }, { reportedLossMillis: seconds(3) }))).toEqual([
      'Protected means recoverable: Failover one lost 9000 ms of writes, but reported 3000 ms',
    ]);
  });

  it('does not count writes during a failover whose report warns that the loss grows', () => {
    const report = { reportedLossMillis: seconds(3), startedAt: seconds(24), isLossGrowing: true };
    expect(violations(moved({ lastRow: 'row-20' }, report))).toEqual([]);
  });

  it.each([['row-12'], ['a row of another database'], [undefined]])(
    'rejects a database that ends with %s, although status named a later point',
    (lastRow) => {
      expect(violations(moved({ lastRow }, { reportedLossMillis: seconds(60) }))).toEqual([
        expect.stringContaining('before the recovery point that was reported as Protected'),
      ]);
    },
  );

  it('accepts the point before a damaged one, but nothing older', () => {
    const fallback = (lastRow: string) => ({
      ...moved({ lastRow }, { reportedLossMillis: seconds(60) }),
      damagedAt: seconds(29),
    });
    expect(violations(fallback('row-10'))).toEqual([]);
    expect(violations(fallback('row-5'))).toHaveLength(1);
  });

  it('rejects a damaged database', () => {
    expect(violations(moved({ lastRow: 'row-30', isIntact: false }))).toEqual([
      expect.stringContaining('restored a damaged database'),
    ]);
  });

  it('requires every acknowledged row and edit after a planned move', () => {
    const planned = (data: Partial<Data>, acknowledgedAt?: number) => ({
      ...moved(data, { kind: 'Switchover' }),
      writes: [...rows, { kind: 'edit', id: 'edit-1', volume: 'west', acknowledgedAt } as const],
    });
    const lostOne = [expect.stringContaining('lost 1 acknowledged writes')];
    expect(violations(planned({ lastRow: 'row-30', edits: ['edit-1'] }, 1))).toEqual([]);
    expect(violations(planned({ lastRow: 'row-29', edits: ['edit-1'] }, 1))).toEqual(lostOne);
    expect(violations(planned({ lastRow: 'row-30' }, 1))).toEqual(lostOne);
    expect(violations(planned({ lastRow: 'row-30' }))).toEqual([]);
  });

  it.each([
    ['Protected', [expect.stringMatching(/^Protected means recoverable: .* Pods run in no region/)]],
    ['AtRisk', []],
  ])('judges an application that stays down after the phase was %s', (phase, expected) => {
    const samples = [aSample(1, 'west', { phase }), aSample(100, 'west', {}, { regions: {} })];
    const checkpoints = [
      { from: seconds(5), to: seconds(100), needsPoints: true, lost: { region: 'west', since: seconds(2) } },
    ];
    expect(violations({ samples, checkpoints })).toEqual(expected);
  });
});

describe('Fenced means one region', () => {
  const regions = { west: running('west'), north: running('north') };
  const both = (times: readonly number[], fenced: string | undefined, hasOperator = true) => ({
    samples: times.map((second) => aSample(second, 'north', { fenced }, { regions, hasOperator })),
  });

  it.each(['True', undefined])('rejects Pods in two regions while Fenced is %s', (fenced) => {
    expect(violations(both([1, 4, 7], fenced))).toEqual([
      expect.stringMatching(/^Fenced means one region: .* west and north/),
    ]);
  });

  it('accepts them if status admits it, is about to be updated, or has no operator to update it', () => {
    expect(violations(both([1, 4, 7], 'False'))).toEqual([]);
    expect(violations(both([1, 4], 'True'))).toEqual([]);
    expect(violations(both([1, 4, 7], 'True', false))).toEqual([]);
  });
});

describe('Protection returns', () => {
  const checkpoints = [{ from: seconds(10), to: seconds(100), needsPoints: true }];
  const regions = { west: running('west'), north: running('north') };

  it('accepts a protected application in one region', () => {
    expect(violations({ samples: [aSample(100, 'west')], checkpoints })).toEqual([]);
  });

  it.each([
    ['phase AtRisk', aSample(100, 'west', { phase: 'AtRisk' })],
    ['no new recovery point', aSample(100, 'west', { pointAt: seconds(9) })],
    ['Pods run in west and north', aSample(100, 'west', {}, { regions })],
    ['Pods run in north', aSample(100, 'west', {}, { regions: { north: regions.north } })],
    ['DNS answers 127.2.0.1', aSample(100, 'west', {}, { dns: [ADDRESSES.north] })],
    ['is damaged', aSample(100, 'west', {}, { regions: { west: running('west', { isIntact: false }) } })],
    ['unreadable', aSample(100, 'west', {}, { claims: undefined })],
  ])('rejects an end state with: %s', (problem, sample) => {
    expect(violations({ samples: [sample], checkpoints })).toEqual([
      expect.stringMatching(new RegExp(`^Protection returns: .*${problem}`)),
    ]);
  });

  it('can require recovery points while the old region stays lost', () => {
    const after = (hasCurrentPoint: boolean, needsPoints = true) => ({
      samples: [aSample(1, 'west'), aSample(100, 'north', { phase: 'AtRisk', hasCurrentPoint })],
      checkpoints: [
        { from: seconds(5), to: seconds(100), needsPoints, lost: { region: 'west', since: seconds(2) } },
      ],
    });
    expect(violations(after(true))).toEqual([]);
    expect(violations(after(false, false))).toEqual([]);
    expect(violations(after(false))).toEqual([expect.stringMatching(/^Protection returns/)]);
  });
});

it.each(['check.ts', 'check-data.ts', 'history.ts'])('%s imports nothing from outside its folder', (file) => {
  expect(readFileSync(join(import.meta.dirname, file), 'utf8')).not.toMatch(/from '(?!\.\/)/);
});

describe('Nothing is undone', () => {
  const forgotten = {
    at: seconds(1),
    region: 'north',
    data: { volume: 'north', isIntact: true, edits: ['edit'] },
  };

  it.for<[string, number, RegionSample]>([
    ['keeps running', 0, running('north', { edits: ['edit'] })],
    ['loses an edit', 1, running('north')],
    ['gets another volume', 1, running('north', { edits: ['edit'], volume: 'new' })],
    ['is stopped', 1, { pods: 0 }],
  ])('an application that %s has %i violations', ([, count, north]) => {
    expect(
      violations({ forgotten, samples: [aSample(2, 'north', {}, { regions: { north } })] }),
    ).toHaveLength(count);
  });
});
