import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { millis } from '../../base/time.ts';
import type { RegionEvidence, RegionRules } from './evidence.ts';
import { type ProbeHistory, type ProbePassRecord, recordProbeOutcome } from './probe-history.ts';
import { regionVerdict, whyOutageUndetectable, zonesNeeded } from './region.ts';
import type { NodeEvidence, ZoneEvidence } from './zone.ts';

const probe = (name: string, failures: number, proof: ProbePassRecord = 'passed'): ProbeHistory => ({
  name,
  proof,
  failures,
  errors: [],
  latencies: proof === 'passed' ? [millis(10)] : [],
  last:
    failures === 0
      ? { kind: 'passed', latency: millis(10) }
      : { kind: 'failed', latency: millis(5), reason: 'refused', message: 'connection refused' },
});
const unexpected: ProbeHistory = {
  ...probe('p', 3),
  last: { kind: 'failed', latency: millis(5), reason: 'status', message: 'HTTP status 404' },
};
const passing = (name = 'p'): ProbeHistory => probe(name, 0);
const failing = (name = 'p'): ProbeHistory => probe(name, 3);

const zone = (name: string, ready: number, probes: ProbeHistory[] = []): ZoneEvidence => ({
  name,
  nodes: { kind: 'counted', ready, total: 3 },
  probes,
});
const blind = (name: string, probes: ProbeHistory[] = []): ZoneEvidence => ({
  name,
  nodes: { kind: 'unknown' },
  probes,
});

const rules: RegionRules = {
  zones: { kind: 'count', count: 2 },
  minReadyPercent: 50,
  maxLatency: undefined,
  probesSuffice: false,
};

const answering = (zones: ZoneEvidence[], probes: ProbeHistory[] = []): RegionEvidence => ({
  region: 'eu-west-1',
  controlPlane: { kind: 'answers', regionsSeen: ['eu-west-1'], found: true, another: false },
  zonesDiscovered: true,
  zones,
  probes,
});
const unreachable = (zones: ZoneEvidence[], probes: ProbeHistory[] = []): RegionEvidence => ({
  ...answering(zones, probes),
  controlPlane: { kind: 'silent', why: 'is unreachable', indicatesOutage: true },
});
const refusing = (zones: ZoneEvidence[], probes: ProbeHistory[] = []): RegionEvidence => ({
  ...answering(zones, probes),
  controlPlane: { kind: 'silent', why: 'rejects the credentials', indicatesOutage: false },
});

