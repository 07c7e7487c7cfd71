/** Builds the input of the admission rules from API objects, for the operator and its clients. Pure. */

import type { DRExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { RegionHealthSpec, RegionHealthStatus } from '../../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../base/conditions.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import { unconfirmedDeletion } from '../../data/points/source-losses.ts';
import { summarizePvcData } from '../../data/volumes/data-at-risk.ts';
import { nameOfData } from '../../data/volumes/uncopied-data.ts';
import type { RegionAccess } from '../../records/access/grant.ts';
import { moves, opensDatabase } from '../../records/journal/plan-kind.ts';
import type { ScenarioObject } from '../../records/scenario/facts.ts';
import {
  effectiveSpec,
  reversalOf,
  transformsOfHistory,
} from '../../records/scenario/reverse-replication.ts';
import { API_SERVICE } from '../../records/scenario/test-namespace.ts';
import { type Executed, placementAfter } from '../fencing/placement.ts';
import { describeAttempt } from '../fencing/state.ts';
import { outageIn } from '../health/observed-outage.ts';
import { isUnused, type RegionFacts } from '../health/region-facts.ts';
import { type EndedMove, lastEndedMove, lastMove } from '../last-move.ts';
import { type Choice, choosePoint, type FoundPoint, type PointFacts } from './choose-point.ts';
import { moveObstacleOf } from './move-obstacle.ts';
import { pointToResumeWith, type Unfinished, unfinishedOf } from './resume.ts';
import type { Violation } from './violation.ts';

export interface ScenarioFacts
  extends Readonly<Pick<DRScenarioStatus, 'ownership' | 'replicators' | 'volumes' | 'setAside'>> {
  /** Describes a move that only the store records. */
  readonly unconfirmedMove?: string | undefined;
  /** Undefined until a spec has been accepted. */
  readonly acceptedSpec: DRScenarioSpec | undefined;
  /** Region that serves now; undefined before the first protection. */
  readonly activeRegion: string | undefined;
  /** Whether replication is reversed, so that the spec's source is not the primary region. */
  readonly isReversed?: boolean;
  /** Whether an execution with this name has already moved the application. */
  readonly hasRun?: boolean;
  /** What the scenario's conditions hold against a planned move. */
  readonly moveObstacle?: Violation | undefined;
  /** The names of the recovery points that this execution has found to be damaged, newest first. */
  readonly damaged?: readonly string[];
  /** The recovery points that the scenario lists. */
  readonly points: readonly PointFacts[];
  /** The recovery points in the spec's store. Undefined until the store has been listed. */
  readonly found?: readonly FoundPoint[] | undefined;
  /** The partial execution to resume from, if any. */
  readonly unfinished?: Unfinished | undefined;
  /** The volumes that the newest point would unintentionally restore empty. See data-at-risk.ts. */
  readonly atRisk?: readonly string[];
  /** How long the last capture took. */
  readonly lastCaptureMillis?: number | undefined;
  /** Describes an unconfirmed mass deletion in the source. */
  readonly vanished?: string | undefined;
  /** The recovery point that still contains the deleted objects. */
  readonly vanishedFrom?: string | undefined;
  /** The last good point of each PVC with an unconfirmed loss. */
  readonly lostVolumes?: readonly { readonly claim: string; readonly point: string }[] | undefined;
  /** See `transformsOfHistory`. */
  readonly historyTransforms?: DRScenarioSpec['replication']['transforms'];
  /** The scenario's last move, if any. */
  readonly moved?: EndedMove | undefined;
  /** Returns why the access rules deny a spec. Only the operator knows the installation's policy. */
  readonly checkAccess?: (
    spec: DRScenarioSpec,
    regions: Record<'source' | 'recovery', RegionAccess>,
  ) => string | undefined;
}

export interface AdmissionFacts {
  readonly spec: DRExecutionSpec;
  /** That of the scenario, for commands in messages. */
  readonly namespace?: string | undefined;
  readonly automatic: boolean;
  readonly isScheduled?: boolean;
  /** The name of the failed automatic failover that it continues. */
  readonly resumes?: string | undefined;
  /** Undefined when there is no scenario of that name. */
  readonly scenario: ScenarioFacts | undefined;
  /** Names of the scenario's other executions that are running. */
  readonly running: readonly string[];
  readonly source: RegionFacts;
  readonly recovery: RegionFacts;
  readonly now: Instant;
}

type Scenario = Pick<ScenarioObject, 'uid' | 'status'>;

/**
 * @param others the scenario's executions, without the one to admit
 * @param request the execution to admit; it has no name until it is created
 */
export function scenarioFactsOf(
  { uid, status }: Scenario,
  others: readonly Executed[],
  request: Pick<DRExecutionSpec, 'skipPreflight'> & { readonly name?: string },
): ScenarioFacts {
  const spec = effectiveSpec(status);
  const move = lastMove(others, uid, placementAfter(status.placement, others, uid));
  return {
    ...protectionFactsOf({ uid, status }, others, spec),
    acceptedSpec: spec,
    // The scenario's status lags behind a finished move until the scenario is reconciled.
    activeRegion: move?.isWhole === true ? move.region : status.activeRegion,
    isReversed: (status.acceptedSpec && reversalOf(status.acceptedSpec, status.placement)) !== undefined,
    hasRun: status.movedBy?.some((name) => name === request.name) === true,
    moveObstacle: moveObstacleOf(status, request.skipPreflight === true),
    points: status.recoveryPoints ?? [],
    setAside: status.setAside,
    lostVolumes: status.vanished?.volumes,
    historyTransforms: transformsOfHistory(status),
  };
}

/** The facts that do not depend on the request. @param spec in the current direction of replication */
export const protectionFactsOf = (
  { uid, status }: Scenario,
  executions: readonly Executed[],
  spec: ScenarioFacts['acceptedSpec'],
): Omit<ScenarioFacts, 'acceptedSpec' | 'activeRegion' | 'points'> => ({
  unfinished: unfinishedOf(executions, uid, spec?.recovery.region, status.placement?.epoch),
  moved: lastEndedMove(executions, uid),
  unconfirmedMove: status.attemptedPlacement?.fromStore && describeAttempt(status.attemptedPlacement),
  lastCaptureMillis: status.replication?.lastCaptureMillis,
  ownership: status.ownership,
  volumes: status.volumes,
  vanished: unconfirmedDeletion(status),
  vanishedFrom: status.vanished?.point,
  replicators: status.replicators,
  atRisk:
    spec === undefined
      ? []
      : [...summarizePvcData(status, spec).atRisk, ...(status.uncopiedData ?? []).map(nameOfData)],
});

/**
 * @param status empty until the region has been observed
 * @param spec undefined if the RegionHealth does not exist or is invalid
 */
export function regionFactsOf(status: RegionHealthStatus, spec: RegionHealthSpec | undefined): RegionFacts {
  const { verdict = 'Unknown', verdictSince, failingSince, lastServedAt, withheld } = status;
  const { message = 'not observed yet' } = status;
  const reachable = findCondition(status.conditions ?? [], 'Reachable')?.status;
  const agent = findCondition(status.conditions, 'SelfFencing')?.status ?? 'False';
  return {
    verdict,
    isUnreachable: reachable === 'False' || (verdict === 'Failed' && reachable !== 'True'),
    since: fromRfc3339(verdictSince),
    failingSince: fromRfc3339(failingSince),
    outage: outageIn(status),
    lastServed: fromRfc3339(lastServedAt),
    hasReturned: status.recoversAt !== undefined,
    withheld,
    isUnproven: isUnused(status),
    otherCluster: status.otherClusterUid,
    isRejected: status.rejected,
    clusterUid: status.clusterUid,
    isSelfFencing: agent !== 'False',
    isCutOff: agent === 'True' && reachable !== 'True',
    isAbsent: spec === undefined ? status.absent : spec.clusterRef === undefined,
    message,
    access: spec?.access,
    autoscaling: spec?.autoscaling,
  };
}

// Works out what an execution would restore, and where. The admission rules judge the result.

export interface AdmissionCase extends Omit<AdmissionFacts, 'spec' | 'scenario'> {
  readonly asked: DRExecutionSpec;
  readonly scenario: ScenarioFacts;
  /** The accepted spec, in the current direction of replication. */
  readonly spec: DRScenarioSpec;
  /** The same spec with the regions that the execution uses. They differ for a Restore. */
  readonly placed: DRScenarioSpec;
  /** Whether this automatic failover continues a failed one, and no other execution has taken over in between. */
  readonly isResuming: boolean;
  /** The partial failover that this execution would complete. */
  readonly unfinished: Unfinished | undefined;
  readonly choice: Choice;
  /** Whether neither the user nor an unfinished failover has determined the point. */
  readonly isLatest: boolean;
}

export function admissionCaseOf(
  facts: AdmissionFacts,
  scenario: ScenarioFacts,
  spec: DRScenarioSpec,
): AdmissionCase {
  const { spec: asked, automatic, resumes } = facts;
  const isResuming = resumes !== undefined && resumes === scenario.moved?.name;
  const unfinished = moves(asked.kind) && (!automatic || isResuming) ? scenario.unfinished : undefined;
  const isIntact = ({ name }: { readonly name: string }): boolean =>
    scenario.damaged?.includes(name) !== true;
  const isNamed = asked.recoveryPoint !== 'latest';
  const choose = (recoveryPoint: string): Choice =>
    choosePoint(
      {
        scenario: asked.scenario,
        recoveryPoint,
        sourceRegion: spec.source.region,
        // For a Restore, whether the active region can read the volume data is checked later for each PVC.
        recoveryRegion: spec.recovery.region,
        prefersNewer: asked.kind === 'Failover',
        staysInSource: asked.kind === 'Restore',
      },
      scenario.points.filter(isIntact),
      mayUseUnverified(facts) ? scenario.found?.filter(isIntact) : undefined,
    );
  const before = isNamed ? undefined : unfinished && pointToResumeWith(unfinished, scenario.points);
  const resumed = before === undefined ? undefined : choose(before);
  const beforeDeletion = asked.kind === 'Restore' && !isNamed ? pointBeforeLoss(asked, scenario) : undefined;
  const choice = resumed?.kind === 'chosen' ? resumed : choose(beforeDeletion ?? asked.recoveryPoint);
  // A database is opened away from production, unless there is no other cluster.
  const isLocal =
    opensDatabase(asked) && (facts.recovery.isAbsent === true || facts.recovery.verdict === 'Failed');
  const located = asked.kind === 'Restore' || isLocal ? inRegion(spec, scenario, choice) : spec;
  const isBesideProduction = opensDatabase(asked) && located.recovery.region === scenario.activeRegion;
  const placed = isLocal || isBesideProduction ? fullyIsolated(located, facts) : located;
  const isLatest = !isNamed && choice !== resumed;
  return { ...facts, asked, scenario, spec, placed, isResuming, unfinished, choice, isLatest };
}

/** The exceptions were granted for a standby region. Beside production, the same names lead to the real Services. */
function fullyIsolated(spec: DRScenarioSpec, { recovery }: AdmissionFacts): DRScenarioSpec {
  const allowEgress = spec.verification.allowEgress?.filter(({ service }) => service === API_SERVICE);
  // Without a standby, this consent is the only way to open a database in a cluster that enforces no policies.
  const withoutIsolation = spec.verification.withoutIsolation && recovery.isAbsent === true;
  return { ...spec, verification: { ...spec.verification, withoutIsolation, allowEgress } };
}

/** PVCs that were destroyed at different times each have their own last good point. */
function pointBeforeLoss(
  { objects = [] }: DRExecutionSpec,
  { lostVolumes = [], vanishedFrom }: ScenarioFacts,
): string | undefined {
  const named = lostVolumes.filter(({ claim }) => objects.includes(claim));
  return (named.length === objects.length ? named[0]?.point : undefined) ?? vanishedFrom;
}

/** Nobody reviews what an automatic failover restores, and a DR test of an unverified point shows little. */
export const mayUseUnverified = ({ automatic, spec }: AdmissionFacts): boolean =>
  !automatic && !(spec.kind === 'Test' && spec.recoveryPoint === 'latest');

/**
 * Makes the region both source and target. No DNS record is switched, no hook runs, and transforms apply only to a
 * point of the other region.
 */
function inRegion(spec: DRScenarioSpec, scenario: ScenarioFacts, choice: Choice): DRScenarioSpec {
  const { replication } = spec;
  const { activeRegion: region = spec.source.region, historyTransforms = [] } = scenario;
  const { sourceRegion = spec.source.region } = choice.kind === 'chosen' ? choice.point : {};
  const across = region === spec.recovery.region ? replication.transforms : historyTransforms;
  const transforms = sourceRegion === region ? [] : across;
  return {
    ...spec,
    source: { ...spec.source, region },
    recovery: { ...spec.recovery, region },
    dns: { ...spec.dns, records: [] },
    replication: { ...replication, transforms, hooks: [] },
  };
}
