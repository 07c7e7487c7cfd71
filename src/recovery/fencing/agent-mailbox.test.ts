import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring, withoutKey } from '../../../test/support/store/keyring.ts';
import type { AgentReport, FenceOrder } from '../../api/fence-agent.ts';
import { parseJson, textAt } from '../../api/fields.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { orderOf } from '../../domain/executions/fencing/orders.ts';
import type { Store } from '../../system/store/store.ts';
import { agentKey, agentScope, findAgent, mailboxOf } from './agent-mailbox.ts';

const { signal } = new AbortController();
const [key, earlier, stranger] = await Promise.all([aKey(), aKey(), aKey()]);
const ORDER = 'antipode/agents/west/orders/dr.shop.json';
const PING = 'antipode/agents/west/orders/ping.json';
const REPORT = 'antipode/agents/west/report/report.json';

const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '5m' },
  resources: { namespaces: ['shop'] },
});
const side = (region: string) => ({ region, namespaces: ['shop'] });
const move = { epoch: 3, startedAt: '2026-01-01T00:00:00Z', active: side('eu-north'), left: side('eu-west') };
const order: FenceOrder = { ...orderOf({ namespace: 'dr', name: 'shop' }, move, spec), token: 'term' };
const report: AgentReport = { term: 'term', challenge: 'challenge', results: [] };

function aBucket() {
  const files = new Map<string, Uint8Array>();
  const writes: string[] = [];
  const store: Store = {
    ...directoryStore('/nonexistent'),
    keyring: async () => keyringOf([key]),
    list: async (prefix) => [...files.keys()].filter((name) => name.startsWith(prefix)),
    get: async (name) => files.get(name),
    put: async (name, body) => {
      writes.push(name);
      if (body instanceof Uint8Array) files.set(name, body);
    },
    remove: async (name) => void files.delete(name),
  };
  const mailbox = (cluster = 'west', recoveryKey = key) =>
    mailboxOf(store, cluster, agentKey(recoveryKey, cluster));
  const copy = (from: string, to: string) => files.set(to, files.get(from) ?? Buffer.of());
  return { files, writes, store, mailbox, copy };
}

test('an order and a ping arrive, and a withdrawn order is gone', async () => {
  const mailbox = aBucket().mailbox();
  await mailbox.order(order, signal);
  await mailbox.ping('nonce', signal);

  expect(await mailbox.list(signal)).toEqual({ labels: ['dr.shop'], nonce: 'nonce' });
  expect(await mailbox.readOrder('dr.shop', signal)).toEqual(order);
  await mailbox.withdraw('dr.shop', signal);
  expect(await mailbox.list(signal)).toEqual({ labels: [], nonce: 'nonce' });
});

test('an order is written again only if it has changed or is damaged', async () => {
  const { mailbox, files, writes } = aBucket();
  await mailbox().order(order, signal);
  await mailbox().order(order, signal);
  expect(writes).toHaveLength(1);

  files.set(ORDER, Buffer.from('{'));
  await mailbox().order(order, signal);
  await mailbox().order({ ...order, token: 'next' }, signal);
  expect(writes).toHaveLength(3);
});

test("the agent's credentials can write its report, but no order", async () => {
  const { mailbox, writes } = aBucket();
  await mailbox().publish(report, signal);
  await mailbox().order(order, signal);
  await mailbox().ping('nonce', signal);

  const { read, write } = agentScope('west');
  expect(writes.filter((name) => name.startsWith(write[0]))).toEqual([REPORT]);
  expect(writes.filter((name) => name.startsWith(read[0]))).toEqual([ORDER, PING]);
});

test('files with other names are no orders', async () => {
  const { mailbox, files } = aBucket();
  for (const name of ['.json', '../other.json', 'folder/dr.shop.json', 'dr.shop.json.tmp'])
    files.set(agentScope('west').read[0] + name, Buffer.from('{}'));

  expect((await mailbox().list(signal)).labels).toEqual([]);
});

