/**
 * Converts an observation into evidence for the verdict: the zones, with their nodes and probe histories. Cached zones
 * are used while the API server is unreachable.
 */
import type { RegionEvidence } from '../../domain/health/evidence.ts';
import { type NodeCount, nodesOfRegion } from '../../domain/health/nodes.ts';
import { type ProbeHistory, recordProbeOutcome } from '../../domain/health/probe-history.ts';
import type { NodeEvidence } from '../../domain/health/zone.ts';
import type { RegionCache } from './cache.ts';
import type { ClusterIdentity } from './control-plane.ts';
import type { RegionCheckResults } from './gather.ts';
import { type PassedProbes, passRecordOf, updatePassedProbes } from './passed-probes.ts';
import type { PlannedProbe } from './probe-plan.ts';

/** Every field except `evidence` is stored in the cache. */
export interface Collected {
  readonly evidence: RegionEvidence;
  readonly probes: RegionCache['probes'];
  readonly proofs: PassedProbes;
  readonly zones: readonly string[];
  /** The cluster where the region's nodes were last seen. */
  readonly cluster: ClusterIdentity | undefined;
}

export function collect(region: string, results: RegionCheckResults, cache: RegionCache): Collected {
  const histories = results.probes.map(({ probe, outcome }) => ({
    probe,
    history: recordProbeOutcome(
      probe.name,
      historyOf(probe, cache),
      outcome,
      passRecordOf(cache.proofs, probe),
    ),
  }));
  const historiesIn = (zone: string | undefined): ProbeHistory[] =>
    histories.filter(({ probe }) => probe.zone === zone).map(({ history }) => history);
  const observed = observeNodes(region, results, cache);
  const { discovered } = observed;
  const probed = histories.flatMap(({ probe }) => probe.zone ?? []);
  const names = [...new Set([...discovered, ...probed])].toSorted();
  return {
    evidence: {
      region,
      controlPlane: observed.controlPlane,
      zonesDiscovered: discovered.length > 0,
      zones: names.map((name) => ({
        name,
        nodes: nodeEvidence(name, observed),
        probes: historiesIn(name),
      })),
      probes: historiesIn(undefined),
    },
    probes: new Map(histories.map(({ probe: { name, asked }, history }) => [name, { asked, history }])),
    proofs: updatePassedProbes(cache.proofs, results.probes),
    zones: discovered,
    cluster: observed.cluster,
  };
}

function historyOf({ name, asked }: PlannedProbe, { probes }: RegionCache): ProbeHistory | undefined {
  const known = probes.get(name);
  return known?.asked === asked ? known.history : undefined;
}

interface ObservedNodes {
  readonly controlPlane: RegionEvidence['controlPlane'];
  readonly zones: ReadonlyMap<string, NodeCount>;
  /** The current zones or, if there are none, those previously seen in the same cluster. */
  readonly discovered: readonly string[];
  readonly cluster: ClusterIdentity | undefined;
  readonly othersReady: boolean;
}

function observeNodes(
  region: string,
  { controlPlane }: RegionCheckResults,
  cache: RegionCache,
): ObservedNodes {
  const { cluster } = cache;
  if (controlPlane.kind === 'silent') {
    const silent = { ...controlPlane, unasked: controlPlane.reason === 'NotAsked' };
    return { controlPlane: silent, zones: new Map(), discovered: cache.zones, cluster, othersReady: false };
  }
  const { zones, regionsSeen, othersReady } = nodesOfRegion(controlPlane.nodes, region);
  if (zones.size > 0) {
    const answer = { kind: 'answers', regionsSeen, found: true, another: false } as const;
    const discovered = [...zones.keys()];
    return { controlPlane: answer, zones, discovered, cluster: controlPlane.cluster, othersReady };
  }
  const relation = cluster === undefined ? 'untold' : compare(cluster, controlPlane.cluster);
  return {
    controlPlane: { kind: 'answers', regionsSeen, found: false, another: relation === 'another' },
    zones,
    // Cached zones do not apply to another cluster, where they would suggest that all nodes are gone.
    discovered: relation === 'same' ? cache.zones : [],
    cluster,
    othersReady,
  };
}

function compare(before: ClusterIdentity, now: ClusterIdentity): 'same' | 'another' | 'untold' {
  if (before.client === now.client) return 'same';
  if (before.uid === undefined || now.uid === undefined) return 'untold';
  return before.uid === now.uid ? 'same' : 'another';
}

/**
 * A zone that loses its last node while other zones have nodes was most likely removed on purpose, and is dropped. If no
 * zone has any nodes, the region has lost them all, unless other nodes in the cluster are ready, which means that they
 * were relabelled.
 */
function nodeEvidence(zone: string, observed: ObservedNodes): NodeEvidence {
  if (observed.controlPlane.kind === 'silent') return { kind: 'unknown' };
  const count = observed.zones.get(zone);
  if (count !== undefined) return { kind: 'counted', ...count };
  const lost = observed.zones.size === 0 && !observed.othersReady && observed.discovered.includes(zone);
  return lost ? { kind: 'counted', ready: 0, total: 0 } : { kind: 'none' };
}
