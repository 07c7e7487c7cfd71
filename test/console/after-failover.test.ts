/** Tests the console on the objects that the demo leaves after a failover, as an earlier release wrote them. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { load } from 'js-yaml';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { at } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { reversedStatus } from '../support/moves.ts';
import { RELEASED, releasedObjects } from '../support/released.ts';
import { expandSections, openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { runningFailover } from './sample-executions.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const FAILOVER = 'shop-failover-tqlfar';
const TIMESTAMP = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g;
const FIXTURE_FAILOVER_START = Date.parse('2026-12-25T08:52:03Z');

/** The objects of the fixture, with all times shifted so that the failover started 100 seconds ago. */
async function failedOver(): Promise<readonly KubeObject[]> {
  const shift = Date.now() - 100_000 - FIXTURE_FAILOVER_START;
  const json = JSON.stringify(await releasedObjects('d3d676b', 'failed-over.yaml'));
  return JSON.parse(
    json.replace(TIMESTAMP, (time) => new Date(Date.parse(time) + shift).toISOString()),
  ) as KubeObject[];
}

const shown = bundled();
let cluster: ServedCluster;
let objects: readonly KubeObject[];

beforeEach(async () => {
  objects = await failedOver();
  const ofKind = (kind: string) => objects.filter((object) => object.kind === kind);
  const { items } = load(await readFile(join(RELEASED, 'd3d676b/away-and-protected-cm.yaml'), 'utf8')) as {
    items: KubeObject[];
  };
  cluster = await serveCluster(shown.pages, {
    regionhealths: ofKind('RegionHealth'),
    drscenarios: ofKind('DRScenario'),
    drexecutions: ofKind('DRExecution'),
    recoverypoints: ofKind('RecoveryPoint'),
    configmaps: items,
  });
});
afterEach(() => cluster.close());

const open = async (hash: string) =>
  (await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' })).page;

function updateStatus(plural: string, name: string, changes: object): void {
  const object = objects.find(({ metadata }) => metadata.name === name);
  if (object === undefined) throw new Error(`the fixture has no ${name}`);
  cluster.put(plural, { ...object, status: { ...Object(at(object, 'status')), ...changes } });
}

describe('a scenario that is not protected after its failover', () => {
  it('is not shown as healthy on the overview, and has all changes at risk', async () => {
    const page = await open('');
    const table = page.locator('table.scenarios');

    expect(await table.innerText()).toMatch(
      /Failed over, not protected.*All changes \(\d+ min.*Not recoverable/s,
    );
    expect(await table.locator('.icon.ok').count()).toBe(0);
    expect(await problemsOnAllScreens(page, 'failed-over-overview')).toEqual([]);
  });

  it('is named in the title of the overview once both regions are healthy', async () => {
    updateStatus('regionhealths', 'eu-west', { verdict: 'Healthy' });
    const page = await open('');

    expect(await page.locator('h1').innerText()).toBe('1 scenario is not protected');
  });

  it('shows the loss of the past failover only under its own label', async () => {
    const page = await open('#/scenario/dr/shop');
    const fact = (term: string) => page.locator('.facts > div', { hasText: term }).innerText();

    expect(await fact('Data lost if eu-north failed now')).toContain('All changes');
    expect(await fact('Last failover')).toMatch(/lost 3 s\s+recovered in 11 s/);
    expect(await page.locator('.page-head .icon.warn').count()).toBe(1);
  });

  it('collapses conditions and details, and plots both objectives', async () => {
    const page = await open('#/scenario/dr/shop');

    expect(await page.getByText('all changes made there are lost').isVisible()).toBe(true);
    expect(await page.getByText('Accepted: True').isVisible()).toBe(false);
    expect(await page.locator('#points table').count()).toBe(0);
    await page.getByRole('img', { name: /^Recovery point age.*above the RPO\. The RPO is/ }).waitFor();
    await page
      .getByRole('img', {
        name: /^Measured recovery times.*Failover shop-failover-tqlfar: 11 s\. The RTO is 2 min/,
      })
      .waitFor();
    expect(await problemsOnAllScreens(page, 'failed-over')).toEqual([]);
  });

  it('highlights the path that was measured to be slowest', async () => {
    const page = await open('#/scenario/dr/shop');
    await expandSections(page);
    await page.waitForSelector('.sheet');

    // In the fixture, the CRD and its object take 3.4 s, and the median path through the database takes less.
    expect(await page.locator('.unit.on-path').allInnerTexts()).toEqual([
      expect.stringContaining('CustomResourceDefinition'),
      expect.stringContaining('Promotion'),
    ]);
    expect(await problemsOnAllScreens(page, 'failed-over-expanded')).toEqual([]);
  });
});

it.each(['', '#/scenario/dr/shop', `#/execution/dr/${FAILOVER}`, '#/execution/dr/can-we-come-back'])(
  'shows no raw timestamp at %j',
  async (hash) => {
    const page = await open(hash);
    await expandSections(page);

    expect(await page.locator('main').textContent()).not.toMatch(TIMESTAMP);
  },
);

describe('the signed report', () => {
  const name = 'antipode-report-failover';
  const route = `**/api/reports/dr/${FAILOVER}`;
  const publish = () =>
    updateStatus('drexecutions', FAILOVER, {
      evidence: { state: 'Written', json: 'a.json', configMap: name },
    });

  it.each([
    ['json', '{"signed":"ü"}'],
    ['html', '<script>document.title="broken"</script>'],
  ])('is downloaded as %s, unchanged', async (format, content) => {
    publish();
    const page = await open(`#/execution/dr/${FAILOVER}`);
    const json = { kind: 'verified', json: '', html: '', [format]: content };
    await page.route(route, (request) => request.fulfill({ json }));

    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: `(${format.toUpperCase()})` }).click(),
    ]);

    expect(download.suggestedFilename()).toBe(`${FAILOVER}.${format}`);
    expect(await text(await download.createReadStream())).toBe(content);
  });

  it.each([
    [200, `The report was replaced: it does not have the key sha256:${'0'.repeat(64)}`],
    [502, 'the API server is unreachable'],
  ])('explains a %i response', async (status, message) => {
    publish();
    const page = await open(`#/execution/dr/${FAILOVER}`);
    await page.route(route, (request) => request.fulfill({ status, json: { kind: 'unavailable', message } }));
    await page.getByRole('button', { name: '(JSON)' }).click();

    expect(await page.getByRole('alert').innerText()).toContain(message);
    expect(await problemsOnAllScreens(page, `report-${status}`)).toEqual([]);
  });

  it('that was not published is only in the store', async () => {
    const page = await open(`#/execution/dr/${FAILOVER}`);

    expect(await page.locator('#report').innerText()).toMatch(
      /was not published.*antipode\/reports\/dr\.shop\//,
    );
    expect(await page.getByRole('button', { name: 'Download' }).count()).toBe(0);
  });
});

