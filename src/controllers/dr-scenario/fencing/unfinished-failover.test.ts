import { assert, expect, test, vi } from 'vitest';
import { aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { reversedStatus } from '../../../../test/support/moves.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { readFence } from '../../../recovery/fencing/fence.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import { locate } from './locate.ts';
import type { FencingDeps } from './read-fences.ts';
import { reconcileFences } from './reconcile-fences.ts';
import { fencingRequestOf } from './request.ts';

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
