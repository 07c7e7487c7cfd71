import { expect, test } from 'vitest';
import { minutes, seconds } from '../../base/time.ts';
import { bytesToReplay, parseLogMark } from './online-backup.ts';

const MIB = 2 ** 20;

test.each([
  ['a quarter of the data', `log a ${260 * MIB}`, 59, 1000, 250 * MIB],
  ['a small log of a small database', `log a ${70 * MIB}`, 0, 30, 60 * MIB],
  ['more log', `log a ${261 * MIB}`, 0, 1000, undefined],
  ['an hour', `log a ${10 * MIB}`, 60, 1000, undefined],
  ['another slot or timeline', `log b ${10 * MIB}`, 0, 1000, undefined],
  ['an earlier position', 'log a 0', 0, 1000, undefined],
  ['no answer', 'log a', 0, 1000, undefined],
])('the log to replay on a base after %s', (_title, line, age, size, expected) => {
  const base = {
    mark: { id: 'a', bytes: 10 * MIB },
    age: minutes(age),
    took: seconds(40),
    rpo: minutes(5),
    bytes: size * MIB,
  };

  expect(bytesToReplay(base, parseLogMark(['notice', line]))).toBe(expected);
});

test('a base that is too slow for the RPO serves for eight hours', () => {
  const mark = { id: 'a', bytes: 0 };
  const base = { mark, bytes: MIB, took: seconds(40), rpo: seconds(15) };

  expect([7, 8].map((hours) => bytesToReplay({ ...base, age: minutes(60 * hours) }, mark))).toEqual([
    0,
    undefined,
  ]);
});
