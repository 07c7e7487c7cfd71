import { expect, test } from 'vitest';
import { instant, seconds } from '../../base/time.ts';
import { type ObservedOutage, outageAfter, servedUntil, writesEndOf } from './observed-outage.ts';

/** Each check is ten seconds after the last, and sees this many ready nodes. */
function observe(checks: readonly (number | 'isolated' | 'missed')[]): ObservedOutage | undefined {
  let outage: ObservedOutage | undefined;
  for (const [index, seen] of checks.entries()) {
    if (seen === 'missed') continue;
    const isIsolated = seen === 'isolated';
    const evidence = {
      region: 'west',
      controlPlane: { kind: 'answers', regionsSeen: [], found: true, another: false },
      zonesDiscovered: true,
      zones: [{ name: 'a', probes: [], nodes: { kind: 'counted', ready: isIsolated ? 0 : seen, total: 3 } }],
      probes: [],
    } as const;
    outage = outageAfter(
      outage,
      { begun: instant(index * 10_000), evidence, suspicion: 'loss', isIsolated },
      seconds(15),
    );
  }
  return outage;
}

test.each([
  ['when its last node was lost', [3, 1, 0, 0], 20_000],
  ['at no time while a node is ready', [3, 1, 1, 1], undefined],
  ['after its last return', [0, 0, 3, 0], 30_000],
  ['after a gap in the checks', [0, 'missed', 0, 0], 20_000],
  ['after the observer was isolated', [0, 'isolated', 0, 0], 20_000],
  ['at no time once the checks have stopped', [0, 0, 'missed', 'missed'], undefined],
] as const)('the writes of a Failed region end %s', (_, checks, end) => {
  const region = { verdict: 'Failed', failingSince: instant(0), outage: observe(checks) } as const;

  expect(writesEndOf(region, instant(30_000))).toBe(end);
});

test.each([
  [5, 10],
  [60, 60],
])('a region that failed at 10 and last served at %i counts against maxDataLoss until %i', (served, end) => {
  const region = { verdict: 'Failed', failingSince: instant(10), lastServed: instant(served) };

  expect(servedUntil(region, instant(100))).toBe(end);
});

test('a Failed region whose fence agent answers counts against maxDataLoss until now', () => {
  const region = { verdict: 'Failed', failingSince: instant(10), isCutOff: true };

  expect(servedUntil(region, instant(100))).toBe(100);
});
