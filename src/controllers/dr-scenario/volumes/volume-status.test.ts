import { expect, test } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { instant, minutes, tick, toRfc3339 } from '../../../domain/base/time.ts';
import { pvcStates } from '../../../domain/data/volumes/pvc-data-state.ts';
import { unprotectedOf } from '../../../domain/data/volumes/unprotected.ts';
import { volumesOf } from '../../../replication/velero/results/volume-info.ts';
import type { ExecutionView } from '../../executions.ts';
import type { InspectedCopy } from './inspection.ts';
import { type ReadBackFacts, readBackOf, volumeStatuses } from './volume-status.ts';

const claim = 'PersistentVolumeClaim/shop/db';
const specTo = (region: string) =>
  drScenarioSpec.parse({
    source: { region: 'west' },
    recovery: { region },
    objectives: { rpo: '1m', rto: '5m' },
    resources: { namespaces: ['shop'] },
  });
const copied: VolumeStatus[] = [{ claim, strategy: 'Mover', reason: '', consistency: 'Crash' }];

const NOW = instant(Date.parse('2026-03-01T12:01:00Z'));
const NOTHING = {
  source: undefined,
  sampled: undefined,
  maintenance: undefined,
  executions: [],
  movedAt: instant(0),
};

/** @param problem of a pre-fill in north; null if there was none */
function after(
  before: VolumeStatus[],
  problem: string | undefined | null,
  region = 'north',
  inspected: readonly InspectedCopy[] = [],
) {
  const times = {
    attemptedAt: tick(0),
    restoredAt: undefined,
    task: 'Restore' as const,
    checkedAt: tick(0),
    pruneAt: tick(0),
    prunedAt: tick(0),
  };
  const maintenance =
    problem === null
      ? undefined
      : {
          ...times,
          point: 'p',
          asOf: '2026-03-01T12:00:00Z',
          region: 'north',
          movedAt: instant(0),
          problem: undefined,
          restores: new Map([[claim, { problem, isPrefilled: true }]]),
        };
  const news = { ...NOTHING, maintenance, ...(inspected.length > 0 && { inspected }) };
  const volumes = volumeStatuses(before, news, specTo(region), NOW) ?? [];
  return { volumes, reasons: unprotectedOf(volumes, specTo(region)).map(({ reason }) => reason) };
}

test('the next check of a repository advances while its refresh fails', () => {
  const volume = {
    claim,
    strategy: 'Mover',
    reason: '',
    consistency: 'Crash',
    repository: 'r',
    snapshot: 'a',
  } as const;
  const stale = { ...volume, readBack: { nextAt: '2026-01-01T00:00:00Z' } };
  const rotation = { startedAt: NOW, readAt: NOW, count: 1, done: 0 };
  const inspected = [{ claim, repository: 'r', snapshot: 'a', health: { rotation }, damage: undefined }];

  const { volumes } = after([stale], 'no room', 'north', inspected);

  expect(volumes[0]?.readBack).toEqual({ at: expect.any(String), nextAt: expect.stringMatching(/^2026-03/) });
});

test('a copy is protected from its first restore on, also after a restart of the operator', () => {
  expect(after(copied, null).reasons).toEqual(['RestoreNotVerified']);
  const { volumes, reasons } = after(copied, undefined);
  expect(reasons).toEqual([]);
  expect(after(volumes, null)).toEqual({ volumes, reasons: [] });
});

test('a failed refresh ends the protection until one succeeds', () => {
  const failed = after(after(copied, undefined).volumes, 'the volume is full');
  expect(failed.reasons).toEqual(['RestoreFailed']);
  expect(after(failed.volumes, undefined).reasons).toEqual([]);
});

test('a PVC is stale if its failed copy kept the whole point from being published', () => {
  const before = after(copied, undefined).volumes.map((one) => ({ ...one, instant: '2026-03-01T12:00:00Z' }));
  const copyErrors = new Map([[claim, 'denied']]);
  const news = { ...NOTHING, copyErrors };
  const volumes = volumeStatuses(before, news, specTo('north'), instant(0)) ?? [];
  expect(after(volumes, null)).toMatchObject({
    volumes: [{ copyError: 'denied' }],
    reasons: ['VolumeDataStale'],
  });
});

test('a restore in one region is no evidence for another', () => {
  expect(after(after(copied, undefined).volumes, undefined, 'south').reasons).toEqual(['RestoreNotVerified']);
});

