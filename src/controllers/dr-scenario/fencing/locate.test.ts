import { assert, expect, test, vi } from 'vitest';
import {
  type FakeRegions,
  side,
  viewAfterFencing,
} from '../../../../test/support/dr-scenario/fenced-regions.ts';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { reversedStatus } from '../../../../test/support/moves.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import type { MoveRecord, RecordedMove } from '../../../api/move-record.ts';
import type { KubeObject } from '../../../api/object.ts';
import { SCENARIO_LABEL, SOURCE_UID_ANNOTATION, scenarioOf } from '../../../api/ownership.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { FENCE_EXEMPT_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { STANDBY_ANNOTATION } from '../../../domain/data/standby/annotation.ts';
import { readFence } from '../../../recovery/fencing/fence.ts';
import { fenceBinding, fencePolicy } from '../../../recovery/fencing/policy.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import { platformReads } from '../../shared-controllers.ts';
import { inheritFences } from './inherit-fences.ts';
import { locate } from './locate.ts';
import type { FencingDeps } from './read-fences.ts';
import { type FencingRequest, type FencingResult, fencingRequestOf } from './request.ts';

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

function depsFor(cluster: Cluster): FencingDeps {
  const unused = vi.fn<() => never>();
  return {
    objective: memoryCluster('objective', {}).cluster,
    clusters: { region: () => ({ kind: 'available', cluster }) },
    fencesIn: async () => new Set<string>(),
    holderOf: (label) =>
      label === 'dr.living'
        ? { namespace: 'dr', name: 'living', resources: undefined, successor: undefined, hasGivenWay: false }
        : undefined,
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
}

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
  north.put(
    fencePolicy(request.scenario, { ...attempt, state: 'Moving' }, active),
    fenceBinding(request.scenario),
  );

  const { placement, whereabouts } = await locate(
    { request, before: undefined, observations: await observe(), clock: manualClock() },
    signal,
  );

  expect([placement, whereabouts.attempted]).toEqual([undefined, expected]);
});

test.for<[string, string | undefined, boolean, true | undefined]>([
  ['raises doubt if the target runs its deployment', 'uid', false, true],
  ['is ignored otherwise', 'other', false, undefined],
  ['is ignored while the target is unreachable', undefined, false, undefined],
  ['stays a doubt while the target is unreachable', undefined, true, true],
])('the unsigned record of a forgotten failback %s', async ([, uid, wasInDoubt, fromStore]) => {
  const west = memoryCluster('eu-west', { '': ['Pod', 'Namespace'] });
  west.put(anObject('Namespace', 'shop', { metadata: { uid: uid ?? '' } }), anObject('Pod', 'shop/web'));
  const failback = { ...moved, epoch: 6, active: moved.left, left: moved.active };
  const status = {
    placement: { ...moved, state: 'Whole' as const },
    ...(wasInDoubt && { attemptedPlacement: { ...failback, fromStore: true as const } }),
  };
  const request = fencingRequestOf(aScenarioInputs({ status }), []);
  assert(request);
  const place = { cluster: west.cluster, scenario: request.scenario };
  const observed = { place, fence: undefined, denied: undefined, lacks: [] };

  const { placement, whereabouts } = await locate(
    {
      request: { ...request, unverified: recordBy('uid-1', { ...failback, namespaceUid: 'uid' }) },
      before: undefined,
      observations: new Map(uid === undefined ? [] : [['eu-west', observed]]),
      clock: manualClock(),
    },
    signal,
  );

  expect([placement?.epoch, whereabouts.inheritedEpoch]).toEqual([3, undefined]);
  expect(whereabouts.attempted?.fromStore).toBe(fromStore);
});

interface Running {
  readonly label?: string;
  readonly annotations?: Record<string, string>;
  readonly podLabels?: Record<string, string>;
  readonly isTerminating?: boolean;
  readonly neighbours?: readonly KubeObject[];
  readonly request?: Partial<FencingRequest>;
  readonly reads?: Partial<Cluster>;
  readonly before?: FencingResult;
  readonly deps?: Partial<FencingDeps>;
}

const service = { namespace: 'shop', name: 'web' };
const withRecord = drScenarioSpec.parse({
  ...shopSpec,
  dns: { records: [{ hostname: 'shop.example.com', source: { service }, recovery: { service } }] },
});
const failing = (code: 'Forbidden' | 'Unavailable') => () =>
  Promise.reject(new KubeError(code, 'no answer', { cluster: 'eu-north' }));

