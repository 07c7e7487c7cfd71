/** Keyboard navigation for the console's end-to-end tests. */
import type { Locator } from 'playwright-core';

/** More than the number of tab stops on any page. */
const STOPS = 200;

/** Presses Tab until the element has the focus. @throws Error if it is never reached */
export async function tabTo(wanted: Locator): Promise<void> {
  const page = wanted.page();
  const focused = wanted.and(page.locator(':focus'));
  for (let stop = 0; stop < STOPS; stop += 1) {
    await page.keyboard.press('Tab');
    if ((await focused.count()) > 0) return;
  }
  throw new Error(`the Tab key never reaches ${String(wanted)}`);
}
