/** Finds the installed Chromium or Chrome for the console tests. */
import { findExecutable, isExecutable } from '../lab/build/executable.ts';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

export const NO_CHROMIUM =
  'The console tests need a browser: install Chromium (on Debian: apt-get install chromium), or set CHROMIUM to its path.';

/** @returns the browser's path, or undefined if none is installed */
export function findChromium({ CHROMIUM, PATH = '' }: NodeJS.ProcessEnv): string | undefined {
  if (CHROMIUM) return isExecutable(CHROMIUM) ? CHROMIUM : undefined;
  return NAMES.map((name) => findExecutable(name, PATH)).find((path) => path !== undefined);
}
