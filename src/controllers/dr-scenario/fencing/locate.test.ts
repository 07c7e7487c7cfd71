import { assert, expect, test, vi } from 'vitest';
import {
  type FakeRegions,
  side,
  viewAfterFencing,
} from '../../../../test/support/dr-scenario/fenced-regions.ts';
import { aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { reversedStatus } from '../../../../test/support/moves.ts';
import { anObject } from '../../../../test/support/objects.ts';
import type { MoveRecord, RecordedMove } from '../../../api/move-record.ts';
import { readFence } from '../../../recovery/fencing/fence.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import { platformReads } from '../../shared-controllers.ts';
import { locate } from './locate.ts';
import type { FencingDeps } from './read-fences.ts';
import { reconcileFences } from './reconcile-fences.ts';
import { fencingRequestOf } from './request.ts';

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

const { signal } = new AbortController();
const { epoch, startedAt, active, left } = reversedStatus('eu-west', 'eu-north').placement;
const attempt = { epoch, startedAt, active, left, execution: 'go' };

test.each([
  ['learns of a failover whose Pods still run', true, attempt],
  ['ignores a failover whose Pods were removed', false, undefined],
])('the successor of a deleted scenario %s', async (_, hasPods, expected) => {
  const north = memoryCluster('eu-north', { '': ['Pod'] });
  if (hasPods) north.put(anObject('Pod', 'shop/web'));
  const request = fencingRequestOf(aScenarioInputs(), [], true);
  assert(request);
  const place = { cluster: north.cluster, scenario: request.scenario };
  const observe = async () =>
    new Map([['eu-north', { place, fence: await readFence(place, signal), denied: undefined, lacks: [] }]]);
  const unused = vi.fn<() => never>();
  const deps: FencingDeps = {
    objective: memoryCluster('objective', {}).cluster,
    clusters: { region: () => ({ kind: 'available', cluster: north.cluster }) },
    fencesIn: async () => new Set<string>(),
    holderOf: () => undefined,
    returned: undefined,
    isGroupBusy: () => false,
    surveys: createSlots(),
    clock: manualClock(),
    log: recordingLog(),
    readFence,
    rights: async () => [],
    announcer: { announce: unused },
    platforms: platformReads(manualClock()),
    engine: unused,
    points: unused,
    store: unused,
  };

  await reconcileFences({ ...request, attemptToLeave: attempt }, undefined, deps, signal);
  expect(await readFence(place, signal)).toMatchObject({ state: 'Moving', active });
  const { placement, whereabouts } = await locate(
    { request, before: undefined, observations: await observe(), clock: manualClock() },
    signal,
  );

  expect([placement, whereabouts.attempted]).toEqual([undefined, expected]);
});

test.each([
  ['raises doubt if the target runs its deployment', 'uid', true],
  ['is ignored otherwise', 'forged', undefined],
])('a move record without a valid signature %s', async (_, namespaceUid, fromStore) => {
  const north = memoryCluster('eu-north', { '': ['Pod', 'Namespace'] });
  north.put(anObject('Namespace', 'shop', { metadata: { uid: 'uid' } }), anObject('Pod', 'shop/web'));
  const request = fencingRequestOf(aScenarioInputs(), []);
  assert(request);
  const { scenario } = request;
  const unverified = [
    { version: 1, scenario, epoch, move: { ...attempt, outcome: 'Complete', namespaceUid } },
  ] as const;
  const observed = {
    place: { cluster: north.cluster, scenario },
    fence: undefined,
    denied: undefined,
    lacks: [],
  };

  const { placement, whereabouts } = await locate(
    {
      request: { ...request, unverified },
      before: undefined,
      observations: new Map([['eu-north', observed]]),
      clock: manualClock(),
    },
    signal,
  );

  expect([placement, whereabouts.inheritedEpoch]).toEqual([undefined, undefined]);
  expect(whereabouts.attempted?.fromStore).toBe(fromStore);
});
