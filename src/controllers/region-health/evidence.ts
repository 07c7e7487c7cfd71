/**
 * Converts an observation into evidence for the verdict: the zones, with their nodes and probe histories. Cached zones
 * are used while the API server is unreachable.
 */
import type { RegionEvidence } from '../../domain/executions/health/evidence.ts';
import { type NodeCount, nodesOfRegion } from '../../domain/executions/health/nodes.ts';
import { type ProbeHistory, recordProbeOutcome } from '../../domain/executions/health/probe-history.ts';
import type { NodeEvidence } from '../../domain/executions/health/zone.ts';
import type { RegionCache } from './cache.ts';
import type { ClusterIdentity } from './control-plane.ts';
import type { RegionCheckResults } from './gather.ts';
import { passRecordOf, updatePassedProbes } from './passed-probes.ts';
import type { PlannedProbe } from './probe-plan.ts';

interface Collected
  extends Pick<RegionCache, 'probes' | 'proofs' | 'zones' | 'isIdle' | 'cluster' | 'otherCluster'> {
  readonly evidence: RegionEvidence;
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
  const observed = observeNodes(region, results, cache);
  const { discovered, controlPlane } = observed;
  // While the API server is unreachable, every failing probe counts, so that a fenced region can still be marked Failed.
  const expected = histories.filter(
    ({ probe, history }) =>
      controlPlane.kind === 'answers' &&
      history.last.kind === 'failed' &&
      (controlPlane.isIdle === true || results.fencedProbes?.includes(probe.name) === true),
  );
  const counted = histories.filter((entry) => !expected.includes(entry));
  const historiesIn = (zone: string | undefined): ProbeHistory[] =>
    counted.filter(({ probe }) => probe.zone === zone).map(({ history }) => history);
  const probed = counted.flatMap(({ probe }) => probe.zone ?? []);
  const names = [...new Set([...discovered, ...probed])].toSorted();
  return {
    evidence: {
      region,
      controlPlane,
      zonesDiscovered: discovered.length > 0,
      zones: names.map((name) => ({ name, nodes: nodeEvidence(name, observed), probes: historiesIn(name) })),
      probes: historiesIn(undefined),
      ...(expected.length > 0 && { ignoredProbes: expected.map(({ probe }) => probe.name) }),
    },
    probes: new Map(histories.map(({ probe: { name, asked }, history }) => [name, { asked, history }])),
    proofs: updatePassedProbes(cache.proofs, results.probes),
    zones: discovered,
    isIdle: controlPlane.kind === 'answers' ? controlPlane.isIdle === true : cache.isIdle,
    cluster: observed.cluster,
    otherCluster: observed.otherCluster,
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
  readonly otherCluster?: string | undefined;
  readonly othersReady: boolean;
}

function observeNodes(
  region: string,
  { controlPlane, hasActiveScenario, acceptedUid }: RegionCheckResults,
  cache: RegionCache,
): ObservedNodes {
  const { cluster, otherCluster } = cache;
  const unseen = { zones: new Map(), cluster, othersReady: false };
  if (controlPlane.kind === 'silent') {
    const silent = { ...controlPlane, unasked: controlPlane.reason === 'NotQueried' };
    return { ...unseen, controlPlane: silent, discovered: cache.zones, otherCluster };
  }
  const { uid } = controlPlane.cluster;
  const known = acceptedUid ?? cluster?.uid;
  // Another cluster is not the region, even if its nodes have the region's label.
  if (controlPlane.isRefused === true || (uid !== undefined && uid !== (known ?? uid))) {
    const answer = { kind: 'answers', regionsSeen: [], found: false, another: true } as const;
    // Cached zones do not apply to it, where they would suggest that all nodes are gone.
    return { ...unseen, controlPlane: answer, discovered: [], otherCluster: uid };
  }
  // A read that has failed does not erase the identity.
  const seen = { ...controlPlane.cluster, uid: uid ?? cluster?.uid };
  const { zones, regionsSeen, othersReady } = nodesOfRegion(controlPlane.nodes, region);
  if (zones.size > 0) {
    const answer = { kind: 'answers', regionsSeen, found: true, another: false } as const;
    const discovered = [...zones.keys()];
    return { controlPlane: answer, zones, discovered, cluster: seen, othersReady };
  }
  const isSame = cluster !== undefined && isSameCluster(cluster, controlPlane.cluster);
  // An idle cluster forgets its zones, so it stays idle while the first Pods of a failover wait for nodes.
  const wasIdle = controlPlane.nodes.length === 0 && cache.isIdle;
  const isIdle = hasActiveScenario !== true && (controlPlane.isIdle === true || wasIdle);
  return {
    controlPlane: { kind: 'answers', regionsSeen, found: false, another: false, ...(isIdle && { isIdle }) },
    zones,
    discovered: isSame && !isIdle ? cache.zones : [],
    // A cluster that has only nodes of other regions may be a mistake in the first kubeconfig.
    cluster: isIdle || acceptedUid !== undefined ? seen : cluster,
    othersReady,
  };
}

const isSameCluster = (before: ClusterIdentity, now: ClusterIdentity): boolean =>
  before.uid === undefined || now.uid === undefined ? before.client === now.client : before.uid === now.uid;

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
