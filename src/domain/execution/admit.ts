/**
 * The safety rules an execution must pass before anything is touched. The first
 * rule that is broken is the answer, with what to do about it. A refusal is final
 * for who asked by hand, because the world it was decided in is gone when they
 * read it; one that nobody asked for waits for as long as its cause lasts.
 */
import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import { type AccessFacts, accessProblem, type RegionAccess } from '../access.ts';
import { typeChange } from '../dns/desired.ts';
import { emptyVolumes } from '../protection/data-at-risk.ts';
import { lossAllowed } from '../protection/loss-allowed.ts';
import { currentAsOf, isAhead } from '../protection/point-age.ts';
import { elapsed, formatDuration, type Instant } from '../time.ts';
import { type ChosenPoint, choosePoint, type FoundPoint, type PointFacts } from './choose-point.ts';
import { pointToGoOnWith, type Unfinished } from './earlier.ts';
import { type EndedMove, tooSoonAfter } from './wait-period.ts';

/** Label of executions that no person asked for: the stricter rules apply to them. */
export const AUTOMATIC_LABEL = 'antipode.dev/automatic';

export interface RegionFacts {
  readonly verdict: Verdict;
  /** When that verdict began. */
  readonly since: Instant | undefined;
  /** Of a failed region: when the failure was first seen, before the verdict. */
  readonly failingSince?: Instant | undefined;
  /** When it was last seen to serve users; undefined when it never was. */
  readonly lastServed?: Instant | undefined;
  /** Why no failure of it would start a failover by itself; undefined when one would. */
  readonly withheld?: string | undefined;
  /** `Unknown` only because no probe has ever passed there, as where the application has yet to run. */
  readonly isUnproven?: boolean;
  readonly message: string;
  /** What its owner lets scenarios do there. */
  readonly access?: RegionAccess;
}

export interface ScenarioFacts {
  /** Undefined while none has come into force. */
  readonly acceptedSpec: DRScenarioSpec | undefined;
  /** Region that serves now; undefined before the first protection. */
  readonly activeRegion: string | undefined;
  /** Whether the spec is turned round: its source is not the application's home. */
  readonly isReversed?: boolean;
  /** Whether an execution of this name has moved it before. */
  readonly hasRun?: boolean;
  /** Why not both regions can be closed. */
  readonly notClosable?: string | undefined;
  /** Why the region that the last move left is not ready for another. */
  readonly notFenced?: string | undefined;
  /** Those that status lists. */
  readonly points: readonly PointFacts[];
  /** Those that are in the store of the spec; undefined while it was not asked. */
  readonly found?: readonly FoundPoint[] | undefined;
  /** The execution that another goes on from. Default: there is none. */
  readonly unfinished?: Unfinished | undefined;
  /** These claims would come back empty although nobody asked for that; see data-at-risk.ts. */
  readonly atRisk?: readonly string[];
  /** How long the last capture took. */
  readonly lastCaptureMillis?: number | undefined;
  /** What of the source has vanished, while nobody has said that it was meant. */
  readonly vanished?: string | undefined;
  /** The point that has it. */
  readonly vanishedFrom?: string | undefined;
  /** Its last move. Default: there was none. */
  readonly moved?: EndedMove | undefined;
  /** Says where the scenario is, and what the installation lets it do; undefined where that was checked before. */
  readonly rights?: Pick<AccessFacts, 'namespace' | 'policy'> | undefined;
}

