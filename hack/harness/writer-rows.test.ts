import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatRow, lossOf, nextRow, parseRows, type Row } from './writer-rows.ts';

const START = 1_700_000_000_000;

function series(count: number, stepMillis = 100): readonly Row[] {
  const rows: Row[] = [];
  for (let index = 0; index < count; index++) rows.push(nextRow(rows.at(-1), START + index * stepMillis));
  return rows;
}
const fileOf = (rows: readonly Row[]): string => rows.map(formatRow).join('');

describe('reading rows', () => {
  it('finds every row that was written', () => {
    const rows = series(5);
    expect(parseRows(fileOf(rows))).toEqual({
      rows: 5,
      last: rows[4],
      lastRowAt: START + 400,
      firstMissing: undefined,
      corrupt: [],
      wholeBytes: fileOf(rows).length,
    });
  });

  it('finds no rows in an empty file', () => {
    expect(parseRows('')).toMatchObject({ rows: 0, last: undefined, lastRowAt: undefined, corrupt: [] });
  });

  it('reads a file that is truncated at any point as a shorter file', async () => {
    const rows = series(4);
    const text = fileOf(rows);
    await fc.assert(
      fc.property(fc.nat({ max: text.length }), (length) => {
        const whole = text.slice(0, length).split('\n').length - 1;
        const found = parseRows(text.slice(0, length));
        expect(found).toMatchObject({ rows: whole, firstMissing: undefined, corrupt: [] });
        expect(found.last).toEqual(rows[whole - 1]);
        expect(found.wholeBytes).toBe(fileOf(rows.slice(0, whole)).length);
      }),
    );
  });

  it('detects any changed character', async () => {
    const text = fileOf(series(4));
    await fc.assert(
      fc.property(
        fc.nat({ max: text.length - 2 }),
        fc.constantFrom('0', '7', 'f', ' ', '\0', '\n'),
        (at, put) => {
          fc.pre(text[at] !== put);
          const found = parseRows(text.slice(0, at) + put + text.slice(at + 1));
          expect(found.corrupt.length > 0 || found.firstMissing !== undefined).toBe(true);
        },
      ),
    );
  });

  it('reports the first missing row, and counts the rows after it', () => {
    const rows = series(9).filter(({ number }) => number !== 3 && number !== 4 && number !== 7);
    expect(parseRows(fileOf(rows))).toMatchObject({ rows: 6, firstMissing: 3, corrupt: [] });
  });

  it('reports lines that are repeated or out of order', () => {
    const [one, two, three] = series(3) as [Row, Row, Row];
    expect(parseRows(fileOf([one, two, two, three, one]))).toMatchObject({ rows: 3, corrupt: [3, 5] });
  });
});

it('`last` is the last intact row', () => {
  const [one, two] = series(2) as [Row, Row];
  const altered = { ...two, writtenAt: two.writtenAt + 1 };
  expect(parseRows(fileOf([one, altered]))).toMatchObject({ rows: 1, last: one, corrupt: [2] });
});

describe('loss', () => {
  const rows = series(10).map((row) => ({ ...row, acknowledgedAt: row.writtenAt + 5 }));

  it('is zero when all acknowledged rows are present, even with later ones', () => {
    expect(lossOf(rows.slice(0, 8), parseRows(fileOf(rows)))).toEqual({
      rows: 0,
      milliseconds: 0,
      differs: false,
    });
  });

  it('spans from the last recovered row to the last acknowledged row', () => {
    expect(lossOf(rows, parseRows(fileOf(rows.slice(0, 7))))).toEqual({
      rows: 3,
      milliseconds: 300,
      differs: false,
    });
  });

  it('covers all rows when none were recovered', () => {
    expect(lossOf(rows, parseRows(''))).toEqual({ rows: 10, milliseconds: 900, differs: false });
  });

  it('is not hidden by rows from another database', () => {
    const others = series(10, 101);
    expect(lossOf(rows, parseRows(fileOf(others)))).toMatchObject({ differs: true });
  });
});
