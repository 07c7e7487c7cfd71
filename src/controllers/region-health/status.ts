/** Writes what was decided as a RegionHealth's status: for people a message and a table, for machines conditions. */
import { fitted } from '../../api/fitted.ts';
import {
  type RegionHealthStatus,
  regionHealthStatus,
  type Verdict,
} from '../../api/v1alpha1/region-health.ts';
import type { AccessPolicy } from '../../domain/access.ts';
import { withConditions } from '../../domain/conditions.ts';
import { counted } from '../../domain/counted.ts';
import type { ZoneVerdict } from '../../domain/health/zone.ts';
import { between, type Instant, instant, type Tick, toRfc3339 } from '../../domain/time.ts';
import { accessConditions, type Update } from './access-conditions.ts';
import { type Conferred, MAX_ZONES, QUORATE } from './confer.ts';
import type { Decision } from './decide.ts';
import type { Sights, ValidSubject } from './gather.ts';
import { provenStatus } from './proofs.ts';

type ZoneStatus = NonNullable<RegionHealthStatus['zones']>[number];

/** What is so for all regions. */
export interface Surroundings {
  readonly accessPolicy: AccessPolicy;
  /** Where the operator runs; undefined when its nodes do not say. */
  readonly objectiveRegion: string | undefined;
}

export function statusOf(
  subject: ValidSubject,
  sights: Sights,
  decision: Conferred,
  { accessPolicy, objectiveRegion }: Surroundings,
  now: Instant,
): RegionHealthStatus {
  const { raw, verdict, cache, view, quorum } = decision;
  const before = quorum === undefined ? withoutQuorum(subject.status) : subject.status;
  const healthy = raw.zones.filter((zone) => zone.state === 'Healthy').length;
  const updates = [
    ...accessConditions(sights, cache, now),
    restricted(subject.spec, accessPolicy),
    discovered(decision),
    health(verdict, decision),
    ...(quorum === undefined ? [] : [quorum.condition]),
  ];
  return fitted(regionHealthStatus, {
    observedGeneration: subject.generation,
    verdict,
    verdictSince: sinceOf(before, verdict, now),
    ...failing(before, decision, sights.at, now),
    lastServedAt: cache.lastServed === undefined ? undefined : toRfc3339(cache.lastServed),
    withheld: decision.withheld,
    message: decision.message,
    zonesFailed: raw.zonesFailed,
    zonesTotal: raw.zones.length,
    zonesHealthy: `${healthy}/${raw.zones.length}`,
    provenProbes: provenStatus(cache.proofs),
    clusterUid: cache.cluster?.uid,
    ...(objectiveRegion === subject.spec.region ? { objective: true as const } : {}),
    zones: raw.zones.slice(0, MAX_ZONES).map((zone) => zoneStatus(zone, before, now)),
    observations: [decision.observation],
    view,
    quorum: quorum?.status,
    conditions: withConditions(before.conditions ?? [], updates, subject.generation, now),
  });
}

function withoutQuorum({ view: _view, quorum: _quorum, ...status }: RegionHealthStatus): RegionHealthStatus {
  return { ...status, conditions: status.conditions?.filter(({ type }) => type !== QUORATE) };
}

function restricted({ access }: ValidSubject['spec'], { isClosed }: AccessPolicy): Update {
  const type = 'AccessRestricted';
  if (access === undefined && !isClosed) {
    const message =
      'whoever may create a DRScenario, in any namespace, can copy everything here and restore anything into it: say in spec.access who may do what';
    return { type, status: 'False', reason: 'OpenToAll', message };
  }
  const count = access?.length ?? 0;
  const message =
    count === 0
      ? 'no scenario may protect or restore anything here, since spec.access has no rule'
      : `${counted(count, 'rule')} of spec.access say what scenarios may do here`;
  return { type, status: 'True', reason: 'AccessRestricted', message };
}

/** The status of a region that cannot be observed because its spec cannot be understood. */
export function invalidStatus(
  last: RegionHealthStatus,
  generation: number,
  problem: string,
  now: Instant,
): RegionHealthStatus {
  const before = withoutQuorum(last);
  const message = `the spec cannot be used: ${problem}`;
  const updates: Update[] = [
    { type: 'Accepted', status: 'False', reason: 'InvalidSpec', message: problem },
    { type: 'Reachable', status: 'Unknown', reason: 'NotAsked', message },
    { type: 'Healthy', status: 'Unknown', reason: 'NothingKnown', message },
  ];
  return fitted(regionHealthStatus, {
    ...before,
    failingSince: undefined,
    withheld: message,
    observedGeneration: generation,
    verdict: 'Unknown',
    verdictSince: sinceOf(before, 'Unknown', now),
    message,
    conditions: withConditions(before.conditions ?? [], updates, generation, now),
  });
}

