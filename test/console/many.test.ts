/** Tests the bulk failover dialog during a region outage. */
import type { Page } from 'playwright-core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { KubeObject } from '../../src/api/object.ts';
import { openPage, picture, problemsOf, SIZES, THEMES } from './browser.ts';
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
const night = {
  regionhealths: [lostRegion('eu-west'), region('eu-north')],
  drscenarios: [
    scenario('shop'),
    scenario('search', { status: { rto: { predictedP95Millis: 400_000 } } }),
    scenario('media', { status: { volumes: [thumbnails] } }),
    scenario('billing', { conditions: [held] }),
    scenario('loyalty', { status: { recoveryPoint: undefined, recoveryPoints: [] } }),
    scenario('chat', {
      spec: { source: { region: 'eu-north' }, recovery: { region: 'eu-west' } },
      status: { activeRegion: 'eu-north' },
    }),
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

/** Creates executions under the requested names, as an API server does, except for the scenarios in `refused`. */
async function admitting(page: Page, refused: ReadonlySet<string>): Promise<readonly KubeObject[]> {
  const made: KubeObject[] = [];
  await page.route('**/drexecutions', async (route) => {
    if (route.request().method() !== 'POST') return route.fallback();
    const object = route.request().postDataJSON() as KubeObject & { readonly spec: { scenario: string } };
    const say = (status: number, json: object) => route.fulfill({ status, json });
    if (refused.has(object.spec.scenario))
      return say(403, { message: `no ${object.spec.scenario} at night` });
    if (made.some(({ metadata }) => metadata.name === object.metadata.name))
      return say(409, { reason: 'AlreadyExists', message: 'it exists' });
    made.push(object);
    cluster.put('drexecutions', object);
    return say(201, object);
  });
  return made;
}

it('fails over several scenarios in one dialog, by keyboard, the most urgent first', async () => {
  const { page } = await openPage(shown.browser, cluster.url, { ...SIZES[1], theme: 'light' });
  const refused = new Set(['shop']);
  const made = await admitting(page, refused);
  await page.getByRole('link', { name: 'Fail over 5 scenarios…' }).focus();
  await page.keyboard.press('Enter');
  await page.waitForSelector('dialog[open] h2:text("Fail over 3 scenarios")');
  await page.getByRole('checkbox', { name: 'media' }).focus();
  await page.keyboard.press('Space');
  await page.getByLabel('Type 2, the number of scenarios').focus();
  await page.keyboard.type('3');
  await page.keyboard.press('Enter');
  await page.waitForSelector('text=Type 2 first.');
  expect(made).toEqual([]);
  await page.keyboard.press('Backspace');
  await page.keyboard.type('2');
  await page.keyboard.press('Enter');
  await page.waitForSelector('text=1 started. 1 refused');
  await page.waitForSelector('text=no shop at night.');
  await picture(page, 'failovers-refused');
  expect(await problemsOf(page)).toEqual([]);
  refused.clear();
  await page.getByRole('button', { name: 'Try again: shop' }).focus();
  await page.keyboard.press('Enter');
  await page.waitForSelector('text=2 started.');

  expect(made.map(({ spec }) => spec)).toEqual(
    ['search', 'shop'].map((name) => ({
      scenario: name,
      kind: 'Failover',
      reason: expect.stringMatching(/^eu-west has been down since \d\d:\d\d:\d\d UTC$/) as unknown,
      requestedBy: 'ada',
    })),
  );
});

it('closes the dialog on Escape without starting anything, and restores the focus', async () => {
  const { page } = await openPage(shown.browser, cluster.url, { ...SIZES[0], theme: 'light' });
  await page.getByRole('link', { name: 'Fail over 5 scenarios…' }).press('Enter');
  await page.waitForSelector('dialog[open]');
  await page.keyboard.press('Escape');
  await page.waitForURL('**/#/');
  await page.waitForSelector('a:focus:text("Fail over 5 scenarios…")');

  expect(await page.locator('dialog').count()).toBe(0);
  expect(cluster.created.filter(({ path }) => path.endsWith('drexecutions'))).toEqual([]);
});

it('reports that no failover is needed any more', async () => {
  cluster.put('regionhealths', region('eu-west'));
  const { page } = await openPage(shown.browser, `${cluster.url}#/failovers`, {
    ...SIZES[0],
    theme: 'light',
  });

  expect(await page.locator('dialog[open] h2').textContent()).toBe('No scenario needs a failover');
});

const looks = SIZES.flatMap((size) => THEMES.map((theme) => ({ ...size, theme })));
it.each(looks)('the dialog has no axe violations at $width pixels, $theme', async (look) => {
  const { page, browserErrors } = await openPage(shown.browser, `${cluster.url}#/failovers`, look);
  await page.waitForSelector('text=Type 3 first.');
  await picture(page, `failovers-${look.width}-${look.theme}`);

  expect([...(await problemsOf(page)), ...browserErrors]).toEqual([]);
  expect(await page.title()).not.toContain('broken');
  await page.context().close();
});
