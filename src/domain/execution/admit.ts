/**
 * The safety rules that an execution must pass before it changes anything. The first violated rule is returned with
 * its remedy. A manual execution is refused for good, because the situation may have changed by the time the user
 * reads the refusal. An automatic execution waits for as long as the failure that triggered it lasts.
 */

import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import type { VolumeStatus } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import type { RegionAccess } from '../access/grant.ts';
import { type AccessFacts, accessProblem } from '../access/spec.ts';
import { typeChange } from '../dns/desired.ts';
import { firstFew } from '../first-few.ts';
import { canTakeOver } from '../health/takeover.ts';
import { allowedDataLoss } from '../protection/allowed-data-loss.ts';
import { emptyVolumes } from '../protection/data-at-risk.ts';
import { currentAsOf, isAhead } from '../protection/point-age.ts';
import { isVerified } from '../protection/point-data.ts';
import { describePointChoice, describeUnconfirmedDeletion } from '../protection/unconfirmed-deletion.ts';
import { describeOlderPoint } from '../replicators/admit.ts';
import { describeLagging } from '../replicators/lag.ts';
import { replicatorStatuses } from '../replicators/status.ts';
import type { Millis } from '../time.ts';
import { elapsed, formatDuration, type Instant } from '../time.ts';
import { type ChosenPoint, choosePoint, type FoundPoint, type PointFacts } from './choose-point.ts';
import { type EndedMove, tooSoonAfter } from './failover-cooldown.ts';
import type { MoveObstacle } from './move-obstacle.ts';
import { pointToResumeWith, type Unfinished } from './resume.ts';

/** Marks executions that Antipode started automatically. Stricter rules apply to them. */
export const AUTOMATIC_LABEL = 'antipode.dev/automatic';
export const isAutomatic = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  metadata.labels?.[AUTOMATIC_LABEL] === 'true';

/** On an automatic failover: the name of the failed one that it continues. */
export const RESUMES_ANNOTATION = 'antipode.dev/resumes';

export interface RegionFacts {
  readonly verdict: Verdict;
  /** When that verdict began. */
  readonly since: Instant | undefined;
  /** For a failed region: when the failure was first observed, which precedes the verdict. */
  readonly failingSince?: Instant | undefined;
  /** When the region was last observed serving traffic, if ever. */
  readonly lastServed?: Instant | undefined;
  /** Why a failure of this region would not trigger an automatic failover. Undefined if it would. */
  readonly withheld?: string | undefined;
  /** The verdict is `Unknown` only because nothing runs there: no probe has ever passed, or it is scaled to zero. */
  readonly isUnproven?: boolean;
  readonly message: string;
  /** What the region's owner allows scenarios to do. */
  readonly access?: RegionAccess;
}

export interface ScenarioFacts {
  /** Undefined until a spec has been accepted. */
  readonly acceptedSpec: DRScenarioSpec | undefined;
  /** Region that serves now; undefined before the first protection. */
  readonly activeRegion: string | undefined;
  /** Whether replication is reversed, so that the spec's source is not the primary region. */
  readonly isReversed?: boolean;
  /** Whether an execution with this name has already moved the application. */
  readonly hasRun?: boolean;
  /** What the scenario's conditions hold against a planned move. */
  readonly moveObstacle?: MoveObstacle | undefined;
  /** The names of the recovery points that this execution has found to be damaged, newest first. */
  readonly damaged?: readonly string[];
  /** The recovery points that the scenario lists. */
  readonly points: readonly PointFacts[];
  /** The recovery points in the spec's store. Undefined until the store has been listed. */
  readonly found?: readonly FoundPoint[] | undefined;
  /** The partial execution to resume from, if any. */
  readonly unfinished?: Unfinished | undefined;
  /** PVCs that would unintentionally be restored empty. See data-at-risk.ts. */
  readonly atRisk?: readonly string[];
  readonly replicators?: readonly ReplicatorStatus[] | undefined;
  readonly volumes?: readonly VolumeStatus[] | undefined;
  /** How long the last capture took. */
  readonly lastCaptureMillis?: number | undefined;
  /** Describes an unconfirmed mass deletion in the source. */
  readonly vanished?: string | undefined;
  /** The recovery point that still contains the deleted objects. */
  readonly vanishedFrom?: string | undefined;
  /** The scenario's last move, if any. */
  readonly moved?: EndedMove | undefined;
  /** The scenario's namespace and the installation's access policy. Undefined if access was already checked. */
  readonly rights?: Pick<AccessFacts, 'namespace' | 'policy'> | undefined;
}

