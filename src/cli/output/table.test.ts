import { expect, test } from 'vitest';
import { table } from './table.ts';

test('columns are aligned, two spaces apart, without trailing whitespace', () => {
  expect(
    table(
      [
        ['a', 'bbb', 'c'],
        ['aaaa', 'b'],
        ['a', ''],
      ],
      '  ',
    ),
  ).toEqual(['  a     bbb  c', '  aaaa  b', '  a']);
});
