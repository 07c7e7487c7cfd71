import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { randomSetup } from './run/random-steps.ts';
import { formatSequence, parseSequence } from './sequence.ts';

it('reads back what it writes', async () => {
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const sequence = { setup: randomSetup(seed), steps: ['switchover dr/shop', 'wait 3'] };

      expect(parseSequence(formatSequence(sequence))).toEqual(sequence);
    }),
  );
});

it('accepts comments, blank lines, tabs and Windows line ends', () => {
  expect(parseSequence('\uFEFF# why\r\n setup  copies=snapshots \r\n\r\nwait\t3')).toMatchObject({
    setup: { copies: 'snapshots' },
    steps: ['wait 3'],
  });
});

it.each([
  ['wait 3', 'setup'],
  ['setup copies=tape', 'copies'],
  ['setup copies', 'copies'],
  ['setup colour=red', 'colour'],
])('rejects "%s" and names %s', (text, word) => {
  expect(() => parseSequence(text)).toThrow(word);
});
