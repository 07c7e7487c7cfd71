import { expect, it } from 'vitest';
import { summarize } from './report.ts';

const file = (seconds: number, failures: string[] = []) => ({
  file: `${seconds}.test.ts`,
  seconds,
  passed: 2,
  failures,
  timings: [],
});

it('lists the twenty slowest files, slowest first', () => {
  const listed = summarize(
    Array.from({ length: 30 }, (_, index) => file(index)),
    [],
  ).match(/\d+\.test\.ts/g);
  expect(listed).toEqual(Array.from({ length: 20 }, (_, index) => `${29 - index}.test.ts`));
});

it('names each failure and ends with the totals', () => {
  const summary = summarize([file(1), file(2, ['timed out'])], ['a note']);
  expect(summary).toContain('FAILED 2.test.ts > timed out');
  expect(summary.split('\n').at(-1)).toBe('4 passed, 1 failed');
});
