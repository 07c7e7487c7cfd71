/** Tests the page of a region during its outage. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { ago, HOSTILE_TEXT } from './sample-object.ts';
import { lostRegion, region, scenario } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const held = {
  type: 'AutomaticFailover',
  status: 'False',
  reason: 'FailoverDenied',
  message: `refused (VolumeDataMissing): ${HOSTILE_TEXT}`,
  lastTransitionTime: ago(30),
} as const;
const thumbnails = {
  claim: 'PersistentVolumeClaim/media/thumbnails',
  strategy: 'Exclude' as const,
  reason: 'its storage class has no snapshots',
};
const counts = { protected: 5, ignored: 0, unprotected: 1 };
const night = {
  regionhealths: [lostRegion('eu-west'), region('eu-north')],
  drscenarios: [
    scenario('shop', {
      spec: { priority: 1 },
      status: { calls: [{ namespace: 'search', evidence: 'env' }] },
    }),
    scenario('search', {
      spec: { resources: { namespaces: ['search'] } },
      status: { rto: { predictedP95Millis: 400_000 } },
    }),
    scenario('media', { status: { volumes: [thumbnails] } }),
    scenario('billing', { conditions: [held] }),
    scenario('loyalty', { status: { recoveryPoint: undefined, recoveryPoints: [] } }),
    scenario('chat', {
      spec: { source: { region: 'eu-north' }, recovery: { region: 'eu-west' } },
      status: { activeRegion: 'eu-north' },
    }),
  ],
  drpolicies: [
    {
      apiVersion: API_VERSION,
      kind: 'DRPolicy',
      metadata: { namespace: 'dr', name: 'cluster' },
      spec: {
        source: { region: 'eu-west' },
        recovery: { region: 'eu-north' },
        tiers: [{ name: 'all', objectives: { rpo: '5m', rto: '10m' } }],
      },
      status: {
        coverage: {
          namespaces: counts,
          pvcs: counts,
          entries: [{ name: 'forgotten', state: 'Unprotected', message: HOSTILE_TEXT }],
        },
      },
    },
  ],
  drexecutions: [],
  recoverypoints: [],
};

const shown = bundled();
let cluster: ServedCluster;

beforeEach(async () => {
  cluster = await serveCluster(shown.pages, night);
});
afterEach(() => cluster.close());

it('fails over the chosen scenarios with one execution, dependencies first, by keyboard', async () => {
  const { page } = await openPage(shown.browser, cluster.url, { ...SIZES[1], theme: 'light' });
  await page.getByRole('link', { name: 'Fail over eu-west…' }).press('Enter');
  await page.getByRole('button', { name: 'Fail over…' }).press('Enter');
  await page.getByRole('checkbox', { name: 'media' }).press('Space');
  await page.getByLabel('Reason').fill('fire');
  await page.keyboard.press('Enter');
  await page.waitForSelector('text=Type eu-west first.');
  await page.getByLabel('Type eu-west').fill('eu-west');
  await page.getByRole('button', { name: 'Fail over 4 scenarios', disabled: false }).press('Enter');
  await page.getByRole('heading', { name: 'Failover of eu-west' }).waitFor();

  const group = { region: 'eu-west', only: ['dr/search', 'dr/shop', 'dr/billing', 'dr/loyalty'] };
  expect(cluster.created.map(({ object }) => object['spec'])).toEqual([
    { scenario: '*', kind: 'Failover', group, reason: 'fire', requestedBy: 'ada' },
  ]);
});

it('shows the plan and the coverage on all screens, and Escape starts nothing', async () => {
  const { page, browserErrors } = await openPage(shown.browser, `${cluster.url}#/region/eu-west`, {
    ...SIZES[0],
    theme: 'light',
  });
  await page.getByRole('rowheader', { name: 'forgotten' }).waitFor();
  const problems = await problemsOnAllScreens(page, 'region');
  await page.getByRole('button', { name: 'Fail over…' }).click();

  expect([...problems, ...(await problemsOnAllScreens(page, 'region-failover')), ...browserErrors]).toEqual(
    [],
  );
  await page.keyboard.press('Escape');
  await page.waitForSelector('button:focus:text("Fail over…")');
  expect(cluster.created).toEqual([]);
});