/** The recovery region runs a StatefulSet, and has no fence. The store has no usable record. */
async function locateBeside({
  label,
  annotations = { [SOURCE_UID_ANNOTATION]: 'in-west' },
  podLabels = {},
  ...given
}: Running) {
  const north = memoryCluster('eu-north', { '': ['Pod'], apps: ['StatefulSet'] });
  const labels = label === undefined ? {} : { [SCENARIO_LABEL]: label };
  const set = anObject('StatefulSet', 'shop/web', {
    metadata: { uid: 'set', creationTimestamp: startedAt, labels, annotations },
  });
  const deletion = given.isTerminating === true && { deletionTimestamp: startedAt, finalizers: ['kubelet'] };
  const metadata = { ...controlledBy(set), labels: podLabels, ...deletion };
  north.put(set, anObject('Pod', 'shop/web-0', { metadata }), ...(given.neighbours ?? []));
  const base = fencingRequestOf(aScenarioInputs(), [], true);
  assert(base);
  const request: FencingRequest = { ...base, role: 'Application', ...given.request };
  const place = { cluster: { ...north.cluster, ...given.reads }, scenario: request.scenario };
  const observations = new Map([['eu-north', { place, fence: undefined, denied: undefined, lacks: [] }]]);
  const context = { request, before: given.before, observations };
  const deps = { ...depsFor(north.cluster), ...given.deps };
  const others = await inheritFences({ ...context, deps }, signal);
  const located = await locate({ ...context, clock: manualClock(), others }, signal);
  return { ...located, others, owners: north.all({ group: 'apps', kind: 'StatefulSet' }).map(scenarioOf) };
}

test.for<[string, Running]>([
  ['a deleted scenario with another name has restored', { label: 'team.shop' }],
  [
    'a deleted scenario has restored, before a first capture can switch DNS',
    { label: 'team.shop', request: { role: undefined, spec: withRecord } },
  ],
  [
    'the scenario has restored, even before its first capture',
    { label: 'dr.shop', request: { role: undefined } },
  ],
])('a running workload that %s raises doubt, and keeps its label', async ([, running]) => {
  const { placement, whereabouts, owners } = await locateBeside(running);

  expect([placement, owners]).toEqual([undefined, [running.label]]);
  expect(whereabouts.attempted).toMatchObject({
    fromStore: true,
    startedAt,
    active: { region: 'eu-north', members: expect.arrayContaining(['StatefulSet/shop/web']) },
    left: { region: 'eu-west' },
  });
});

test.for<[string, Running]>([
  ["the region's own workload", {}],
  ['a workload of another scenario that exists', { label: 'dr.living' }],
  [
    'a warm standby',
    { label: 'dr.shop', annotations: { [SOURCE_UID_ANNOTATION]: 'in-west', [STANDBY_ANNOTATION]: '[]' } },
  ],
  ['what a replicator has created', { label: 'dr.shop', annotations: {} }],
  ['a replica that is exempt from fences', { label: 'dr.shop', podLabels: { [FENCE_EXEMPT_LABEL]: 'true' } }],
  ['an add-on that came with another application', { label: 'team.shop', request: { role: 'Portable' } }],
  ['a Pod that is terminating', { label: 'team.shop', isTerminating: true }],
  ['a Pod whose owner may not be read', { reads: { get: failing('Forbidden') } }],
  ['a namespace whose Pods may not be listed', { reads: { list: failing('Forbidden') } }],
  ['the neighbour of a scenario with a selector', { label: 'team.shop', request: { inheritsFences: false } }],
  ['a move that an early release recorded', { label: 'dr.shop', request: { activeRegion: 'eu-north' } }],
])('%s is no second copy', async ([, running]) => {
  const { whereabouts, others } = await locateBeside(running);

  expect([whereabouts.attempted, others?.uncertainty]).toEqual([undefined, undefined]);
});

test('an owner that may not be read hides no other workload', async () => {
  const metadata = {
    creationTimestamp: startedAt,
    labels: { [SCENARIO_LABEL]: 'dr.shop' },
    annotations: { [SOURCE_UID_ANNOTATION]: 'in-west' },
  };
  const neighbours = [anObject('Pod', 'shop/worker', { metadata })];

  const { whereabouts } = await locateBeside({ neighbours, reads: { get: failing('Forbidden') } });

  expect(whereabouts.attempted?.active.members).toEqual(['Pod/shop/worker']);
});

const checked: FencingResult = { placement: undefined, state: undefined, fences: [], denials: [] };
const unavailable = { list: failing('Unavailable') };

test.for<[string, Running, string]>([
  [
    'the preflight checks may yet find an add-on',
    { label: 'team.shop', request: { role: undefined }, before: checked },
    'preflight checks',
  ],
  ['the first check for a second copy fails', { reads: unavailable }, 'cannot be checked'],
])('the active region is uncertain while %s', async ([, running, why]) => {
  const { whereabouts } = await locateBeside(running);

  expect(whereabouts.attempted).toBeUndefined();
  expect(whereabouts.doubt).toEqual({ message: expect.stringContaining(why), isRecorded: false });
});

test.for<[string, Running]>([
  ['fails', { reads: unavailable }],
  ['is not due', { deps: { skipsCopyCheck: true } }],
])('a later check for a second copy that %s keeps the last result', async ([, running]) => {
  const [clean, found] = [await locateBeside({}), await locateBeside({ label: 'dr.shop' })];

  const stillClean = await locateBeside({ ...running, label: 'dr.shop', before: { ...checked, ...clean } });
  const stillFound = await locateBeside({ ...running, before: { ...checked, ...found } });

  expect([stillClean.whereabouts, stillFound.whereabouts]).toEqual([clean.whereabouts, found.whereabouts]);
});

test("a deleted scenario's workloads are inherited once an administrator has chosen a region", async () => {
  const { owners } = await locateBeside({ label: 'team.shop', request: { requestedRegion: 'eu-north@6' } });

  expect(owners).toEqual(['dr.shop']);
});
