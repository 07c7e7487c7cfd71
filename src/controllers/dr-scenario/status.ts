/** The status of a scenario, built from what was known, decided and done. Pure. */
import { fitted } from '../../api/fitted.ts';
import {
  type DRScenarioSpec,
  type DRScenarioStatus,
  drScenarioStatus,
} from '../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { Transfer } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { type ConditionUpdate, withConditions } from '../../domain/conditions.ts';
import { type ClaimsOfPoint, claimsOf } from '../../domain/protection/data-at-risk.ts';
import { currentAsOf } from '../../domain/protection/point-age.ts';
import { isVerified, isVerifiedFor } from '../../domain/protection/point-data.ts';
import { newestFirst } from '../../domain/protection/point-order.ts';
import { placing } from '../../domain/protection/point-store.ts';
import { elsewhereOnly, unprovenOnly } from '../../domain/protection/verified-points.ts';
import { elapsed, type Instant } from '../../domain/time.ts';
import type { ExecutionView } from '../executions.ts';
import type { CaptureState } from './capture/captures.ts';
import type { CaptureOutcome } from './capture/outcome.ts';
import { replicationStatus } from './capture/replication-status.ts';
import {
  acceptedCondition,
  failoverCondition,
  isFailedOver,
  protectedCondition,
  replicatedCondition,
  volumesCondition,
} from './conditions.ts';
import type { Decision } from './decide.ts';
import { dnsCondition, type NamesOutcome } from './dns/dns-condition.ts';
import { proofOf } from './dr-test/schedule.ts';
import { type FeasibilityView, feasibilityStatus, feasibleCondition } from './feasibility/feasible-view.ts';
import type { Discovered } from './points/discovery.ts';
import { pointsAfter } from './points/points-after.ts';
import { intactCondition, vanishedAfter } from './points/vanished.ts';
import { type Look, type Seen, seenBy } from './preview/preview.ts';
import type { StandbyView } from './standby/standby-view.ts';
import type { MaintenanceResult } from './volumes/maintenance.ts';
import { volumeStatuses } from './volumes/volume-status.ts';
import type { ScenarioWorld } from './world.ts';

export interface Outcome extends NamesOutcome {
  readonly capture: CaptureOutcome | undefined;
  /** What came of looking at the source of a suspended scenario. */
  readonly looked?: Look['found'] | undefined;
  /** Undefined when there is nothing new to say about it. */
  readonly feasibility?: FeasibilityView | undefined;
  /** Undefined when there is nothing new to say about it. */
  readonly standby?: StandbyView;
  /** What the store has, while nothing is listed. Undefined when it was not asked, or has not answered. */
  readonly found?: Discovered | undefined;
  /** What is new of its gates. */
  readonly gates?: readonly ConditionUpdate[];
  readonly maintenance?: MaintenanceResult | undefined;
  readonly transfers?: readonly Transfer[];
  /** What of replication is under way. */
  readonly replication: CaptureState;
}

