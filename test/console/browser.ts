/** Opens console pages in a real browser, takes screenshots, and checks layout and accessibility with axe. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import axe from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';
import { findChromium, NO_CHROMIUM } from '../../hack/harness/chromium.ts';

/** If set, screenshots of all pages are saved in this folder. */
const PICTURES = process.env['ANTIPODE_PICTURES'];

export const SIZES = [
  { width: 1600, height: 1000 },
  { width: 390, height: 844 },
] as const;
export const THEMES = ['light', 'dark'] as const;

/** A name for the loopback address, for tests of a console that is not on localhost. */
export const INGRESS_HOST = 'dr.example.test';

/** Chromium flags that prevent any connection except to the console: no updates and no name resolution. */
const OFFLINE_FLAGS = [
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-proxy-server',
  `--host-resolver-rules=MAP ${INGRESS_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1`,
];

/** Uses a temporary profile, which is removed when the browser closes. */
export async function openBrowser(): Promise<Browser> {
  const executablePath = findChromium(process.env);
  if (executablePath === undefined) throw new Error(NO_CHROMIUM);
  return chromium.launch({ executablePath, args: OFFLINE_FLAGS });
}

export interface Look {
  readonly width: number;
  readonly height: number;
  readonly theme: (typeof THEMES)[number];
}

/**
 * `browserErrors` collects the page errors and console errors of the browser.
 * @param prepare runs before the page loads
 */
export async function openPage(
  browser: Browser,
  url: string,
  { width, height, theme }: Look,
  prepare?: (page: Page) => Promise<unknown>,
) {
  const context = await browser.newContext({
    viewport: { width, height },
    colorScheme: theme,
    bypassCSP: false,
  });
  const page = await context.newPage();
  page.setDefaultTimeout(30_000);
  const browserErrors: string[] = [];
  page.on('pageerror', (error) => browserErrors.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error') browserErrors.push(message.text());
  });
  await prepare?.(page);
  await page.goto(url);
  await page.waitForSelector('h1:not(:text("Reading the cluster"))');
  return { page, browserErrors };
}

export async function picture(page: Page, name: string): Promise<void> {
  if (PICTURES === undefined) return;
  mkdirSync(PICTURES, { recursive: true });
  const isDialog = (await page.locator('dialog[open]').count()) > 0;
  await page.screenshot({ path: join(PICTURES, `${name}.png`), fullPage: !isDialog });
}

const ALL_RULES = ['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa', 'best-practice'];
/** A theme changes only colours. */
const COLOUR_RULES = ['color-contrast', 'link-in-text-block'];

/** Reports horizontal overflow and axe violations on the current page. */
export async function problemsOf(page: Page, rules = ALL_RULES): Promise<readonly string[]> {
  const wide = await page.evaluate<number>(
    `Math.max(...[document.documentElement, ...document.querySelectorAll('dialog')].map((box) => box.scrollWidth - box.clientWidth))`,
  );
  // Inject axe through the DevTools protocol, because the Content-Security-Policy blocks a script element.
  if (!(await page.evaluate<boolean>(`'axe' in window`))) await page.evaluate(axe.source);
  const found = await page.evaluate<string[]>(
    `axe.run({ runOnly: ${JSON.stringify(rules)}, resultTypes: ['violations'] }).then(({ violations }) =>
      violations.map(({ id, nodes }) => id + ' ' + nodes.length + ': ' + nodes[0].target + ' ' + nodes[0].failureSummary))`,
  );
  return [...(wide > 0 ? [`${wide} px too wide`] : []), ...found];
}

/**
 * Runs `problemsOf` at phone and desktop size, in both themes. The page is left at desktop size, in the light theme.
 * @param name the prefix of the screenshot files
 */
export async function problemsOnAllScreens(page: Page, name: string): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const { width, height } of SIZES.toReversed())
    for (const theme of THEMES.toReversed()) {
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme: theme });
      await picture(page, `${name}-${width}-${theme}`);
      const found = await problemsOf(page, theme === 'light' ? ALL_RULES : COLOUR_RULES);
      problems.push(...found.map((problem) => `${width} ${theme}: ${problem}`));
    }
  return problems;
}

/** Expands every collapsed section of the page. */
export async function expandSections(page: Page): Promise<void> {
  for (const button of await page.locator('.collapsible h2 button').all())
    if ((await button.getAttribute('aria-expanded')) === 'false') await button.press('Enter');
}
