/** Upgrades the previous release while it protects the shop, and fails over from one of its points and from a new one. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { sql } from '../../hack/kind/orders.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { ANTIPODE_VERSION } from '../../src/system/version.ts';
import { IMAGE, installEarlier } from './earlier.ts';
import { loseRegion, makeSite, type Site } from './site.ts';

const WAIT = "kubectl -n dr wait --for=jsonpath='{.status.phase}'=Protected --timeout=10m drs/shop";
let site: Site;
let earlierPoint: string;

const dr = async (args: string) => console.log(await site.run(`kubectl dr ${args} 2>&1`));
const get = (what: string, path: string) => site.run(`kubectl get ${what} -o 'jsonpath={${path}}'`);
const mark = (item: string) => sql(site.clusters.source, `INSERT INTO orders (item) VALUES ('${item}')`);
const marksIn = (region: Cluster) =>
  sql(region, "SELECT item FROM orders WHERE item LIKE 'mark %' ORDER BY id");

beforeAll(async () => {
  site = await makeSite('apart');
  await site.follow('quick-start', '1');
  await installEarlier('0.4.0');
  await mark('mark before');
  await dr('capture shop -n dr --name earlier --keep');
  earlierPoint = await get('-n dr rp', '.items[?(@.spec.keep)].metadata.name');
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

describe('an installation of 0.4.0', { timeout: 1_800_000 }, () => {
  test('is upgraded, and keeps its pre-filled volumes', async () => {
    const prefilled = () =>
      get(
        '--context eu-north -n antipode-data pvc -l antipode.dev/scenario=dr.shop',
        '.items[*].spec.volumeName',
      );
    const before = await prefilled();

    await dr('install --source eu-west --recovery eu-north --yes');

    expect(await get('-n antipode-system deploy/antipode', '.spec.template.spec.containers[0].image')).toBe(
      `${IMAGE}:${ANTIPODE_VERSION}`,
    );
    await mark('mark abandoned');
    await dr('capture shop -n dr');
    await site.run(WAIT);
    expect(before).not.toBe('');
    expect(await prefilled()).toBe(before);
  });

  test('fails over from a point of 0.4.0, and back', async () => {
    const { source, recovery } = site.clusters;

    await dr(`failover shop -n dr --point ${earlierPoint} --yes`);

    expect(await sql(recovery, "SELECT count(*) FROM orders WHERE item = 'first'")).toEqual(['10000']);
    expect(await marksIn(recovery)).toEqual(['mark before']);
    await site.follow('quick-start', '6');
    expect(await marksIn(source)).toEqual(['mark before']);
  });

  test('fails over from a new point after a region kill', async () => {
    await site.run('kubectl -n dr wait --for=jsonpath={.status.activeRegion}=eu-west drs/shop');
    await mark('mark after');
    await dr('capture shop -n dr');
    await site.run(WAIT);

    const { first } = await loseRegion(site);

    expect(first).toBe(10_000);
    expect(await marksIn(site.clusters.recovery)).toEqual(['mark before', 'mark after']);
  });
});
