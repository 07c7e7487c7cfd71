import { expect, it } from 'vitest';
import { formatSequence, parseSequence, type Sequence } from '../sequence.ts';
import type { Result } from './job.ts';
import { shrink } from './shrink.ts';

const resultOf = (sequence: Sequence): Result => ({
  sequence,
  steps: sequence.steps.map(() => ({ outcome: 'succeeded', firstWrite: 0 })),
  violations: [],
  judged: {},
  writes: [],
  timeline: [],
  digest: '',
});

it('keeps only the steps and settings that the failure needs', async () => {
  const sequence = parseSequence(
    [
      'setup applications=shop,blog protection=policy copies=snapshots',
      ...'A B C D E F G H I J K'.split(' '),
    ].join('\n'),
  );
  const fails = (result: Result) => /blog.*policy.*C.*I/s.test(formatSequence(result.sequence));

  const smallest = await shrink(resultOf(sequence), fails, async ({ input }) => resultOf(input as Sequence));

  expect(formatSequence(smallest.sequence)).toBe('setup applications=blog protection=policy\nC\nI\n');
});