describe('an order is not read if it is', () => {
  test.each<[string, (bucket: ReturnType<typeof aBucket>) => Promise<unknown>]>([
    ['unsigned', async ({ files }) => files.set(ORDER, Buffer.from(JSON.stringify(order)))],
    ['empty', async ({ files }) => files.set(ORDER, Buffer.of())],
    ['of another installation', ({ mailbox }) => mailbox('west', stranger).order(order, signal)],
    [
      'signed with the recovery key itself',
      ({ store }) => mailboxOf(store, 'west', key).order(order, signal),
    ],
    [
      'forged by another region',
      ({ store }) => mailboxOf(store, 'west', agentKey(key, 'north')).order(order, signal),
    ],
    [
      'copied from another cluster',
      async ({ mailbox, copy }) => {
        await mailbox('north').order(order, signal);
        copy(ORDER.replace('west', 'north'), ORDER);
      },
    ],
    [
      'copied from another scenario',
      async ({ mailbox, copy }) => {
        await mailbox().order({ ...order, scenario: { namespace: 'dr', name: 'blog' } }, signal);
        copy(ORDER.replace('shop', 'blog'), ORDER);
      },
    ],
    [
      'given another token behind its signature',
      async ({ mailbox, files }) => {
        await mailbox().order(order, signal);
        const text = Buffer.from(files.get(ORDER) ?? []).toString();
        const payload = textAt(parseJson(text), 'payload') ?? '';
        files.set(ORDER, Buffer.from(text.replace(payload, btoa(atob(payload).replace('"term"', '"next"')))));
      },
    ],
  ])('%s', async (_, write) => {
    const bucket = aBucket();
    await write(bucket);

    expect((await bucket.mailbox().list(signal)).labels).toContain('dr.shop');
    expect(await bucket.mailbox().readOrder('dr.shop', signal)).toBeUndefined();
  });
});

test('a damaged file is ignored, or says what was signed', async () => {
  const { mailbox, files, store } = aBucket();
  await mailbox().order(order, signal);
  await mailbox().publish(report, signal);
  const intact = new Map(files);

  await fc.assert(
    fc.asyncProperty(fc.nat(), fc.integer({ min: 1, max: 255 }), fc.boolean(), async (at, bits, isCut) => {
      for (const [name, body] of intact) {
        const changed = body.map((byte, index) => (index === at % body.length ? byte ^ bits : byte));
        files.set(name, isCut ? body.subarray(0, at % body.length) : changed);
      }

      expect((await mailbox().readOrder('dr.shop', signal)) ?? order).toEqual(order);
      expect((await findAgent(store, 'west', signal))?.report ?? report).toEqual(report);
    }),
  );
});

describe('findAgent', () => {
  test('reads no report that is missing, of another installation, or of another region', async () => {
    const { mailbox, store, copy } = aBucket();
    expect(await findAgent(store, 'west', signal)).toBeUndefined();

    await mailbox('west', stranger).publish(report, signal);
    expect(await findAgent(store, 'west', signal)).toBeUndefined();

    await mailbox('north').publish(report, signal);
    copy(REPORT.replace('west', 'north'), REPORT);
    expect(await findAgent(store, 'west', signal)).toBeUndefined();
    expect((await findAgent(store, 'north', signal))?.report).toEqual(report);
  });

  test('trusts nothing without a recovery key', async () => {
    const { files, store } = aBucket();
    files.set(REPORT, Buffer.from(JSON.stringify(report)));

    expect(await findAgent(withoutKey(store), 'west', signal)).toBeUndefined();
  });

  test('orders a region with the key that it had before a rotation, until that key is retired', async () => {
    const { mailbox, store } = aBucket();
    await mailbox('west', earlier).publish(report, signal);

    const agent = await findAgent(withKeyring(store, keyringOf([key, earlier])), 'west', signal);
    await agent?.mailbox.order(order, signal);

    expect(await mailbox('west', earlier).readOrder('dr.shop', signal)).toEqual(order);
    expect(await findAgent(store, 'west', signal)).toBeUndefined();
  });
});
