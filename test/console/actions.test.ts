/** Tests the actions in the console, by keyboard where that matters, and the requests that they send. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { runningFailover } from './sample-executions.ts';
import { HOSTILE_TEXT } from './sample-object.ts';
import { lostRegion, quiet, scenario } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
let cluster: ServedCluster;

beforeEach(async () => {
  cluster = await serveCluster(shown.pages, quiet);
});
afterEach(() => cluster.close());

const open = async (hash: string) =>
  (await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' })).page;

it('starts a test by keyboard and goes to its page', async () => {
  const page = await open('#/scenario/dr/shop');
  await page.locator('button[aria-disabled=false]:text-is("Run DR test")').focus();
  await page.keyboard.press('Enter');
  await page.waitForURL('**/#/execution/dr/shop-test-x7k2p');

  expect(cluster.created).toMatchObject([
    {
      path: '/api/kube/apis/antipode.dev/v1alpha1/namespaces/dr/drexecutions',
      object: { kind: 'DRExecution', spec: { scenario: 'shop', kind: 'Test' } },
    },
  ]);
});

it('shows a cluster change without a reload, also in the title', async () => {
  const page = await open('');
  cluster.put('regionhealths', lostRegion('eu-west'));
  await page.waitForSelector('h1:text("eu-west is down")');

  expect(await page.title()).toBe('eu-west is down – Antipode');
});

it('controls a running execution, and cancels it only after a confirmation', async () => {
  cluster.put('drexecutions', runningFailover);
  const page = await open(`#/execution/dr/${runningFailover.metadata.name}`);
  await page.getByRole('button', { name: 'Pause' }).click();
  await page.getByRole('button', { name: 'Resume' }).waitFor();
  await page.getByRole('button', { name: 'Cancel…' }).click();
  expect(cluster.changed).toMatchObject([{ patch: { spec: { control: { paused: true } } } }]);

  await page.getByRole('button', { name: 'Confirm cancellation' }).click();
  await page.getByText('The execution was cancelled and').waitFor();
});

it('only asks after a double-click on Cancel, and pauses only once', async () => {
  cluster.put('drexecutions', runningFailover);
  const page = await open(`#/execution/dr/${runningFailover.metadata.name}`);
  await page.getByRole('button', { name: 'Pause' }).dblclick();
  await page.getByRole('button', { name: 'Resume' }).waitFor();
  await page.getByRole('button', { name: 'Cancel…' }).dblclick();
  await page.getByRole('heading', { name: 'Cancel billing-auto-1?' }).waitFor();
  expect(await problemsOnAllScreens(page, 'cancel')).toEqual([]);
  await page.getByRole('button', { name: 'Let it continue' }).click();

  expect(cluster.changed.map(({ patch }) => patch)).toEqual([{ spec: { control: { paused: true } } }]);
});

it('keeps a button focusable when the user lacks permission, and explains why', async () => {
  cluster.behavior.isAllowed = false;
  const page = await open('#/scenario/dr/shop');
  await page.waitForSelector('text=You do not have permission to create DRExecutions in namespace dr.');
  await page.getByRole('button', { name: 'Run DR test', exact: true }).focus();
  await page.keyboard.press('Enter');

  expect(cluster.created).toEqual([]);
});

it('reports a lost connection, blocks actions, and reconnects automatically', async () => {
  const page = await open('#/scenario/dr/shop');
  cluster.behavior.isOffline = true;
  await page.waitForSelector('text=/Not live since \\d\\d:\\d\\d:\\d\\d UTC/');
  await page.waitForSelector('text=There is no connection to the cluster.');
  await page.getByRole('button', { name: 'Run DR test', exact: true }).click({ force: true });
  cluster.behavior.isOffline = false;
  await page.waitForSelector('text=/^Live, /');

  expect(cluster.created).toEqual([]);
});

it('fails over by keyboard alone, once the name is typed', async () => {
  cluster.put('regionhealths', lostRegion('eu-west'));
  const page = await open('');
  await page.getByRole('link', { name: 'Fail over…: shop' }).focus();
  await page.keyboard.press('Enter');
  await page.getByLabel('Type shop to confirm').focus();
  await page.keyboard.press('Enter');
  await page.waitForSelector('text=Type shop first.');
  expect(cluster.created).toEqual([]);
  await page.keyboard.type('shop');
  await page.waitForSelector('button[type=submit][aria-disabled=false]');
  await page.keyboard.press('Enter');
  await page.waitForURL('**/#/execution/dr/shop-over-x7k2p');

  expect(cluster.created.map(({ object }) => object['spec'])).toEqual([
    {
      scenario: 'shop',
      kind: 'Failover',
      from: 'eu-west',
      recoveryPoint: 'latest',
      reason: expect.stringContaining('eu-west has been down since') as unknown,
      requestedBy: 'ada',
    },
  ]);
});

