import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { line } from '../../cli/output/table.ts';
import { listedName, nameMatcher, printableName, unquotedName } from './file-names.ts';

const PARTS = [
  '\\',
  'x',
  'e9',
  '5c',
  '\xe9',
  '\xc3',
  '\xa9',
  '\n',
  '\x1b',
  ' ',
  '\xe2\x80\xae',
  '\xed\xa0\x80',
];
const names = fc.array(fc.constantFrom(...PARTS)).map((parts) => Buffer.from(parts.join(''), 'latin1'));

test('a name is found as it is printed, and no other name is listed like it', async () => {
  await fc.assert(
    fc.property(names, names, (name, other) => {
      const printed = printableName(listedName(name));
      expect(line(printed)).toBe(printed);
      expect(nameMatcher(printed)(name)).not.toBe(-1);
      expect(nameMatcher(listedName(name))(other) === 0).toBe(other.equals(name));
    }),
  );
});

test("restic's quoting is undone", () => {
  expect(unquotedName(String.raw`é\"\\x41\n\u00a0\U000e0001\x41`).toString()).toBe(
    'é"\\x41\n\u00a0\u{e0001}A',
  );
});