export interface AdmissionFacts {
  readonly spec: DRExecutionSpec;
  readonly automatic: boolean;
  /** See {@link RESUMES_ANNOTATION}. */
  readonly resumes?: string | undefined;
  /** Undefined when there is no scenario of that name. */
  readonly scenario: ScenarioFacts | undefined;
  /** Names of the scenario's other executions that are running. */
  readonly running: readonly string[];
  readonly source: RegionFacts;
  readonly recovery: RegionFacts;
  readonly now: Instant;
}

export type Admission =
  | { readonly kind: 'admitted'; readonly spec: DRScenarioSpec; readonly point: ChosenPoint }
  | {
      readonly kind: 'refused';
      readonly rule: DRExecutionReason;
      readonly message: string;
      /** The operator is about to remove the cause, so a planned move waits for it. */
      readonly isTemporary?: true;
    };

interface Accepted {
  readonly kind: 'accepted';
  readonly scenario: ScenarioFacts;
  readonly spec: DRScenarioSpec;
}

/** Checks the precondition of every execution: the scenario exists and has an accepted spec. */
export function checkAccepted({ scenario, spec: { scenario: name } }: AdmissionFacts): Accepted | Refusal {
  if (scenario === undefined) {
    return refuse(
      'ScenarioNotFound',
      `there is no DRScenario ${name} in this namespace: correct spec.scenario`,
    );
  }
  const spec = scenario.acceptedSpec;
  if (spec === undefined) {
    const message = `DRScenario ${name} has not been accepted: check its Accepted condition, then create another DRExecution`;
    return refuse('ScenarioNotAccepted', message);
  }
  return { kind: 'accepted', scenario, spec };
}

export function checkNotBusy({ running: [other], spec }: AdmissionFacts): Refusal | undefined {
  if (other === undefined) return undefined;
  const message = `DRExecution ${other} is running on ${spec.scenario}: wait for it to finish`;
  return refuse('OneExecutionAtATime', message);
}

/** Applies the admission rules of a failover. */
export function admit(facts: AdmissionFacts): Admission {
  const accepted = checkAccepted(facts);
  if (accepted.kind === 'refused') return accepted;
  const { scenario, spec } = accepted;
  const name = facts.spec.scenario;
  const { source, recovery } = facts;
  const denied =
    scenario.rights &&
    accessProblem(spec, { ...scenario.rights, source: source.access, recovery: recovery.access });
  if (denied !== undefined) return refuse('AccessDenied', denied);
  const obsolete = facts.automatic ? checkTrigger(facts, spec) : undefined;
  if (obsolete !== undefined) return obsolete;
  const busy = checkNotBusy(facts);
  if (busy !== undefined) return busy;
  const unfinished = facts.automatic && !isResuming(facts) ? undefined : scenario.unfinished;
  if (scenario.activeRegion === spec.recovery.region && unfinished === undefined) {
    return refuse(
      'AlreadyFailedOver',
      `${name} already runs in ${spec.recovery.region}, and restoring a recovery point would overwrite the changes made there. To return, start a Failback once the scenario is protected there`,
    );
  }
  const wanted = {
    scenario: name,
    recoveryPoint: facts.spec.recoveryPoint,
    sourceRegion: spec.source.region,
    recoveryRegion: spec.recovery.region,
  };
  const { damaged = [] } = scenario;
  const isIntact = ({ name: point }: { readonly name: string }): boolean => !damaged.includes(point);
  // An automatic failover uses only verified points, because nobody reviews what it restores.
  const found = facts.automatic ? undefined : scenario.found?.filter(isIntact);
  const choose = (recoveryPoint: string) =>
    choosePoint({ ...wanted, recoveryPoint }, scenario.points.filter(isIntact), found);
  const before = unfinished && pointToResumeWith(unfinished, scenario.points);
  const resumed = wanted.recoveryPoint === 'latest' && before !== undefined ? choose(before) : undefined;
  const choice = resumed?.kind === 'chosen' ? resumed : choose(wanted.recoveryPoint);
  if (choice.kind === 'none') return refuse('NoVerifiedRecoveryPoint', choice.message);
  const { point } = choice;
  const isChosenByUs = wanted.recoveryPoint === 'latest' && choice !== resumed;
  const problem =
    checkDnsTypes(spec) ??
    checkOlderPoint(facts, spec, point) ??
    (facts.automatic ? checkAutomatic(facts, spec, point) : undefined) ??
    (isChosenByUs && facts.spec.kind === 'Failover' ? checkLatest(facts, spec, point) : undefined);
  return problem ?? { kind: 'admitted', spec, point };
}

