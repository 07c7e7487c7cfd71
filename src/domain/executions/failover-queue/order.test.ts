import { expect, test } from 'vitest';
import { instant, millis } from '../../base/time.ts';
import { orderQueue } from './order.ts';

test.for([
  { atOnce: 30, ended: 9, offered: 8 },
  { atOnce: 30, ended: 10, offered: 28 },
  { atOnce: 5, ended: 10, offered: 3 },
  { atOnce: 0, ended: 0, offered: 50 },
])('with a limit of $atOnce, two running and $ended ended, $offered start', ({ atOnce, ended, offered }) => {
  const startedAt = instant(0);
  const order = orderQueue({
    limits: { atOnce, perHour: 0 },
    begun: Array.from({ length: ended + 2 }, (_, index) => ({
      startedAt,
      stillFor: index < 2 ? millis(0) : undefined,
    })),
    candidates: Array.from({ length: 50 }, (_, priority) => ({
      key: `${priority}`,
      priority,
      calledFor: millis(0),
    })),
    now: startedAt,
  });
  expect(order.offered).toHaveLength(offered);
});