describe('setting the active region', () => {
  async function openDialog() {
    const page = await open('#/scenario/dr/shop');
    await page.getByRole('button', { name: 'Set active region…' }).click();
    await page.getByRole('combobox', { name: 'Active region' }).selectOption('eu-west');
    return page;
  }

  it('states the consequences, and sets the annotation once the name is typed', async () => {
    const page = await openDialog();
    expect(await page.getByRole('dialog').innerText()).toMatch(
      /eu-north is fenced.*No data is copied.*DNS records are not switched/s,
    );
    expect(await problemsOnAllScreens(page, 'activate')).toEqual([]);
    await page.getByLabel('Type shop to confirm').press('Enter');
    expect(cluster.changed).toEqual([]);

    await page.getByLabel('Type shop to confirm').fill('shop');
    await page.getByRole('button', { name: 'Activate eu-west' }).click();
    await page.getByText('Requested eu-west as the active region.').waitFor();

    expect(cluster.changed).toEqual([
      {
        path: '/api/kube/apis/antipode.dev/v1alpha1/namespaces/dr/drscenarios/shop',
        patch: { metadata: { annotations: { 'antipode.dev/runs-in': 'eu-west@6' } } },
      },
    ]);
  });

  it.each([
    [
      'has moved since',
      () => updateStatus('drscenarios', 'shop', { gates: [{ region: 'eu-west', state: 'Open', epoch: 9 }] }),
    ],
    [
      'is still running',
      () => cluster.put('drexecutions', { ...runningFailover, spec: { scenario: 'shop', kind: 'Failover' } }),
    ],
  ])('is refused with "%s" if the scenario changes during the confirmation', async (message, change) => {
    const page = await openDialog();
    await page.getByLabel('Type shop to confirm').fill('shop');
    change();
    await page.getByRole('dialog').getByText(message).waitFor();
    await page.getByLabel('Type shop to confirm').press('Enter');

    expect(cluster.changed).toEqual([]);
  });

  it('needs permission to patch the scenario', async () => {
    cluster.behavior.isAllowed = false;
    const page = await open('#/scenario/dr/shop');
    await page.getByText('You do not have permission to patch DRScenarios in namespace dr.').waitFor();

    expect(await page.getByRole('button', { name: 'Set active region…' }).isDisabled()).toBe(true);
  });
});

describe('a scenario whose replication is reversed while its old region is down', () => {
  beforeEach(() => {
    const placement = { ...reversedStatus().placement, departure: { recoveryPoint: 'p' } };
    const volumes = [{ claim: 'PersistentVolumeClaim/shop/db', strategy: 'Mover', reason: 'requested' }];
    updateStatus('drscenarios', 'shop', { placement, volumes, data: '0/1' });
  });

  it('counts as failed over', async () => {
    expect(await (await open('')).locator('.tally').innerText()).toMatch(/1\s+failed over/);
  });

  it('has the data of a PVC that the old region has yet to restore', async () => {
    const page = await open('#/scenario/dr/shop');

    expect(await page.getByLabel('Key figures').innerText()).toMatch(/1 of 1.*1 not protected/s);
  });

  it('no longer calls that region down once it is back', async () => {
    updateStatus('regionhealths', 'eu-west', { recoversAt: new Date(Date.now() + 90_000).toISOString() });
    const page = await open('');

    expect(await page.locator('h1').innerText()).toBe('eu-west is recovering');
    expect(await page.title()).toBe('Antipode');
  });
});
