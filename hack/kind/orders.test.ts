import { expect, it } from 'vitest';
import { compareOrders } from './orders.ts';

const customerLog = (...orders: readonly string[]): string =>
  orders.map((order) => `2026-01-01T10:00:00.1Z stdout F ${order}\n`).join('');

it('counts an acknowledged order as missing even if its ID was reused', () => {
  const log = customerLog(
    '11|2026-01-01 10:00:01.5+00',
    '12|2026-01-01 10:00:02.5+00',
    '13|2026-01-01 10:00:03.25+00',
  );
  const table = [
    '1|2026-01-01 09:00:00+00|first',
    '11|2026-01-01 10:00:01.5+00|later',
    '12|2026-01-01 10:01:00+00|later',
  ];

  expect(compareOrders(log, table)).toEqual({ first: 1, taken: 3, missing: 2, missingMillis: 750 });
});

it('reports no loss when all orders were recovered', () => {
  const order = '11|2026-01-01 10:00:01.5+00';

  expect(compareOrders(customerLog(order), [`${order}|later`])).toEqual({
    first: 0,
    taken: 1,
    missing: 0,
    missingMillis: 0,
  });
});
