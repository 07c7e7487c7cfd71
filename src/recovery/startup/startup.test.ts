import { expect, test } from 'vitest';
import { never } from '../../../test/support/hooks/region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { anObject } from '../../../test/support/objects.ts';
import { startupRegion } from '../../../test/support/startup.ts';
import type { DatabaseProfile } from '../../api/v1alpha1/dr-scenario-databases.ts';
import { hooks } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { minutes, seconds } from '../../domain/base/time.ts';
import { expectedPods } from '../../domain/data/startup/members.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { finishStart } from './after-start.ts';
import { type Preparation, prepareMembers } from './before-start.ts';
import { resetElection } from './reset-election.ts';

const address = async () => '10.0.0.1';
const forbidden = () =>
  Promise.reject(new KubeError('Forbidden', 'denied', { cluster: 'north', denial: 'rbac' }));

/** db-2 was copied last. A call is `SCRIPT POD MODE SEED`, and fails if its answer is undefined. */
function aRestore(
  profile: Partial<DatabaseProfile>,
  answer: (call: string) => string | undefined = () => '',
) {
  const [region, clock] = [startupRegion(3), manualClock()];
  const [calls, warnings]: [string[], string[]] = [[], []];
  const exec: Cluster['exec'] = async (_, { command, onLine }) => {
    const call = [command[4] ?? command[0], command[9], command[7], command[10]].join(' ').trim();
    calls.push(call);
    const line = answer(call);
    onLine?.(line ?? '');
    return { kind: 'exited', code: line === undefined ? 1 : 0, output: '' };
  };
  const context: Preparation = {
    cluster: { ...region.cluster, exec },
    profiles: [{ name: 'ledger', health: 'health', ...profile }],
    copies: [0, 1, 2].map((n) => ({
      claim: `PersistentVolumeClaim/shop/data-db-${n}`,
      profile: 'ledger',
      container: 'db',
      paths: [],
      isLive: true,
      isNewest: n === 2,
    })),
    clock,
    memory: new Map(),
    executionUid: 'first',
    stepTimeout: minutes(5),
    hooks: [],
    isRestored: () => true,
    warn: (warning) => warnings.push(warning),
  };
  const prepare = async (changes: Partial<Preparation> = {}): Promise<void> => {
    for (
      let pass = 0;
      (await prepareMembers(region.set, { ...context, ...changes }, never)) !== undefined;
      pass++
    ) {
      expect(pass).toBeLessThan(20);
      await region.settle(address);
      await clock.advance(seconds(5));
    }
  };
  const finish = async (changes: Partial<Preparation> = {}) => {
    await region.settle(address);
    return finishStart(region.set, { ...context, ...changes }, never);
  };
  const changes = () => calls.filter((call) => /^prepare.*(yes|no|unknown)$/.test(call));
  return { ...region, context, clock, calls, warnings, prepare, finish, changes };
}

test.for([
  ['Newest', ['db-2']],
  ['Quorum', ['db-0', 'db-2']],
] as const)('with %s, %j start first', async ([startFirst, first]) => {
  let isHealthy = false;
  const world = aRestore({ startFirst, beforeStart: 'prepare' }, (call) =>
    isHealthy || call.startsWith('prepare') ? '' : undefined,
  );

  await world.prepare();
  world.createMembers();
  await world.finish();
  await world.finish({ memory: new Map() });

  expect(world.changes()).toEqual(['prepare db-0 Copy no', 'prepare db-1 Copy no', 'prepare db-2 Copy yes']);
  expect(world.runningMembers()).toEqual(first);
  isHealthy = true;
  await world.finish();
  expect(await world.finish()).toEqual([]);
  expect(world.runningMembers()).toHaveLength(3);
});

