import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { plannedMove } from '../../../test/support/moves.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../test/support/store/keyring.ts';
import { agentKey, mailboxOf } from '../../recovery/fencing/agent-mailbox.ts';
import type { Store } from '../../system/store/store.ts';
import type { CliContext } from '../context.ts';
import { leaveOrder } from './order-fence.ts';

test('the last order is signed again if the agent has replaced its term meanwhile', async () => {
  const [{ signal }, key, files] = [new AbortController(), await aKey(), new Map<string, Uint8Array>()];
  const store: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([key]),
    get: async (name) => files.get(name),
    put: async (name, body) => {
      if (name.includes('/orders/')) await publish('a.1');
      files.set(name, body);
    },
  };
  const mailbox = mailboxOf(store, 'uid', agentKey(key, 'uid'));
  const publish = (term: string) => mailbox.publish({ term, challenge: '', results: [] }, signal);
  await publish('a.0');
  const { from: left, to: active } = plannedMove;
  const placement = { epoch: 4, state: 'Whole', startedAt: '2026-01-01T00:00:00Z', active, left } as const;
  const source = { store, scenario: { namespace: 'dr', name: 'shop' }, sourceCluster: 'uid' };
  const cli: Partial<CliContext> = { signal, clock: manualClock() };

  expect(await leaveOrder(source, placement, scenarioSpec, cli as CliContext)).toBe(true);

  expect((await mailbox.readOrder('dr.shop', signal))?.token).toBe('a.1');
});