/** An execution that started in between has taken over from the failed one. */
const isResuming = ({ resumes, scenario }: AdmissionFacts): boolean =>
  resumes !== undefined && resumes === scenario?.moved?.name;

/** Makes the user name the point if `latest` would lose more than they expect. */
function checkLatest(facts: AdmissionFacts, spec: DRScenarioSpec, point: PointFacts): Refusal | undefined {
  const { vanished, vanishedFrom, damaged = [] } = facts.scenario ?? {};
  if (vanished !== undefined && vanishedFrom !== undefined && vanishedFrom !== point.name)
    return refuse('MuchVanished', describePointChoice(vanished, vanishedFrom, point.name));
  const isWithinBudget = (lossOf(point, facts) ?? Number.POSITIVE_INFINITY) <= allowedDataLoss(spec);
  if (damaged.length === 0 || isWithinBudget) return undefined;
  return refuse(
    'RecoveryPointDamaged',
    `recovery point ${firstFew(damaged, 3)} is damaged, and the next one would lose more than failover.maxDataLoss. To accept the loss, fail over with --point ${point.name} (spec.recoveryPoint)`,
  );
}

function checkOlderPoint(
  { spec: asked, scenario }: AdmissionFacts,
  spec: DRScenarioSpec,
  point: PointFacts,
): Refusal | undefined {
  const isNamed = asked.kind === 'Failover' && asked.recoveryPoint !== 'latest';
  const isOlder =
    scenario?.points.some((other) => isVerified(other) && other.capturedAt > point.capturedAt) === true;
  if (!isNamed || !isOlder || asked.skipPreflight === true) return undefined;
  const message = describeOlderPoint(point.name, spec, scenario.replicators);
  return message === undefined ? undefined : refuse('ReplicaNewerThanPoint', message);
}

/** A failed region accepts no more writes. */
const writesEnd = ({ source, now }: AdmissionFacts): Instant =>
  source.verdict === 'Failed' ? (source.failingSince ?? source.since ?? now) : now;

/** @returns undefined if the point's timestamp is invalid or in the future */
function lossOf(point: PointFacts, facts: AdmissionFacts): Millis | undefined {
  const current = currentAsOf(point);
  if (current === undefined || isAhead(elapsed(current, facts.now))) return undefined;
  return elapsed(current, writesEnd(facts));
}

export type Refusal = Extract<Admission, { kind: 'refused' }>;

export const refuse = (rule: DRExecutionReason, message: string): Refusal => ({
  kind: 'refused',
  rule,
  message,
});