test('placeholders that admission refuses are repeated with the CPU that Autopilot requires', async () => {
  const world = aRestore({ startFirst: 'Newest', beforeStart: 'prepare' });
  const { cluster } = world.context;
  const create: Cluster['create'] = (pod, signal) =>
    JSON.stringify(pod).includes('"requests":{"cpu":"500m"')
      ? cluster.create(pod, signal)
      : Promise.reject(
          new KubeError('Forbidden', 'too little CPU', { cluster: 'north', denial: 'admission' }),
        );

  await world.prepare({ cluster: { ...cluster, create }, isRequired: true });
  world.createMembers();
  await world.settle(address);

  expect([world.changes().length, world.runningMembers()]).toEqual([3, ['db-2']]);
});

test('a member that the scheduler does not retry is recreated once, after its placeholder has ended', async () => {
  const world = aRestore({ startFirst: 'Quorum' });
  const message = "0/1 nodes are available: 1 node(s) didn't satisfy existing pods anti-affinity rules.";
  const status = { conditions: [{ type: 'PodScheduled', status: 'False', message }] };
  await world.prepare();
  world.createMembers();
  await world.settle(address);

  for (const isKept of [true, false, true]) {
    world.put(anObject('Pod', 'shop/db-1', { status }));
    await finishStart(world.set, world.context, never);
    expect(world.objects.has('Pod/shop/db-1')).toBe(isKept);
  }

  expect(world.runningMembers()).toEqual(['db-0', 'db-2']);
});

test('a majority that is ready but has no leader keeps the others waiting', async () => {
  const world = aRestore({ startFirst: 'Quorum' }, () => undefined);
  await world.prepare();
  world.createMembers();

  for (const running of [2, 2, 2, 2, 3]) {
    await world.finish();
    expect(world.runningMembers()).toHaveLength(running);
    await world.clock.advance(minutes(1));
  }

  expect(world.warnings).toHaveLength(1);
});

test('after a restart, the seed stays the same although the files have changed', async () => {
  let isKilled = false;
  const world = aRestore({ beforeStart: 'prepare' }, (call) => {
    if (!isKilled && call.endsWith('yes')) {
      isKilled = true;
      throw new Error('killed');
    }
    return `position ${Number(call.includes(isKilled ? 'db-0' : 'db-1'))}`;
  });

  await expect(world.prepare()).rejects.toThrow('killed');
  await world.prepare({ memory: new Map() });

  expect(new Set(world.changes().filter((call) => call.endsWith('yes')))).toEqual(
    new Set(['prepare db-1 Copy yes']),
  );
  expect(world.pods()).toEqual([]);
});

test('files that a server may have used are not treated as a copy', async () => {
  const [again, partly] = [aRestore({ beforeStart: 'prepare' }), aRestore({ beforeStart: 'prepare' })];
  await again.prepare();
  again.calls.length = 0;

  await again.prepare({ executionUid: 'second' });
  await partly.prepare({ isRestored: ({ metadata }) => metadata.name === 'data-db-2' });

  for (const { changes } of [again, partly])
    expect(changes()).toEqual([0, 1, 2].map((n) => `prepare db-${n} Stopped unknown`));
});

test('nothing is prepared while a member runs', async () => {
  const world = aRestore({ beforeStart: 'prepare', startFirst: 'Newest' });
  world.put(anObject('Pod', 'shop/db-1', { spec: { nodeName: 'node' } }));

  await world.prepare();

  expect(world.calls).toEqual([]);
  expect(world.pods()).toHaveLength(1);
  expect(world.warnings).toHaveLength(1);
});

test('where Pods may not be deleted, the files are prepared, but no member is held back', async () => {
  const world = aRestore({ startFirst: 'Newest', beforeStart: 'prepare' });

  await world.prepare({ cluster: { ...world.context.cluster, remove: forbidden } });
  world.createMembers();
  await world.settle(address);

  expect(world.changes()).toHaveLength(3);
  expect(world.runningMembers()).toHaveLength(3);
  expect(world.warnings).toEqual([expect.stringContaining('hooks.enabled=true')]);
});

