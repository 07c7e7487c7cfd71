import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../../test/support/store/keyring.ts';
import { between, seconds } from '../../../domain/base/time.ts';
import { MAX_AGENT_SILENCE, type Ping } from '../../../domain/executions/fencing/orders.ts';
import { agentKey, mailboxOf } from '../../../recovery/fencing/agent-mailbox.ts';
import type { Store } from '../../../system/store/store.ts';
import { emptyCache } from '../cache.ts';
import { selfFence } from './self-fence.ts';
import type { StepContext } from './step.ts';

const { signal } = new AbortController();
const side = (region: string) => ({ region, namespaces: ['shop'] });

async function aFailover() {
  const [clock, key, files] = [manualClock(), await aKey(), new Map<string, Uint8Array>()];
  const bucket = { isHanging: false };
  const agentStore: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([key]),
    get: (name) => (bucket.isHanging ? new Promise(() => {}) : Promise.resolve(files.get(name))),
    put: async (name, body) => void files.set(name, body),
  };
  const mailbox = mailboxOf(agentStore, 'uid', agentKey(key, 'uid'));
  const agentPings = new Map<string, Ping>();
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
  const context = {
    world,
    deps: { agentStore, agentPings, clock },
    step: { id: 'self-fence' },
    cache: emptyCache(),
  };
  let startedAt: ReturnType<typeof clock.tick> | undefined;
  return {
    clock,
    bucket,
    mailbox,
    ping: () => agentPings.set('uid', { at: clock.tick(), earlierEcho: 'old' }),
    report: (challenge: string, echo: string) =>
      mailbox.publish({ term: 'a', challenge, echo, results: [] }, signal),
    act: async () => {
      const age = between((startedAt ??= clock.tick()), clock.tick());
      return (await selfFence.act({ ...context, age } as unknown as StepContext, signal)).kind;
    },
  };
}

test('a failover does not wait for an agent that has missed its ping, but leaves it the order', async () => {
  const { clock, mailbox, ping, report, act } = await aFailover();
  await report('a.b', 'old');
  ping();
  await clock.advance(MAX_AGENT_SILENCE);

  expect(await act()).toBe('failed');
  expect((await mailbox.readOrder('dr.shop', signal))?.token).toBe('a.b');
});

test('a failover gives up an agent that gives no sign of life', async () => {
  const { clock, report, act } = await aFailover();
  await report('a.b', 'old');
  expect(await act()).toBe('waiting');

  await clock.advance(MAX_AGENT_SILENCE);

  expect(await act()).toBe('failed');
});

test.each([
  ['answers a ping from before the step', { isPinged: true, hasReport: true }],
  ['restarts', { isPinged: false, hasReport: true }],
  ['replaces its missing report', { isPinged: false, hasReport: false }],
])('an agent that %s gets one more round for its new challenge', async (_, { isPinged, hasReport }) => {
  const { clock, mailbox, ping, report, act } = await aFailover();
  if (hasReport) await report('a.b', 'old');
  if (isPinged) ping();
  await clock.advance(seconds(1));
  const observed = [await act()];

  await clock.advance(seconds(4));
  await report('c.d', isPinged ? 'new' : 'old');
  for (const pause of [0, 5, 3]) {
    await clock.advance(seconds(pause));
    observed.push(await act());
  }

  expect(observed).toEqual(['waiting', 'waiting', 'waiting', 'failed']);
  expect((await mailbox.readOrder('dr.shop', signal))?.token).toBe('c.d');
});

test('one unanswered read of the bucket does not end the second round', async () => {
  const { clock, bucket, ping, report, act } = await aFailover();
  await report('a.b', 'old');
  await act();
  await clock.advance(seconds(4));
  ping();
  await report('c.d', 'new');
  await act();
  await clock.advance(seconds(4));

  bucket.isHanging = true;
  const observed = act();
  await clock.advance(seconds(3));

  expect(await observed).toBe('waiting');
});
