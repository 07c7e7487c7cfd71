import { expect, onTestFinished, test } from 'vitest';
import { scenarioSpec } from '../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../test/support/store/keyring.ts';
import type { KubeObject } from '../../api/object.ts';
import { seconds } from '../../domain/base/time.ts';
import { platformOf } from '../../domain/data/platform/controllers.ts';
import { orderOf } from '../../domain/executions/fencing/orders.ts';
import { AGENT_SECRET } from '../../domain/objects/own-names.ts';
import { agentKey, findAgent, mailboxOf } from '../../recovery/fencing/agent-mailbox.ts';
import { fenceBinding, fencePolicy } from '../../recovery/fencing/policy.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import { runFenceAgent } from './agent.ts';

const { signal } = new AbortController();
const recoveryKey = await aKey();
const key = agentKey(recoveryKey, 'uid');
const side = (region: string) => ({ region, namespaces: ['shop'] });
const move = { epoch: 3, startedAt: '2026-01-01T00:00:00Z', active: side('north'), left: side('west') };
const never = () => new Promise<never>(() => undefined);
const ignore = (): void => undefined;

/** Its API server never completes the write of a fence, so an accepted order stays `Stopping`. */
async function running() {
  const [clock, files, unreadable] = [manualClock(), new Map<string, Uint8Array>(), new Set<string>()];
  const beforeReport: (() => Promise<unknown>)[] = [];
  const store: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([recoveryKey]),
    list: async (prefix) => [...files.keys()].filter((name) => name.startsWith(prefix)),
    get: async (name) => {
      if (unreadable.has(name)) throw new StoreError('StoreUnavailable', 'cannot read it');
      return files.get(name);
    },
    put: async (name, body) => {
      if (name.endsWith('report.json')) await beforeReport.shift()?.();
      files.set(name, body);
    },
  };
  const west = memoryCluster('west', { '': ['Secret', 'Namespace'] });
  const config = btoa(
    JSON.stringify({ region: 'west', cluster: 'uid', term: 'a', key, store: {}, secrets: {} }),
  );
  west.put({ apiVersion: 'v1', kind: 'Secret', metadata: AGENT_SECRET, data: { config } });
  const secret = {
    isRefused: false,
    set: (name: string, text: string) =>
      west.cluster.mergePatch(SECRETS, AGENT_SECRET, { data: { [name]: btoa(text) } }, signal),
  };
  /** The answers to the next reads of a fence, and the objects that the agent has tried to create. */
  const [policies, created]: [KubeObject[], KubeObject[]] = [[], []];
  const cluster: Cluster = {
    ...west.cluster,
    mergePatch: async (...request) => {
      if (secret.isRefused) throw new KubeError('Forbidden', 'a policy denies it', { cluster: 'west' });
      return west.cluster.mergePatch(...request);
    },
    get: async (type, ...rest) => {
      if (type.kind === 'Secret') return west.cluster.get(type, ...rest);
      if (type.kind.startsWith('ValidatingAdmissionPolicy')) return policies.shift();
      const namespace = {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: 'kube-system', uid: 'uid' },
      };
      return type.kind === 'Namespace' ? namespace : undefined;
    },
    list: never,
    apply: never,
    create: (object) => {
      created.push(object);
      return never();
    },
  };
  let count = 0;
  const stop = new AbortController();
  const log = { debug: ignore, info: ignore, warn: ignore, error: ignore };
  const random = () => 1 / (2 + count++);
  const agent = runFenceAgent(
    { clock, cluster, log, random, platforms: async () => platformOf([]), openStore: () => store },
    stop.signal,
  );
  onTestFinished(async () => {
    stop.abort(new Error('stopped'));
    await expect(agent).rejects.toThrow('stopped');
  });
  const mailbox = mailboxOf(store, 'uid', key);
  const after = async (wait: number) => {
    for (let second = 0; second < wait; second++) await clock.advance(seconds(1));
    const found = await findAgent(store, 'uid', signal);
    if (found === undefined) throw new Error('the agent has published no report');
    return { ...found.report, accepted: found.report.results.map(({ scenario }) => scenario) };
  };
  const order = (name: string, token: string) =>
    mailbox.order({ ...orderOf({ namespace: 'dr', name }, move, scenarioSpec), token }, signal);
  const block = (name: string) => unreadable.add(`antipode/agents/uid/orders/dr.${name}.json`);
  return {
    first: await after(2),
    mailbox,
    unreadable,
    beforeReport,
    secret,
    policies,
    created,
    after,
    order,
    block,
  };
}

test.each(['term', 'challenge'] as const)(
  'an order that is put back after a ping has a void %s',
  async (token) => {
    const { first, mailbox, after, order } = await running();
    await mailbox.ping('next', signal);
    const renewed = await after(6);

    await order('old', first[token]);
    await order('new', renewed[token]);

    expect((await after(7)).accepted).toEqual(['dr.new']);
  },
);

