/** Tests the console on real clusters, by keyboard alone: protect a shop, test it, and fail over when its region dies. */
import { readFile } from 'node:fs/promises';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { deployShop, loadShop, type Shop } from '../../../hack/harness/shop.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { openBrowser, problemsOnAllScreens } from '../../console/browser.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, FAILED_FOR, installOn } from '../support/antipode.ts';
import { tabTo } from './keyboard.ts';
import { type OpenConsole, openConsole } from './open-console.ts';
import { READER, readerOf } from './reader.ts';

const KEY = { namespace: 'console-dr', name: 'storefront' };
const MINUTES = 60_000;
let lab: Lab;
let antipode: Antipode;
let shop: Shop;
let browser: Browser;
let ours: OpenConsole;
const opened: OpenConsole[] = [];

async function open(kubeconfig: string): Promise<OpenConsole> {
  const one = await openConsole(browser, kubeconfig);
  opened.push(one);
  return one;
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: ['recovery.tests=true'] });
  shop = await loadShop(KEY.name);
  await deployShop(lab.source, shop);
  await apply(lab.objective, [aNamespace(KEY.namespace)]);
  browser = await openBrowser();
  ours = await open(await lab.objective.linkedKubeconfig());
  // A page reload would clear this marker.
  await ours.page.evaluate('globalThis.isSame = true');
});

afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  for (const page of browser.contexts().flatMap((context) => context.pages()))
    console.log(`--- ${page.url()}\n${await page.innerText('body')}`);
  console.log(`--- the operator\n${(await antipode.log()).slice(-8000)}`);
});

afterAll(async () => {
  for (const one of opened) await one.close();
  await browser?.close();
  await antipode?.remove();
  await lab?.source.start();
});

it('creates a scenario for a shop', async () => {
  const { page } = ours;
  const press = async (name: string): Promise<void> => {
    await tabTo(page.getByRole('button', { name }).and(page.locator('[aria-disabled=false]')));
    await page.keyboard.press('Enter');
  };
  await tabTo(page.getByRole('link', { name: 'New scenario' }));
  await page.keyboard.press('Enter');
  await tabTo(page.getByLabel('Source region'));
  await page.keyboard.type(lab.source.name);
  await tabTo(page.getByLabel('Recovery region'));
  await page.keyboard.type(lab.recovery.name);
  await tabTo(page.getByLabel('Namespace of the scenario'));
  await page.keyboard.press('ControlOrMeta+A');
  await page.keyboard.type(KEY.namespace);
  await press('Next');
  // A namespace without volumes is fully protected in any lab configuration.
  await tabTo(page.getByRole('checkbox', { name: shop.namespaces[0], exact: true }));
  await page.keyboard.press('Space');
  await page.getByRole('checkbox', { name: 'web Deployment' }).waitFor();
  expect(await problemsOnAllScreens(page, 'live-wizard')).toEqual([]);
  await press('Next');
  await page.getByText('Expected recovery time').waitFor();
  expect(await problemsOnAllScreens(page, 'live-review')).toEqual([]);
  await press('Start protecting');

  await page.waitForSelector(`h1:focus:text-is("${KEY.name}")`);
  await page.waitForSelector('.page-head :text("Never tested")', { timeout: MINUTES });
  const left = () => lab.objective.kubectl(['-n', KEY.namespace, 'get', 'drs', '-o', 'name']);
  await expect.poll(left).toBe(`drscenario.antipode.dev/${KEY.name}\n`);
});

it('tests a shop, and shows it as protected from then on', async () => {
  const { page } = ours;
  await tabTo(page.locator('button[aria-disabled=false]:text-is("Run DR test")'));
  await page.keyboard.press('Enter');
  await page.waitForSelector(`h1:focus:text("Test of ${KEY.name}")`);
  await page.waitForSelector('#report :text("Test succeeded")', { timeout: 3 * MINUTES });
  expect(await problemsOnAllScreens(page, 'live-test')).toEqual([]);
  await tabTo(page.getByRole('link', { name: KEY.name, exact: true }));
  await page.keyboard.press('Enter');

  await page.waitForSelector('.page-head :text-is("Protected")', { timeout: MINUTES });
  expect(await problemsOnAllScreens(page, 'live-scenario')).toEqual([]);
});

