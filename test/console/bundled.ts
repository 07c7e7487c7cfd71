/** Bundles the console as it is shipped and starts a browser, once per test file. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll } from 'vitest';
import { bundleConsole } from '../../hack/bundle.ts';
import { openBrowser } from './browser.ts';

export interface Bundled {
  readonly pages: string;
  /** Available from the first test on. */
  readonly browser: Browser;
}

export function bundled(): Bundled {
  const pages = mkdtempSync(join(tmpdir(), 'antipode-console-'));
  let browser: Browser | undefined;
  beforeAll(async () => {
    await bundleConsole(pages);
    browser = await openBrowser();
  }, 120_000);
  // An open page renders every second, which slows the later tests.
  afterEach(async () => {
    for (const context of browser?.contexts() ?? []) await context.close();
  }, 60_000);
  afterAll(async () => {
    await browser?.close();
    rmSync(pages, { recursive: true });
  });
  return {
    pages,
    get browser() {
      if (browser === undefined) throw new Error('the browser is opened before the first test');
      return browser;
    },
  };
}
