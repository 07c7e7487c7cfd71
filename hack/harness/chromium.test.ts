import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { findChromium } from './chromium.ts';

const PATH = mkdtempSync(join(tmpdir(), 'chromium-test-'));
afterAll(() => rmSync(PATH, { recursive: true }));
for (const name of ['google-chrome', 'chromium-browser', 'mine', 'notes']) {
  writeFileSync(join(PATH, name), '');
  if (name !== 'notes') chmodSync(join(PATH, name), 0o755);
}

it.each<[string, NodeJS.ProcessEnv, string | undefined]>([
  ['the path in CHROMIUM', { PATH, CHROMIUM: join(PATH, 'mine') }, 'mine'],
  ['the first match on PATH', { PATH }, 'chromium-browser'],
  ['the first match on PATH when CHROMIUM is empty', { PATH, CHROMIUM: '' }, 'chromium-browser'],
  ['not found when CHROMIUM is not executable', { PATH, CHROMIUM: join(PATH, 'notes') }, undefined],
  ['not found when PATH has no browser', { PATH: '/nowhere' }, undefined],
])('the browser is %s', (_, environment, name) => {
  expect(findChromium(environment, '/nowhere')).toBe(name === undefined ? undefined : join(PATH, name));
});

it("the browser is Playwright's if none is installed", () => {
  expect(findChromium({ PATH: '/nowhere' }, join(PATH, 'mine'))).toBe(join(PATH, 'mine'));
});
