import { expect, it } from 'vitest';
import { instant } from '../../src/domain/base/time.ts';
import { formatMessage, shortName } from './names.ts';
import { exact } from './timestamp.ts';

it('names an object by its kind and name, and a step without an object by its ID', () => {
  expect(shortName('StatefulSet.apps/shop/db')).toBe('StatefulSet db');
  expect(shortName('Namespace/shop')).toBe('Namespace shop');
  expect(shortName('prepare')).toBe('prepare');
});

it('ends messages with a full stop, unless they have one', () => {
  expect(formatMessage('it failed')).toBe('it failed.');
  expect(formatMessage('Wait…')).toBe('Wait…');
  expect(formatMessage('')).toBe('');
});

it('includes the date and the year only if they differ from today', () => {
  const now = instant(Date.UTC(2026, 11, 16, 2, 52));

  expect(exact(instant(Date.UTC(2026, 11, 16, 2, 51, 20)), now)).toBe('02:51:20');
  expect(exact(instant(Date.UTC(2026, 11, 15, 2, 51)), now)).toBe('15 Dec 02:51');
  expect(exact(instant(Date.UTC(2025, 11, 15, 2, 51)), now)).toBe('15 Dec 2025 02:51');
});

it.each([
  ['served since 2026-12-25T08:52:13.878Z', 'served since 25 Dec 2026 08:52:13 UTC.'],
  [
    '(2026-01-02T01:00:00+02:00 to 2026-01-02T00:00:00Z).',
    '(1 Jan 2026 23:00:00 UTC to 2 Jan 2026 00:00:00 UTC).',
  ],
  ['annotate it with at=2026-12-25T08:52:13Z', 'annotate it with at=2026-12-25T08:52:13Z.'],
  ['invalid: 2026-13-45T08:52:13Z', 'invalid: 2026-13-45T08:52:13Z.'],
])('formats the timestamps in %j, except for values to copy', (message, formatted) => {
  expect(formatMessage(message)).toBe(formatted);
});