test('an order that is signed while the agent answers a ping stays valid', async () => {
  const { first, mailbox, beforeReport, after, order } = await running();
  beforeReport.push(() => order('shop', first.term));

  await mailbox.ping('next', signal);

  expect((await after(12)).accepted).toEqual(['dr.shop']);
});

test('an order that stays unreadable keeps only its own term through later pings', async () => {
  const { first, mailbox, unreadable, after, order, block } = await running();
  await order('refused', first.term);
  block('refused');
  for (const nonce of ['one', 'two', 'three']) {
    await mailbox.ping(nonce, signal);
    await after(6);
  }

  await order('withdrawn', first.term);
  unreadable.clear();

  expect((await after(7)).accepted).toEqual(['dr.refused']);
});

test('neither an unreadable order nor a fence that hangs delays another order', async () => {
  const { first, after, order, block } = await running();
  await order('unreadable', first.challenge);
  block('unreadable');
  await order('hanging', first.challenge);
  await after(7);

  await order('shop', first.challenge);

  expect((await after(3)).accepted).toEqual(['dr.hanging', 'dr.shop']);
});

test.each([
  ['term', ['dr.shop']],
  ['challenge', []],
] as const)(
  'an order with the %s that was unreadable for a minute and a ping gives %j',
  async (token, accepted) => {
    const { first, mailbox, unreadable, after, order, block } = await running();
    await order('shop', first[token]);
    block('shop');
    await mailbox.ping('next', signal);
    await after(60);

    unreadable.clear();

    expect((await after(7)).accepted).toEqual(accepted);
  },
);

test('an order that replaces a void one during a ping stays valid, although its first read fails', async () => {
  const { first, mailbox, unreadable, beforeReport, after, order, block } = await running();
  await order('shop', 'void');
  await after(6);
  beforeReport.push(() => order('shop', first.term).then(() => block('shop')));
  await mailbox.ping('next', signal);
  await after(6);

  unreadable.clear();

  expect((await after(7)).accepted).toEqual(['dr.shop']);
});

test('an order that was unreadable during a ping loses its term once it is found withdrawn', async () => {
  const { first, mailbox, unreadable, after, order, block } = await running();
  await order('shop', 'void');
  block('shop');
  await mailbox.ping('next', signal);
  await after(6);
  unreadable.clear();
  await after(6);

  await order('shop', first.term);

  expect((await after(7)).accepted).toEqual([]);
});

test('a ping is not answered until the Secret can record that it voids the term', async () => {
  const { mailbox, secret, after, order } = await running();
  secret.isRefused = true;
  await mailbox.ping('one', signal);
  const { term } = await after(6);
  await mailbox.ping('two', signal);
  expect((await after(12)).echo).toBe('one');

  secret.isRefused = false;
  expect((await after(6)).echo).toBe('two');
  await order('withdrawn', term);

  expect((await after(7)).accepted).toEqual([]);
});

test.each([-1, -1e12, 0.5, 99])('a damaged generation %d in owed counts as absent', async (oldest) => {
  const { first, mailbox, secret, after, order } = await running();
  await mailbox.ping('next', signal);
  const renewed = await after(6);
  await secret.set('owed', JSON.stringify({ 'dr.old': oldest, 'dr.new': oldest }));

  await order('old', first.term);
  await order('new', renewed.term);

  expect((await after(7)).accepted).toEqual(['dr.new']);
});

test('an order may be owed for any number of generations', async () => {
  const { first, secret, after, order } = await running();
  await secret.set('owed', '{"dr.shop":0}');
  await secret.set('generation', `${2 ** 33}`);

  await order('shop', first.term);

  expect((await after(7)).accepted).toEqual(['dr.shop']);
});

test('a restore of etcd does not bring a void term back', async () => {
  const { first, mailbox, secret, after, order } = await running();
  for (const nonce of ['one', 'two']) {
    await mailbox.ping(nonce, signal);
    await after(6);
  }
  const before = await after(6);

  await secret.set('generation', '0');
  await order('withdrawn', first.term);

  expect(await after(7)).toMatchObject({ accepted: [], term: before.term });
});

test.each([
  ['this move stays removed', move.startedAt, 0],
  ['an earlier move is replaced', '2025-01-01T00:00:00Z', 1],
])('if it is removed just after the agent has read it, the fence of %s', async (_, startedAt, writes) => {
  const { first, policies, created, after, order } = await running();
  const earlier = { ...move, epoch: 1, state: 'Moving', startedAt } as const;
  const scenario = { namespace: 'dr', name: 'shop' };
  policies.push(fencePolicy(scenario, earlier, move.left), fenceBinding(scenario));

  await order('shop', first.challenge);
  await after(7);

  expect([policies.length, created.length]).toEqual([0, writes]);
});
