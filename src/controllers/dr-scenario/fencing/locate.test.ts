import { expect, test } from 'vitest';
import {
  type FakeRegions,
  side,
  viewAfterFencing,
} from '../../../../test/support/dr-scenario/fenced-regions.ts';
import type { MoveRecord, RecordedMove } from '../../../api/move-record.ts';

const moved = {
  epoch: 3,
  execution: 'fire',
  startedAt: '2026-01-01T00:00:00.000Z',
  active: side('eu-north'),
  left: side('eu-west'),
};
const recordBy = (uid: string, changes: Partial<RecordedMove> = {}): MoveRecord[] => [
  {
    version: 1,
    scenario: { namespace: 'dr', name: 'shop', uid },
    epoch: 3,
    move: { ...moved, outcome: 'Complete', namespaceUid: 'in-eu-north', ...changes },
  },
];
const unfenced = { hasPods: true, isReadOnly: true };
const readOnly = { west: unfenced, north: unfenced };
const fenceable = { west: {}, north: { hasPods: true } };

test.for<[string, 'moved' | 'in doubt' | 'in the source', MoveRecord[] | 'unreadable', FakeRegions]>([
  ['etcd was restored, and the target confirms the move', 'moved', recordBy('uid-1'), readOnly],
  ['etcd was restored, and the target is unreachable', 'in doubt', recordBy('uid-1'), { west: {} }],
  ['etcd was restored during a failover', 'in doubt', recordBy('uid-1', { outcome: 'Running' }), fenceable],
  [
    'antipode recover used an unregistered cluster',
    'in doubt',
    recordBy('uid-1', { emergency: true, namespaceUid: 'x' }),
    fenceable,
  ],
  ['the operator was reinstalled, without fences', 'in doubt', recordBy('old'), readOnly],
  [
    'the operator was reinstalled, and the target is unreachable',
    'in doubt',
    recordBy('old'),
    { west: unfenced },
  ],
  [
    'the recovered copy was removed',
    'in the source',
    recordBy('old'),
    { ...readOnly, north: { isReadOnly: true } },
  ],
  [
    'the scenario and its fences were removed, but the copy still runs',
    'in doubt',
    recordBy('old'),
    fenceable,
  ],
  [
    'another installation with the same names has moved',
    'in the source',
    recordBy('staging', { namespaceUid: 'x' }),
    readOnly,
  ],
  [
    'the record names foreign namespaces',
    'in the source',
    recordBy('uid-1', { left: { region: 'eu-west', namespaces: ['bank'] } }),
    readOnly,
  ],
  ['the store has no record, and the standby is unreachable', 'in doubt', [], { west: {} }],
  ['there are no fences, and the store is unreadable', 'in doubt', 'unreadable', readOnly],
  ['the fences are readable, and the store is not', 'in the source', 'unreadable', fenceable],
])('when %s, the application is %s', async ([, expected, records, regions]) => {
  const { doubt, parsed } = (await viewAfterFencing({}, regions, records)).inputs;

  expect({ isInDoubt: doubt !== undefined, active: parsed.status.placement?.active.region }).toEqual({
    isInDoubt: expected === 'in doubt',
    active: expected === 'moved' ? 'eu-north' : undefined,
  });
});

test('a doubt ends when the target returns and confirms the move', async () => {
  const cutOff = await viewAfterFencing({}, { west: unfenced }, recordBy('uid-1'));

  const { doubt, parsed } = (await viewAfterFencing(cutOff.inputs.parsed.status, readOnly, recordBy('uid-1')))
    .inputs;

  expect([doubt, parsed.status.attemptedPlacement, parsed.status.placement?.epoch]).toEqual([
    undefined,
    undefined,
    3,
  ]);
});

test('a scenario that starts again continues with the epochs of its predecessor', async () => {
  const { inputs } = await viewAfterFencing({}, fenceable, recordBy('old'));

  expect(inputs.parsed.status.inheritedEpoch).toBe(3);
});
