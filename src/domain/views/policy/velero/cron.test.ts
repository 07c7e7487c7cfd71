import { expect, test } from 'vitest';
import { parseDuration } from '../../../base/time.ts';
import { longestInterval } from './cron.ts';

test.each([
  ['* * * * *', '1m'],
  ['*/25 * * * *', '25m'],
  ['0 */6 * * *', '6h'],
  ['0 2,6 * * *', '20h'],
  ['30 20/2 * * ?', '22h'],
  ['CRON_TZ=Europe/Paris 0 3 * * *', '24h'],
  ['0 9-17 * * MON-FRI', '64h'],
  ['0 0 1 * sun', '7d'],
  ['0 0 31 * *', '61d'],
  ['0 0 1 jan,jul *', '184d'],
  ['0 0 */10 * mon', '7d'],
  ['0 0 ? * mon', '7d'],
  ['*/90 * * * *', '1h'],
  ['0 */48 * * *', '24h'],
  ['0 0 */40 * *', '31d'],
  ['0 0 * * 1-5/8', '7d'],
  ['@hourly', '1h'],
  ['@midnight', '24h'],
  ['@weekly', '7d'],
  ['@every 1h30m', '90m'],
])('the runs of %s are at most %s apart', (expression, longest) => {
  expect(longestInterval(expression)).toBe(parseDuration(longest));
});

test.each([
  '',
  '0 0 * *',
  '0 0 0 * * *',
  '60 * * * *',
  '*/0 * * * *',
  '0 0 30 2 *',
  '0 0 1 * x',
  '@every day',
  '2026-01-01T00:00:00',
])('"%s" gives no interval', (expression) => {
  expect(longestInterval(expression)).toBeUndefined();
});
