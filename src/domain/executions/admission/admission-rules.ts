/**
 * The safety rules that an execution must pass before it changes anything, in the order in which they are reported.
 * The operator, `Armed`, the failover queue, `antipode recover`, the CLI and the console all use this list, through
 * admit.ts. A rule must not rely on an earlier one having passed, because some callers report every violation. Pure.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { firstFew } from '../../base/first-few.ts';
import { formatDuration } from '../../base/time.ts';
import { failoverPointUpTo } from '../../data/points/last-good-data.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import { describePointChoice, describeUnconfirmedDeletion } from '../../data/points/source-losses.ts';
import { describeLagging } from '../../data/replicators/lag.ts';
import {
  describeOlderPoint,
  describeUnreadyReplica,
  replicatorStatuses,
} from '../../data/replicators/status.ts';
import { typeChange } from '../../graph/dns/desired.ts';
import { isPlannedMove, moves } from '../../records/journal/plan-kind.ts';
import { ownershipDenial, withRemedy } from '../../records/scenario/ownership-states.ts';
import { describeAbsent, describeWrongCluster } from '../health/cluster-identity.ts';
import { servedUntil } from '../health/observed-outage.ts';
import { canTakeOver } from '../health/region-facts.ts';
import { tooSoonAfter } from '../last-move.ts';
import { olderCopyTimes } from '../protection/copies.ts';
import { allowedDataLoss, type Copies, lossOf, millisOf } from '../protection/loss.ts';
import type { AdmissionCase } from './admission-facts.ts';
import type { PointFacts } from './choose-point.ts';
import { refusalOfEmpty } from './empty-volumes.ts';
import { describeSlowCapture } from './move-obstacle.ts';
import { type Violation, violation } from './violation.ts';

/** What a client may be unable to read: the store, the scenario's earlier executions, or the RegionHealths. */
export type Evidence = 'store' | 'history' | 'health';

interface Rule {
  readonly appliesTo: (request: AdmissionCase) => boolean;
  readonly check: (request: AdmissionCase) => Violation | undefined;
  /** Evidence that can lift a violation. Without it, the rule is not evaluated. */
  readonly needs?: readonly Evidence[];
}

type Scope = Rule['appliesTo'];
type Result = Violation | undefined;

const all: Scope = () => true;
const automatic: Scope = (request) => request.automatic;
const move: Scope = ({ asked }) => moves(asked.kind);
const manualMove: Scope = (request) => move(request) && !request.automatic;
const plannedMove: Scope = ({ asked }) => isPlannedMove(asked.kind);
const failover: Scope = ({ asked }) => asked.kind === 'Failover';
const manualFailover: Scope = (request) => failover(request) && !request.automatic;
const switchover: Scope = ({ asked }) => asked.kind === 'Switchover';
const restore: Scope = ({ asked }) => asked.kind === 'Restore';
const defaultTest: Scope = ({ isScheduled = false, spec }) => isScheduled && !spec.verification.every;

export const ADMISSION_RULES: readonly Rule[] = [
  // A duplicate request must not move the application back. The direction is undecided while a move runs.
  { appliesTo: manualMove, check: notBusy },
  { appliesTo: manualMove, check: notRunBefore },
  { appliesTo: manualMove, check: ownsApplication },
  { appliesTo: manualMove, check: leavesActiveRegion },
  { appliesTo: switchover, check: returnIsConfirmed },
  { appliesTo: failover, check: returnIsNeeded, needs: ['health', 'history'] },

  { appliesTo: defaultTest, check: noOutage },
  // An automatic failover waits for `recoveryRegionCanTakeOver` instead.
  { appliesTo: (request) => !request.automatic, check: clustersAreKnown },

  // A planned move starts only if it cannot lose data.
  { appliesTo: plannedMove, check: sourceCanBeCaptured },
  { appliesTo: plannedMove, check: ({ scenario }) => scenario.moveObstacle },
  { appliesTo: plannedMove, check: activeRegionIsReplicated },
  { appliesTo: plannedMove, check: noUnconfirmedDeletion },
  { appliesTo: plannedMove, check: replicasAreReady },
  { appliesTo: plannedMove, check: captureFitsTimeout },
  { appliesTo: plannedMove, check: volumesHaveData },

  { appliesTo: restore, check: activeRegionIsKnown },
  { appliesTo: all, check: accessIsGranted },
  // This precedes the rules that can be waited for, so that an automatic execution ends once its trigger is gone.
  { appliesTo: automatic, check: triggerHolds },
  { appliesTo: (request) => !manualMove(request), check: notBusy },
  { appliesTo: failover, check: notFailedOver, needs: ['history'] },
  { appliesTo: all, check: hasPoint, needs: ['store'] },
  { appliesTo: move, check: dnsTypesMatch },
  { appliesTo: failover, check: replicasMatchPoint },

  // Nobody reviews an automatic failover, so it takes no risk that a user could accept.
  { appliesTo: automatic, check: isOnlyOwner },
  { appliesTo: automatic, check: recoveryRegionCanTakeOver },
  { appliesTo: automatic, check: ({ scenario }) => violation('LastMoveUnsettled', scenario.unconfirmedMove) },
  { appliesTo: automatic, check: noUnconfirmedDeletion },
  { appliesTo: automatic, check: volumesHaveData },
  { appliesTo: automatic, check: waitPeriodHasPassed },
  { appliesTo: automatic, check: lagIsAllowed },
  { appliesTo: automatic, check: lossIsAllowed },

  { appliesTo: failover, check: latestIsExpected, needs: ['history'] },
  { appliesTo: manualFailover, check: volumesHaveData, needs: ['history'] },
];

