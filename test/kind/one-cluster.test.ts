/** Follows the page for one cluster. The objective cluster only hosts the bucket, and eu-north is created twice. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bash, bashWithLibrary } from '../../hack/kind/bash.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { makeSite, type Site } from './site.ts';

const PAGE = 'one-cluster';
const timeout = 1_800_000;
let site: Site;
/** The name of a capture is lost with the cluster that has its DRExecution. */
let earlierPoint: string;

const sql = (context: string, statement: string) =>
  site.run(`kubectl --context ${context} -n shop-data exec db-0 -- psql -h 127.0.0.1 -Atc '${statement}'`);
const firstOrders = (context: string) => sql(context, 'select count(*) from orders where id <= 10000');
const untilBackedUp = () =>
  site.run("kubectl -n dr wait --for=jsonpath='{.status.phase}'=BackedUp --timeout=10m drs shop shop-data");
const points = async () =>
  JSON.parse(await site.run('kubectl dr points shop-data -n dr -o json')).points.map(
    ({ name }: { name: string }) => name,
  );
const restore = (point: string) =>
  site.run(`kubectl dr restore shop-data pvc/shop-data/data-db-0 -n dr --in-place --point ${point} --yes`);

beforeAll(async () => {
  site = await makeSite('apart');
  await site.follow('quick-start', '1');
}, 3_600_000);
afterAll(async () => {
  await site?.run('kubectl config use-context objective');
  await site?.remove();
}, 300_000);

test('one command backs up the cluster, and calls nothing protected', { timeout }, async () => {
  await site.follow(PAGE, 'Install');

  await untilBackedUp();
  const { items } = JSON.parse(await site.run('kubectl get drs -A -o json'));
  expect(items.map(({ metadata }: KubeObject) => metadata.name)).toEqual(['shop', 'shop-data']);
  const conditions = items.flatMap(({ status }: { status: { conditions: object[] } }) => status.conditions);
  expect(conditions).not.toContainEqual(expect.objectContaining({ type: 'Protected', status: 'True' }));
  console.log(await site.run('kubectl dr status -A || true'));
});

test('a dropped table is restored', { timeout }, async () => {
  await site.run('kubectl dr capture shop-data -n dr --name before-v2');
  [earlierPoint] = await points();
  await sql('eu-west', 'drop table orders');

  await restore('before-v2');

  expect(await firstOrders('eu-west')).toBe('10000');
});

test('a temporary cluster runs a DR test, and keeps no volume', { timeout }, async () => {
  await untilBackedUp();

  await site.follow(PAGE, 'Test in a temporary cluster');

  expect(await site.run('kubectl --context eu-north get ns -o name')).not.toMatch(/antipode-data|drill/);
  await bashWithLibrary('kind delete cluster --name eu-north');
  await untilBackedUp();
});

test('a new cluster recovers from the bucket and the key alone', { timeout }, async () => {
  await bash('hack/kind/clusters.sh && hack/kind/regions.sh --without-shop');
  await site.run('docker push registry.example.com/antipode:0.6.0');
  await site.clusters.source.kill();

  await site.follow(PAGE, 'Recover from the loss');

  expect(await firstOrders('eu-north')).toBe('10000');
});

test('it is backed up again, and restores a point of the lost cluster', { timeout }, async () => {
  await site.follow(PAGE, 'Continue the backups');
  await untilBackedUp();
  expect(await points()).toContain(earlierPoint);
  await sql('eu-north', 'drop table orders');

  await restore(earlierPoint);

  expect(await firstOrders('eu-north')).toBe('10000');
  console.log(await site.run('kubectl dr status -A || true'));
});
