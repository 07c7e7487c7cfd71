import { expect, test } from 'vitest';
import { instant } from '../../domain/base/time.ts';
import { parseTime, specDuration } from './parse-time.ts';

const NOW = instant(Date.parse('2026-03-05T12:00:00Z'));

test.each([
  ['2h ago', '2026-03-05T10:00Z'],
  [' 1 Day 30 minutes ago ', '2026-03-04T11:30Z'],
  ['1w', '2026-02-26T12:00Z'],
  ['1.5h', '2026-03-05T10:30Z'],
  ['now', '2026-03-05T12:00Z'],
  ['2026-01-01', '2026-01-01T00:00'],
  ['2026-01-01 UTC', '2026-01-01T00:00Z'],
  ['2026-01-05 9:30', '2026-01-05T09:30'],
  ['2026/01/05 14:30:00,250', '2026-01-05T14:30:00.250'],
  ['2026-01-05 14:30:00.123456+00', '2026-01-05T14:30:00.123Z'],
  ['2026-01-05 14:30:00 +0000 UTC', '2026-01-05T14:30Z'],
  ['2026-01-05 14:30:00 +0530 IST', '2026-01-05T09:00Z'],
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
  '3M',
  '1 2h',
  '1,5h',
  '2026-01-05 2:30 pm',
  '2026-01-05 14:30 CST',
  '2026-01-05 14:30 +25',
  '2',
  '2 months ago',
  '03/01/2026',
  '2026-02-30 10:00',
  '2026-03-01 25:00',
  '2026-03-05T12:01Z',
])('--at refuses %j', (text) => {
  expect(() => parseTime(text, NOW)).toThrow(/2h ago|future/);
});

test('durations are converted to the notation of specs', () => {
  expect(['90s', '1w', '1.5 hours', '3M'].map(specDuration)).toEqual(['90s', '168h', '1h30m', '3M']);
});