export interface AdmissionFacts {
  readonly spec: DRExecutionSpec;
  readonly automatic: boolean;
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
  | { readonly kind: 'refused'; readonly rule: DRExecutionReason; readonly message: string };

interface Accepted {
  readonly kind: 'accepted';
  readonly scenario: ScenarioFacts;
  readonly spec: DRScenarioSpec;
}

/** What every execution needs first: a scenario with a spec in force. */
export function acceptedIn({ scenario, spec: { scenario: name } }: AdmissionFacts): Accepted | Refusal {
  if (scenario === undefined) {
    return refuse(
      'ScenarioNotFound',
      `there is no DRScenario ${name} in this namespace: correct spec.scenario`,
    );
  }
  const spec = scenario.acceptedSpec;
  if (spec === undefined) {
    const message = `DRScenario ${name} has not been accepted: see its condition Accepted, then create another DRExecution`;
    return refuse('ScenarioNotAccepted', message);
  }
  return { kind: 'accepted', scenario, spec };
}

export function busyWith({ running: [other], spec }: AdmissionFacts): Refusal | undefined {
  if (other === undefined) return undefined;
  const message = `DRExecution ${other} is running on ${spec.scenario}: wait for it to end`;
  return refuse('OneExecutionAtATime', message);
}

/** Of a failover. */
export function admit(facts: AdmissionFacts): Admission {
  const accepted = acceptedIn(facts);
  if (accepted.kind === 'refused') return accepted;
  const { scenario, spec } = accepted;
  const name = facts.spec.scenario;
  const { source, recovery } = facts;
  const denied =
    scenario.rights &&
    accessProblem(spec, { ...scenario.rights, source: source.access, recovery: recovery.access });
  if (denied !== undefined) return refuse('AccessDenied', denied);
  const over = facts.automatic ? checkCause(facts, spec) : undefined;
  if (over !== undefined) return over;
  const busy = busyWith(facts);
  if (busy !== undefined) return busy;
  const unfinished = facts.automatic ? undefined : scenario.unfinished;
  if (scenario.activeRegion === spec.recovery.region && unfinished === undefined) {
    return refuse(
      'AlreadyFailedOver',
      `${name} already runs in ${spec.recovery.region}: restoring a recovery point over it would undo what was changed there since; to go back, start a Failback once it is protected there`,
    );
  }
  const wanted = {
    scenario: name,
    recoveryPoint: facts.spec.recoveryPoint,
    sourceRegion: spec.source.region,
    recoveryRegion: spec.recovery.region,
  };
  // Nobody looks at what an automatic one is about to restore.
  const found = facts.automatic ? undefined : scenario.found;
  const choose = (recoveryPoint: string) => choosePoint({ ...wanted, recoveryPoint }, scenario.points, found);
  const before = unfinished && pointToGoOnWith(unfinished, scenario.points);
  const again = wanted.recoveryPoint === 'latest' && before !== undefined ? choose(before) : undefined;
  const choice = again?.kind === 'chosen' ? again : choose(wanted.recoveryPoint);
  if (choice.kind === 'none') return refuse('NoVerifiedRecoveryPoint', choice.message);
  const { point } = choice;
  const problem = checkNames(spec) ?? (facts.automatic ? checkAutomatic(facts, spec, point) : undefined);
  return problem ?? { kind: 'admitted', spec, point };
}

/** For people. */
export const unanswered = (vanished: string): string =>
  `${vanished}, and nobody has said that it was meant: see the condition SourceIntact of the DRScenario`;

export type Refusal = Extract<Admission, { kind: 'refused' }>;

export const refuse = (rule: DRExecutionReason, message: string): Refusal => ({
  kind: 'refused',
  rule,
  message,
});

/** A name cannot move between an address and an alias without a gap in which it does not exist. */
function checkNames(spec: DRScenarioSpec): Refusal | undefined {
  for (const record of spec.dns.records) {
    const problem = typeChange(record);
    if (problem !== undefined) return refuse('DNSTypesMixed', problem);
  }
  return undefined;
}

/** Before all rules that may be waited for: without its cause an automatic execution must not wait for them. */
function checkCause({ source }: AdmissionFacts, spec: DRScenarioSpec): Refusal | undefined {
  if (spec.failover.mode === 'Manual') {
    const message = 'spec.failover.mode is Manual by now: create a DRExecution by hand';
    return refuse('ManualMode', message);
  }
  if (source.verdict === 'Failed') return undefined;
  const message = `the source region ${spec.source.region} is ${source.verdict} (${source.message}), not Failed: nothing is moved without need; create a DRExecution by hand to move it all the same`;
  return refuse('SourceNotFailed', message);
}

/** What an automatic execution was created for is over, or done: a new failure makes a new one. */
const OVER: ReadonlySet<DRExecutionReason> = new Set([
  'ScenarioNotFound',
  'AlreadyFailedOver',
  'ManualMode',
  'SourceNotFailed',
]);

/** Whether what is in the store may have another answer: it is asked only for who has nothing verified to take. */
export const mayFind = ({ automatic, scenario, spec }: AdmissionFacts, { rule }: Refusal): boolean =>
  rule === 'NoVerifiedRecoveryPoint' &&
  !automatic &&
  scenario !== undefined &&
  scenario.found === undefined &&
  // What was never compared with the source proves nothing; who names a point may try it.
  !(spec.kind === 'Test' && spec.recoveryPoint === 'latest');

/**
 * Whether a refusal is waited out instead of being final: an automatic execution
 * is the only one of its failure, so what is in its way for a moment (a region
 * that does not answer, a store, a point) must not end it.
 */
export const mayPass = ({ automatic }: Pick<AdmissionFacts, 'automatic'>, { rule }: Refusal): boolean =>
  automatic && !OVER.has(rule);

function checkAutomatic(facts: AdmissionFacts, spec: DRScenarioSpec, point: PointFacts): Refusal | undefined {
  const { source, recovery, now } = facts;
  if (recovery.verdict !== 'Healthy' && recovery.verdict !== 'Degraded' && recovery.isUnproven !== true) {
    const message = `the recovery region ${spec.recovery.region} is ${recovery.verdict}: ${recovery.message}`;
    return refuse('RecoveryRegionUnhealthy', message);
  }
  const vanished = facts.scenario?.vanished;
  if (vanished !== undefined) return refuse('MuchVanished', unanswered(vanished));
  const empty = emptyVolumes(facts.scenario?.atRisk, spec);
  if (empty !== undefined) return refuse('VolumeDataMissing', empty);
  const tooSoon = tooSoonAfter(facts.scenario?.moved, spec, now);
  if (tooSoon !== undefined) return refuse('WaitPeriod', tooSoon);
  const current = currentAsOf(point);
  const budget = lossAllowed(spec);
  const isKnown = current !== undefined && !isAhead(elapsed(current, now));
  const loss = isKnown ? elapsed(current, source.failingSince ?? source.since ?? now) : undefined;
  if (loss !== undefined && loss <= budget) return undefined;
  const allowed = `${formatDuration(budget)} that failover.maxDataLoss allows; create a DRExecution by hand to accept it`;
  const message =
    loss === undefined
      ? `what recovery point ${point.name} would lose is not known, as its instant ${point.capturedAt} is ahead of the operator's clock or cannot be read: it may be more than the ${allowed}`
      : `recovery point ${point.name} would lose ${formatDuration(loss)}, more than the ${allowed}`;
  return refuse('MaxDataLoss', message);
}
