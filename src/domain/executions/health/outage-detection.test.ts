import { expect, test } from 'vitest';
import { millis } from '../../base/time.ts';
import type { RegionEvidence, RegionRules } from './evidence.ts';
import { whyOutageUndetectable } from './outage-detection.ts';
import { type ProbePassRecord, recordProbeOutcome } from './probe-history.ts';

const rules: RegionRules = {
  zones: { kind: 'count', count: 2 },
  minReadyPercent: 50,
  maxLatency: undefined,
  probesSuffice: false,
};
const message = 'HTTP status 302, a redirect to another host';
const redirected = (name: string, proof: ProbePassRecord = 'none') =>
  recordProbeOutcome(
    name,
    undefined,
    { kind: 'failed', latency: millis(1), reason: 'elsewhere', message },
    proof,
  );
const passing = (name: string) => recordProbeOutcome(name, undefined, { kind: 'passed', latency: millis(1) });
const unasked = { kind: 'silent', why: 'cannot be queried', indicatesOutage: false, unasked: true } as const;
const refusing = { ...unasked, why: 'rejects the credentials', unasked: false } as const;

/** A healthy region with the given probes in each zone. */
function region(
  zones: Readonly<Record<string, readonly ReturnType<typeof recordProbeOutcome>[]>>,
  more: Partial<RegionEvidence> = {},
): RegionEvidence {
  return {
    region: 'eu-west-1',
    controlPlane: { kind: 'answers', regionsSeen: ['eu-west-1'], found: true, another: false },
    zonesDiscovered: true,
    zones: Object.entries(zones).map(([name, probes]) => ({
      name,
      nodes: { kind: 'counted', ready: 3, total: 3 },
      probes,
    })),
    probes: [],
    ...more,
  };
}
const watched = { a: [passing('shop-a')], b: [passing('shop-b')], c: [] };

test.each([
  ['with probes of enough zones', region(watched)],
  ['with one probe for all of it', region({ a: [], b: [] }, { probes: [passing('shop')] })],
  ['whose probe passed once', region({ a: [redirected('shop', 'passed')] })],
  [
    'that rejects the credentials but would be unreachable in an outage',
    region(watched, { controlPlane: refusing }),
  ],
])('an outage of a region %s would be detected', (_, evidence) => {
  expect(whyOutageUndetectable(evidence, rules)).toBeUndefined();
});

test.each([
  [
    'without probes',
    region({ a: [], b: [] }),
    'the region has no probes, so a region outage cannot be distinguished from an API server outage: add probes',
  ],
  [
    'whose probes have never passed',
    region({ a: [redirected('shop-a')] }),
    `no probe has ever passed with its current target: probe shop-a has not passed since it was declared (${message})`,
  ],
  [
    'with probes of too few zones',
    region({ a: [passing('shop-a')], b: [redirected('shop-b', 'changed')], c: [] }),
    `an outage would fail only 1 of the 2 zones required: no working probe covers b, c; probe shop-b has not passed since it was changed (${message})`,
  ],
  [
    'whose kubeconfig cannot be used',
    region(watched, { controlPlane: unasked }),
    'the API server cannot be queried, and failing probes alone do not mark the region Failed: fix the kubeconfig',
  ],
  [
    'whose zones were never seen',
    region(watched, { zonesDiscovered: false }),
    'no zones were ever discovered, so the region cannot be marked Failed',
  ],
])('an outage of a region %s would not be detected, and the reason is reported', (_, evidence, why) => {
  expect(whyOutageUndetectable(evidence, rules)).toBe(why);
});
