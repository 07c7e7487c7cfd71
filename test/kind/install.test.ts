/** `install` and `uninstall` with real Pods: on empty clusters, and on those that the quick start of 0.5.0 has set up. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { sql } from '../../hack/kind/orders.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { ANTIPODE_VERSION } from '../../src/system/version.ts';
import { IMAGE, installEarlier } from './earlier.ts';
import { makeSite, type Site } from './site.ts';

const QUICK_START = 'quick-start';
const REGIONS = '--source eu-west --recovery eu-north --yes';
const timeout = 2_400_000;
let site: Site;

const say = (line: string) => console.log(line);
const dr = async (args: string) => say(await site.run(`kubectl dr ${args} 2>&1`));
const get = (context: string, what: string, path: string) =>
  site.run(`kubectl --context ${context} get ${what} -o 'jsonpath={${path}}'`);
const releases = () =>
  site.run('for context in objective eu-west eu-north; do helm --kube-context $context list -Aq; done');
const key = () => get('objective', '-n antipode-system secret/antipode-recovery-key', '.data.key');
const prefilled = () =>
  get('eu-north', '-n antipode-data pvc -l antipode.dev/scenario=dr.shop-data', '.items[*].status.phase');

beforeAll(async () => {
  site = await makeSite('apart');
  await site.follow(QUICK_START, '1');
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

describe('on empty clusters', { timeout }, () => {
  test('an image that cannot be pulled installs nothing', async () => {
    const attempt = site.follow(QUICK_START, '2', (text) => text.replace(IMAGE, 'localhost:1/antipode'));

    await expect(attempt).rejects.toThrow(/^antipode: objective cannot pull .*--image/m);
    expect(await releases()).toBe('');
  });

  test('one command protects the cluster, and a second tests it', async () => {
    await site.follow(QUICK_START, '2', (text) => text.replace('--no-policy', ''));

    expect(await get('objective', '-n dr drs shop shop-data', '.items[*].status.phase')).toBe(
      'Protected Protected',
    );
    for (const region of ['eu-west', 'eu-north'])
      expect(await site.run(`kubectl --context ${region} get ns,pvc -A`)).not.toContain('antipode-check');
    await dr('region test eu-west -n dr');
  });

  test('uninstall keeps the key and the data', async () => {
    const before = await key();

    await dr(`uninstall ${REGIONS}`);

    expect(await releases()).toBe('');
    for (const context of ['objective', 'eu-west', 'eu-north'])
      expect(
        await site.run(`kubectl --context ${context} get crd,clusterrole,validatingadmissionpolicy -o name`),
      ).not.toContain('antipode');
    expect([await key(), await prefilled()]).toEqual([before, 'Bound']);
  });
});

describe('on an earlier installation', { timeout }, () => {
  let point: string | undefined;
  const order = (region: Cluster, item: string) =>
    sql(region, `INSERT INTO orders (item) VALUES ('${item}')`);
  const ordersIn = (region: Cluster) =>
    sql(
      region,
      "SELECT item, count(*) FROM orders WHERE item IN ('first', 'west', 'north') GROUP BY 1 ORDER BY 1",
    );
  const untilProtected = () =>
    site.run("kubectl -n dr wait --for=jsonpath='{.status.phase}'=Protected --timeout=5m drs/shop");

  beforeAll(async () => {
    await dr(`uninstall ${REGIONS} --delete-data --force`);
    await installEarlier();
  }, 3_600_000);

  test('an upgrade keeps the key and the values, and restores a point from before', async () => {
    const before = await key();
    const points = await get('objective', '-n dr rp', '.items[?(@.status.verifiedAt)].metadata.name');
    point = points.split(' ').at(-1);
    await site.run(`kubectl -n dr patch rp ${point} --type=merge -p '{"spec":{"keep":"from 0.5.0"}}'`);

    await dr(`install ${REGIONS}`);

    const image = `${IMAGE}:${ANTIPODE_VERSION}`;
    expect(
      await get('objective', '-n antipode-system deploy/antipode', '.spec.template.spec.containers[0].image'),
    ).toBe(image);
    for (const region of ['eu-west', 'eu-north']) {
      expect(await get(region, '-n antipode-data cm/antipode-mover', '.data.image')).toBe(image);
      const values = await site.run(
        `helm --kube-context ${region} -n antipode-system get values antipode -o json`,
      );
      expect(JSON.parse(values)).toMatchObject({ bothWays: true, hooks: { enabled: true } });
    }
    expect(await key()).toBe(before);
    expect(await get('objective', '-A drp,drs', '.items[*].metadata.name')).toBe('shop');
    await untilProtected();
    await dr(`test shop -n dr --point ${point}`);
  });

  test('a failover restores the volume from that point', async () => {
    await order(site.clusters.source, 'west');
    await dr('capture shop -n dr');

    await dr(`failover shop -n dr --point ${point} --yes`);

    expect(await ordersIn(site.clusters.recovery)).toEqual(['first|10000']);
  });

  test('the next failover restores it from a new point', async () => {
    await untilProtected();
    await order(site.clusters.recovery, 'north');
    await dr('capture shop -n dr');
    const latest = await get('objective', '-n dr drs/shop', '.status.recoveryPoint.name');

    await dr(`failover shop -n dr --from eu-north --point ${latest} --yes`);

    expect(await ordersIn(site.clusters.source)).toEqual(['first|10000', 'north|1']);
    await untilProtected();
  });

  test('uninstall --delete-data removes the volumes too', async () => {
    await dr(`uninstall ${REGIONS} --delete-data`);

    expect(await releases()).toBe('');
    expect(await site.run('kubectl --context eu-north get ns -o name')).not.toContain('antipode-data');
    await site.run('kubectl --context eu-west -n shop-data rollout status statefulset/db --timeout=1m');
  });
});