test.each([
  { data: { kind: 'proven' }, region: 'north', reasons: [] },
  { data: { kind: 'proven' }, region: 'south', reasons: ['RestoreNotVerified'] },
  { data: { kind: 'refuted', message: '' }, region: 'north', reasons: ['RestoreNotVerified'] },
  { data: { kind: 'kept', message: '', isShared: true }, region: 'north', reasons: ['RestoreNotVerified'] },
] as const)(
  "Velero's data mover, after a test in $region with $data.kind data: $reasons",
  ({ data, region, reasons }) => {
    const moved = { pvcNamespace: 'shop', pvcName: 'db', snapshotDataMoved: true, result: 'succeeded' };
    const volumes = volumesOf([{ key: claim, isBlock: false }], [moved], true);
    const point = { volumes: [...volumes], capturedAt: '2026-03-01T12:00:00Z' };
    const claims = pvcStates(point, new Map([[claim, data]]), () => '35s');
    const execution = {
      status: { plan: { recoveryRegion: region }, report: { claims } },
    } as ExecutionView;
    const news = { ...NOTHING, executions: [execution] };
    const before = volumes.map(({ strategy }) => ({ claim, strategy, reason: '' }));

    const statuses = volumeStatuses(before, news, specTo('north'), instant(0)) ?? [];

    expect(unprotectedOf(statuses, specTo('north')).map(({ reason }) => reason)).toEqual(reasons);
  },
);

test('a volume that was pre-filled in one region is not shown for another', () => {
  expect(after(after(copied, undefined).volumes, null, 'south').volumes[0]).not.toHaveProperty('prefill');
});

test.each([
  [119, []],
  [121, ['RestoreFailed']],
])('a pre-filled volume that was last read %i minutes ago gives %j', (age, reasons) => {
  const prefill = { state: 'Ready', seenAt: new Date(NOW - age * 60_000).toISOString() } as const;
  const known = after(copied, undefined).volumes.map((volume) => ({ ...volume, prefill }));
  expect(after(known, null).reasons).toEqual(reasons);
});

test.each([
  ['Ready', -1000, 'Ready'],
  ['Ready', 1000, undefined],
  ['Failed', 1000, 'Failed'],
] as const)(
  'a %s pre-filled volume, with a move %i ms after it was read, is %s',
  (state, delay, expected) => {
    const prefill = { state, seenAt: new Date(NOW).toISOString() };
    const news = { ...NOTHING, movedAt: instant(NOW + delay) };

    const volumes = volumeStatuses([{ ...copied[0], prefill } as VolumeStatus], news, specTo('north'), NOW);

    expect(volumes?.[0]?.prefill?.state).toBe(expected);
  },
);

const day = (number: number) => instant(1_800_000_000_000 + number * 86_400_000);
const readOn = (number: number) => ({ startedAt: day(number), readAt: day(number), count: 1, done: 0 });
const facts: ReadBackFacts = {
  known: undefined,
  isNewCopy: false,
  inspected: { health: { rotation: readOn(1) }, damage: undefined },
  prefilled: readOn(0),
  checkProblem: undefined,
  period: minutes(7 * 24 * 60),
  now: day(1),
};

test('a PVC counts as read back when both its repository and its pre-filled volume were', () => {
  expect(readBackOf(facts)).toEqual({ at: toRfc3339(day(0)), nextAt: toRfc3339(day(1)) });
  expect(readBackOf({ ...facts, prefilled: { ...readOn(1), readAt: undefined } })?.at).toBeUndefined();
});

test('evidence expires, also while no job reports anything', () => {
  const silent = { ...facts, known: readBackOf(facts), inspected: undefined, checkProblem: 'no node' };
  expect(readBackOf({ ...silent, now: day(1.9) })?.problem).toBeUndefined();
  expect(readBackOf({ ...silent, now: day(2.1) })).toMatchObject({
    problem: 'Overdue',
    message: expect.stringContaining('no node'),
  });
});

test('damage outlasts a restart of the operator, but not a new copy', () => {
  const restarted = {
    ...facts,
    known: { problem: 'Damaged', message: 'a pack' } as const,
    inspected: undefined,
  };
  expect(readBackOf(restarted)?.problem).toBe('Damaged');
  expect(readBackOf({ ...restarted, isNewCopy: true })?.problem).toBeUndefined();
});
