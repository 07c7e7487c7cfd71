/** Planned moves in the console, and a scenario that has moved. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { aCondition, closable, fenced, givenUp, turnedRound } from '../support/moves.ts';
import { openPage, problemsOnScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { ODD, object } from './sample-object.ts';
import { quiet, scenario } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
let cluster: ServedCluster;
const turned = turnedRound();
const status = { ...turned, divergence: { ...turned.divergence, changes: [ODD] } };

beforeEach(async () => {
  const drscenarios = [scenario('shop', { status, conditions: [closable, fenced] })];
  cluster = await serveCluster(shown.pages, { ...quiet, drscenarios });
});
afterEach(() => cluster.close());

const open = async (hash: string) =>
  (await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' })).page;

it('shows which region is closed and what it wrote, as text, on all screens', async () => {
  const page = await open('#/scenario/dr/shop');

  expect(await page.locator('#gates').textContent()).toMatch(/eu-westClosed.*<img src=x/);
  expect(await problemsOnScreens(page, 'turned-round')).toEqual([]);
});

it.each([
  ['Fail back', 'Failback'],
  ['Fail over', 'Failover'],
])('%s leads home, and names the region that is left', async (verb, kind) => {
  const page = await open('#/scenario/dr/shop');
  await page.getByText(`${verb}…`).click();
  await page.getByRole('heading', { name: `${verb} shop to eu-west` }).waitFor();
  await page.getByLabel('Reason, kept in the report').fill('home again');
  await page.getByLabel('Type shop to confirm').fill('shop');
  await page.getByRole('button', { name: `${verb} shop` }).click();
  await page.waitForURL('**/#/execution/dr/*');

  expect(cluster.created).toMatchObject([{ object: { spec: { kind, from: 'eu-north' } } }]);
});

it('says why there can be no switchover', async () => {
  cluster.put(
    'drscenarios',
    scenario('shop', { conditions: [aCondition('Closable', 'False', 'MayNotClose')] }),
  );
  const page = await open('#/scenario/dr/shop');
  await page.getByText('a region may not be closed').waitFor();

  expect(await page.getByRole('button', { name: 'Switch over…' }).isDisabled()).toBe(true);
});

it('shows a move that went back as given up, with its steps', async () => {
  cluster.put(
    'drexecutions',
    object('DRExecution', 'storm', { scenario: 'shop', kind: 'Switchover' }, givenUp()),
  );
  const page = await open('#/execution/dr/storm');
  await page.getByText('Switchover given up').waitFor();

  expect(await page.locator('#steps').textContent()).toMatch(/Make the last copy.*Go back: open/);
});
