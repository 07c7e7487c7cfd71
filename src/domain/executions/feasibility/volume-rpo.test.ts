import { expect, test } from 'vitest';
import { minutes } from '../../base/time.ts';
import { longestCopy } from '../../data/volumes/transfer-time.ts';
import { decideFeasibility } from './feasibility.ts';
import { volumeRpos } from './volume-rpo.ts';

const bytes = 500 * 2 ** 30;
const db = {
  claim: 'PersistentVolumeClaim/shop/db',
  strategy: 'Mover',
  reason: '',
  bytes,
  snapshotDriver: 'disks',
  fullRead: { bytes, millis: minutes(90) },
} as const;

test.for([
  [{}, 270, undefined],
  [{ copyMillis: minutes(60) }, 180, expect.stringContaining('mover.blocks')],
  [{ copyMillis: minutes(1) }, 3, undefined],
  [{ copyMillis: minutes(20), blocks: 'Compared' }, 60, expect.stringContaining('tracking')],
  [{ copyMillis: minutes(20), blocks: 'Tracked' }, 60, undefined],
] as const)('a volume with %j holds an RPO of %d minutes', ([fields, rpo, advice]) => {
  expect(volumeRpos([{ ...db, ...fields }])).toMatchObject([{ rpo: minutes(rpo), advice }]);
});

test('Feasible names the volume that makes the captures too slow', () => {
  const { reason, findings } = decideFeasibility({
    rpo: minutes(15),
    rto: minutes(60),
    captures: [minutes(61)],
    volumes: volumeRpos([
      { ...db, claim: 'fast', copyMillis: 1000 },
      { ...db, copyMillis: minutes(60) },
    ]),
    forecast: undefined,
    recovery: { kind: 'not-rehearsed', message: '' },
    isTested: false,
    store: [],
    plan: [],
    lacks: [],
  });
  expect(new Set(findings.map(({ remedy }) => /allow \S+/.exec(remedy)?.[0])).size).toBe(1);
  expect([reason, findings.map(({ object }) => object)]).toEqual([
    'RPOTooShort',
    [db.claim, 'spec.objectives.rpo'],
  ]);
});

test('no longer RPO is advised while direct reads are about to replace slow snapshots', () => {
  const { findings } = decideFeasibility({
    rpo: minutes(1),
    rto: minutes(60),
    captures: [minutes(2)],
    isLeavingSnapshots: true,
    volumes: volumeRpos([{ ...db, copyMillis: minutes(1) }]),
    forecast: undefined,
    recovery: { kind: 'not-rehearsed', message: '' },
    isTested: false,
    store: [],
    plan: [],
    lacks: [],
  });
  expect(findings).toMatchObject([{ reason: 'RPOTooShort', remedy: expect.stringMatching(/^wait /) }]);
});

test.for([
  [{ replayBytes: 1, copyMillis: minutes(1) }, 1],
  [{ replayBytes: 1 }, 90],
  [{}, 0],
] as const)('with %j, the schedule leaves %d minutes for a new base', ([fields, time]) => {
  expect(longestCopy([{ ...db, ...fields }])).toBe(minutes(time));
});
