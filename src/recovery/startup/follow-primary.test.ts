import { expect, test } from 'vitest';
import { never } from '../../../test/support/hooks/region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { startupRegion } from '../../../test/support/startup.ts';
import { minutes } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { StartContext } from './context.ts';
import { followPrimary } from './follow-primary.ts';

/** Each member starts as a primary, and db-0 was behind. @returns the calls of `follow`, and the reported losses */
async function start(clusterInSource: (ordinal: number) => string, answer = '') {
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
      cluster: clusterInSource(n),
      isLive: false,
      isBehind: n === 0,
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
  await followPrimary(region.set, context, never);
  await followPrimary(region.set, context, never);
  return { calls: calls.toSorted(), losses };
}

test('makes the other primaries follow a complete member, once', async () => {
  expect(await start(() => 'one')).toEqual({
    calls: ['db-0 follows db-1 10.0.0.1', 'db-2 follows db-1 10.0.0.1'],
    losses: [],
  });
});

test('reports each member that has discarded writes', async () => {
  expect((await start(() => 'one', 'discarded')).losses).toHaveLength(2);
});

test('never joins members that were apart in the source', async () => {
  expect((await start((n) => `shard-${n}`)).calls).toEqual([]);
});
