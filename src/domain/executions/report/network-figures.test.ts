import { expect, test } from 'vitest';
import { instant, millis, seconds } from '../../base/time.ts';
import { bandwidthOf, latencyTo } from './network-figures.ts';

const at = instant(0);
const MIB = 2 ** 20;

test.each([
  [[24, 900, 23, 25, 22], '24ms'],
  [[0.4], 'under 1ms'],
])('the latency of %j ms is the median, which ignores outliers', (took, latency) => {
  expect(latencyTo('eu-north', took.map(millis), at)).toEqual([
    {
      from: 'the operator',
      to: 'the API server of eu-north',
      latency,
      measuredAt: '1970-01-01T00:00:00.000Z',
    },
  ]);
});

test('an unreachable region has no measurement', () => {
  expect(latencyTo('eu-west', [], at)).toEqual([]);
});

test.each([
  [170 * MIB, '85 MiB/s'],
  [3 * MIB, '1.5 MiB/s'],
  [MIB, undefined],
])('%i bytes in two seconds are %s', (bytes, bandwidth) => {
  const [figure] = bandwidthOf({ from: 's3://points/', bytes, took: seconds(2), at });

  expect(figure?.bandwidth).toBe(bandwidth);
});
