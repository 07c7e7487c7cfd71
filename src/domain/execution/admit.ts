/**
 * Applies admission-rules.ts to an execution before it changes anything. The first violated rule is returned with
 * its remedy. A manual execution is refused for good, because the situation may have changed by the time the user
 * reads the refusal. An automatic execution waits for as long as the failure that triggered it lasts.
 */

import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { OwnershipStatus } from '../../api/v1alpha1/dr-scenario-ownership.ts';
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { type SetAsideVolume } from '../../api/v1alpha1/dr-scenario-set-aside.ts';
import type { VolumeStatus } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import type { RegionAccess } from '../access/grant.ts';
import type { ObservedOutage } from '../health/observed-outage.ts';
import type { Instant } from '../time.ts';
import { type AdmissionCase, admissionCaseOf, mayUseUnverified } from './admission-case.ts';
import { ADMISSION_RULES, type Evidence, type Violation } from './admission-rules.ts';
import type { Choice, ChosenPoint, FoundPoint, PointFacts } from './choose-point.ts';
import type { EndedMove } from './failover-cooldown.ts';
import type { Unfinished } from './resume.ts';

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
  readonly outage?: ObservedOutage | undefined;
  /** The region is back, and stays marked Failed only until `failure.recoverAfter` has passed. */
  readonly hasReturned?: boolean;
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
  readonly ownership?: OwnershipStatus | undefined;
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
  /** The last good point of each PVC with an unconfirmed loss. */
  readonly lostVolumes?: readonly { readonly claim: string; readonly point: string }[] | undefined;
  readonly setAside?: SetAsideVolume[] | undefined;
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
  | Refusal;

export interface Refusal extends Violation {
  readonly kind: 'refused';
}

/** Decides whether an execution of any kind may start, and with which recovery point. */
export function admit(facts: AdmissionFacts): Admission {
  const request = caseOf(facts);
  if ('rule' in request) return request;
  const [first] = evaluate(request, []);
  if (first !== undefined) return { kind: 'refused', ...first };
  const { choice, placed, asked } = request;
  if (choice.kind === 'none') throw new Error('the admission rules passed without a recovery point');
  // A DR test never switches DNS.
  const spec = asked.kind === 'Test' ? { ...placed, dns: { ...placed.dns, records: [] } } : placed;
  return { kind: 'admitted', spec, point: choice.point };
}

/** Lists every violated rule in order. @param missing the evidence that `facts` lacks */
export function violationsOf(facts: AdmissionFacts, missing: readonly Evidence[] = []): readonly Violation[] {
  const request = caseOf(facts);
  return 'rule' in request ? [request] : evaluate(request, missing);
}

/** Returns the recovery point that the execution would restore if it were admitted. */
export function pointFor(facts: AdmissionFacts): Choice {
  const request = caseOf(facts);
  return 'rule' in request ? { kind: 'none', message: request.message } : request.choice;
}

const evaluate = (request: AdmissionCase, missing: readonly Evidence[]): readonly Violation[] =>
  ADMISSION_RULES.filter(
    ({ appliesTo, needs = [] }) => appliesTo(request) && !needs.some((need) => missing.includes(need)),
  ).flatMap(({ check }) => check(request) ?? []);

/** No rule can be evaluated unless the scenario exists and has an accepted spec. */
function caseOf(facts: AdmissionFacts): AdmissionCase | Refusal {
  const { scenario } = facts;
  const name = facts.spec.scenario;
  if (scenario === undefined) return scenarioNotFound(name);
  if (scenario.acceptedSpec === undefined) {
    const message = `DRScenario ${name} has not been accepted: check its Accepted condition, then create another DRExecution`;
    return refuse('ScenarioNotAccepted', message);
  }
  return admissionCaseOf(facts, scenario, scenario.acceptedSpec);
}

export const scenarioNotFound = (name: string): Refusal =>
  refuse('ScenarioNotFound', `there is no DRScenario ${name} in this namespace: correct spec.scenario`);

export const refuse = (rule: DRExecutionReason, message: string): Refusal => ({
  kind: 'refused',
  rule,
  message,
});

/** These refusals end an automatic execution, because its trigger is gone. A new failure creates a new execution. */
const FINAL_REFUSALS: ReadonlySet<DRExecutionReason> = new Set([
  'ScenarioNotFound',
  'AlreadyFailedOver',
  'ManualMode',
  'SourceNotFailed',
]);

/** Whether listing the store could change the refusal. The store is listed only if no verified point is usable. */
export const shouldSearchStore = (facts: AdmissionFacts, { rule }: Refusal): boolean =>
  rule === 'NoVerifiedRecoveryPoint' && facts.scenario?.found === undefined && mayUseUnverified(facts);

/**
 * Whether to wait for the cause of a refusal to clear. Each failure creates only one automatic execution, so a
 * transient problem with a region, store or recovery point must not end it.
 */
export const isTransientRefusal = (
  { automatic }: Pick<AdmissionFacts, 'automatic'>,
  { rule }: Refusal,
): boolean => automatic && !FINAL_REFUSALS.has(rule);
