/**
 * Each real component once, in the same three clusters. Two cores cannot run them all at once, so there are two rounds,
 * each with a region kill and a failback. Each test continues from the state that the one before it left.
 */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { askAuthority } from '../../hack/harness/dns.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import { addressOf, startDns, startNode } from '../../hack/kind/clusters.ts';
import { sql } from '../../hack/kind/orders.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { drScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { type Application, ON_VOLUMES, WITH_OPERATORS } from './selection/applications.ts';
import { executionOfShop, loseRegion, makeSite, type Site, untilSourceIs } from './site.ts';

// The first run also builds the images.
vi.setConfig({ testTimeout: 1_800_000, hookTimeout: 7_200_000 });

const WAIT = { seconds: 900, every: 5000 };
const HOSTNAME = 'shop.dr.test';
let site: Site;
let source: Cluster;
let recovery: Cluster;
let sourceAddress: string;

const say = (line: string) => console.log(line);
const dr = async (command: string) => say(await site.run(`kubectl dr ${command} -n dr`));
const follow = (section: string) => site.follow('quick-start', section);
const namesOf = (applications: readonly Application[]) => applications.map(({ name }) => name).join(' ');
const expectAllToReach = async (applications: readonly Application[], ...states: string[]) => {
  for (const state of states)
    await site.run(`kubectl -n dr wait --for=${state} --timeout=15m drs ${namesOf(applications)}`);
};
const resolved = () => askAuthority(site.clusters.dns.server, HOSTNAME);

async function statusOf({ name }: Application) {
  return drScenarioStatus.parse(
    JSON.parse(await site.run(`kubectl -n dr get drs/${name} -o jsonpath={.status}`)),
  );
}

const untilReplicasHave = (application: Application, since: string) =>
  waitFor({ what: `the replicas of ${application.name}`, ...WAIT }, async () => {
    const status = await statusOf(application);
    const behind = status.replicators?.filter(
      ({ state, safeAsOf = '' }) => state !== 'Replicating' || safeAsOf < since,
    );
    if (behind?.length) throw new Error(JSON.stringify(behind));
    return status;
  });

function testProtection(applications: readonly Application[]) {
  test('the applications are protected', async () => {
    for (const application of applications) await application.protect(site);

    await expectAllToReach(applications, 'condition=Ready', 'condition=Feasible');
  });

  test.concurrent.for(applications)('a change to $name is copied', async (application) => {
    await application.write(site, source, 'before');
    const since = new Date().toISOString();

    await dr(`capture ${application.name}`);

    expect(await untilReplicasHave(application, since)).toMatchObject(application.status);
  });
}

/** With more than two at once, two cores are so busy that probes fail. */
async function expectRegionMove(
  applications: readonly Application[],
  kind: 'failover' | 'failback',
  to: Cluster,
) {
  await dr(`region ${kind} ${source.name} --at-once 2 --yes`);
  await expectAllToReach(applications, `jsonpath={.status.activeRegion}=${to.name}`);
}

async function expectValue(application: Application, region: Cluster, value: string) {
  expect(new Set(await application.read(site, region))).toEqual(new Set([value]));
  await application.afterMove?.(site, region);
}

/** The source must be Failed before, and has returned afterwards. */
function testFailover(applications: readonly Application[]) {
  test('one command fails the applications over', () => expectRegionMove(applications, 'failover', recovery));

  test.for(applications)('$name has its data after the failover, with $components', async (application) => {
    await expectValue(application, recovery, 'before');
    await application.write(site, recovery, 'during');
  });

  test('the source is fenced when it returns', async () => {
    await startNode(source.name, sourceAddress);

    await untilSourceIs(site.clusters, 'Healthy');
    await expectAllToReach(applications, 'condition=Fenced');
  });
}

