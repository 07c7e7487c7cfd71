import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../test/support/dr-execution/world.ts';
import { HIDDEN_DATABASE } from '../../../test/support/enforcing-region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { plannedMove } from '../../../test/support/moves.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../test/support/store/keyring.ts';
import { agentKey, mailboxOf } from '../../recovery/fencing/agent-mailbox.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { CliContext } from '../context.ts';
import { leaveOrder } from './order-fence.ts';

/** @param meanwhile what happens while the order is written */
async function leave(meanwhile: 'new term' | 'outage') {
  let isDown = false;
  const [{ signal }, key, files] = [new AbortController(), await aKey(), new Map<string, Uint8Array>()];
  const store: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([key]),
    get: async (name) => {
      if (isDown) throw new StoreError('StoreUnavailable', 'no response');
      return files.get(name);
    },
    put: async (name, body) => {
      if (name.includes('/orders/') && meanwhile === 'new term') await publish('a.1');
      isDown = name.includes('/orders/') && meanwhile === 'outage';
      files.set(name, body);
    },
  };
  const mailbox = mailboxOf(store, 'uid', agentKey(key, 'uid'));
  const publish = (term: string) => mailbox.publish({ term, challenge: '', results: [] }, signal);
  await publish('a.0');
  const { from: left, to: active } = plannedMove;
  const placement = { epoch: 4, state: 'Whole', startedAt: '2026-01-01T00:00:00Z', active, left } as const;
  const source = {
    store,
    scenario: { namespace: 'dr', name: 'shop' },
    sourceCluster: 'uid',
    uncopiedData: [HIDDEN_DATABASE.data],
  };
  const warnings: string[] = [];
  const cli: Partial<CliContext> = {
    signal,
    clock: manualClock(),
    stderr: (text) => void warnings.push(text),
  };
  const isLeft = await leaveOrder(source, placement, scenarioSpec, cli as CliContext);
  isDown = false;
  const order = await mailbox.readOrder('dr.shop', signal);
  return { isLeft, warnings, token: order?.token, known: order?.settings.known };
}

test('the last order is signed again if the agent has replaced its term meanwhile', async () => {
  expect(await leave('new term')).toMatchObject({ isLeft: true, warnings: [], token: 'a.1' });
});

test('the order names the databases that a capture has found outside PVCs', async () => {
  expect((await leave('new term')).known).toEqual([HIDDEN_DATABASE.data]);
});

test('an order that is in the bucket is not reported as missing if its term cannot be checked', async () => {
  expect(await leave('outage')).toMatchObject({
    isLeft: true,
    warnings: [expect.stringContaining('may ignore')],
    token: 'a.0',
  });
});
