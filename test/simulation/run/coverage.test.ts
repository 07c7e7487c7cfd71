import { expect, it } from 'vitest';
import { parseSequence } from '../sequence.ts';
import { Coverage } from './coverage.ts';

it('does not count a refused action as a success or a meeting', () => {
  const coverage = new Coverage(['capture', 'failover', 'undo']);

  coverage.add({
    sequence: parseSequence('setup\ncapture dr/shop\nundo Restore shop\nfailover dr/shop'),
    steps: (['succeeded', 'failed', 'succeeded'] as const).map((outcome) => ({ outcome, firstWrite: 0 })),
    judged: {},
  });

  expect(coverage.unmetPairs()).toEqual(['capture undo', 'failover undo']);
  expect(coverage.describe()).toContain('undo 0/1');
});
