/**
 * Builds a RegionHealth's status from a decision (the message, the zone table and the conditions), and the Events for
 * its changes.
 */
import { truncateToSchema } from '../../api/truncate.ts';
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import {
  type RegionHealthStatus,
  regionHealthStatus,
  type Verdict,
} from '../../api/v1alpha1/region-health.ts';
import { findCondition, withConditions } from '../../domain/base/conditions.ts';
import { counted } from '../../domain/base/first-few.ts';
import {
  fromRfc3339,
  type Instant,
  instant,
  laterBy,
  seconds,
  type Tick,
  toRfc3339,
} from '../../domain/base/time.ts';
import { describeWrongCluster } from '../../domain/executions/health/cluster-identity.ts';
import { outageAge } from '../../domain/executions/health/hysteresis.ts';
import { outageIn } from '../../domain/executions/health/observed-outage.ts';
import type { ZoneVerdict } from '../../domain/executions/health/zone.ts';
import type { AccessPolicy } from '../../domain/records/access/grant.ts';
import { regionSummary, withSummary } from '../../domain/records/scenario/summary-conditions.ts';
import { accessConditions, type Update, update } from './access-conditions.ts';
import { MAX_ZONES, QUORATE, type QuorumDecision } from './collect-votes.ts';
import type { Decision } from './decide.ts';
import type { RegionCheckResults, ValidSubject } from './gather.ts';

type ZoneStatus = NonNullable<RegionHealthStatus['zones']>[number];

/** Settings that apply to all regions. */
export interface OperatorContext {
  readonly operator?: RegionHealthStatus['operator'];
  readonly accessPolicy: AccessPolicy;
  /** Undefined until this process has checked the fence agent. */
  readonly agent?: Update | undefined;
  /** The region where the operator runs, or undefined if its nodes are not labelled. */
  readonly objectiveRegion: string | undefined;
}

export function statusOf(
  subject: ValidSubject,
  results: RegionCheckResults,
  decision: QuorumDecision,
  { accessPolicy, objectiveRegion, operator, agent }: OperatorContext,
  now: Instant,
): RegionHealthStatus {
  const { raw, verdict, cache, view, quorum } = decision;
  const before = quorum === undefined ? withoutQuorum(subject.status) : subject.status;
  const healthy = raw.zones.filter((zone) => zone.state === 'Healthy').length;
  const updates = [
    ...accessConditions(results, cache, now),
    restricted(subject.spec, accessPolicy),
    discovered(decision, subject.object.metadata.name),
    health(verdict, decision),
    ...(quorum === undefined ? [] : [quorum.condition]),
    ...(agent === undefined ? [] : [agent]),
  ];
  return truncateToSchema(regionHealthStatus, {
    observedGeneration: subject.generation,
    verdict,
    verdictSince: sinceOf(before, verdict, now),
    ...(verdict === 'Failed' && { failingSince: failingSince(before, decision, results.at, now) }),
    outage: outageStatus(before, decision),
    recoversAt: recoversAt(before, decision, now),
    lastServedAt: cache.lastServed === undefined ? undefined : toRfc3339(cache.lastServed),
    withheld: decision.withheld,
    message: decision.message,
    zonesFailed: raw.zonesFailed,
    zonesTotal: raw.zones.length,
    zonesHealthy: `${healthy}/${raw.zones.length}`,
    provenProbes: cache.proofs,
    operator,
    scenariosIn: admitted(subject.spec, accessPolicy),
    clusterUid: cache.cluster?.uid,
    otherClusterUid: cache.otherCluster,
    ...(results.controlPlane.kind === 'silent' &&
      results.controlPlane.isRejection === true && { rejected: true as const }),
    kubeconfigDigest: results.access.kind === 'available' ? results.access.kubeconfigDigest : undefined,
    ...(objectiveRegion === subject.spec.region ? { objective: true as const } : {}),
    zones: raw.zones.slice(0, MAX_ZONES).map((zone) => zoneStatus(zone, before, now)),
    observations: [decision.observation],
    view,
    quorum: quorum?.status,
    conditions: conditionsAfter(before, updates, subject.generation, now),
  });
}

function conditionsAfter(
  before: RegionHealthStatus,
  updates: readonly Update[],
  generation: number,
  now: Instant,
): Condition[] {
  const conditions = withConditions(before.conditions ?? [], updates, generation, now);
  return withSummary(conditions, regionSummary(conditions), generation, now);
}

function withoutQuorum({ view: _view, quorum: _quorum, ...status }: RegionHealthStatus): RegionHealthStatus {
  return { ...status, conditions: status.conditions?.filter(({ type }) => type !== QUORATE) };
}

const admitted = ({ access }: ValidSubject['spec'], { isClosed, administrators }: AccessPolicy): string[] => [
  ...new Set(access?.flatMap(({ scenariosIn }) => scenariosIn) ?? (isClosed ? [] : administrators)),
];

