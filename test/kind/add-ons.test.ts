/**
 * Argo CD deploys a store that needs cert-manager, external-secrets, Traefik and CloudNativePG. The policy that `scan`
 * prints protects the cluster, which is then lost and fails back.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import { addressOf, s3Endpoint, startNode } from '../../hack/kind/clusters.ts';
import { makeSite, type Site, untilSourceIs } from './site.ts';
import { POLLING, storeOf } from './store.ts';

const timeout = 1_800_000;
const ADD_ONS = ['cert-manager', 'cnpg-system', 'external-secrets', 'traefik'];
let site: Site;
let store: ReturnType<typeof storeOf>;
let sourceAddress: string;

const dr = async (command: string) => {
  const output = await site.run(`kubectl dr ${command} -n dr`);
  console.log(output);
  return output;
};
const order = (region: string, count: number) =>
  site.run(
    `kubectl --context ${region} -n store exec deploy/web -- psql -c "INSERT INTO orders SELECT 'new' FROM generate_series(1, ${count})"`,
  );
const ordersInEachInstance = (region: string) =>
  site.run(`k="kubectl --context ${region} -n store"
    for pod in $($k get pods -l cnpg.io/podRole=instance -o name); do $k exec $pod -c postgres -- psql app -Atc 'SELECT count(*) FROM orders'; done`);
const primaryIn = (region: string) =>
  store.get(region, '-n store cluster/db', '.status.currentPrimary}{" on timeline "}{.status.timelineID');
/** CloudNativePG lets the standby log in again when the primary next starts. */
const disconnectStandby = (region: string) =>
  site.run(
    `kubectl --context ${region} -n store exec db-2 -c postgres -- psql -c 'ALTER ROLE streaming_replica NOLOGIN' -c 'SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_replication'`,
  );

describe.each([
  { cluster: 'empty', regions: 'eu-west', moving: [...ADD_ONS, 'kube-system', 'store'] },
  { cluster: 'prepared', regions: 'eu-west eu-north', moving: ['kube-system', 'store'] },
])('with a recovery cluster that is $cluster', ({ regions, moving }) => {
  beforeAll(async () => {
    site = await makeSite('apart');
    store = storeOf(site);
    sourceAddress = await addressOf('eu-west');
    for (const section of ['1', '2']) await site.follow('quick-start', section);
    await site.run('kubectl --context eu-west delete namespace shop shop-data');
    await bash(`hack/kind/add-ons/up.sh ${regions}`);
  }, 5_400_000);
  afterAll(() => site?.remove(), 300_000);

  test('the printed policy protects the cluster, and predicts its return', { timeout }, async () => {
    await store.untilSynced();
    await order('eu-west', 999);
    await store.trustSourceCa();
    expect(await store.ordersOverHttps('eu-west')).toBe(1000);

    const policy = (await site.run('kubectl dr scan --context eu-west -o policy'))
      .replace('SOURCE', 'eu-west')
      .replace('RECOVERY', 'eu-north');
    const s3 = {
      bucket: 'points',
      region: 'eu-central-1',
      endpoint: await s3Endpoint(),
      forcePathStyle: true,
      credentialsSecret: 'bucket',
    };
    const input = `${policy}\n  template: ${JSON.stringify({ replication: { store: { s3 } } })}\n`;
    await site.clusters.objective.kubectl(['apply', '-f', '-'], { input });

    for (const condition of ['Ready', 'Feasible'])
      await waitFor({ what: `every scenario to be ${condition}`, seconds: 900, every: 3000 }, () =>
        site.run(`kubectl -n dr wait --for=condition=${condition} drs ${moving.join(' ')}`),
      );
    const predicted = async () => {
      const { scenarios } = JSON.parse(await site.run('kubectl dr region status eu-west -n dr -o json'));
      return Object.fromEntries(scenarios.map((one: Record<string, string>) => [one['key'], one['outcome']]));
    };
    await expect
      .poll(predicted, POLLING)
      .toEqual(Object.fromEntries(moving.map((name) => [`dr/${name}`, 'Expected'])));
  });

  test('after the loss of the region, the store serves HTTPS with its data', { timeout }, async () => {
    await site.clusters.source.kill();
    await untilSourceIs(site.clusters, 'Failed');

    await dr('region failover eu-west --yes');

    expect(await store.ordersOverHttps('eu-north')).toBe(1000);
    await order('eu-north', 500);
    await expect.poll(() => ordersInEachInstance('eu-north'), POLLING).toBe('1500\n1500');
    await store.expectWorkingAddOns('eu-north');
    expect(await primaryIn('eu-north')).toBe('db-1 on timeline 1');
  });

  test('the database changes its primary there', { timeout }, async () => {
    await site.run(
      `kubectl --context eu-north -n store patch cluster/db --subresource=status --type=merge -p '{"status":{"targetPrimary":"db-2"}}'`,
    );

    await expect.poll(() => primaryIn('eu-north'), POLLING).toBe('db-2 on timeline 2');
    await expect
      .poll(() => store.get('eu-north', '-n store cluster/db', '.status.readyInstances'), POLLING)
      .toBe('2');
  });

  test('it fails back with the data that only the primary has, and ends Synced', { timeout }, async () => {
    await startNode('eu-west', sourceAddress);
    await untilSourceIs(site.clusters, 'Healthy');
    // An add-on that still has users keeps running, so its condition `Fenced` may be False.
    for (const state of ["jsonpath='{.status.fencingState}'=Fenced", 'condition=Ready', 'condition=Feasible'])
      await site.run(`kubectl -n dr wait --for=${state} --timeout=10m drs ${moving.join(' ')}`);
    expect(
      await store.get('eu-west', '-n store pods', '.items[?(@.status.phase=="Running")].metadata.name'),
    ).toBe('');
    await disconnectStandby('eu-north');
    await order('eu-north', 1);
    expect(await ordersInEachInstance('eu-north')).toBe('1500\n1501');

    await dr('region failback eu-west --yes');

    expect(await store.ordersOverHttps('eu-west')).toBe(1501);
    expect(await primaryIn('eu-west')).toBe('db-2 on timeline 2');
    await order('eu-west', 1);
    await expect.poll(() => ordersInEachInstance('eu-west'), POLLING).toBe('1502\n1502');
    await store.expectWorkingAddOns('eu-west');
    await store.untilSynced();
  });

  test('a cancelled switchover keeps the data that only the primary has', { timeout }, async () => {
    for (const condition of ['Fenced', 'Ready', 'Feasible'])
      await site.run(`kubectl -n dr wait --for=condition=${condition} --timeout=10m drs/store`);
    await disconnectStandby('eu-west');
    await order('eu-west', 1);
    const { name } = JSON.parse(await dr('switchover store --yes --no-wait -o json')).execution;
    await site.run(
      `kubectl -n dr wait drx/${name} --timeout=6m --for=jsonpath='{.status.steps[?(@.id=="close")].finishedAt}'`,
    );

    await site.run(
      `kubectl -n dr patch drx/${name} --type=merge -p '{"spec":{"control":{"cancelled":true}}}'`,
    );

    await expect.poll(() => ordersInEachInstance('eu-west'), POLLING).toBe('1503\n1503');
    expect(await primaryIn('eu-west')).toBe('db-2 on timeline 2');
  });
});
