import { expect, it } from 'vitest';
import { instant, toRfc3339 } from '../../base/time.ts';
import { afterSweep, dueSweep } from './daily-read.ts';

const GIB = 2 ** 30;
const hour = (count: number) => instant(count * 3_600_000);
const copy = { fullReadAt: toRfc3339(hour(0)), bytes: 480 * GIB, sweptTo: 'a' };

it('advances with the time of day', () => {
  expect(dueSweep(copy, hour(6))).toEqual({ after: 'a', untilBytes: 120 * GIB });
  expect(afterSweep(copy, 'b', hour(6))).toEqual({ fullReadAt: copy.fullReadAt, sweptTo: 'b' });
});

it.each([24, 100, -5])('reads the rest and starts again at hour %i', (count) => {
  expect(dueSweep(copy, hour(count))).toEqual({ after: 'a' });
  expect(afterSweep(copy, 'z', hour(count))).toEqual({ fullReadAt: toRfc3339(hour(count)), sweptTo: '' });
});

it('reads everything once a day with an image that ignores the sweep', () => {
  expect(dueSweep({ ...afterSweep(copy, undefined, hour(24)), bytes: GIB }, hour(24))).toBeUndefined();
});