const cases: Record<string, [RegionEvidence, string, string]> = {
  'all zones healthy': [answering([zone('a', 3), zone('b', 3)]), 'Healthy', '2 of 2 zones healthy'],
  'one zone failed of the two needed': [
    answering([zone('a', 0), zone('b', 3), zone('c', 3)]),
    'Degraded',
    '2 of 3 zones healthy (a Failed: 0 of 3 nodes ready)',
  ],
  'as many zones failed as needed': [
    answering([zone('a', 0), zone('b', 1), zone('c', 3)]),
    'Failed',
    '2 of 3 zones are down (a: 0 of 3 nodes ready; b: 1 of 3 nodes ready); the failure threshold is 2 zones',
  ],
  'all zones failed but a probe of the region passing': [
    answering([zone('a', 0), zone('b', 0)], [passing()]),
    'Degraded',
    '0 of 2 zones healthy (a, b Failed: 0 of 3 nodes ready); 1 of 1 region-level probes passing, so traffic is being served',
  ],
  'healthy zones but the probe of the region failing': [
    answering([zone('a', 3), zone('b', 3)], [failing()]),
    'Degraded',
    '2 of 2 zones healthy; 1 of 1 region-level probes failing (p: connection refused); the API server is reachable and no zone has lost its nodes, so this looks like an application outage',
  ],
  'the probes of all zones failing while their nodes are ready': [
    answering([zone('a', 3, [failing()]), zone('b', 3, [failing()])]),
    'Degraded',
    '0 of 2 zones healthy (a, b Failed: connection refused); the API server is reachable and no zone has lost its nodes, so this looks like an application outage',
  ],
  'the probes of all zones getting unexpected responses': [
    answering([zone('a', 3, [unexpected]), zone('b', 3, [unexpected])]),
    'Degraded',
    '0 of 2 zones healthy (a, b Failed: HTTP status 404); the API server is reachable and no zone has lost its nodes, so this looks like a probe misconfiguration (the endpoints respond, but not as expected)',
  ],
  'the probes of all zones failing and too few nodes ready': [
    answering([zone('a', 1, [failing()]), zone('b', 0, [failing()])]),
    'Failed',
    'Both zones are down (a: 1 of 3 nodes ready, connection refused; b: 0 of 3 nodes ready, connection refused)',
  ],
  'no probe that has ever passed': [
    answering([zone('a', 3, [probe('p', 9, 'none')]), zone('b', 3, [probe('q', 9, 'changed')])]),
    'Unknown',
    'probe p has not passed since it was declared (connection refused); probe q has not passed since it was changed (connection refused); 2 of 2 zones healthy',
  ],
  'a new probe that does not pass beside one that does': [
    answering([zone('a', 3, [passing()]), zone('b', 3, [probe('q', 9, 'none')])]),
    'Healthy',
    'probe q has not passed since it was declared (connection refused); 2 of 2 zones healthy',
  ],
  'the API server unreachable and probes failing that never passed': [
    unreachable([blind('a', [probe('p', 9, 'none')])]),
    'Unreachable',
    'the API server is unreachable; probe p has not passed since it was declared (connection refused); 0 of 1 zones healthy',
  ],
  'the API server unreachable and no probes': [
    unreachable([blind('a'), blind('b')]),
    'Unreachable',
    'the API server is unreachable; without probes Antipode cannot tell whether traffic is served, so the region cannot be marked Failed: add probes; 0 of 2 zones healthy',
  ],
  'the API server unreachable and probes passing': [
    unreachable([blind('a', [passing()]), blind('b', [passing()])]),
    'Unreachable',
    'the API server is unreachable; 2 of 2 zones healthy',
  ],
  'the API server unreachable and the probes of enough zones failing': [
    unreachable([blind('a', [failing()]), blind('b', [failing()]), blind('c')]),
    'Failed',
    '2 of 3 zones are down (a, b: connection refused) and the API server is unreachable; the failure threshold is 2 zones',
  ],
  'the API server unreachable and all probes of the region failing': [
    unreachable([blind('a'), blind('b')], [failing()]),
    'Failed',
    'Both zones are down (connection refused) and the API server is unreachable; 1 of 1 region-level probes failing (p: connection refused)',
  ],
  'the API server unreachable, probes of the region failing but enough zones serving': [
    unreachable([blind('a', [passing()]), blind('b', [passing()]), blind('c')], [failing()]),
    'Unreachable',
    'the API server is unreachable; 2 of 3 zones healthy (c Failed: connection refused); 1 of 1 region-level probes failing (p: connection refused)',
  ],
  'credentials refused and all probes of the region failing': [
    refusing([blind('a'), blind('b')], [failing()]),
    'Unreachable',
    'the API server rejects the credentials; node status is unknown, and failing probes alone do not mark the region Failed; 0 of 2 zones healthy; 1 of 1 region-level probes failing (p: connection refused)',
  ],
  'credentials refused and the probes of enough zones failing': [
    refusing([blind('a', [failing()]), blind('b', [failing()])], [failing()]),
    'Unreachable',
    'the API server rejects the credentials; node status is unknown, and failing probes alone do not mark the region Failed; 0 of 2 zones healthy (a, b Failed: connection refused); 1 of 1 region-level probes failing (p: connection refused)',
  ],
  'nodes of another region only': [
    {
      ...answering([]),
      zonesDiscovered: false,
      controlPlane: { kind: 'answers', regionsSeen: ['eu-west-2'], found: false, another: false },
    },
    'Unknown',
    'no node has the label topology.kubernetes.io/region=eu-west-1 (found: eu-west-2): correct spec.region, or the kubeconfig if it points to the wrong cluster',
  ],
  'relabelled nodes': [
    {
      ...answering([{ name: 'a', nodes: { kind: 'none' }, probes: [] }]),
      controlPlane: { kind: 'answers', regionsSeen: ['eu-west-2'], found: false, another: false },
    },
    'Unknown',
    'no node has the label topology.kubernetes.io/region=eu-west-1 (found: eu-west-2): correct spec.region, or the kubeconfig if it points to the wrong cluster; 0 of 1 zones healthy',
  ],
  'another cluster than before and probes of its zones passing': [
    {
      ...answering([{ name: 'a', nodes: { kind: 'none' }, probes: [passing()] }]),
      zonesDiscovered: false,
      controlPlane: { kind: 'answers', regionsSeen: ['eu-west-2'], found: false, another: true },
    },
    'Unknown',
    'the kubeconfig points to a different cluster than before, so Antipode does not use it: restore the correct kubeconfig, or accept a rebuilt cluster with kubectl dr region add --replace',
  ],
  'another cluster than before, which is empty, and probes of its zones failing': [
    {
      ...answering([{ name: 'a', nodes: { kind: 'none' }, probes: [failing()] }]),
      zonesDiscovered: false,
      controlPlane: { kind: 'answers', regionsSeen: [], found: false, another: true },
    },
    'Unknown',
    'the kubeconfig points to a different cluster than before, so Antipode does not use it: restore the correct kubeconfig, or accept a rebuilt cluster with kubectl dr region add --replace',
  ],
  'everything failing in a region that was never seen': [
    { ...unreachable([blind('a', [failing()]), blind('b', [failing()])]), zonesDiscovered: false },
    'Unreachable',
    'the API server is unreachable; no zones were ever discovered, so the region cannot be marked Failed; 0 of 2 zones healthy (a, b Failed: connection refused)',
  ],
};