it('shows everything to a read-only user, and names the permission that the API server would refuse', async () => {
  const { page, browserErrors } = await open(await readerOf(lab.objective));
  const missing = `You do not have permission to create DRExecutions in namespace ${KEY.namespace}.`;
  const before = await executions();
  await tabTo(page.getByRole('link', { name: KEY.name, exact: true }));
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: KEY.name, level: 1 }).waitFor();
  await page.getByText(missing).first().waitFor();
  await tabTo(page.getByRole('button', { name: 'Run DR test', exact: true }));
  await page.keyboard.press('Enter');
  expect(await problemsOnAllScreens(page, 'live-reader')).toEqual([]);
  expect(await page.locator('h2').allInnerTexts()).toEqual(await ours.page.locator('h2').allInnerTexts());
  await tabTo(page.getByRole('link', { name: 'Fail over…' }));
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').getByText(missing).waitFor();
  expect(await problemsOnAllScreens(page, 'live-reader-failover')).toEqual([]);

  expect(await executions()).toBe(before);
  const execution = {
    apiVersion: API_VERSION,
    kind: 'DRExecution',
    metadata: { namespace: KEY.namespace, name: 'theirs' },
    spec: { scenario: KEY.name, kind: 'Test' },
  };
  const attempt = lab.objective.kubectl(['create', `--as=${READER}`, '-f', '-'], {
    input: JSON.stringify(execution),
  });
  await expect(attempt).rejects.toThrow(/forbidden/);
  expect(browserErrors).toEqual([]);
});

const executions = (): Promise<string> =>
  lab.objective.kubectl(['-n', KEY.namespace, 'get', 'drexecutions', '-o', 'name']);

it('reports the outage without a reload, and fails over by keyboard alone, through to the report', async () => {
  const { page, browserErrors } = ours;
  await tabTo(page.getByRole('link', { name: 'Overview' }));
  await page.keyboard.press('Enter');
  await page.waitForSelector('h2:text("Regions")');
  await lab.source.kill();
  await page.waitForSelector(`h1:text("${lab.source.name} is down")`, {
    timeout: FAILED_FOR * 1000 + MINUTES,
  });
  expect(await page.title()).toBe(`${lab.source.name} is down – Antipode`);
  expect(await problemsOnAllScreens(page, 'live-lost')).toEqual([]);

  await tabTo(page.getByRole('link', { name: `Fail over…: ${KEY.name}` }));
  await page.keyboard.press('Enter');
  await page.waitForSelector(`h2:focus:text("Fail over ${KEY.name}")`);
  expect(await problemsOnAllScreens(page, 'live-failover')).toEqual([]);
  await tabTo(page.getByLabel(`Type ${KEY.name} to confirm`));
  await page.keyboard.type(KEY.name);
  await tabTo(page.getByRole('button', { name: `Fail over ${KEY.name}` }));
  await page.keyboard.press('Enter');
  await page.waitForSelector(`h1:focus:text("Failover of ${KEY.name}")`);

  await page.waitForSelector('#report :text("Failover succeeded")', { timeout: 3 * MINUTES });
  expect(await problemsOnAllScreens(page, 'live-report')).toEqual([]);
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: '(HTML)' }).click(),
  ]);
  expect(await readFile(await download.path(), 'utf8')).toMatch(/<h1>Failover of \S+ succeeded/);
  expect(await page.evaluate('globalThis.isSame')).toBe(true);
  expect(browserErrors).toEqual([]);
  const web = ['-n', shop.namespaces[0], 'rollout', 'status', 'deployment/web', '--timeout=1s'];
  expect(await lab.recovery.kubectl(web)).toContain('successfully rolled out');
});

it('reports a stopped operator, also to the user who may not read its Lease', async () => {
  const pages = opened.map(({ page }) => page);
  for (const page of pages) await page.waitForSelector('text=/^Live, /');
  await antipode.operator().stop();

  for (const page of pages) {
    await page.waitForSelector('main > :first-child:has-text("stale")', { timeout: 2 * MINUTES });
    expect(await page.innerText('.fresh')).toContain('Stale');
  }
  expect(await problemsOnAllScreens(ours.page, 'live-stale')).toEqual([]);
});
