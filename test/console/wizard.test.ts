/** Tests creating and editing a scenario in the wizard. The test plays the part of the operator. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { arrayAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { graphOf, graphStatusOf, shopGraph } from './sample-graph.ts';
import { quiet, region } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
const objective = region('us-east', { objective: true });
let cluster: ServedCluster;

beforeEach(async () => {
  cluster = await serveCluster(shown.pages, { ...quiet, regionhealths: [...quiet.regionhealths, objective] });
  cluster.behavior.onWrite = (object) => lookAt(object);
});
afterEach(() => cluster.close());

/** Like the operator, publishes a draft's preview: the list of namespaces, or the content of the selected ones. */
function lookAt(draft: KubeObject): void {
  const { name, generation } = draft.metadata;
  if (!name.startsWith('antipode-draft-')) return;
  const isList = arrayAt(draft, 'spec', 'resources', 'namespaces').length === 0;
  const listed = ['shop', 'shop-data', 'a'.repeat(63)].map((one) => `Namespace/${one}`);
  const record = isList
    ? { ...shopGraph, edges: [], units: listed.map((id) => ({ id, objects: [id] })) }
    : shopGraph;
  cluster.put('configmaps', graphOf(name, record));
  const graph = { ...graphStatusOf(record), observedGeneration: generation };
  cluster.put('drscenarios', { ...draft, status: { phase: 'Suspended', graph } });
}

const open = async (hash: string) =>
  (await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' })).page;

it('creates a scenario, in three steps, by keyboard, and leaves no draft', async () => {
  const page = await open('#/new');
  const next = () => page.keyboard.press('Enter');
  // Wait until the permission check has enabled the button.
  await page.locator('button[aria-disabled=false]:text-is("Next")').focus();
  await next();
  await page.getByText('Choose the region where the application runs.').waitFor();
  expect(await page.evaluate('document.activeElement.id')).toBe('source');
  expect(await problemsOnAllScreens(page, 'wizard-1')).toEqual([]);

  expect(await page.getByLabel('Recovery region').locator('option').allTextContents()).not.toContain(
    'us-east',
  );
  await page.keyboard.type('eu-w');
  await page.getByLabel('Recovery region').focus();
  await page.keyboard.type('eu-n');
  await page.getByLabel('RPO', { exact: true }).fill('0,5');
  await page.getByRole('button', { name: 'Next' }).focus();
  await next();
  await page.getByRole('checkbox', { name: 'shop', exact: true }).focus();
  await page.keyboard.press('Space');
  await page.getByRole('checkbox', { name: /^web Deployment/ }).waitFor();
  expect(await problemsOnAllScreens(page, 'wizard-2')).toEqual([]);

  await page.getByRole('button', { name: 'Next' }).focus();
  await next();
  await page.getByText('Expected recovery time').waitFor();
  expect(await problemsOnAllScreens(page, 'wizard-3')).toEqual([]);
  await page.getByLabel('Name').fill('new-shop');
  await next();
  await page.waitForURL('**/#/scenario/dr/new-shop');

  const spec = {
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '30s', rto: '15m' },
    resources: { namespaces: ['shop'] },
  };
  expect(cluster.created.at(-1)).toMatchObject({ object: { metadata: { name: 'new-shop' }, spec } });
  await expect
    .poll(() => cluster.changed.at(-1))
    .toMatchObject({
      path: expect.stringMatching(/drscenarios\/antipode-draft-/),
      patch: undefined,
    });
});

it('edits a scenario, and previews the changes first', async () => {
  const page = await open('#/change/dr/shop');
  await page.getByLabel('RTO', { exact: true }).fill('20');
  await page.getByRole('button', { name: 'Next' }).click();
  await page.getByRole('checkbox', { name: /^web Deployment/ }).uncheck();
  await page.getByRole('button', { name: 'Next' }).click();
  await page.getByText('10m → 20m').waitFor();
  expect(await problemsOnAllScreens(page, 'change')).toEqual([]);
  await page.getByRole('button', { name: 'Save' }).click();
  await page.waitForURL('**/#/scenario/dr/shop');

  const saved = cluster.changed.find(({ path }) => path.endsWith('/drscenarios/shop'));
  expect(saved?.patch).toEqual({
    spec: {
      objectives: { rpo: '5m', rto: '20m' },
      resources: {
        namespaces: ['shop'],
        exclude: expect.arrayContaining([expect.stringContaining('Deployment')]),
      },
      suspend: false,
    },
  });
});

it('names the missing permission for creating a scenario', async () => {
  cluster.behavior.isAllowed = false;
  const page = await open('#/new');
  await page.getByText('You do not have permission to create DRScenarios in namespace dr.').waitFor();
  await page.getByRole('button', { name: 'Next' }).focus();
  await page.keyboard.press('Enter');

  expect(await page.getByText('Choose the region where the application runs.').count()).toBe(0);
  expect(cluster.created).toEqual([]);
});