describe('the verdict on a region is', () => {
  for (const [name, [evidence, verdict, message]] of Object.entries(cases)) {
    test(`${verdict} with ${name}`, () => {
      expect(regionVerdict(evidence, rules)).toMatchObject({ verdict, message });
    });
  }

  test('Failed by probes alone if probesSuffice is set', () => {
    const lenient = { ...rules, probesSuffice: true };
    const byZones = answering([zone('a', 3, [failing()]), zone('b', 3, [failing()])]);
    expect(regionVerdict(byZones, lenient)).toMatchObject({ verdict: 'Failed', suspicion: 'loss' });
    expect(regionVerdict(byZones, rules)).toMatchObject({ verdict: 'Degraded', suspicion: 'probes' });
    const asAWhole = answering([zone('a', 3), zone('b', 3)], [failing()]);
    expect(regionVerdict(asAWhole, lenient).verdict).toBe('Failed');
  });

  test('suspected from the first failures on, failed only when they are confirmed', () => {
    const first = regionVerdict(
      unreachable([blind('a', [probe('p', 1)]), blind('b', [probe('p', 1)])]),
      rules,
    );
    expect(first).toMatchObject({ verdict: 'Unreachable', suspicion: 'silence' });
    const confirmed = regionVerdict(unreachable([blind('a', [failing()]), blind('b', [failing()])]), rules);
    expect(confirmed).toMatchObject({ verdict: 'Failed', suspicion: 'silence', provisional: 'Unreachable' });
  });
});

describe('the message of a failed region', () => {
  const failingWith = (name: string, message: string): ZoneEvidence =>
    blind(name, [
      {
        ...failing(`shop-${name}`),
        last: { kind: 'failed', latency: millis(5), reason: 'refused', message },
      },
    ]);
  const refused = (name: string): ZoneEvidence => failingWith(name, 'connection refused');
  const messageOf = (zones: ZoneEvidence[]): string => regionVerdict(unreachable(zones), rules).message;

  test('states a cause that all zones share once', () => {
    expect(messageOf(['a', 'b', 'c'].map(refused))).toBe(
      'All 3 zones are down (connection refused) and the API server is unreachable',
    );
  });

  test('groups zones by cause', () => {
    expect(messageOf([refused('a'), failingWith('b', 'connection reset'), refused('c')])).toBe(
      'All 3 zones are down (a, c: connection refused; b: connection reset) and the API server is unreachable',
    );
  });

  test('names the only zone of a region', () => {
    expect(messageOf([refused('a')])).toBe(
      'Zone a is down (connection refused) and the API server is unreachable',
    );
  });

  test('shortens a long list of zones', () => {
    expect(messageOf([...'abcdef'.split('').map(refused), blind('g')])).toContain(
      '6 of 7 zones are down (a, b, c, d and 2 more: connection refused)',
    );
  });

  test('still reports a probe that has never passed', () => {
    expect(messageOf([refused('a'), blind('b', [failing(), probe('new', 9, 'none')])])).toContain(
      'probe new has not passed since it was declared',
    );
  });
});

