/** Finds or installs Chromium or Chrome for the console tests. */
import { spawnSync } from 'node:child_process';
import { chromium } from 'playwright-core';
import { findExecutable, isExecutable } from '../lab/build/executable.ts';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

export const NO_CHROMIUM =
  'The console tests need a browser: install Chromium (on Debian: apt-get install chromium), or set CHROMIUM to its path.';

/**
 * @param downloaded where Playwright keeps its own build
 * @returns the browser's path, or undefined if none is installed
 */
export function findChromium(
  { CHROMIUM, PATH = '' }: NodeJS.ProcessEnv,
  downloaded: string = chromium.executablePath(),
): string | undefined {
  if (CHROMIUM) return isExecutable(CHROMIUM) ? CHROMIUM : undefined;
  const installed = NAMES.map((name) => findExecutable(name, PATH)).find((path) => path !== undefined);
  return installed ?? (isExecutable(downloaded) ? downloaded : undefined);
}

/**
 * Installs a browser if there is none: with apt when run as root, as in a container, or else Playwright's build in
 * the user's cache. A failed attempt prints its error.
 * @returns whether there is a browser now
 */
export function provideChromium(environment: NodeJS.ProcessEnv): boolean {
  const canUseApt =
    process.getuid?.() === 0 && findExecutable('apt-get', environment['PATH'] ?? '') !== undefined;
  const attempts = [
    ...(canUseApt ? ['apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes chromium'] : []),
    'npx playwright-core install --no-shell chromium',
  ];
  for (const command of environment['CHROMIUM'] ? [] : attempts) {
    if (findChromium(environment) !== undefined) break;
    console.log(`Installing a browser for the console tests: ${command}`);
    spawnSync('sh', ['-c', command], { stdio: 'inherit', env: environment });
  }
  return findChromium(environment) !== undefined;
}