function restricted({ access }: ValidSubject['spec'], { isClosed, administrators }: AccessPolicy): Update {
  const type = 'AccessRestricted';
  if (access === undefined && !isClosed) {
    if (!administrators.includes('*')) {
      const message = `only scenarios in the administrators' namespaces may use this region: ${administrators.join(', ')}`;
      return { type, status: 'True', reason: 'AccessRestricted', message };
    }
    const message =
      'anyone who can create a DRScenario in any namespace can copy everything from this region and restore anything into it: remove * from the chart value access.administrators, or set spec.access';
    return { type, status: 'False', reason: 'OpenToAll', message };
  }
  const count = access?.length ?? 0;
  const message =
    count === 0
      ? 'spec.access has no rules, so no scenario may protect or restore anything in this region'
      : `scenarios are restricted by ${counted(count, 'rule')} in spec.access`;
  return { type, status: 'True', reason: 'AccessRestricted', message };
}

/** Builds the status of a region that cannot be observed because its spec is invalid. */
export function invalidStatus(
  last: RegionHealthStatus,
  generation: number,
  problem: string,
  now: Instant,
): RegionHealthStatus {
  const before = withoutQuorum(last);
  const message = `the spec is invalid: ${problem}`;
  const updates: Update[] = [
    { type: 'Accepted', status: 'False', reason: 'InvalidSpec', message: problem },
    { type: 'Reachable', status: 'Unknown', reason: 'NotQueried', message },
    { type: 'Healthy', status: 'Unknown', reason: 'HealthUnknown', message },
  ];
  return truncateToSchema(regionHealthStatus, {
    ...before,
    operator: undefined,
    absent: undefined,
    failingSince: undefined,
    outage: undefined,
    recoversAt: undefined,
    withheld: message,
    observedGeneration: generation,
    verdict: 'Unknown',
    verdictSince: sinceOf(before, 'Unknown', now),
    message,
    conditions: conditionsAfter(before, updates, generation, now),
  });
}

/** Only the identity of the former cluster is kept, so that a user still has to accept the next one. */
export function absentStatus(
  last: RegionHealthStatus,
  generation: number,
  message: string,
  now: Instant,
): RegionHealthStatus {
  const updates: Update[] = [
    { type: 'Accepted', status: 'True', reason: 'SpecAccepted', message: 'the spec is in use' },
    { type: 'Reachable', status: 'Unknown', reason: 'NoCluster', message },
    { type: 'Healthy', status: 'Unknown', reason: 'NoCluster', message },
  ];
  const conditions = last.conditions?.filter((one) => updates.some(({ type }) => type === one.type));
  return {
    observedGeneration: generation,
    absent: true,
    verdict: 'Unknown',
    verdictSince: sinceOf(last, 'Unknown', now),
    message,
    clusterUid: last.clusterUid,
    conditions: conditionsAfter({ conditions }, updates, generation, now),
  };
}

/**
 * Compares two statuses, ignoring field order and the values that change with every observation (sequence, latency and
 * time of the last pass). The sequence of the shared view is compared, because other clusters use it as a heartbeat.
 */
export function isSameRegionStatus(before: RegionHealthStatus, after: RegionHealthStatus): boolean {
  return JSON.stringify(significantFields(before)) === JSON.stringify(significantFields(after));
}

