import { describe, expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, minutes, seconds } from '../../base/time.ts';
import type { LockableMember } from '../../data/databases/copy-plan.ts';
import { builtIn } from '../../data/databases/profiles.ts';
import type { PointVolume, SlowSnapshots } from '../../objects/point-format/point.ts';
import {
  afterSnapshots,
  chooseReading,
  type ReadingFacts,
  type SnapshotPvc,
  whyNotEquivalent,
} from './slow-snapshots.ts';

const KEY = 'PersistentVolumeClaim/shop/data';
const NOW = Date.parse('2027-01-04T10:00:00Z');
const SLOW: SlowSnapshots = { measured: { rpo: seconds(250), isRepeated: true } };
const CLOUD = { took: seconds(120), waited: seconds(90) };

const specOf = (allowLiveCopy: readonly string[] = [], rpo = '1m') =>
  drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo, rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { volumes: { mover: { allowLiveCopy } } },
  });

const aPod = (name: string, ...subPaths: readonly (string | undefined)[]) =>
  anObject('Pod', `shop/${name}`, {
    spec: {
      containers: subPaths.map((subPath) => ({
        volumeMounts: [{ name: 'data', mountPath: '/data', subPath }],
      })),
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  });

const aPvc = (parts: Partial<SnapshotPvc> = {}): SnapshotPvc => ({
  claim: KEY,
  isMountable: true,
  users: [aPod('db-0', undefined)],
  minInterval: undefined,
  files: 3,
  ...parts,
});

const aDatabase = (name: string, parts: Partial<LockableMember> = {}): LockableMember => ({
  profile: builtIn(name) ?? expect.unreachable(name),
  target: { namespace: 'shop', name: 'db-0' },
  claims: [KEY],
  paths: ['/data/db'],
  volumes: [{ path: '/data', subPath: undefined, claim: KEY }],
  ...parts,
});

const choose = (parts: Partial<ReadingFacts>) =>
  chooseReading({
    pvcs: [aPvc()],
    databases: [aDatabase('postgresql')],
    spec: specOf(),
    hasHooks: false,
    last: SLOW,
    failure: undefined,
    now: instant(NOW),
    ...parts,
  });

describe('chooseReading', () => {
  it('avoids fast snapshots only if every PVC has nothing but PostgreSQL, one is large, and its WAL can be kept', () => {
    const large = aPvc({ bytes: 2 ** 30 });
    const avoids = (parts: Partial<ReadingFacts>) => choose({ last: {}, pvcs: [large], ...parts }).isAvoided;
    const others: readonly Partial<ReadingFacts>[] = [
      { pvcs: [aPvc({ bytes: 2 ** 27 })] },
      { pvcs: [large, aPvc({ claim: 'PersistentVolumeClaim/shop/uploads' })], spec: specOf(['shop/*']) },
      { databases: [aDatabase('postgresql', { hasOtherFiles: true })], spec: specOf(['shop/*']) },
      { databases: [aDatabase('sqlite')] },
      { spec: specOf([], '1h') },
      { hasHooks: true },
      { failure: 'no free replication slot' },
    ];

    expect(avoids({})).toBe(true);
    expect(others.map(avoids)).toEqual(others.map(() => undefined));
  });

  it.each<[string, Partial<ReadingFacts>]>([
    ['PostgreSQL', {}],
    ['SQLite alone on its PVC', { databases: [aDatabase('sqlite')] }],
    [
      'SQLite beside accepted files',
      { databases: [aDatabase('sqlite')], pvcs: [aPvc({ files: 99 })], spec: specOf(['shop/data']) },
    ],
    [
      'PostgreSQL beside accepted files',
      { databases: [aDatabase('postgresql', { hasOtherFiles: true })], spec: specOf(['shop/data']) },
    ],
    ['an accepted live copy', { databases: [], spec: specOf(['shop/*']) }],
    ['an unused PVC', { databases: [], pvcs: [aPvc({ users: [] })] }],
    ['a rate limit, before any measurement', { last: undefined, pvcs: [aPvc({ minInterval: minutes(12) })] }],
  ])('avoids slow snapshots for %s', (_, facts) => {
    expect(choose(facts).isAvoided).toBe(true);
  });

  it.each<[string, Partial<ReadingFacts>]>([
    ['other files', { databases: [] }],
    ['files that only a pattern for all namespaces accepts', { databases: [], spec: specOf(['*/*']) }],
    [
      'a database that would pause, even if accepted',
      { databases: [aDatabase('mysql')], spec: specOf(['shop/data']) },
    ],
    [
      'a database whose profile cannot run',
      { databases: [aDatabase('postgresql', { problem: 'no login' })] },
    ],
    ['PostgreSQL beside other files', { databases: [aDatabase('postgresql', { hasOtherFiles: true })] }],
    ['SQLite beside other files', { databases: [aDatabase('sqlite')], pvcs: [aPvc({ files: 4 })] }],
    [
      'a PVC that another Pod writes to',
      { pvcs: [aPvc({ users: [aPod('db-0', undefined), aPod('web', undefined)] })] },
    ],
    [
      'a PVC with the folder of another container',
      { pvcs: [aPvc({ users: [aPod('db-0', undefined, 'web')] })] },
    ],
    ['a PVC that the mover cannot mount', { pvcs: [aPvc({ isMountable: false })] }],
    ['all PVCs if one needs them', { pvcs: [aPvc(), aPvc({ claim: `${KEY}-2` })] }],
    ['a scenario with hooks', { hasHooks: true }],
  ])('keeps them for %s, and reports why', (_, facts) => {
    expect(choose(facts)).toEqual({ ...SLOW, message: expect.any(String) });
  });

  it('returns to snapshots when the RPO allows for them', () => {
    expect(choose({ last: choose({}), spec: specOf([], '5m') })).toEqual(SLOW);
  });

  it('waits longer after each failure, and forgets failures once direct reads have worked for a while', () => {
    const delays: number[] = [];
    let [last, now] = [choose({}), NOW];
    for (const pause of [0, 0, 0, 0, 0, 0, minutes(30)]) {
      now += pause;
      last = choose({ last, failure: 'refused', now: instant(now) });
      expect(last.isAvoided).toBeUndefined();
      const failedAt = now;
      for (; !(last = choose({ last, now: instant(now) })).isAvoided;) now += minutes(5);
      delays.push((now - failedAt) / minutes(1));
    }

    expect(delays).toEqual([0, 5, 15, 60, 360, 360, 0]);
  });

  it('counts an obstacle as one failure, however long it lasts', () => {
    const first = choose({ last: choose({}), hasHooks: true });

    expect(first.fallback?.count).toBe(1);
    expect(choose({ last: first, hasHooks: true })).toEqual(first);
  });
});

describe('afterSnapshots', () => {
  const isSlowAfter = (...captures: readonly (typeof CLOUD)[]) =>
    choose({ last: captures.reduce<SlowSnapshots>((state, one) => afterSnapshots(state, one, specOf()), {}) })
      .isAvoided === true;

  it('needs two slow captures in a row', () => {
    const fast = { took: seconds(9), waited: seconds(1) };

    expect([isSlowAfter(CLOUD), isSlowAfter(CLOUD, fast, CLOUD), isSlowAfter(CLOUD, CLOUD)]).toEqual([
      false,
      false,
      true,
    ]);
  });

  it('does not blame snapshots for a slow upload', () => {
    const upload = { took: minutes(10), waited: seconds(90) };

    expect(isSlowAfter(upload, upload)).toBe(false);
  });
});

it.each<[Partial<PointVolume>, boolean]>([
  [{ consistency: 'Application' }, true],
  [{ consistency: 'None' }, true],
  [{ consistency: 'None', claim: `${KEY}-2` }, false],
  [
    {
      consistency: 'None',
      databases: [{ profile: 'sqlite', pod: '', container: '', mounts: [], paths: [] }],
    },
    false,
  ],
  [{ consistency: 'Application', pausedMillis: 1500 }, false],
  [{ consistency: 'Application', copyError: 'stalled' }, false],
])('a direct read with %j can stand in for a snapshot: %s', (parts, isEquivalent) => {
  const volume: PointVolume = { claim: KEY, strategy: 'Mover', reason: '', ...parts };

  expect(whyNotEquivalent(volume, specOf(['shop/data'])) === undefined).toBe(isEquivalent);
});
