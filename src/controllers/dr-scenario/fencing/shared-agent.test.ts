import { expect, test } from 'vitest';
import { side } from '../../../../test/support/dr-scenario/fenced-regions.ts';
import { shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../../test/support/store/keyring.ts';
import { orderOf } from '../../../domain/executions/fencing/orders.ts';
import { agentKey, mailboxOf } from '../../../recovery/fencing/agent-mailbox.ts';
import type { Store } from '../../../system/store/store.ts';
import { createStandingOrders } from './standing-order.ts';

const { signal } = new AbortController();
const scenario = { namespace: 'dr', name: 'shop' };
const move = { epoch: 3, startedAt: '2026-01-01T00:00:00Z', active: side('eu-north'), left: side('eu-west') };

test('an order stays although a second region names the same cluster', async () => {
  const [key, files] = [await aKey(), new Map<string, Uint8Array>()];
  const agentStore: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([key]),
    get: async (name) => files.get(name),
    put: async (name, body) => void files.set(name, body),
    remove: async (name) => void files.delete(name),
  };
  const mailbox = mailboxOf(agentStore, 'uid', agentKey(key, 'uid'));
  await mailbox.publish({ term: 'a', challenge: 'a.b', results: [] }, signal);
  const agents = ['eu-west', 'twin'].map((region) => ({ region, cluster: 'uid', isAnswering: true }));
  const wanted = { order: orderOf(scenario, move, shopSpec), mayOrder: true };
  const queue = { add: () => {} };
  const jobs = createStandingOrders({ queue, callers: queue, agentStore, clock: manualClock(), log: silent });

  jobs.start(scenario, { label: 'dr.shop', epoch: move.epoch, agents, wanted });
  await jobs.reconcile(scenario, signal);

  expect((await mailbox.readOrder('dr.shop', signal))?.token).toBe('a');
});