export function statusFor(
  world: ScenarioWorld,
  decision: Decision,
  outcome: Outcome,
  now: Instant,
): DRScenarioStatus {
  const before = world.parsed.status;
  const { offered, missing } = pointsAfter(world.points, outcome, before.acceptedSpec, decision.inForce, now);
  const points = asManyAsFit(offered);
  const vanished = vanishedAfter(world, outcome.capture);
  const recoveryPoint = pointInForce(before, points, decision);
  const proof = proofOf(world, decision, now);
  const source = seenBy(outcome.capture, outcome.looked);
  const sampled = outcome.capture?.kind === 'succeeded' ? outcome.capture.restored : undefined;
  const news = { seen: source, sampled, maintenance: outcome.maintenance, executions: world.executions };
  const volumes = volumeStatuses(before.volumes, news, decision.inForce, now);
  const claims = decision.inForce === undefined ? undefined : claimsOf({ volumes }, decision.inForce);
  const updates = [
    ...conditionUpdates(world, decision, outcome, { points, recoveryPoint, vanished, claims }, now),
    ...(outcome.gates ?? []),
    ...(proof.condition === undefined ? [] : [proof.condition]),
  ];
  const { feasibility, rto } = feasibilityStatus(before, outcome.feasibility);
  return fitted(drScenarioStatus, {
    ...before,
    observedGeneration: world.parsed.generation,
    acceptedGeneration: decision.acceptedGeneration,
    acceptedSpec: decision.accepted,
    activeRegion: decision.activeRegion,
    phase: phaseOf(decision, updates, claims, vanished),
    recoveryPoint,
    recoveryPoints: points,
    vanished,
    failoverDeniedBy: decision.failover.kind === 'denied' ? decision.failover.rule : undefined,
    missingPoints: missing.length === 0 ? undefined : [...missing],
    replication: replicationStatus(before, decision, outcome.capture, outcome.replication, now),
    graph: (source && graphOf(source, decision.acceptedGeneration)) ?? before.graph,
    volumes,
    transfers: outcome.transfers?.length === 0 ? undefined : outcome.transfers?.slice(),
    data: dataOf(claims),
    feasibility,
    ...standbyOf(outcome.standby),
    proven: proof.proven,
    ...lastExecution(world, { ...before, rto }),
    conditions: withConditions(before.conditions ?? [], updates, world.parsed.generation, now),
  });
}

/** Of the schema. */
const MAX_POINTS = 100;

/** Verified ones go first, as only they can be chosen. */
function asManyAsFit(points: readonly PointStatus[]): PointStatus[] {
  const others = points.filter((point) => !isVerified(point));
  const chosen = new Set([...points.filter(isVerified), ...others].slice(0, MAX_POINTS));
  return points.filter((point) => chosen.has(point));
}

/** The newest one that counts for the recovery region. */
function pointInForce(
  { recoveryPoint, acceptedSpec }: DRScenarioStatus,
  points: readonly PointStatus[],
  { inForce }: Decision,
): PointStatus | undefined {
  // What is not listed is not to be had any more.
  const candidates =
    points.length === 0 && recoveryPoint !== undefined
      ? [placing(acceptedSpec, inForce)(recoveryPoint)]
      : points;
  return newestFirst(candidates).find(
    (point) => inForce === undefined || isVerifiedFor(point, inForce.recovery.region),
  );
}

interface Points {
  readonly points: readonly PointStatus[];
  /** The one that counts, if any does. */
  readonly recoveryPoint: PointStatus | undefined;
  readonly vanished: DRScenarioStatus['vanished'];
  readonly claims: ClaimsOfPoint | undefined;
}

function conditionUpdates(
  world: ScenarioWorld,
  decision: Decision,
  outcome: Outcome,
  { points, recoveryPoint: point, vanished, claims }: Points,
  now: Instant,
): readonly ConditionUpdate[] {
  const update = acceptedCondition(decision, outcome.capture, world.parsed);
  const accepted = update === undefined ? [] : [update];
  const { inForce } = decision;
  if (inForce === undefined) return accepted;
  const elsewhere = elsewhereOnly(points, inForce.recovery.region);
  const optional = [
    replicatedCondition(decision, inForce, outcome.capture, outcome.looked),
    volumesCondition(outcome.capture, elsewhere, inForce.suspend ? undefined : claims, world.parsed.status),
    dnsCondition(world, decision, inForce, outcome),
    outcome.feasibility === undefined ? undefined : feasibleCondition(outcome.feasibility),
    outcome.standby?.condition,
    intactCondition(world, vanished),
  ];
  return [
    ...accepted,
    protectedCondition(
      decision,
      inForce,
      point,
      ageOf(point, now),
      elsewhere ?? whyNone(points, outcome, inForce),
    ),
    failoverCondition(decision),
    ...optional.filter((one) => one !== undefined),
  ];
}

