/** Tests the dependency graph and the recovery point timeline on the scenario page. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { expandSections, openPage, picture, problemsOf, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { graphOf, graphStatusOf, largeGraph, shopGraph } from './sample-graph.ts';
import { ago, HOSTILE_TEXT, object } from './sample-object.ts';
import { quiet, scenario } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const [WIDE, NARROW] = SIZES;
const large = largeGraph(12, 20);
/** Spaced so that each point gets its own marker. */
const points = Array.from({ length: 12 }, (_, i) => ({
  name: `large-${i}`,
  sequence: 100 - i,
  capturedAt: ago(60 * 3 ** i),
  objects: 3,
  bytes: 1e6,
  digest: 'sha256:00',
  claims: 2,
  claimsWithData: i === 2 ? 1 : 2,
}));

const shown = bundled();
let cluster: ServedCluster;

beforeEach(async () => {
  const status = { graph: graphStatusOf(large), recoveryPoints: points };
  cluster = await serveCluster(shown.pages, {
    ...quiet,
    drscenarios: [...quiet.drscenarios, scenario('large', { status })],
    recoverypoints: [object('RecoveryPoint', 'large-8', { scenario: 'large', keep: HOSTILE_TEXT }, {})],
    configmaps: [...quiet.configmaps, graphOf('large', large)],
  });
});
afterEach(() => cluster.close());

async function open(name: string, size: (typeof SIZES)[number] = WIDE) {
  const { page } = await openPage(shown.browser, `${cluster.url}#/scenario/dr/${name}`, {
    ...size,
    theme: 'light',
  });
  await expandSections(page);
  return page;
}

it('highlights the slowest path, and states its basis', async () => {
  const page = await open('shop');
  await page.waitForSelector('.sheet .unit.on-path:has-text("StatefulSet")');

  expect(await page.locator('.path-caption').innerText()).toMatch(/slowest path: about .*a few measurements/);
});

it('shows the dependencies of a unit and their reasons, by keyboard alone', async () => {
  const page = await open('shop');
  await page.locator('.sheet .unit[tabindex="0"]').focus();
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Enter');
  const reasons = page.locator('.reasons');

  await reasons.getByRole('heading', { name: 'StatefulSet/shop/db' }).waitFor();
  expect(await reasons.innerText()).toContain(
    'spec.template.spec.containers[0].envFrom[0].secretRef.name (env-from-secret)',
  );
  await reasons.getByRole('button', { name: 'Secret/shop/db-credentials' }).press('Enter');
  await reasons.getByRole('heading', { name: 'Secret/shop/db-credentials' }).waitFor();
  expect(await page.locator('.unit:focus').innerText()).toContain('db-credentials');
});

it('starts with the list view on a narrow screen, with the same details', async () => {
  const page = await open('shop', NARROW);
  await page.getByRole('button', { name: 'cart Deployment' }).click();
  const reasons = page.locator('.waves .reasons');

  expect(await reasons.innerText()).toContain('"db.shop.svc:5432" (host-name, likely)');
  expect(await reasons.innerText()).toContain('ConfigMap/shop/feature-flags');
});

it('collapses many units by namespace, and finds one in them', async () => {
  const page = await open('large');
  await page.waitForSelector('.sheet');
  expect(await page.locator('.sheet .unit').count()).toBe(12);
  await page.getByPlaceholder('Find a unit').fill('team-7 service-3');
  await page.getByRole('button', { name: 'Deployment service-3' }).click();

  await page.waitForSelector('.sheet .unit:focus[aria-pressed=true]');
  await page.getByRole('button', { name: 'Collapse team-7' }).click();
  await page.waitForSelector('.sheet .unit[aria-expanded=false]:has-text("team-7")');
});

it('reloads the graph when it changes, and keeps it when it cannot be read', async () => {
  const page = await open('shop');
  await page.waitForSelector('.sheet .unit:has-text("cart")');
  const renamed = JSON.parse(JSON.stringify(shopGraph).replaceAll('cart', 'basket')) as typeof shopGraph;
  const status = { graph: { ...graphStatusOf(renamed), leftOut: 9 } };
  cluster.put('configmaps', graphOf('shop', { ...renamed, point: 'dr-shop-next' }));
  cluster.put('drscenarios', scenario('shop', { status }));
  await page.waitForSelector('.sheet .unit:has-text("basket")');
  cluster.behavior.isOffline = true;

  await page.waitForSelector('text=/Not live since/');
  expect(await page.locator('.sheet .unit:has-text("basket")').count()).toBe(1);
});

it('moves from a marker on the timeline to its row, by keyboard', async () => {
  const page = await open('large');
  await page.locator('.point-line button[tabindex="0"]').focus();
  await page.keyboard.press('ArrowLeft');
  await page.keyboard.press('ArrowLeft');
  const mark = page.locator('.point-line button:focus');
  expect(await mark.getAttribute('aria-label')).toMatch(
    /^Recovery point, not verified\. It has the data of 1 of 2 PVCs\. Restoring it loses the last \d+ min/,
  );
  await page.locator('.point-line button').first().press('Enter');

  await page.waitForSelector('tr.chosen :focus');
  expect(await page.locator('tr.chosen').last().innerText()).toContain('large-11');
});

describe.each(SIZES)('on a screen of $width pixels', (size) => {
  it('shows hostile names as text, and reports a truncated graph', async () => {
    const page = await open('large', size);
    await page.waitForSelector('text=The graph is too large');
    await page.getByPlaceholder('Find a unit').fill('onerror');
    await page.locator('button:has-text("onerror")').last().click();
    await page.waitForSelector('.reasons h3:has-text("onerror")');

    await picture(page, `graph-large-${size.width}`);
    expect(await problemsOf(page)).toEqual([]);
    expect(await page.title()).not.toContain('broken');
  });
});