function notBusy({ running: [other], asked }: AdmissionCase): Result {
  const message = other && `DRExecution ${other} is running on ${asked.scenario}: wait for it to finish`;
  return violation('OneExecutionAtATime', message);
}

function notRunBefore({ scenario, asked }: AdmissionCase): Result {
  if (scenario.hasRun !== true) return undefined;
  const message = `a DRExecution with this name has already moved ${asked.scenario}: use a new name to move it again`;
  return { rule: 'AlreadyRun', message };
}

/** The points of a scenario that was taken over may be the only good ones, so a user can insist on a failover. */
function ownsApplication({ scenario, asked }: AdmissionCase): Result {
  const isForced =
    asked.kind === 'Failover' &&
    asked.skipPreflight === true &&
    scenario.ownership?.state !== 'RunsElsewhere';
  return isForced ? undefined : violation('NotOwner', ownershipDenial(scenario, 'moves'));
}

function isOnlyOwner({ scenario: { ownership } }: AdmissionCase): Result {
  return ownership && { rule: 'NotOwner', message: withRemedy(ownership), summary: ownership.message };
}

const isInPrimary = ({ scenario: { isReversed = false, activeRegion }, spec }: AdmissionCase): boolean =>
  isReversed === (activeRegion === spec.recovery.region);

function leavesActiveRegion(request: AdmissionCase): Result {
  const { kind, from, scenario: name } = request.asked;
  const { region } = request.spec.source;
  const { activeRegion = region } = request.scenario;
  const runs = `${name} runs in ${activeRegion}`;
  if (from !== undefined && from !== region && from !== activeRegion)
    return { rule: 'RunsElsewhere', message: `spec.from is ${from}, but ${runs}` };
  return kind === 'Failback' && isInPrimary(request)
    ? { rule: 'RunsElsewhere', message: `${runs}, which is already its primary region` }
    : undefined;
}

function returnIsConfirmed(request: AdmissionCase): Result {
  const { asked, scenario, spec } = request;
  if (scenario.isReversed !== true || asked.from !== undefined || isInPrimary(request)) return undefined;
  const { region } = spec.source;
  const message = `${asked.scenario} already runs in ${scenario.activeRegion ?? region}. Start a Failback to return to ${spec.recovery.region} without data loss, or confirm the ${asked.kind} with --from ${region} (spec.from)`;
  return { rule: 'AlreadyFailedOver', message };
}

function returnIsNeeded(request: AdmissionCase): Result {
  const isNeeded =
    request.automatic || request.source.verdict === 'Failed' || request.unfinished !== undefined;
  return isNeeded ? undefined : returnIsConfirmed(request);
}

/** The test may have been queued since before the outage, in which failovers need the capacity. */
function noOutage({ source, recovery }: AdmissionCase): Result {
  const isOut = [source, recovery].some(({ verdict }) => verdict === 'Unreachable' || verdict === 'Failed');
  return violation('TestPostponed', isOut ? 'no weekly DR test starts while a region is down' : undefined);
}

/** A failover does not need its source, which may be why it was started. */
function clustersAreKnown({ asked, spec, placed, source, recovery }: AdmissionCase): Result {
  const needed = [placed.recovery, ...(isPlannedMove(asked.kind) ? [placed.source] : [])];
  for (const { region } of needed) {
    const { otherCluster, isAbsent } = region === spec.source.region ? source : recovery;
    if (isAbsent === true) return violation('NoCluster', describeAbsent(region));
    if (otherCluster !== undefined)
      return violation('WrongCluster', describeWrongCluster(region, otherCluster));
  }
  return undefined;
}