test.each([
  [{ kind: 'count', count: 2 }, 3, 2],
  [{ kind: 'count', count: 5 }, 3, 3],
  [{ kind: 'percent', percent: 50 }, 3, 2],
  [{ kind: 'percent', percent: 67 }, 3, 3],
  [{ kind: 'percent', percent: 1 }, 3, 1],
  [{ kind: 'percent', percent: 100 }, 0, 1],
] as const)('threshold %o of %i known zones is %i', (threshold, known, needed) => {
  expect(zonesNeeded(threshold, known)).toBe(needed);
});

const anyProbe = fc
  .record({ failures: fc.nat(4), proof: fc.constantFrom<ProbePassRecord>('none', 'changed', 'passed') })
  .map(({ failures, proof }) => probe('p', failures, failures === 0 ? 'passed' : proof));
const anyCount: fc.Arbitrary<NodeEvidence> = fc
  .tuple(fc.nat(4), fc.nat(4))
  .map(([ready, more]) => ({ kind: 'counted', ready, total: ready + more }));
const anyZones = (nodes: fc.Arbitrary<NodeEvidence>): fc.Arbitrary<ZoneEvidence[]> =>
  fc
    .array(fc.record({ nodes, probes: fc.array(anyProbe, { maxLength: 3 }) }), { maxLength: 5 })
    .map((zones) => zones.map((item, index) => ({ ...item, name: `z${index}` })));
const anyRules: fc.Arbitrary<RegionRules> = fc.record({
  zones: fc.oneof(
    fc.integer({ min: 1, max: 6 }).map((count) => ({ kind: 'count' as const, count })),
    fc.integer({ min: 1, max: 100 }).map((percent) => ({ kind: 'percent' as const, percent })),
  ),
  minReadyPercent: fc.nat(100),
  maxLatency: fc.constantFrom(undefined, millis(5)),
  probesSuffice: fc.boolean(),
});
const anyEvidence: fc.Arbitrary<RegionEvidence> = fc.oneof(
  fc
    .tuple(
      anyZones(fc.oneof(anyCount, fc.constant<NodeEvidence>({ kind: 'none' }))),
      fc.array(anyProbe, { maxLength: 2 }),
    )
    .map(([zones, probes]) => answering(zones, probes)),
  fc
    .tuple(anyZones(fc.constant<NodeEvidence>({ kind: 'unknown' })), fc.array(anyProbe, { maxLength: 2 }))
    .map(([zones, probes]) => unreachable(zones, probes)),
);

const calm = (probes: readonly ProbeHistory[]): ProbeHistory[] => probes.filter((item) => item.failures < 3);
const RANK = { Unknown: 0, Healthy: 0, Degraded: 1, Unreachable: 1, Failed: 2 } as const;
const broken = (probes: readonly ProbeHistory[]): ProbeHistory[] =>
  probes.map((item) => ({ ...item, ...failing(item.name) }));
const fewer = (nodes: NodeEvidence): NodeEvidence =>
  nodes.kind === 'counted' ? { ...nodes, ready: Math.max(0, nodes.ready - 1) } : nodes;