function significantFields(status: RegionHealthStatus) {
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

/** A Failed verdict comes some time after the outage began. The start time is kept while the verdict lasts. */
function failingSince(before: RegionHealthStatus, decision: QuorumDecision, at: Tick, now: Instant): string {
  if (before.verdict === 'Failed' && before.failingSince !== undefined) return before.failingSince;
  return toRfc3339(instant(now - (decision.quorum?.lostFor ?? outageAge(decision.cache.health, at))));
}

/** Limits the writes for a region with a short interval. */
const OUTAGE_RENEWAL = seconds(4);

function outageStatus(
  before: RegionHealthStatus,
  { verdict, cache: { outage } }: Decision,
): RegionHealthStatus['outage'] {
  if (verdict !== 'Failed' || outage === undefined) return undefined;
  const { downSince, validUntil } = outage;
  const published = outageIn(before);
  const isCurrent =
    published !== undefined &&
    published.downSince === downSince &&
    (downSince === undefined || Math.abs(validUntil - published.validUntil) < OUTAGE_RENEWAL);
  if (isCurrent) return before.outage;
  return {
    ...(downSince !== undefined && { downSince: toRfc3339(downSince) }),
    validUntil: toRfc3339(validUntil),
  };
}

/** Each observation computes a slightly different time, which must not cause a write. */
const RECOVERY_JITTER = seconds(5);

function recoversAt(
  before: RegionHealthStatus,
  { verdict, recoversIn }: Decision,
  now: Instant,
): string | undefined {
  if (verdict !== 'Failed' || recoversIn === undefined) return undefined;
  const end = laterBy(now, recoversIn);
  const published = fromRfc3339(before.recoversAt ?? '') ?? end;
  return toRfc3339(Math.abs(end - published) < RECOVERY_JITTER ? published : end);
}

function zoneStatus(zone: ZoneVerdict, before: RegionHealthStatus, now: Instant): ZoneStatus {
  const known = before.zones?.find((previous) => previous.name === zone.name);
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

function discovered({ cache: { zones, otherCluster }, raw }: Decision, region: string): Update {
  const type = 'Discovered';
  if (raw.isIdle)
    return update(type, 'Unknown', 'ScaledToZero', 'zones are discovered once the cluster has nodes');
  if (zones.length > 0) return update(type, 'True', 'ZonesDiscovered', `zones ${zones.join(', ')}`);
  if (otherCluster !== undefined)
    return update(type, 'False', 'AnotherCluster', describeWrongCluster(region, otherCluster));
  const message = 'no nodes have been discovered for the region yet, so it cannot be marked Failed';
  return update(type, 'False', 'NoZonesSeen', message);
}

const HEALTH: Readonly<Record<Verdict, Pick<Update, 'status' | 'reason'>>> = {
  Healthy: { status: 'True', reason: 'RegionHealthy' },
  Degraded: { status: 'False', reason: 'RegionDegraded' },
  Failed: { status: 'False', reason: 'RegionFailed' },
  Unreachable: { status: 'Unknown', reason: 'ControlPlaneUnreachable' },
  Unknown: { status: 'Unknown', reason: 'HealthUnknown' },
};

function health(verdict: Verdict, { isolated, raw, message }: Decision): Update {
  if (verdict !== 'Unknown') return { type: 'Healthy', ...HEALTH[verdict], message };
  const unproven = raw.isIdle ? 'ScaledToZero' : raw.unproven ? 'NoProbePassedYet' : 'HealthUnknown';
  return { type: 'Healthy', status: 'Unknown', reason: isolated ? 'ObserverIsolated' : unproven, message };
}

export interface RegionEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: RegionHealthReason;
  readonly message: string;
}

/** Derives Events from a status change: verdicts, zone states and failing conditions, but not counts. */
export function eventsBetween(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  // A condition produces a Warning if it is False and its reason has changed.
  const conditionEvents = ['Accepted', 'CredentialsCurrent', QUORATE].flatMap((type) => {
    const [previous, current] = [before, after].map(({ conditions }) => findCondition(conditions, type));
    if (current?.status !== 'False' || current.reason === previous?.reason) return [];
    const reason = WARNING_REASONS.find((known) => known === current.reason) ?? 'InvalidSpec';
    return { type: 'Warning' as const, reason, message: current.message };
  });
  return [...verdictEvents(before, after), ...zoneEvents(before, after), ...conditionEvents];
}

const WHY_UNKNOWN: readonly RegionHealthReason[] = ['ObserverIsolated', 'NoProbePassedYet', 'ScaledToZero'];

function verdictEvents(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const { verdict, message = '' } = after;
  if (verdict === undefined || verdict === before.verdict) return [];
  const healthyReason = findCondition(after.conditions ?? [], 'Healthy')?.reason;
  const type = verdict === 'Healthy' || healthyReason === 'ScaledToZero' ? 'Normal' : 'Warning';
  const reason = WHY_UNKNOWN.find((known) => known === healthyReason) ?? HEALTH[verdict].reason;
  const recovered = before.verdict === 'Failed' && (verdict === 'Healthy' || verdict === 'Degraded');
  // A verdict that changes only because observers were lost is not a recovery.
  if (recovered && after.view?.loss === undefined)
    return [{ type: 'Normal', reason: 'RegionRecovered', message: `${verdict}: ${message}` }];
  return [{ type, reason, message }];
}

/** A newly discovered zone produces an Event only if it is not Healthy. */
function zoneEvents(before: RegionHealthStatus, after: RegionHealthStatus): readonly RegionEvent[] {
  const states = new Map((before.zones ?? []).map((zone) => [zone.name, zone.state]));
  return (after.zones ?? [])
    .filter((zone) => (states.get(zone.name) ?? 'Healthy') !== zone.state)
    .map(({ name, state, message }) => ({
      type: state === 'Healthy' ? 'Normal' : 'Warning',
      reason: `Zone${state}`,
      message: `zone ${name} is ${state}: ${message}`,
    }));
}

const WARNING_REASONS: readonly RegionHealthReason[] = [
  'InvalidSpec',
  'RegionNotFound',
  'KubeconfigSecretNotFound',
  'KubeconfigInvalid',
  'CredentialsExpireSoon',
  'CredentialsExpired',
  'CredentialsNotRenewed',
  'IdentityUnavailable',
  'TooFewObservers',
];
