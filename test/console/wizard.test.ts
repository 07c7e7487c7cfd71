/** Tests creating and editing a scenario in the wizard. The test plays the part of the operator. */
import type { Page } from 'playwright-core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { arrayAt, at } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import type { VolumeStatus } from '../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { aCondition } from '../support/moves.ts';
import { openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { graphOf, graphStatusOf, shopGraph } from './sample-graph.ts';
import { quiet, region } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
const objective = region('us-east', { objective: true });
let cluster: ServedCluster;
/** The PVCs that a preview finds. */
let volumes: readonly VolumeStatus[];

beforeEach(async () => {
  cluster = await serveCluster(shown.pages, { ...quiet, regionhealths: [...quiet.regionhealths, objective] });
  volumes = [];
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
  cluster.put('drscenarios', { ...draft, status: { phase: 'Suspended', graph, volumes } });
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

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const namespace = (page: Page, name: string) => page.getByRole('checkbox', { name, exact: true });

async function openReview(): Promise<Page> {
  const page = await open('#/new');
  await page.getByLabel('Source region').selectOption('eu-west');
  await page.getByLabel('Recovery region').selectOption('eu-north');
  await press(page, 'Next');
  await namespace(page, 'shop').check();
  await press(page, 'Next');
  await page.getByText('Expected recovery time').waitFor();
  return page;
}

it("keeps the form in the browser's history, and the name follows the namespaces until it is entered", async () => {
  const page = await openReview();
  const name = page.getByRole('textbox', { name: 'Name', exact: true });
  await page.goBack();
  await namespace(page, 'shop').uncheck();
  await namespace(page, 'shop-data').check();
  await page.goForward();
  expect(await name.inputValue()).toBe('shop-data');

  await name.fill('mine');
  await page.goBack();
  await namespace(page, 'shop-data').uncheck();
  await namespace(page, 'shop').check();
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('heading', { name: 'Regions' }).waitFor();
  await page.goBack();
  await press(page, 'Next');
  expect(await name.inputValue()).toBe('mine');
});

it('starts at the first incomplete step, whatever the address says', async () => {
  const page = await open('#/new/3');

  await page.waitForURL('**/#/new/1');
  expect(await page.innerText('[aria-current=step]')).toContain('Objectives');
});

it('asks about each PVC that would not be protected, and records the answers', async () => {
  volumes = [
    {
      claim: 'PersistentVolumeClaim/shop/uploads',
      strategy: 'Mover',
      reason: 'no snapshot',
      consistency: 'None',
    },
    { claim: 'PersistentVolumeClaim/shop/cache', strategy: 'Exclude', reason: 'it is ReadWriteOncePod' },
    { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Mover', reason: 'a snapshot' },
  ];
  const page = await openReview();
  await page.getByRole('textbox', { name: 'Name', exact: true }).fill('new-shop');
  await page.getByText('Choose what to do with PVC shop/uploads first.').waitFor();
  expect(await problemsOnAllScreens(page, 'wizard-pvcs')).toEqual([]);
  await page.getByRole('radio', { name: 'Copy it while in use' }).check();
  await page.getByRole('group', { name: 'PVC shop/cache' }).getByLabel('Do not copy').check();
  expect(await page.getByLabel('Manifest as YAML').innerText()).toContain('allowLiveCopy');
  await press(page, 'Start protecting');
  await page.waitForURL('**/#/scenario/dr/new-shop');

  expect(at(cluster.created.at(-1)?.object, 'spec', 'replication')).toEqual({
    volumes: {
      claims: [{ claim: 'shop/cache', strategy: 'Exclude' }],
      mover: { allowLiveCopy: ['shop/uploads'] },
    },
  });
});

it('saves another RPO while the source region is down', async () => {
  cluster.behavior.onWrite = (draft) => {
    if (!draft.metadata.name.startsWith('antipode-draft-')) return;
    const { generation: observedGeneration } = draft.metadata;
    const failed = {
      ...aCondition('Replicated', 'False', 'CaptureFailed'),
      message: 'cannot list Namespace',
      observedGeneration,
    };
    cluster.put('drscenarios', { ...draft, status: { conditions: [failed] } });
  };
  const page = await open('#/change/dr/shop');
  await page.getByLabel('RPO', { exact: true }).fill('30');
  await press(page, 'Next');
  await page.getByText('cannot list Namespace').waitFor();
  await press(page, 'Next');
  await page.getByText('5m → 30m').waitFor();
  await press(page, 'Save');
  await page.waitForURL('**/#/scenario/dr/shop');

  expect(cluster.changed.find(({ path }) => path.endsWith('/drscenarios/shop'))?.patch).toEqual({
    spec: { objectives: { rpo: '30m', rto: '10m' }, suspend: false },
  });
});
