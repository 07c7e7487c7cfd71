import { expect, test } from 'vitest';
import { never } from '../../../test/support/hooks/region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { startupRegion } from '../../../test/support/startup.ts';
import type { OwnerReference } from '../../api/object.ts';
import { minutes } from '../../domain/base/time.ts';
import type { MemberCopy } from '../../domain/data/startup/members.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { StartContext } from './context.ts';
import { followPrimary } from './follow-primary.ts';

/** Each member starts as a primary, and db-0 was behind. @returns the calls of `follow`, and the reported losses */
async function start(
  recorded: (ordinal: number) => Partial<MemberCopy>,
  { answer = '', ownerReferences = [] as OwnerReference[] } = {},
) {
  const region = startupRegion(3);
  const [calls, losses]: [string[], string[]] = [[], []];
  const exec: Cluster['exec'] = async ({ name }, { command, onLine }) => {
    const isHealth = command[4]?.endsWith('health');
    if (!isHealth) calls.push(`${name} follows ${command[8]}`);
    for (const line of isHealth ? ['role primary', `cluster ${name}`] : [answer]) onLine?.(line);
    return { kind: 'exited', code: 0, output: '' };
  };
  const context: StartContext = {
    cluster: { ...region.cluster, exec },
    profiles: [{ name: 'ledger', health: 'health', follow: 'follow' }],
    copies: [0, 1, 2].map((n) => ({
      claim: `PersistentVolumeClaim/shop/data-db-${n}`,
      profile: 'ledger',
      container: 'db',
      paths: [],
      cluster: 'one',
      isLive: false,
      isBehind: n === 0,
      ...recorded(n),
    })),
    clock: manualClock(),
    memory: new Map(),
    executionUid: 'first',
    stepTimeout: minutes(5),
    hooks: [],
    warn: (warning) => expect.fail(warning),
    onLostWrites: (warning) => losses.push(warning),
  };
  region.createMembers();
  await region.settle(async ({ metadata }) => `10.0.0.${metadata.name.at(-1)}`);
  const set = { ...region.set, metadata: { ...region.set.metadata, ownerReferences } };
  await followPrimary(set, context, never);
  await followPrimary(set, context, never);
  return { calls: calls.toSorted(), losses };
}

test('makes the other primaries follow a complete member, once', async () => {
  expect(await start(() => ({}))).toEqual({
    calls: ['db-0 follows db-1 10.0.0.1', 'db-2 follows db-1 10.0.0.1'],
    losses: [],
  });
});

test('reports each member that has discarded writes', async () => {
  expect((await start(() => ({}), { answer: 'discarded' })).losses).toHaveLength(2);
});

test('never joins members that were apart in the source', async () => {
  expect((await start((n) => ({ cluster: `shard-${n}` }))).calls).toEqual([]);
});

test('never overwrites independent servers of which only one answered at the capture', async () => {
  expect((await start((n) => (n === 1 ? {} : { cluster: undefined }))).calls).toEqual([]);
});

test('never lets a member lead whose volume was not copied', async () => {
  const { calls } = await start((n) => (n === 0 ? { claim: 'absent' } : { isBehind: true }));
  expect(calls).toEqual(['db-2 follows db-1 10.0.0.1']);
});

test('joins a replica that was disconnected at the capture', async () => {
  expect((await start((n) => (n === 0 ? { cluster: undefined, role: 'replica' } : {}))).calls).toHaveLength(
    2,
  );
});

test.each([
  [[], 'db-0 follows db-2 10.0.0.2'],
  [[{ apiVersion: 'a.dev/v1', kind: 'Ledger', name: 'db', uid: 'u' }], 'db-0 follows db-1 10.0.0.1'],
])('keeps the former primary unless an operator elects: owners %j', async (ownerReferences, call) => {
  const { calls } = await start((n) => ({ role: n === 2 ? 'primary' : 'replica' }), { ownerReferences });
  expect(calls).toContain(call);
});
