/** Runs docs/getting-started/quick-start.md verbatim, kills the source region, and counts the recovered orders. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { loseRegion, makeSite, type Site } from './site.ts';

const RPO_MILLIS = 60_000;
let site: Site;

beforeAll(async () => {
  site = await makeSite('apart');
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('the quick start recovers all orders after a region outage, except for the reported data loss', async () => {
  const began = performance.now();
  for (const section of ['1', '2', '3']) await site.follow('getting-started/quick-start', section);
  console.log(`protected after ${Math.round((performance.now() - began) / 1000)} s`);

  const methods = ['-n', 'dr', 'get', 'drs', 'shop', '-o', 'jsonpath={.status.volumes[*].strategy}'];
  expect(await site.clusters.objective.kubectl(methods)).toBe('Mover');
  const { first, missing, reported } = await loseRegion(site);

  expect(first).toBe(10_000);
  expect(reported).toBeGreaterThanOrEqual(missing);
  expect(reported).toBeLessThan(missing + RPO_MILLIS);
}, 1_800_000);
