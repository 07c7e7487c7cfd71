import { expect, test } from 'vitest';
import { instant } from '../domain/time.ts';
import { parseTime, pointAt } from './point-options.ts';

const NOW = instant(Date.parse('2026-03-05T12:00:00Z'));

test.each([
  ['2h ago', '2026-03-05T10:00Z'],
  [' 1 Day 30 minutes ago ', '2026-03-04T11:30Z'],
  ['90s', '2026-03-05T11:58:30Z'],
  ['2026-03-01T14:30:05.250Z', '2026-03-01T14:30:05.250Z'],
  ['2026-03-01 14:30:05 UTC', '2026-03-01T14:30:05Z'],
  ['2026-03-01 14:30 +0200', '2026-03-01T12:30Z'],
  ['2026-03-01 14:30', '2026-03-01T14:30'],
])('--at reads %j', (text, expected) => {
  expect(parseTime(text, NOW)).toBe(Date.parse(expected));
});

test.each([
  '',
  'ago',
  '2',
  '2 months ago',
  '03/01/2026',
  '2026-02-30 10:00',
  '2026-03-01 25:00',
  '2026-03-05T12:01Z',
])('--at refuses %j', (text) => {
  expect(() => parseTime(text, NOW)).toThrow(/2h ago|future/);
});

test.each([
  ['10:00:00', 'p10'],
  ['10:59:59', 'p10'],
  ['12:00:00', 'p11'],
  ['09:59:59', expect.objectContaining({ kind: 'problem' })],
])('the point for %s is never a later one', (time, expected) => {
  const points = [10, 11].map((hour) => ({ name: `p${hour}`, capturedAt: `2026-03-05T${hour}:00:00Z` }));

  expect(pointAt(parseTime(`2026-03-05T${time}Z`, NOW), points, { stderr: () => undefined })).toEqual(
    expected,
  );
});