function whyNone(
  points: readonly PointStatus[],
  { found }: Outcome,
  { recovery }: DRScenarioSpec,
): string | undefined {
  const problem = points.length === 0 ? found?.problem : undefined;
  return problem === undefined
    ? unprovenOnly(points, recovery.region)
    : `no recovery point has been captured and verified yet, and whether the store has any is not known: ${problem}`;
}

const standbyOf = (view: StandbyView | undefined) => (view === undefined ? {} : { standby: view.status });

const ageOf = (point: PointStatus | undefined, now: Instant) => {
  const current = point === undefined ? undefined : currentAsOf(point);
  return current === undefined ? undefined : elapsed(current, now);
};

function phaseOf(
  decision: Decision,
  updates: readonly ConditionUpdate[],
  claims: ClaimsOfPoint | undefined,
  vanished: DRScenarioStatus['vanished'],
): DRScenarioStatus['phase'] {
  if (decision.inForce === undefined) return 'Pending';
  if (decision.running !== undefined) return 'FailingOver';
  if (isFailedOver(decision, decision.inForce)) return 'FailedOver';
  if (decision.inForce.suspend) return 'Suspended';
  const protection = updates.find(({ type }) => type === 'Protected');
  // To people Protected means with data; the condition goes on speaking of the point alone.
  const isWhole =
    claims?.atRisk.length === 0 && claims.unprotected.length === 0 && vanished?.point === undefined;
  if (protection?.status === 'True') return isWhole ? 'Protected' : 'AtRisk';
  return protection?.reason === 'NoRecoveryPoint' ? 'Protecting' : 'AtRisk';
}

/** Undefined when there is no claim with data that should be copied. */
function dataOf(claims: ClaimsOfPoint | undefined): string | undefined {
  const { copied = 0, atRisk = [], unprotected = [] } = claims ?? {};
  const all = copied + atRisk.length;
  return all === 0 ? undefined : `${copied - unprotected.length}/${all}`;
}

function graphOf({ record, warnings }: Seen, generation: number | undefined): DRScenarioStatus['graph'] {
  const { objects, units, edges, leftOut, longestPath } = record;
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    objects: objects.length,
    units: units.length,
    edges: edges.length,
    leftOut: leftOut.filter(({ reason }) => reason !== 'NotChosen').length,
    longestPath: longestPath.slice(0, 64),
    ...warningsOf(warnings),
  };
}

/** As many as the schema takes; the whole list is in the recovery point. */
function warningsOf(warnings: readonly string[]): { warnings?: string[] } {
  return warnings.length === 0
    ? {}
    : { warnings: warnings.slice(0, 16).map((warning) => warning.slice(0, 1024)) };
}

/** Sorts an execution that has not started yet after all others. */
const startTimeOf = ({ status: { startedAt, finishedAt } }: ExecutionView): string =>
  startedAt ?? finishedAt ?? '~';

/** The newest execution, and the RPO and RTO that the newest successful failover achieved. */
function lastExecution(world: ScenarioWorld, before: DRScenarioStatus) {
  const ordered = world.executions.toSorted((a, b) => startTimeOf(a).localeCompare(startTimeOf(b)));
  const last = ordered.at(-1);
  // A failed execution also has a report, but it achieved no RPO or RTO.
  const report = ordered.findLast(
    ({ spec, status }) =>
      spec.kind === 'Failover' && status.phase === 'Succeeded' && status.report !== undefined,
  )?.status.report;
  return {
    lastExecution:
      last === undefined
        ? before.lastExecution
        : { name: last.name, kind: last.spec.kind, phase: last.status.phase ?? 'Pending' },
    rpo: report === undefined ? before.rpo : { achievedMillis: report.achievedRpoMillis },
    rto: report === undefined ? before.rto : { ...before.rto, achievedMillis: report.achievedRtoMillis },
  };
}
