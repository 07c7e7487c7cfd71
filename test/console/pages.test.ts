/** Checks every console page in a browser, in both themes and at both screen sizes. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { expandSections, openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { LONG, odd } from './sample-hostile.ts';
import { lost, quiet } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
const clusters: Record<string, ServedCluster> = {};

beforeAll(async () => {
  for (const [name, objects] of Object.entries({ quiet, lost, odd }))
    clusters[name] = await serveCluster(shown.pages, objects);
});
afterAll(async () => {
  for (const cluster of Object.values(clusters)) cluster.close();
});

interface View {
  readonly name: string;
  readonly cluster: 'quiet' | 'lost' | 'odd';
  readonly hash: string;
  readonly act?: (page: Page) => Promise<void>;
}
const VIEWS: readonly View[] = [
  { name: 'overview-quiet', cluster: 'quiet', hash: '' },
  { name: 'overview-lost', cluster: 'lost', hash: '' },
  {
    name: 'scenario-proven',
    cluster: 'quiet',
    hash: '#/scenario/dr/shop',
    act: async (page) => {
      await expandSections(page);
      await page.waitForSelector('.sheet, .waves');
    },
  },
  { name: 'scenario-late', cluster: 'quiet', hash: '#/scenario/dr/search' },
  { name: 'scenario-new', cluster: 'quiet', hash: '#/scenario/dr/loyalty' },
  { name: 'scenario-odd', cluster: 'quiet', hash: '#/scenario/dr/media' },
  { name: 'scenario-lost', cluster: 'lost', hash: '#/scenario/dr/billing' },
  { name: 'failover-lost', cluster: 'lost', hash: '#/failover/dr/media' },
  { name: 'failover-alive', cluster: 'quiet', hash: '#/failover/dr/shop' },
  { name: 'execution-runs', cluster: 'lost', hash: '#/execution/dr/billing-auto-1' },
  { name: 'execution-test', cluster: 'quiet', hash: '#/execution/dr/shop-test-1' },
  { name: 'execution-failed', cluster: 'quiet', hash: '#/execution/dr/search-test-1' },
  { name: 'overview-long', cluster: 'odd', hash: '' },
  { name: 'failover-long', cluster: 'odd', hash: `#/failover/dr/${LONG}` },
  { name: 'execution-runs-long', cluster: 'odd', hash: '#/execution/dr/odd-runs' },
  { name: 'execution-failed-long', cluster: 'odd', hash: '#/execution/dr/odd-failed' },
  { name: 'execution-missing', cluster: 'quiet', hash: '#/execution/dr/nothing' },
];

it.each(VIEWS)(
  '$name has no axe violations, overflow or CSP errors, at both sizes and in both themes',
  async ({ name, cluster, hash, act }) => {
    const look = { ...SIZES[0], theme: 'light' } as const;
    const { page, browserErrors } = await openPage(shown.browser, `${clusters[cluster]?.url}${hash}`, look);
    await act?.(page);

    expect([...(await problemsOnAllScreens(page, name)), ...browserErrors]).toEqual([]);
    expect(await page.title()).not.toContain('broken');
    await page.context().close();
  },
);

it('a region shows the verdict of each observer, and reports a missing quorum', async () => {
  const { page } = await openPage(shown.browser, `${clusters['odd']?.url}`, { ...SIZES[0], theme: 'light' });

  const text = await page.locator('.place:has(.observers)').textContent();

  expect(text).toContain('1 of 3 observers can vote, and 2 must agree. Automatic failover is blocked.');
  expect(text).toMatch(/this cluster.*reports Unreachable.*us-east.*is isolated.*cannot be read/);
  await page.context().close();
});
