import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { withTestKey } from '../../../test/support/store/keyring.ts';
import { agentConfig } from '../../api/fence-agent.ts';
import { fieldsAt, parseJson, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { instant, seconds } from '../../domain/base/time.ts';
import { isUnanswered, type Ping } from '../../domain/executions/fencing/orders.ts';
import { AGENT_SECRET } from '../../domain/objects/own-names.ts';
import { findAgent, mailboxOf } from '../../recovery/fencing/agent-mailbox.ts';
import type { Store } from '../../system/store/store.ts';
import type { Update } from '../region-health/access-conditions.ts';
import { agentSupervisor } from './supervisor.ts';

const { signal } = new AbortController();
const { region } = scenarioSpec.source;
const EMPTY = { apiVersion: 'v1', kind: 'Secret', metadata: AGENT_SECRET };

function aScenario(
  credentialsSecret: string | undefined,
  { strategy = 'Mover', path = '' } = {},
): KubeObject {
  const { replication } = scenarioSpec;
  const volumes = { ...replication.volumes, mover: { ...replication.volumes.mover, credentialsSecret } };
  const store = path === '' ? {} : { filesystem: { path } };
  return {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRScenario',
    metadata: { namespace: 'dr', name: 'shop' },
    status: {
      acceptedSpec: { ...scenarioSpec, replication: { ...replication, volumes, store } },
      volumes: [{ claim: 'shop/data', strategy, reason: '' }],
    },
  };
}

/** By default, its Azure container issues no temporary credentials. */
function supervised(scenarios: readonly KubeObject[], abilities: Partial<Store> = {}) {
  const [clock, files, conditions] = [
    manualClock(),
    new Map<string, Uint8Array>(),
    new Map<string, Update>(),
  ];
  const inRegion = memoryCluster(region, { '': ['Secret'] });
  inRegion.put(EMPTY);
  const store: Store = withTestKey({
    ...directoryStore('/nonexistent'),
    ...abilities,
    list: async (prefix) => [...files.keys()].filter((name) => name.startsWith(prefix)),
    get: async (name) => files.get(name),
    put: async (name, body) => void (body instanceof Uint8Array && files.set(name, body)),
  });
  const health = { clusterUid: 'first', verdict: 'Healthy', reachable: 'True' };
  const regionHealth = (): KubeObject => {
    const { reachable: status, ...rest } = health;
    const lastTransitionTime = '2026-01-01T00:00:00Z';
    const reachable = { type: 'Reachable', status, reason: 'Checked', message: '', lastTransitionTime };
    const metadata = { name: region, creationTimestamp: lastTransitionTime };
    return {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'RegionHealth',
      metadata,
      status: { ...rest, conditions: [reachable] },
    };
  };
  const twins: { name: string; creationTimestamp: string; absent?: true }[] = [];
  const twinOf = ({ absent, ...metadata }: (typeof twins)[number]): KubeObject => ({
    ...regionHealth(),
    metadata,
    status: { ...fieldsAt(regionHealth(), 'status'), absent },
  });
  let count = 0;
  const agentPings = new Map<string, Ping>();
  const executions: KubeObject[] = [];
  const reconcile = agentSupervisor({
    clock,
    conditions,
    agentStore: store,
    agentPings,
    watched: {
      regions: () => [regionHealth(), ...twins.map(twinOf)],
      scenarios: () => scenarios,
      executions: () => executions,
    },
    clusters: { region: () => ({ kind: 'available', cluster: inRegion.cluster }) },
    place: { azure: { account: 'backups', container: 'points', credentialsSecret: 'own' } },
    stores: { at: ({ filesystem }) => (filesystem ? directoryStore('/nonexistent') : store) },
    secrets: async (name) => (name === 'missing' ? undefined : { accountKey: name, unrelated: 'password' }),
    random: () => 1 / (2 + count++),
  });
  const config = () =>
    agentConfig.safeParse(
      parseJson(atob(textAt(inRegion.all({ group: '', kind: 'Secret' })[0], 'data', 'config') ?? '')),
    ).data;
  const check = async (after = 0, name = region): Promise<string | undefined> => {
    await clock.advance(seconds(after));
    await reconcile({ name }, signal);
    return conditions.get(name)?.reason;
  };
  const answer = async (): Promise<void> => {
    const { cluster, key, term } = agentConfig.parse(config());
    const mailbox = mailboxOf(store, cluster, key);
    const { nonce } = await mailbox.list(signal);
    await mailbox.publish({ term, challenge: '', echo: nonce, results: [] }, signal);
  };
  const isSilent = async (): Promise<boolean> =>
    isUnanswered(agentPings.get('first'), (await findAgent(store, 'first', signal))?.report, clock.tick());
  return { health, twins, files, inRegion, executions, config, check, answer, isSilent };
}

async function watching() {
  const world = supervised([aScenario('second')]);
  await world.check();
  await world.answer();
  expect(await world.check()).toBe('AgentWatching');
  return world;
}

test('only the oldest of the regions that name one cluster gets its agent', async () => {
  const { twins, check, config } = await watching();
  const before = config();
  twins.push({ name: 'again', creationTimestamp: '2026-02-01T00:00:00Z' });
  twins.push({ name: 'disconnected', creationTimestamp: '2025-01-01T00:00:00Z', absent: true });

  expect([await check(0, 'again'), await check(60)]).toEqual(['AgentUnchecked', 'AgentWatching']);
  expect(config()).toEqual(before);
});

test.each([
  ['no scenario', [], undefined],
  ['no mover', [aScenario(undefined, { strategy: 'SnapshotHandle' })], undefined],
  ['movers only for another store', [aScenario('team', { path: '/team' })], undefined],
  ["movers with the operator's key", [aScenario('team', { path: '/team' }), aScenario(undefined)], 'own'],
  ['movers with a second key', [aScenario(undefined), aScenario('second')], 'second'],
  ['one second key that is missing', [aScenario('missing'), aScenario('second')], 'second'],
  ["a missing second key, and the operator's", [aScenario('missing'), aScenario(undefined)], 'own'],
  ['only a missing second key', [aScenario('missing')], undefined],
])('the agent of a region with %s gets no further access', async (_, scenarios, accountKey) => {
  const { check, config } = supervised(scenarios);

  expect(await check()).toBe(accountKey === undefined ? 'AgentUnchecked' : undefined);
  expect(config()?.secrets).toEqual(accountKey && { agent: { accountKey } });
});

test("a cluster that replaces another is not credited with the old agent's answer", async () => {
  const { health, inRegion, check, config } = await watching();
  health.clusterUid = 'second';
  inRegion.put(EMPTY);
  await check();

  expect(config()?.cluster).toBe('second');
  expect(await check(9)).toBe('AgentUnresponsive');
});

test('an agent that is lost with its nodes is found silent, although the API server answers', async () => {
  const { health, check } = await watching();
  health.verdict = 'Failed';
  await check();

  expect(await check(9)).toBe('AgentUnresponsive');
});

test('a lost ping is sent again to a region that is cut off', async () => {
  const { health, files, check, answer } = await watching();
  health.reachable = 'False';
  await check();
  files.delete('antipode/agents/first/orders/ping.json');
  expect(await check(9)).toBe('AgentUnresponsive');
  await answer();

  expect(await check(15)).toBe('AgentWatching');
});

test('an emptied Secret is filled again within a minute, and an intact one keeps its term', async () => {
  const { inRegion, check, config } = await watching();
  const { term } = agentConfig.parse(config());
  await check(60);
  expect(config()?.term).toBe(term);

  inRegion.put(EMPTY);
  await check(60);
  expect(config()?.cluster).toBe('first');
});

test("the agent's time to answer begins with a failover, although its region still looks healthy", async () => {
  const { executions, check, answer, isSilent } = await watching();
  executions.push({
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRExecution',
    metadata: { namespace: 'dr', name: 'shop' },
    spec: { kind: 'Failover' },
    status: { phase: 'Running', plan: { sourceRegion: region } },
  });
  await check(20);
  await check(7);
  expect(await isSilent()).toBe(false);
  await check(1);
  expect(await isSilent()).toBe(true);

  await answer();
  expect(await isSilent()).toBe(false);
});

test.each([undefined, 'own'])(
  "the condition reports that a region has the bucket's key, named %s",
  async (name) => {
    const { check, answer } = supervised([aScenario(name)]);
    await check();

    await answer();

    expect(await check()).toBe('BucketKeyInRegion');
  },
);

test("a second key in one scenario does not hide that another's movers have the bucket's key", async () => {
  const { check, answer } = supervised([aScenario('second'), aScenario(undefined)]);
  await check();

  await answer();

  expect(await check()).toBe('BucketKeyInRegion');
});

test('movers without a second key expose nothing if the store issues sessions', async () => {
  const credentials = { accessKeyId: 'a', secretAccessKey: 's', sessionToken: 't' };
  const issue = async () => ({ credentials, expiresAt: instant(0) });
  const { check, answer } = supervised([aScenario('second'), aScenario(undefined)], { issue });
  await check();

  await answer();

  expect(await check()).toBe('AgentWatching');
});
