/** Tests planned moves in the console, and the page of a scenario that has moved. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { abortedMoveStatus, aCondition, closable, fenced, reversedStatus } from '../support/moves.ts';
import { openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { HOSTILE_TEXT, object } from './sample-object.ts';
import { quiet, scenario } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
let cluster: ServedCluster;
const turned = reversedStatus();
const status = { ...turned, divergence: { ...turned.divergence, changes: [HOSTILE_TEXT] } };

beforeEach(async () => {
  const drscenarios = [scenario('shop', { status, conditions: [closable, fenced] })];
  cluster = await serveCluster(shown.pages, { ...quiet, drscenarios });
});
afterEach(() => cluster.close());

const open = async (hash: string) =>
  (await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' })).page;

it('shows the fenced region and its unreplicated changes, as text, on all screens', async () => {
  const page = await open('#/scenario/dr/shop');

  expect(await page.locator('#gates').textContent()).toMatch(/eu-westFenced.*<img src=x/);
  expect(await problemsOnAllScreens(page, 'turned-round')).toEqual([]);
});

it.each([
  ['Fail back', 'Failback'],
  ['Fail over', 'Failover'],
])('%s targets the primary region, and names the region that it leaves', async (verb, kind) => {
  const page = await open('#/scenario/dr/shop');
  await page.getByText(`${verb}…`).click();
  await page.getByRole('heading', { name: `${verb} shop to eu-west` }).waitFor();
  await page.getByLabel('Reason (recorded in the report)').fill('home again');
  await page.getByLabel('Type shop to confirm').fill('shop');
  await page.getByRole('button', { name: `${verb} shop` }).click();
  await page.waitForURL('**/#/execution/dr/*');

  expect(cluster.created).toMatchObject([{ object: { spec: { kind, from: 'eu-north' } } }]);
});

it.each(['Fail back…', 'Fail over…'])(
  '%s names the unreplicated changes that it replaces',
  async (button) => {
    const page = await open('#/scenario/dr/shop');
    await page.getByText(button).click();

    expect(await page.getByRole('dialog').innerText()).toMatch(
      /unreplicated changes to 1 object.*<img src=x.*shop\/db/s,
    );
  },
);

it('explains why a switchover is not possible', async () => {
  cluster.put(
    'drscenarios',
    scenario('shop', { conditions: [aCondition('Closable', 'False', 'MayNotFence')] }),
  );
  const page = await open('#/scenario/dr/shop');
  await page.getByText('a region cannot be fenced').waitFor();

  expect(await page.getByRole('button', { name: 'Switch over…' }).isDisabled()).toBe(true);
});

it('shows a move that was rolled back, with its steps', async () => {
  cluster.put(
    'drexecutions',
    object('DRExecution', 'storm', { scenario: 'shop', kind: 'Switchover' }, abortedMoveStatus()),
  );
  const page = await open('#/execution/dr/storm');
  await page.getByText('Switchover rolled back').waitFor();

  expect(await page.locator('#steps').textContent()).toMatch(/Take the final capture.*Roll back: unfence/);
});
