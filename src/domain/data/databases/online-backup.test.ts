import { expect, test } from 'vitest';
import { minutes } from '../../base/time.ts';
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
  const base = { mark: { id: 'a', bytes: 10 * MIB }, age: minutes(age), bytes: size * MIB };

  expect(bytesToReplay(base, parseLogMark(['notice', line]))).toBe(expected);
});