function sourceCanBeCaptured({ scenario, spec, source }: AdmissionCase): Result {
  if (scenario.activeRegion !== spec.source.region || source.verdict !== 'Failed') return undefined;
  const message = `${spec.source.region} is Failed, so a final capture is not possible: start a Failover instead`;
  return { rule: 'CannotFence', message };
}

function activeRegionIsReplicated({ scenario, spec, asked }: AdmissionCase): Result {
  if (scenario.activeRegion === spec.source.region) return undefined;
  const rule = 'LastMoveUnsettled';
  const state = `${asked.scenario} is not yet protected in its active region`;
  return spec.failover.reprotect === 'Manual'
    ? { rule, message: `${state}: set failover.reprotect to Automatic` }
    : { rule, message: `${state}: check its Fenced and Protected conditions`, isTemporary: true };
}

function noUnconfirmedDeletion({ scenario: { vanished } }: AdmissionCase): Result {
  return violation('MuchVanished', vanished && describeUnconfirmedDeletion(vanished));
}

function replicasAreReady({ spec, scenario }: AdmissionCase): Result {
  return violation('ReplicaNotReady', describeUnreadyReplica(spec, scenario.replicators));
}

function captureFitsTimeout({ spec, scenario }: AdmissionCase): Result {
  return violation('CaptureTooSlow', describeSlowCapture(spec, scenario.lastCaptureMillis, scenario.volumes));
}

/** The status describes only the whole of the newest point. Any point is checked again once it has been read. */
function volumesHaveData({ scenario, asked, isLatest, namespace }: AdmissionCase): Result {
  return (isLatest || isPlannedMove(asked.kind)) && asked.leaveOut === undefined
    ? refusalOfEmpty({ lacking: scenario.atRisk ?? [] }, asked, namespace)
    : undefined;
}

function activeRegionIsKnown({ scenario: { activeRegion }, spec, asked }: AdmissionCase): Result {
  if (activeRegion === spec.source.region || activeRegion === spec.recovery.region) return undefined;
  const message = `the active region of ${asked.scenario} is unknown: check its conditions, then create another DRExecution`;
  return { rule: 'ActiveRegionUnknown', message };
}

function accessIsGranted({ scenario, spec, placed, source, recovery }: AdmissionCase): Result {
  const accessIn = ({ region }: DRScenarioSpec['source']) =>
    (region === spec.source.region ? source : recovery).access;
  const regions = { source: accessIn(placed.source), recovery: accessIn(placed.recovery) };
  return violation('AccessDenied', scenario.checkAccess?.(placed, regions));
}

function triggerHolds({ source, spec }: AdmissionCase): Result {
  if (spec.failover.mode === 'Manual' || spec.suspend) {
    const edit = spec.suspend ? 'spec.suspend has been set' : 'spec.failover.mode has been changed to Manual';
    return { rule: 'ManualMode', message: `${edit}: create a DRExecution manually` };
  }
  if (source.verdict === 'Failed') return undefined;
  const message = `the source region ${spec.source.region} is ${source.verdict} (${source.message}), not Failed, so no automatic failover is needed. To fail over anyway, create a DRExecution manually`;
  return { rule: 'SourceNotFailed', message };
}

function notFailedOver({ scenario, spec, unfinished, asked }: AdmissionCase): Result {
  if (scenario.activeRegion !== spec.recovery.region || unfinished !== undefined) return undefined;
  const message = `${asked.scenario} already runs in ${spec.recovery.region}, and restoring a recovery point would overwrite the changes made there. To return, start a Failback once the scenario is protected there`;
  return { rule: 'AlreadyFailedOver', message };
}

function hasPoint({ choice, asked }: AdmissionCase): Result {
  if (choice.kind === 'chosen') return undefined;
  return {
    rule: 'NoVerifiedRecoveryPoint',
    message: choice.message,
    summary: 'there is no verified recovery point',
    ...(isPlannedMove(asked.kind) && { isTemporary: true }),
  };
}

/** A DNS record cannot change between an address and an alias without briefly not existing. */
function dnsTypesMatch({ spec }: AdmissionCase): Result {
  const [problem] = spec.dns.records.flatMap((record) => typeChange(record) ?? []);
  return violation('DNSTypesMixed', problem);
}

function replicasMatchPoint({ asked, scenario, spec, choice }: AdmissionCase): Result {
  if (choice.kind === 'none' || asked.recoveryPoint === 'latest' || asked.skipPreflight === true)
    return undefined;
  const message = describeOlderPoint(choice.point, scenario.points, spec, scenario.replicators);
  return violation('ReplicaNewerThanPoint', message);
}