/**
 * Whether two statuses tell the same, however their fields are ordered. What moves with every observation (the
 * sequence, the latency, the moment of the last pass) is no news by itself. The sequence of a view is: others
 * tell by it that this cluster lives.
 */
export function tellsTheSame(before: RegionHealthStatus, after: RegionHealthStatus): boolean {
  return JSON.stringify(newsOf(before)) === JSON.stringify(newsOf(after));
}

function newsOf(status: RegionHealthStatus) {
  const { observations, zones, lastServedAt: _, ...rest } = regionHealthStatus.parse(status);
  return {
    ...rest,
    observations: observations?.map((observation) => ({ ...observation, sequence: 0 })),
    zones: zones?.map((zone) => ({ ...zone, latencyMillis: 0 })),
  };
}

function sinceOf(before: RegionHealthStatus, verdict: Verdict, now: Instant): string {
  const same = before.verdict === verdict;
  return same && before.verdictSince !== undefined ? before.verdictSince : toRfc3339(now);
}

/** A verdict of Failed comes a while after the failure began; the moment it began is kept as long as it stands. */
function failing(
  before: RegionHealthStatus,
  { verdict, cache, quorum }: Conferred,
  at: Tick,
  now: Instant,
): Pick<RegionHealthStatus, 'failingSince'> {
  if (verdict !== 'Failed') return {};
  if (before.verdict === 'Failed' && before.failingSince !== undefined)
    return { failingSince: before.failingSince };
  const { suspectedSince } = cache.health;
  const age = quorum?.lostFor ?? between(suspectedSince ?? at, at);
  return { failingSince: toRfc3339(instant(now - age)) };
}

function zoneStatus(zone: ZoneVerdict, before: RegionHealthStatus, now: Instant): ZoneStatus {
  const known = before.zones?.find((one) => one.name === zone.name);
  const { nodes, probes } = zone;
  return {
    name: zone.name,
    state: zone.state,
    since: known?.state === zone.state ? known.since : toRfc3339(now),
    ...(nodes.kind === 'counted' ? { nodesReady: nodes.ready, nodesTotal: nodes.total } : {}),
    probesPassed: probes.passing,
    probesTotal: probes.total,
    ...(probes.latency === undefined ? {} : { latencyMillis: Math.round(probes.latency) }),
    message: zone.message,
  };
}

function discovered({ cache: { zones }, anotherCluster }: Decision): Update {
  if (zones.length > 0)
    return {
      type: 'Discovered',
      status: 'True',
      reason: 'ZonesDiscovered',
      message: `zones ${zones.join(', ')}`,
    };
  if (anotherCluster)
    return {
      type: 'Discovered',
      status: 'False',
      reason: 'AnotherCluster',
      message:
        'the kubeconfig leads to another cluster than the one that the nodes of the region were seen in: put the right one back',
    };
  const message = 'no node of the region was seen in its cluster yet, so it cannot be judged Failed';
  return { type: 'Discovered', status: 'False', reason: 'NoZonesSeen', message };
}

const HEALTH: Readonly<Record<Verdict, Pick<Update, 'status' | 'reason'>>> = {
  Healthy: { status: 'True', reason: 'RegionHealthy' },
  Degraded: { status: 'False', reason: 'RegionDegraded' },
  Failed: { status: 'False', reason: 'RegionFailed' },
  Unreachable: { status: 'Unknown', reason: 'ControlPlaneUnreachable' },
  Unknown: { status: 'Unknown', reason: 'NothingKnown' },
};

function health(verdict: Verdict, { isolated, raw, message }: Decision): Update {
  if (verdict !== 'Unknown') return { type: 'Healthy', ...HEALTH[verdict], message };
  const unproven = raw.unproven ? 'NoProbePassedYet' : 'NothingKnown';
  return { type: 'Healthy', status: 'Unknown', reason: isolated ? 'ObserverIsolated' : unproven, message };
}
