/** A Redis Cluster with one StatefulSet for each shard, started again without the records of a recovery point. */
import { expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { minutes } from '../../src/domain/base/time.ts';
import { profilesOf } from '../../src/domain/data/databases/profiles.ts';
import { expectedPods } from '../../src/domain/data/startup/members.ts';
import { heldBy, isPlaceholder } from '../../src/domain/data/startup/placeholder.ts';
import { finishStart } from '../../src/recovery/startup/after-start.ts';
import { type Preparation, prepareMembers } from '../../src/recovery/startup/before-start.ts';
import { systemClock } from '../../src/system/clock.ts';
import { never } from '../support/hooks/region.ts';
import { anObject, aWorkload, controlledBy } from '../support/objects.ts';
import { startupRegion } from '../support/startup.ts';
import type { Container } from './harness/container.ts';
import { clusterOf, Site } from './harness/site.ts';

const SERVER = {
  command:
    'exec valkey-server --dir /data --protected-mode no --repl-diskless-sync-delay 0 --cluster-enabled yes --appendonly yes',
  ready: ': </dev/tcp/127.0.0.1/6379',
};
const containers = [{ name: 'db', image: 'valkey:9', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
const sets = ['a', 'b', 'c'].map((shard) =>
  aWorkload(
    'StatefulSet',
    `shop/shard-${shard}`,
    { containers },
    { replicas: 2, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
  ),
);
const pods = sets.flatMap((set) =>
  expectedPods(set).map((pod) => ({ ...pod, metadata: { ...pod.metadata, ...controlledBy(set) } })),
);

test('a sharded cluster forms again after a rollback', async () => {
  await using site = await Site.create();
  const volumes = new Map(pods.map(({ metadata }) => [metadata.name, { '/data': site.volume() }]));
  const start = (pod: KubeObject): Promise<Container> =>
    site.start({
      name: pod.metadata.name,
      programs: ['valkey'],
      volumes: volumes.get(heldBy(pod)[0] ?? pod.metadata.name),
      ...(isPlaceholder(pod) ? { command: 'exec sleep infinity' } : SERVER),
    });
  const before = await Promise.all(pods.map(start));
  const masters = before.filter((_, index) => index % 2 === 0);
  await before[0]?.run(
    `redis-cli --cluster create ${masters.map(({ ip }) => `${ip}:6379`).join(' ')} --cluster-yes`,
  );
  for (const [index, master] of masters.entries())
    await master.run(
      `redis-cli --cluster add-node ${before[2 * index + 1]?.ip}:6379 ${master.ip}:6379 --cluster-slave --cluster-master-id $(redis-cli cluster myid)`,
    );
  for (const member of before)
    await member.until(
      'redis-cli cluster info | grep state:ok && redis-cli cluster info | grep known_nodes:6',
    );
  await before[0]?.run('for key in a b c; do redis-cli -c set $key kept; done');
  await Promise.all(before.map((member) => member.stop('SIGTERM')));
  const region = startupRegion(0);
  region.put(...pods.map(({ metadata }) => anObject('PersistentVolumeClaim', `shop/data-${metadata.name}`)));
  const [running, problems]: [Container[], string[]] = [[], []];
  const context: Preparation = {
    cluster: { ...region.cluster, exec: (...request) => clusterOf(running).exec(...request) },
    profiles: profilesOf(undefined),
    copies: [],
    clock: systemClock,
    memory: new Map(),
    executionUid: 'rollback',
    stepTimeout: minutes(5),
    hooks: [],
    isRestored: () => false,
    isFenced: true,
    warn: (warning) => problems.push(warning),
    onGiveUp: (problem) => problems.push(problem),
  };
  const untilDone = (work: (set: KubeObject) => Promise<readonly unknown[] | object | undefined>) =>
    waitFor({ what: 'the start', seconds: 200, every: 500 }, async () => {
      await region.settle(async (pod) => {
        const container = await start(pod);
        running.push(container);
        return container.ip;
      });
      const waits = (await Promise.all(sets.map(work))).flatMap((wait) => wait ?? []);
      if (waits.length > 0) throw new Error(JSON.stringify(waits));
      return true;
    });

  await untilDone((set) => prepareMembers(set, context, never));
  region.put(...pods);
  await untilDone((set) => finishStart(set, context, never));

  expect(problems).toEqual([]);
  for (const member of running.slice(-pods.length))
    expect(await member.run('for key in a b c; do redis-cli -c get $key; done | xargs')).toBe(
      'kept kept kept',
    );
});
