/** Tests what the pages say during an outage of a large region, or of the operator. */
import type { Page } from 'playwright-core';
import { afterEach, expect, it } from 'vitest';
import type { KubeObject } from '../../src/api/object.ts';
import { describeFinding } from '../../src/domain/records/scenario/feasibility-finding.ts';
import { aCondition } from '../support/moves.ts';
import { expandSections, openPage, problemsOf, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { execution, runningFailover, step } from './sample-executions.ts';
import { ago, HOSTILE_TEXT, operatorLease } from './sample-object.ts';
import { lost, quiet, scenario } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
let cluster: ServedCluster;
let page: Page;

async function open(objects: Readonly<Record<string, readonly KubeObject[]>>, hash = ''): Promise<void> {
  cluster = await serveCluster(shown.pages, objects);
  ({ page } = await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' }));
}
afterEach(() => cluster.close());

const occurrences = async (text: string): Promise<number> =>
  (await page.innerText('main')).split(text).length - 1;
const names = Array.from({ length: 150 }, (_, i) => `app-${i}`);
const large = { ...lost, drscenarios: names.map((name) => scenario(name)), drexecutions: [] };

it('starts every page and dialog with the stale notice until the operator is back', async () => {
  await open({ ...quiet, leases: [operatorLease(900)] });
  expect(await problemsOf(page)).toEqual([]);
  expect(await occurrences('could be recovered')).toBe(0);

  for (const hash of ['region/eu-west', 'execution/dr/shop-test-1', 'new', 'failover/dr/shop']) {
    await page.goto(`${cluster.url}#/${hash}`);
    expect(await page.innerText('main > :first-child')).toMatch(/stale.*kubectl dr recover/s);
    expect(await page.innerText('.top')).not.toContain('Live');
  }
  expect(await page.innerText('dialog h2 + *')).toContain('stale');
  cluster.put('leases', operatorLease(0));
  await page.waitForSelector('text=/^Live, /');
  expect(await occurrences('stale')).toBe(0);
});

it('explains an outage once for 150 scenarios', async () => {
  await open(large);

  expect(await page.locator('.tally li').allInnerTexts()).toEqual(['150 need action']);
  expect(await page.locator('.group').allInnerTexts()).toEqual([expect.stringContaining('150 scenarios')]);
  expect([await occurrences('Next:'), await occurrences('3 of 3 zones failed')]).toEqual([1, 1]);
});

it("compares a region's failover with its prediction, and shows a failed member that counts as done", async () => {
  const steps = names.map((name, i) =>
    step(`scenario/dr/${name}`, 'Scenario', 300 - i, 290 - i, {
      appliedAt: ago(300 - i),
      token: name,
      needs: i === 40 ? ['scenario/dr/app-7'] : [],
      predicted: { startMillis: i * 1000, readyMillis: (i + 5) * 1000 },
    }),
  );
  const drexecutions = [
    execution(
      'all',
      { scenario: '*', kind: 'Failover', group: { region: 'eu-west' } },
      { phase: 'Running', startedAt: ago(300), steps },
      ago(300),
    ),
    execution(
      'app-7',
      { scenario: 'app-7', kind: 'Failover' },
      { phase: 'Failed', startedAt: ago(293), message: HOSTILE_TEXT },
      ago(293),
    ),
  ];
  await open({ ...large, drexecutions }, '#/region/eu-west');

  expect(await page.innerText('.total')).toContain('1 failed, 149 done');
  expect(await page.innerText('.is-fail')).toContain('<img src=x');
  expect(await problemsOnAllScreens(page, 'region-timeline')).toEqual([]);
  await page.getByRole('searchbox').fill('app-40');
  await expect.poll(() => page.locator('.recovery a').allInnerTexts()).toEqual(['dr/app-7', 'dr/app-40']);
  const row = page.getByRole('row', { name: 'after dr/app-7' });
  expect(await row.locator('.value').allInnerTexts()).toEqual(['45 s', '50 s', '–']);
});

it("shows an automatic failover on its region's timeline", async () => {
  await open(lost, '#/region/eu-west');

  expect(await page.getAttribute('#recovery .is-busy a', 'href')).toContain(runningFailover.metadata.name);
});

it('shows each finding, remedy and fencing problem of a scenario once', async () => {
  const findings = ['a', 'b'].map((object) => ({
    object,
    reason: 'RPOTooShort' as const,
    message: `slow ${object}`,
    remedy: `allow 9m, or shrink ${object}`,
  }));
  const conditions = [
    {
      ...aCondition('Feasible', 'False', 'RPOTooShort'),
      message: [...findings.map(describeFinding), 'no dry run'].join('; '),
    },
    { ...aCondition('Fenced', 'False', 'RegionSilent'), message: 'block its traffic' },
    aCondition('Proven', 'Unknown', 'NeverProven'),
  ];
  const proven = { at: ago(43), execution: 'shop-test-1', recoveryPoint: 'dr-shop-4', region: 'eu-west' };
  const shop = scenario('shop', { conditions, status: { proven, feasibility: { findings } } });
  await open({ ...quiet, drscenarios: [shop] }, '#/scenario/dr/shop');
  await page.getByText('slow a').first().waitFor();

  expect(await Promise.all(['slow a', 'allow 9m', 'block its traffic'].map(occurrences))).toEqual([1, 1, 1]);
  await expandSections(page);
  expect(await occurrences('no dry run')).toBe(1);
  expect(await page.getByLabel('Key figures').innerText()).toContain('none in eu-north');
});
