import { expect, test } from 'vitest';
import { instant, millis } from '../../base/time.ts';
import { orderQueue } from './order.ts';

const candidates = [0, 10, 100].map((priority) => ({
  key: `dr/${priority}`,
  priority,
  calledFor: millis(0),
}));

test.each([
  [10, ['dr/100'], true],
  [0, ['dr/100', 'dr/10', 'dr/0'], false],
])(
  'with atOnce %i, a held-back failover of priority 10 leaves the slots to %j',
  (atOnce, offered, isCongested) => {
    const facts = {
      limits: { atOnce, perHour: 0 },
      begun: [],
      candidates,
      heldBackPriority: 10,
      now: instant(0),
    };
    expect(orderQueue(facts)).toMatchObject({ offered, isCongested });
  },
);
