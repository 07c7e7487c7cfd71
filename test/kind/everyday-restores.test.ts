/** Deletes a file, a table and a ConfigMap of the running shop, and brings each back by following the manual. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bash } from '../../hack/kind/bash.ts';
import { shopWith } from '../../hack/kind/follow.ts';
import { sql } from '../../hack/kind/orders.ts';
import { makeSite, type Site } from './site.ts';

const timeout = 600_000;
const WEST = 'kubectl --context eu-west -n shop';
const UPLOADS = `sed 's/files/uploads/g' test/kind/files.yaml`;
const INVOICE = "stat -c '%u:%g %a %y' invoices/42.pdf; cat invoices/42.pdf";
let site: Site;
let [invoice, pods] = ['', ''];

const query = (text: string) => sql(site.clusters.source, text);
const inUploads = (script: string) =>
  site.clusters.source.kubectl(['-n', 'shop', 'exec', 'deployment/uploads', '--', 'sh', '-ec', script]);
const podsOfShop = () =>
  site.run(`for namespace in shop shop-data; do
    ${WEST} -n $namespace get pods -o 'jsonpath={..uid} {..restartCount}'; done`);
const newest = (field: string) =>
  site.run(
    `kubectl -n dr get drx --sort-by=.metadata.creationTimestamp -o 'jsonpath={.items[-1:].${field}}'`,
  );

/** The mistakes are not two hours old. */
const follow = (heading: string, change = (text: string) => text) =>
  site.follow('recover/restore-data', heading, (text) =>
    change(text).replaceAll('--at "2h ago"', '--point good'),
  );

beforeAll(async () => {
  site = await makeSite('apart');
  await bash('hack/kind/local-path.sh');
  await site.run(`${UPLOADS} | ${WEST} apply -f -
    ${WEST} create configmap settings --from-literal=LOG_LEVEL=info
    ${WEST} rollout status deployment/uploads --timeout=5m`);
  await inUploads(
    'mkdir invoices; echo paid > invoices/42.pdf; chown 1234:5678 invoices/*; chmod 640 invoices/*',
  );
  await query('CREATE TABLE coupons AS SELECT generate_series(1, 1000) AS id');
  const shop = shopWith({ rpo: '15m', volumes: 'mover: { allowLiveCopy: [shop/uploads] }' });
  // The weekly DR test would keep the database from being opened while it runs.
  const untested = (text: string) =>
    shop(text).replace(/^spec:\n/m, '$&  verification: { scheduled: false }\n');
  for (const section of ['1', '2', '3']) await site.follow('quick-start', section, untested);
  await site.run('kubectl dr capture shop -n dr --name good --keep');
  [invoice, pods] = [await inUploads(INVOICE), await podsOfShop()];

  await inUploads('rm invoices/42.pdf; echo later > invoices/43.pdf');
  await query("DROP TABLE coupons; INSERT INTO orders (item) VALUES ('after the mistake')");
  await site.run(`${WEST} delete configmap settings; ${WEST} create configmap later`);
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('a file comes back with its owner, mode and time, and an undo removes it', { timeout }, async () => {
  await follow('Put a file back');
  expect(await inUploads(INVOICE)).toBe(invoice);

  const name = await newest('metadata.name');
  await follow('Undo a restore', (text) => text.replace('EXECUTION', `${name} --yes`));
  expect(await inUploads('ls -A . invoices; cat invoices/43.pdf')).toBe(
    '.:\ninvoices\n\ninvoices:\n43.pdf\nlater\n',
  );
});

test("a database's files are refused", { timeout }, async () => {
  const command = 'kubectl dr restore shop pvc/shop-data/data-db-0 --path pgdata/base -n dr --point good';

  await expect(site.run(command)).rejects.toThrow('kubectl dr open-database');
});

test('a dropped table comes back from a database that runs alone', { timeout }, async () => {
  await follow('Open a database');
  const id = await newest('status.plan.drill.id');
  const running = await site.clusters.recovery.kubectl([
    'get',
    'deployments,statefulsets',
    '-A',
    '--no-headers',
  ]);
  await follow('Bring a table back', (text) => text.replace('0a1b2c3d', id));

  expect(running.match(new RegExp(`^drill-${id}-shop.*`, 'gm'))).toEqual([expect.stringContaining('/db ')]);
  expect(await query('SELECT count(*) FROM coupons')).toEqual(['1000']);
  expect(await query("SELECT count(*) FROM orders WHERE item = 'after the mistake'")).toEqual(['1']);
});

test('a ConfigMap comes back, and no restore has restarted a Pod', { timeout }, async () => {
  await follow('Restore objects');

  expect(await site.run(`${WEST} get configmap settings later -o 'jsonpath={..LOG_LEVEL}'`)).toBe('info');
  expect(await podsOfShop()).toBe(pods);
});