function recoveryRegionCanTakeOver({ recovery, spec }: AdmissionCase): Result {
  if (canTakeOver(recovery)) return undefined;
  const state = recovery.isAbsent === true ? 'has no cluster' : `is ${recovery.verdict}`;
  const summary = `the recovery region ${spec.recovery.region} ${state}`;
  return { rule: 'RecoveryRegionUnhealthy', message: `${summary}: ${recovery.message}`, summary };
}

/** Whether the state of the recovery region alone shows that a recorded violation is over. */
export const isLiftedBy = (region: Parameters<typeof canTakeOver>[0] | undefined, rule?: string): boolean =>
  rule === ('RecoveryRegionUnhealthy' satisfies DRExecutionReason) &&
  region !== undefined &&
  canTakeOver(region);

function waitPeriodHasPassed({ isResuming, scenario, spec, now }: AdmissionCase): Result {
  return isResuming ? undefined : violation('WaitPeriod', tooSoonAfter(scenario.moved, spec, now));
}

function lagIsAllowed(request: AdmissionCase): Result {
  const { spec, scenario, now } = request;
  const statuses = replicatorStatuses(spec, scenario.replicators);
  const summary = describeLagging(statuses, allowedDataLoss(spec), servedUntil(request.source, now), now);
  if (summary === undefined) return undefined;
  const message = `${summary}, so the loss may exceed failover.maxDataLoss. To accept it, create a DRExecution manually`;
  return { rule: 'MaxDataLoss', message, summary };
}

function lossIsAllowed(request: AdmissionCase): Result {
  if (request.choice.kind === 'none') return undefined;
  const { point } = request.choice;
  const older = olderCopyTimes(request.isLatest ? (request.scenario.volumes ?? []) : []);
  const [loss, budget] = [lostTimeOf(point, request, older), allowedDataLoss(request.spec)];
  if (loss !== undefined && loss <= budget) return undefined;
  const allowed = `the ${formatDuration(budget)} that failover.maxDataLoss allows`;
  const remedy = 'To accept the loss, create a DRExecution manually';
  if (older.includes(undefined)) {
    const summary = 'the data loss is unknown, because an in-memory database was not flushed before its copy';
    return { rule: 'MaxDataLoss', message: `${summary}. It may exceed ${allowed}. ${remedy}`, summary };
  }
  if (loss === undefined) {
    const message = `the data loss of recovery point ${point.name} is unknown because its timestamp ${point.capturedAt} is invalid or ahead of the operator's clock. It may exceed ${allowed}. ${remedy}`;
    const summary =
      'the data loss is unknown: the newest recovery point has a timestamp in the future (clock skew)';
    return { rule: 'MaxDataLoss', message, summary };
  }
  const message = `recovery point ${point.name} would lose ${formatDuration(loss)}, more than ${allowed}. ${remedy}`;
  return { rule: 'MaxDataLoss', message, summary: `the newest recovery point is older than ${allowed}` };
}

/** Makes the user name the point if `latest` would lose more than they expect. */
function latestIsExpected(request: AdmissionCase): Result {
  if (request.choice.kind === 'none' || !request.isLatest) return undefined;
  const { point } = request.choice;
  const { scenario, spec } = request;
  const { vanished, vanishedFrom = point.name, damaged = [] } = scenario;
  if (!request.automatic && vanished !== undefined && vanishedFrom !== point.name) {
    const intact = failoverPointUpTo(vanishedFrom, scenario.points, scenario, spec.recovery.region);
    return violation('MuchVanished', describePointChoice(vanished, intact, point.name));
  }
  const isWithinBudget = (lostTimeOf(point, request) ?? Infinity) <= allowedDataLoss(spec);
  if (damaged.length === 0 || isWithinBudget) return undefined;
  const message = `recovery point ${firstFew(damaged, 3)} is damaged, and the next one would lose more than failover.maxDataLoss. To accept the loss, fail over with --point ${point.name} (spec.recoveryPoint)`;
  return { rule: 'RecoveryPointDamaged', message };
}

/** The volumes without a copy and the replicators have their own rules, and a damaged copy falls back within the same limit. @returns undefined if it is unknown */
const lostTimeOf = (point: PointFacts, { source, now }: AdmissionCase, older: Copies['asOf'] = []) =>
  millisOf(lossOf({ asOf: [currentAsOf(point), ...older] }, { endedAt: servedUntil(source, now), now }));
