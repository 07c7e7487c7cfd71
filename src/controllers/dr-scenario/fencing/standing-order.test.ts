import { assert, expect, test } from 'vitest';
import { side } from '../../../../test/support/dr-scenario/fenced-regions.ts';
import { aRegion, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../../test/support/store/keyring.ts';
import type { OrderResult } from '../../../api/fence-agent.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { minutes } from '../../../domain/base/time.ts';
import { moveIdOf, orderOf } from '../../../domain/executions/fencing/orders.ts';
import { agentKey, mailboxOf } from '../../../recovery/fencing/agent-mailbox.ts';
import type { Store } from '../../../system/store/store.ts';
import { createStandingOrders, orderRequestOf } from './standing-order.ts';

const { signal } = new AbortController();
const scenario = { namespace: 'dr', name: 'shop' };
const move = { epoch: 3, startedAt: '2026-01-01T00:00:00Z', active: side('eu-north'), left: side('eu-west') };
const moved = { placement: { ...move, state: 'Whole' } } as const;

/** The scenario is being deleted, and its cut-off source has an order. */
async function deletedWithOrder(status: DRScenarioStatus, state: OrderResult['state']) {
  const [clock, key, files] = [manualClock(), await aKey(), new Map<string, Uint8Array>()];
  const agentStore: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([key]),
    get: async (name) => files.get(name),
    put: async (name, body) => void files.set(name, body),
    remove: async (name) => void files.delete(name),
  };
  const mailbox = mailboxOf(agentStore, 'uid', agentKey(key, 'uid'));
  await mailbox.order(orderOf(scenario, move, shopSpec), signal);
  const results = [{ scenario: 'dr.shop', move: moveIdOf(move), members: 0, state, message: '' }];
  await mailbox.publish({ term: 'a', challenge: 'a.b', results }, signal);
  const regions = new Map([['eu-west', aRegion('eu-west-1', { clusterUid: 'uid', isSelfFencing: true })]]);
  const inputs = aScenarioInputs({ status, regions });
  const metadata = { ...inputs.object.metadata, deletionTimestamp: '2026-01-01T00:01:00Z' };
  const request = orderRequestOf({ ...inputs, object: { ...inputs.object, metadata } }, undefined, undefined);
  const queue = { add: () => {} };
  const jobs = createStandingOrders({ queue, callers: queue, agentStore, clock, log: recordingLog() });
  const run = async () => {
    await clock.advance(minutes(10));
    jobs.start(scenario, request);
    await jobs.reconcile(scenario, signal);
    const standing = jobs.resultOf(scenario);
    assert(standing);
    return standing;
  };
  return { mailbox, run };
}

test.each<[string, DRScenarioStatus]>([
  ['was deleted with it', {}],
  ['only the store records', { attemptedPlacement: { ...move, fromStore: true } }],
])('a deleted scenario withdraws the order of a failover that %s', async (_, status) => {
  const { mailbox, run } = await deletedWithOrder(status, 'Fenced');

  expect(await run()).toMatchObject({ isWithdrawn: true, stopped: 'eu-west' });
  expect(await mailbox.readOrder('dr.shop', signal)).toBeUndefined();
});

test.each([
  ['Fenced', 'eu-west'],
  ['Removed', undefined],
] as const)('the answer %s outlasts the withdrawal, for the last Event', async (state, stopped) => {
  const { run } = await deletedWithOrder(moved, state);

  const standings = [await run(), await run()];

  for (const standing of standings)
    expect([standing.result?.state, standing.stopped]).toEqual([state, stopped]);
});