describe('for any observation', () => {
  test('a region whose nodes are ready is never failed by its probes alone', async () => {
    await fc.assert(
      fc.property(anyEvidence, anyRules, (evidence, anyRule) => {
        const zones = evidence.zones.map(({ name }) => zone(name, 3, [failing()]));
        const needy = { ...anyRule, probesSuffice: false };
        expect(regionVerdict(answering(zones, broken(evidence.probes)), needy).verdict).not.toBe('Failed');
      }),
    );
  });

  test('fewer failed zones than needed never fail a region', async () => {
    await fc.assert(
      fc.property(anyEvidence, anyRules, (evidence, anyRule) => {
        const { verdict, zonesFailed, zonesNeeded: needed } = regionVerdict(evidence, anyRule);
        expect(verdict === 'Failed' && zonesFailed < needed).toBe(false);
      }),
    );
  });

  test('an unreachable API server without failing probes never fails a region', async () => {
    await fc.assert(
      fc.property(anyEvidence, anyRules, (evidence, anyRule) => {
        const zones = evidence.zones.map(
          (item): ZoneEvidence => ({ ...item, nodes: { kind: 'unknown' }, probes: calm(item.probes) }),
        );
        expect(regionVerdict(unreachable(zones, calm(evidence.probes)), anyRule).verdict).toBe('Unreachable');
      }),
    );
  });

  test('region-level probes alone never fail a region whose API server denies access', async () => {
    await fc.assert(
      fc.property(anyEvidence, anyRules, (evidence, anyRule) => {
        const zones = evidence.zones.map(({ name }) => blind(name));
        const needy = { ...anyRule, probesSuffice: false };
        expect(regionVerdict(refusing(zones, broken(evidence.probes)), needy).verdict).toBe('Unreachable');
      }),
    );
  });

  test('a passing probe of the region keeps it from being failed', async () => {
    await fc.assert(
      fc.property(anyEvidence, anyRules, (evidence, anyRule) => {
        const served = { ...evidence, probes: [...evidence.probes, passing('served')] };
        expect(regionVerdict(served, anyRule).verdict).not.toBe('Failed');
      }),
    );
  });

  test('more failures never improve the verdict', async () => {
    await fc.assert(
      fc.property(
        anyEvidence,
        anyRules,
        fc.nat(5),
        fc.constantFrom('probes', 'nodes', 'region'),
        (evidence, anyRule, at, what) => {
          const zones = evidence.zones.map((item, index): ZoneEvidence => {
            if (index !== at) return item;
            return what === 'probes'
              ? { ...item, probes: broken(item.probes) }
              : { ...item, nodes: what === 'nodes' ? fewer(item.nodes) : item.nodes };
          });
          const worse = {
            ...evidence,
            zones,
            probes: what === 'region' ? broken(evidence.probes) : evidence.probes,
          };
          const before = regionVerdict(evidence, anyRule).verdict;
          const after = regionVerdict(worse, anyRule).verdict;
          expect(RANK[after]).toBeGreaterThanOrEqual(RANK[before]);
        },
      ),
      { numRuns: 500 },
    );
  });

  test('a Failed region always has a suspicion', async () => {
    await fc.assert(
      fc.property(anyEvidence, anyRules, (evidence, anyRule) => {
        const { verdict, suspicion } = regionVerdict(evidence, anyRule);
        expect(verdict === 'Failed' && suspicion === 'none').toBe(false);
      }),
    );
  });
});

describe('outage detection', () => {
  const detectionRules: RegionRules = {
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
  const passingProbe = (name: string) =>
    recordProbeOutcome(name, undefined, { kind: 'passed', latency: millis(1) });
  const unasked = {
    kind: 'silent',
    why: 'cannot be queried',
    indicatesOutage: false,
    unasked: true,
  } as const;
  const rejecting = { ...unasked, why: 'rejects the credentials', unasked: false } as const;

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
  const watched = { a: [passingProbe('shop-a')], b: [passingProbe('shop-b')], c: [] };

  test.each([
    ['with probes of enough zones', region(watched)],
    ['with one probe for all of it', region({ a: [], b: [] }, { probes: [passingProbe('shop')] })],
    ['whose probe passed once', region({ a: [redirected('shop', 'passed')] })],
    [
      'that rejects the credentials but would be unreachable in an outage',
      region(watched, { controlPlane: rejecting }),
    ],
  ])('an outage of a region %s would be detected', (_, evidence) => {
    expect(whyOutageUndetectable(evidence, detectionRules)).toBeUndefined();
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
      region({ a: [passingProbe('shop-a')], b: [redirected('shop-b', 'changed')], c: [] }),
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
    expect(whyOutageUndetectable(evidence, detectionRules)).toBe(why);
  });
});
