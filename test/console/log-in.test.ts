/** Tests the login of the in-cluster console in a browser, with the real server in front of a fake API server. */
import type { ServerResponse } from 'node:http';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pagesIn } from '../../src/console-server/pages.ts';
import { systemClock } from '../../src/system/clock.ts';
import { startClusterConsole } from '../support/console/cluster-console.ts';
import { openPage, picture, problemsOf, SIZES, THEMES } from './browser.ts';
import { bundled } from './bundled.ts';

const NAME = `system:serviceaccount:dr:${'long-name-'.repeat(5)}viewer`;
const shown = bundled();
const known = new Set<string>();
let running: Awaited<ReturnType<typeof startClusterConsole>>;

beforeAll(async () => {
  running = await startClusterConsole({
    answer: (token, { url = '' }, response) => answer(token, url, response),
    readPage: pagesIn(pathToFileURL(`${shown.pages}/`)),
    clock: systemClock,
  });
});
afterAll(async () => {
  await running?.close();
});

function answer(token: string, url: string, response: ServerResponse): void {
  const say = (status: number, body: object): void => {
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  };
  if (!known.has(token)) return say(401, { message: 'Unauthorized' });
  if (url.endsWith('/selfsubjectreviews')) return say(201, { status: { userInfo: { username: NAME } } });
  if (url.includes('watch=')) return response.writeHead(200).flushHeaders();
  return say(200, { metadata: { resourceVersion: '1' }, items: [] });
}

const addressOf = (path: string): string => `http://127.0.0.1:${running.port}${path}`;

async function enter(page: Page, token: string): Promise<void> {
  await page.getByLabel('Token for this cluster').fill(token);
  await page.getByRole('button', { name: 'Log in' }).click();
}

const looks = SIZES.flatMap((size) => THEMES.map((theme) => ({ ...size, theme })));

describe.each(looks)('on a screen of $width pixels, $theme', (look) => {
  it('a user logs in, arrives at the requested page, and logs out', async () => {
    known.add('good');
    const { page, browserErrors } = await openPage(shown.browser, addressOf('/#/execution/dr/one'), look);
    expect(await problemsOf(page)).toEqual([]);

    await enter(page, 'bad');
    await expect.poll(() => page.getByRole('alert').textContent()).toContain('is not accepted');
    expect(await problemsOf(page)).toEqual([]);
    await picture(page, `log-in-${look.width}-${look.theme}`);

    await enter(page, 'good');
    await page.getByText(NAME).waitFor();
    expect(page.url()).toBe(addressOf('/#/execution/dr/one'));
    expect(await problemsOf(page)).toEqual([]);
    await picture(page, `logged-in-${look.width}-${look.theme}`);

    await page.getByRole('button', { name: 'Log out' }).click();
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
    await page.goto(addressOf('/'));
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
    // The browser logs the response to the invalid token.
    expect(browserErrors).toEqual([expect.stringContaining('401')]);
    await page.context().close();
  });
});

const [look = { width: 1600, height: 1000, theme: 'light' }] = looks;

it('works without scripts, with the longest token too', async () => {
  const longest = 'x'.repeat(3950);
  known.add(longest);
  const context = await shown.browser.newContext({ javaScriptEnabled: false });
  const page = await context.newPage();
  await page.goto(addressOf('/'));

  await enter(page, longest);
  await page.waitForURL(addressOf('/'));

  expect(await context.cookies()).toContainEqual(
    expect.objectContaining({ value: longest, httpOnly: true, sameSite: 'Strict', expires: -1 }),
  );
  await context.close();
});

it('follows a cross-site link to its page, and redirects to the login page when the token has expired', async () => {
  known.add('brief');
  const { page } = await openPage(shown.browser, addressOf('/'), look);
  await enter(page, 'brief');
  await page.getByText(NAME).waitFor();

  await page.goto(`data:text/html,<a href="${addressOf('/%23/scenario/dr/shop')}">of another site</a>`);
  await page.getByRole('link').click();
  await page.getByText(NAME).waitFor();
  expect(page.url()).toBe(addressOf('/#/scenario/dr/shop'));

  known.delete('brief');
  await page.reload();
  expect(await page.getByRole('alert').textContent()).toContain('has expired');
  await page.context().close();
});