/** A DNS record cannot change between an address and an alias without briefly not existing. */
function checkDnsTypes(spec: DRScenarioSpec): Refusal | undefined {
  for (const record of spec.dns.records) {
    const problem = typeChange(record);
    if (problem !== undefined) return refuse('DNSTypesMixed', problem);
  }
  return undefined;
}

/** Runs before the rules that can be waited for, so that an automatic execution ends once its trigger is gone. */
function checkTrigger({ source }: AdmissionFacts, spec: DRScenarioSpec): Refusal | undefined {
  if (spec.failover.mode === 'Manual') {
    const message = 'spec.failover.mode has been changed to Manual: create a DRExecution manually';
    return refuse('ManualMode', message);
  }
  if (source.verdict === 'Failed') return undefined;
  const message = `the source region ${spec.source.region} is ${source.verdict} (${source.message}), not Failed, so no automatic failover is needed. To fail over anyway, create a DRExecution manually`;
  return refuse('SourceNotFailed', message);
}

/** These refusals end an automatic execution, because its trigger is gone. A new failure creates a new execution. */
const FINAL_REFUSALS: ReadonlySet<DRExecutionReason> = new Set([
  'ScenarioNotFound',
  'AlreadyFailedOver',
  'ManualMode',
  'SourceNotFailed',
]);

/** Whether listing the store could change the refusal. The store is listed only if no verified point is usable. */
export const shouldSearchStore = (
  { automatic, scenario, spec }: AdmissionFacts,
  { rule }: Refusal,
): boolean =>
  rule === 'NoVerifiedRecoveryPoint' &&
  !automatic &&
  scenario !== undefined &&
  scenario.found === undefined &&
  // A DR test of an unverified point shows little, so it runs only if the point is named explicitly.
  !(spec.kind === 'Test' && spec.recoveryPoint === 'latest');

/**
 * Whether to wait for the cause of a refusal to clear. Each failure creates only one automatic execution, so a
 * transient problem with a region, store or recovery point must not end it.
 */
export const isTransientRefusal = (
  { automatic }: Pick<AdmissionFacts, 'automatic'>,
  { rule }: Refusal,
): boolean => automatic && !FINAL_REFUSALS.has(rule);

function checkAutomatic(facts: AdmissionFacts, spec: DRScenarioSpec, point: PointFacts): Refusal | undefined {
  const { recovery, now } = facts;
  if (!canTakeOver(recovery)) {
    const message = `the recovery region ${spec.recovery.region} is ${recovery.verdict}: ${recovery.message}`;
    return refuse('RecoveryRegionUnhealthy', message);
  }
  const vanished = facts.scenario?.vanished;
  if (vanished !== undefined) return refuse('MuchVanished', describeUnconfirmedDeletion(vanished));
  const empty = emptyVolumes(facts.scenario?.atRisk, spec);
  if (empty !== undefined) return refuse('VolumeDataMissing', empty);
  const tooSoon = isResuming(facts) ? undefined : tooSoonAfter(facts.scenario?.moved, spec, now);
  if (tooSoon !== undefined) return refuse('WaitPeriod', tooSoon);
  const budget = allowedDataLoss(spec);
  const lagging = describeLagging(
    replicatorStatuses(spec, facts.scenario?.replicators),
    budget,
    writesEnd(facts),
    now,
  );
  if (lagging !== undefined)
    return refuse(
      'MaxDataLoss',
      `${lagging}, so the loss may exceed failover.maxDataLoss. To accept it, create a DRExecution manually`,
    );
  const loss = lossOf(point, facts);
  if (loss !== undefined && loss <= budget) return undefined;
  const allowed = `${formatDuration(budget)} that failover.maxDataLoss allows. To accept the loss, create a DRExecution manually`;
  const message =
    loss === undefined
      ? `the data loss of recovery point ${point.name} is unknown because its timestamp ${point.capturedAt} is invalid or ahead of the operator's clock. It may exceed the ${allowed}`
      : `recovery point ${point.name} would lose ${formatDuration(loss)}, more than the ${allowed}`;
  return refuse('MaxDataLoss', message);
}
