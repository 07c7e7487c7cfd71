/** Tests what the console says and does when a permission is missing, a request fails, or an answer is late. */
import type { Page, Route } from 'playwright-core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { textAt } from '../../src/api/fields.ts';
import { openPage, problemsOf, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { quiet } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const shown = bundled();
let cluster: ServedCluster;

beforeEach(async () => {
  cluster = await serveCluster(shown.pages, quiet);
});
afterEach(() => cluster.close());

const open = async (hash: string, prepare?: (page: Page) => Promise<unknown>) =>
  (await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' }, prepare)).page;

/** The user may read only one namespace, and their context names none. */
const readingOnly = (readable: string) => async (page: Page) => {
  await page.route('**/api/session', (route) => route.fulfill({ json: { namespace: 'default' } }));
  await page.route('**/selfsubjectaccessreviews', (route) => {
    const namespace = textAt(route.request().postDataJSON(), 'spec', 'resourceAttributes', 'namespace');
    return route.fulfill({ json: { status: { allowed: namespace === readable } } });
  });
  await page.route(/v1alpha1\/(\w+)(\?|$)/, (route) => {
    const plural = new URL(route.request().url()).pathname.split('/').at(-1);
    const message = `${plural}.antipode.dev is forbidden: User "ada" cannot list resource "${plural}" in API group "antipode.dev" at the cluster scope`;
    return route.fulfill({ status: 403, json: { reason: 'Forbidden', message } });
  });
};

it('checks a permission again after the check has failed', async () => {
  const failed = new Set<string | null>();
  const page = await open('#/failover/dr/shop', (first) =>
    first.route('**/selfsubjectaccessreviews', (route) => {
      const question = route.request().postData();
      if (failed.has(question)) return route.fallback();
      failed.add(question);
      return route.fulfill({ status: 502, json: { message: 'no answer' } });
    }),
  );

  await page.getByRole('dialog').getByText('Type shop first.').waitFor();
  expect(failed.size).toBeGreaterThan(0);
});

it('reads the session again after that has failed', async () => {
  const page = await open('', (first) =>
    first.route('**/api/session', (route) => route.abort(), { times: 1 }),
  );

  expect(await page.innerText('.context')).toContain('dr-admin@eu-central');
});

it('finds the namespace of a user who may read only dr', async () => {
  const page = await open('', readingOnly('dr'));
  await page.getByRole('link', { name: 'shop', exact: true }).waitFor();

  expect(await page.innerText('h1')).toContain('in namespace dr');
  expect(await page.innerText('main')).toContain('You do not have permission to list regionhealths');
  expect(await page.innerText('main')).not.toMatch(/forbidden|No connection/);
});

it('names the missing permission if it finds no namespace, and claims nothing about protection', async () => {
  const page = await open('', readingOnly('team'));

  expect(await page.innerText('h1')).toBe('The scenarios cannot be read');
  expect(await page.innerText('main')).toMatch(/permission to list drscenarios.*console -n NAMESPACE/s);
  expect(await page.innerText('main')).not.toMatch(/forbidden|Nothing is protected/);
  expect(await problemsOf(page)).toEqual([]);
});

it('shows an execution that it has started before the watch delivers it', async () => {
  const page = await open('#/scenario/dr/shop', (first) => first.route(/drexecutions\?watch/, () => {}));
  await page.evaluate(`globalThis.titles = new Set();
    new MutationObserver(() => titles.add(document.querySelector('h1').textContent)).observe(document.body, { subtree: true, childList: true, characterData: true })`);
  await page.getByRole('button', { name: 'Run DR test', exact: true }).click();
  await page.getByRole('heading', { name: 'Test of shop' }).waitFor();

  expect(await page.evaluate('[...titles].join()')).not.toContain('not found');
});

it.each<[string, (route: Route) => Promise<void>]>([
  ['has stopped', (route) => route.abort('connectionrefused')],
  ['has restarted', (route) => route.fulfill({ status: 403, json: { message: 'no console session' } })],
])('does not blame the cluster when the console %s', async (_, answer) => {
  const page = await open('#/scenario/dr/shop');
  await page.route('**/api/**', answer);
  await page.getByText('There is no connection to the console.').first().waitFor();

  expect(await page.innerText('main')).toMatch(/No connection to the console.*kubectl dr console/s);
  expect(await page.innerText('main')).not.toMatch(/to the cluster|dr recover/);
});
