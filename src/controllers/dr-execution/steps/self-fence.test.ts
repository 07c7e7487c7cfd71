import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../../test/support/store/keyring.ts';
import { MAX_AGENT_SILENCE } from '../../../domain/executions/fencing/orders.ts';
import { agentKey, mailboxOf } from '../../../recovery/fencing/agent-mailbox.ts';
import type { Store } from '../../../system/store/store.ts';
import { selfFence } from './self-fence.ts';
import type { StepContext } from './step.ts';

const { signal } = new AbortController();
const side = (region: string) => ({ region, namespaces: ['shop'] });

test('a failover does not wait for an agent that has missed its ping, but leaves it the order', async () => {
  const [clock, key, files] = [manualClock(), await aKey(), new Map<string, Uint8Array>()];
  const agentStore: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([key]),
    get: async (name) => files.get(name),
    put: async (name, body) => void files.set(name, body),
  };
  const mailbox = mailboxOf(agentStore, 'uid', agentKey(key, 'uid'));
  await mailbox.publish({ term: 'a', challenge: 'a.b', echo: 'old', results: [] }, signal);
  const agentPings = new Map([['uid', { at: clock.tick(), earlierEcho: 'old' }]]);
  await clock.advance(MAX_AGENT_SILENCE);
  const move = { epoch: 1, agent: 'uid', from: side('west'), to: side('north') };
  const world = {
    steps: [],
    plan: { sourceRegion: 'west', move },
    acceptedSpec: scenarioSpec,
    execution: {
      name: 'failover',
      namespace: 'dr',
      spec: { scenario: 'shop' },
      status: { startedAt: '2026-01-01T00:00:00Z' },
    },
  };
  const context = { world, deps: { agentStore, agentPings, clock }, step: {}, cache: {}, age: 0 };

  const observed = await selfFence.act(context as unknown as StepContext, signal);

  expect(observed.kind).toBe('failed');
  expect((await mailbox.readOrder('dr.shop', signal))?.token).toBe('a.b');
});