it('shows the message of a refused failover as plain text', async () => {
  const page = await open('#/failover/dr/shop');
  await page.route('**/namespaces/dr/drexecutions', (route) =>
    route.fulfill({ status: 403, json: { message: HOSTILE_TEXT } }),
  );
  await page.getByLabel('Reason').fill(HOSTILE_TEXT);
  await page.getByLabel('Type shop to confirm').fill('shop');
  await page.getByRole('button', { name: 'Fail over shop' }).click();
  await page.getByRole('alert').getByText(HOSTILE_TEXT).waitFor();

  expect(await problemsOnAllScreens(page, 'failover-refused')).toEqual([]);
  expect(await page.title()).not.toContain('broken');
});

it('states that all PVCs are restored only if the scenario has PVCs', async () => {
  cluster.put('drscenarios', scenario('stateless', { status: { volumes: [] } }));
  const countNotices = async (name: string) => {
    const page = await open(`#/failover/dr/${name}`);
    await page.waitForSelector('dialog .loss');
    return page.getByText('All replicated PVCs will be restored with their data.').count();
  };

  expect([await countNotices('shop'), await countNotices('stateless')]).toEqual([1, 0]);
});

it('gives the loss of a PVC without a copy as everything in it, and never as a duration', async () => {
  const page = await open('#/failover/dr/media');
  const figure = page.locator('[aria-label="Key figures"]').getByText('everything in 1 volume');

  expect(await page.locator('dialog .loss').innerText()).toBe(
    'The failover will lose everything in 1 volume.',
  );
  await page.locator('dialog li').getByText('media/thumbnails').waitFor();
  await page.goto(page.url().replace('#/failover/', '#/scenario/'));
  await figure.waitFor();
});

it('shows a copy that was never restored as not protected, with its transfer, and warns before a failover', async () => {
  const claim = 'PersistentVolumeClaim/wiki/pages';
  const volumes = [
    { claim, strategy: 'Mover', reason: 'the mover copies it', consistency: 'Crash' } as const,
  ];
  const progress = { bytesDone: 2 ** 28, bytesTotal: 2 ** 30, bytesPerSecond: 2 ** 23, secondsRemaining: 96 };
  const transfers = [{ claim, operation: 'Prefill', region: 'eu-north', ...progress } as const];
  cluster.put('drscenarios', scenario('wiki', { status: { volumes, transfers } }));

  const page = await open('#/failover/dr/wiki');

  await page.waitForSelector('dialog .loss');
  expect(await page.locator('dialog').textContent()).toContain(
    'PVC wiki/pages: eu-north has not yet restored',
  );
  const row = await page.locator('tr', { hasText: 'Mover, not protected' }).textContent();
  expect(row).toMatch(/not protected.*Crash-consistent.*256.0 MiB of 1.0 GiB, 8.0 MiB\/s, 1m36s left/);
});

it('closes the dialog on Escape without starting anything', async () => {
  const page = await open('#/failover/dr/shop');
  await page.waitForSelector('dialog[open]');
  await page.keyboard.press('Escape');
  await page.waitForURL('**/#/scenario/dr/shop');

  // The URL changes before the page is rendered.
  await page.waitForSelector('dialog', { state: 'detached' });
  expect(cluster.created).toEqual([]);
});

it('shows changes on more pages at once than a browser has connections for', async () => {
  const first = await open('');
  const others = await Promise.all(
    [1, 2, 3].map(async () => {
      const page = await first.context().newPage();
      await page.goto(cluster.url);
      await page.waitForSelector('h1:text("objectives")');
      return page;
    }),
  );
  cluster.put('regionhealths', lostRegion('eu-west'));

  const titles = [first, ...others].map(async (page) => {
    await page.waitForSelector('h1:text("eu-west is down")');
    return page.title();
  });
  expect(new Set(await Promise.all(titles))).toEqual(new Set(['eu-west is down – Antipode']));
});