function testFailback(applications: readonly Application[]) {
  test('one command fails the applications back', async () => {
    const since = new Date().toISOString();
    for (const application of applications) await application.protectAgain?.(site);
    await expectAllToReach(applications, 'condition=Protected', 'condition=Feasible');
    for (const application of applications) await untilReplicasHave(application, since);

    await expectRegionMove(applications, 'failback', source);
  });

  test.for(applications)('$name has its new data after the failback', (application) =>
    expectValue(application, source, 'during'),
  );
}

beforeAll(async () => {
  site = await makeSite('blocks');
  ({ source, recovery } = site.clusters);
  sourceAddress = await addressOf(source.name);
  for (const section of ['1', '2']) await follow(section);
  await site.run(`kubectl patch rh eu-west --type=merge -p '{"spec":{"failure":{"recoverAfter":"20s"}}}'`);
  await bash('hack/kind/share-cpu.sh', { say });
});
afterAll(() => site?.remove());

describe('the quick start, DNS and each way to copy a volume', () => {
  beforeAll(async () => {
    await startDns(say);
    await bash('cd hack/kind; ./local-path.sh; velero/up.sh; volsync/up.sh', { say });
  });

  test('the shop is protected by the mover, passes a DR test and gets a DNS record', async () => {
    for (const section of ['3', '4']) await follow(section);
    const record = {
      hostname: HOSTNAME,
      source: { addresses: [sourceAddress] },
      recovery: { addresses: [await addressOf(recovery.name)] },
    };
    const spec = { dns: { records: [record], authoritativeServers: [site.clusters.dns.server] } };
    await site.run(`kubectl -n dr patch drs/shop --type=merge -p '${JSON.stringify({ spec })}'`);

    expect((await executionOfShop(site, 'Test')).phase).toBe('Succeeded');
    expect(await waitFor({ what: HOSTNAME, ...WAIT }, resolved)).toEqual([sourceAddress]);
  });

  testProtection(ON_VOLUMES);

  test('the shop has all orders except for the reported loss, and its record has moved', async () => {
    const { first, missing, reported } = await loseRegion(site);

    expect(first).toBe(10_000);
    expect(reported).toBeGreaterThanOrEqual(missing);
    expect(await resolved()).toEqual([await addressOf(recovery.name)]);
  });

  testFailover(ON_VOLUMES);

  test('the shop fails back with its new orders and its record', async () => {
    const orders = await sql(recovery, 'SELECT id, at FROM orders ORDER BY id');

    await follow('6');

    expect(await sql(source, `SELECT id, at FROM orders ORDER BY id LIMIT ${orders.length}`)).toEqual(orders);
    expect(await resolved()).toEqual([sourceAddress]);
  });

  testFailback(ON_VOLUMES);

  test('a mistake in the shop is undone', async () => {
    await follow('7');
    await sql(source, "DELETE FROM orders WHERE item = 'first'");

    await follow('8');

    expect(await sql(source, "SELECT count(*) FROM orders WHERE item = 'first'")).toEqual(['10000']);
  });
});

describe('replicators, GitOps and add-ons', () => {
  beforeAll(async () => {
    // The shop keeps serving the source's probe.
    await site.run(`kubectl -n dr delete drs --all --timeout=10m
      kubectl --context eu-west -n shop scale deployment/orders --replicas=0
      for region in eu-west eu-north; do
        for namespace in velero volsync-system; do kubectl --context $region -n $namespace delete deployments,daemonsets --all; done
        kubectl --context $region delete namespace --ignore-not-found --wait=false ${namesOf(ON_VOLUMES)}
      done`);
    await site.follow('configure/replicators', 'CloudNativePG');
    await bash(
      'cd hack/kind; flux/up.sh; STORE_PORT=30081 add-ons/up.sh eu-west eu-north; cloudnative-pg/production.sh',
      { say },
    );
  });

  testProtection(WITH_OPERATORS);

  test('the loss of the source is detected', async () => {
    await source.kill();

    await expect(untilSourceIs(site.clusters, 'Failed')).resolves.toBeUndefined();
  });

  testFailover(WITH_OPERATORS);
  testFailback(WITH_OPERATORS);
});
