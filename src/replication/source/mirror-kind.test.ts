import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { tick } from '../../domain/base/time.ts';
import { caughtUpAt, isSameVersionSequence, type Mark, withMark } from './mirror-kind.ts';

const mark = (at: number, version: string): Mark => ({ at: tick(at), version });
const marks = [mark(10, '100'), mark(20, '200'), mark(30, '300')];

describe('a watch position', () => {
  test('is current as of the latest mark that it has reached', () => {
    expect(caughtUpAt(marks, '250')).toBe(20);
    expect(caughtUpAt(marks, '300')).toBe(30);
    expect(caughtUpAt(marks, '9999')).toBe(30);
  });

  test('has no known time before the first mark, or if it is not comparable', () => {
    expect(caughtUpAt(marks, '99')).toBeUndefined();
    expect(caughtUpAt(marks, 'w/300')).toBeUndefined();
    expect(caughtUpAt([], '300')).toBeUndefined();
  });

  test('is never current as of a time before which it has missed a write', async () => {
    const history = fc.array(fc.nat(5), { minLength: 1, maxLength: 40 });
    await fc.assert(
      fc.property(history, fc.nat(120), (writes, position) => {
        // At each step, a mark is taken and then some writes follow.
        let version = 1;
        const made = writes.map((count, at) => mark(at, String((version += count))));
        const proven = caughtUpAt(made, String(position));
        const unheard = made.filter((one) => Number(one.version) > position).map(({ at }) => at);
        expect(unheard.every((at) => proven === undefined || at > proven)).toBe(true);
      }),
    );
  });
});

describe('a kind', () => {
  test('shares the version sequence of the marks when its position lies between them', () => {
    expect(isSameVersionSequence(mark(10, '100'), '100', mark(20, '200'))).toBe(true);
    expect(isSameVersionSequence(mark(10, '100'), '150', mark(20, '200'))).toBe(true);
  });

  test.each(['99', '201', 'etag-1'])('at %s is kept by another server', (position) => {
    expect(isSameVersionSequence(mark(10, '100'), position, mark(20, '200'))).toBe(false);
  });
});

describe('marks', () => {
  test('are discarded when the resource version of the source decreases', () => {
    expect(withMark(marks, mark(40, '299'))).toBeUndefined();
    expect(withMark(marks, mark(40, '300'))).toHaveLength(4);
  });

  test('are limited in number', () => {
    let kept: readonly Mark[] = [];
    for (let at = 0; at < 500; at += 1) kept = withMark(kept, mark(at, String(at))) ?? [];
    expect(kept.length).toBeLessThan(200);
    expect(kept.at(-1)?.at).toBe(499);
  });
});