test.for(['create', 'exec'])('if %s is forbidden, the members start with a warning', async (verb) => {
  const world = aRestore({ beforeStart: 'prepare' });

  await world.prepare({ cluster: { ...world.context.cluster, [verb]: forbidden } });

  expect(world.warnings).toEqual([expect.stringContaining('denied')]);
  expect(world.pods()).toEqual([]);
});

test.for([
  ['', []],
  ['manual', [{ isManual: true }]],
] as const)(
  'ready but unhealthy members hold the step only for an administrator: %j',
  async ([line, later]) => {
    const world = aRestore({ afterStart: 'finish', manualStep: 'unseal' }, (call) =>
      call.startsWith('finish') ? line : undefined,
    );
    world.createMembers();

    expect(await world.finish()).toHaveLength(1);
    await world.clock.advance(minutes(2));

    expect(await world.finish()).toMatchObject(later);
  },
);

test('without records, a member is introduced to the Pods of other workloads that report its cluster', async () => {
  const world = aRestore({});
  const [first] = expectedPods(world.set);
  if (first === undefined) throw new Error('the StatefulSet has no Pod');
  world.createMembers();
  for (const name of ['shard-0', 'stranger-0'])
    world.put({ ...first, metadata: { namespace: 'shop', name, labels: {} } });
  await world.settle(address);
  const introductions = new Set<string>();
  const exec: Cluster['exec'] = async ({ name }, { command, onLine }) => {
    const isHealth = command[4]?.trim() === 'health';
    if (isHealth) onLine?.(`cluster ${name === 'stranger-0' ? 'other' : 'ours'}`);
    else introductions.add(command[8] ?? '');
    return { kind: 'exited', code: Number(isHealth), output: '' };
  };
  const profiles = [{ name: 'ledger', match: { images: ['ledger'] }, health: 'health', afterStart: 'meet' }];

  await world.finish({ copies: [], profiles, cluster: { ...world.cluster, exec } });

  expect([...introductions].map((peers) => peers.match(/[a-z]+-\d/g))).toEqual([
    ['db-0', 'db-1', 'db-2', 'shard-0'],
  ]);
});

test('no script runs in Pods that the execution did not start', async () => {
  const world = aRestore({ afterStart: 'finish' }, () => undefined);
  world.createMembers();
  for (const pod of world.pods())
    world.put({ ...pod, metadata: { ...pod.metadata, creationTimestamp: '2020-01-01T00:00:00Z' } });

  expect(await world.finish({ notBefore: world.clock.now() })).toEqual([]);
  expect(world.calls).toEqual([]);
});

test('a hook runs in unready Pods until it has succeeded', async () => {
  let attempts = 0;
  const world = aRestore({}, () => (++attempts > 3 ? '' : undefined));
  const own = hooks.parse([
    { name: 'join', when: 'AfterStart', namespace: 'shop', podSelector: { app: 'db' }, command: ['join'] },
  ]);
  world.createMembers();
  await world.settle(address, false);

  for (const unfinished of [3, 0, 0]) expect(await world.finish({ hooks: own })).toHaveLength(unfinished);

  expect(attempts).toBe(6);
});

test.for([
  ['is reset on restored volumes', 'db', true, false, ['config']],
  ['stays after a rollback', 'db', false, false, ['optime', 'config']],
  ['stays while a member runs', 'db', true, true, ['optime', 'config']],
  ['of another cluster stays', 'other', true, false, ['optime', 'config']],
] as const)("Patroni's state %s", async ([, name, isRestored, hasMember, kept]) => {
  const { set, cluster, put, objects } = startupRegion(2);
  const labels = { app: name };
  put(
    anObject('Endpoints', `shop/${name}`, {
      metadata: { labels, annotations: { optime: '9', config: '{}' } },
    }),
  );
  if (hasMember)
    put(
      anObject('Pod', 'shop/second-0', {
        metadata: { labels, annotations: { status: '{}' } },
        spec: { nodeName: 'node' },
      }),
    );

  await resetElection(set, () => isRestored, cluster, never);

  expect(Object.keys(objects.get(`Endpoints/shop/${name}`)?.metadata.annotations ?? {})).toEqual(kept);
});
