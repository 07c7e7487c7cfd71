/**
 * Applies admission-rules.ts to an execution before it changes anything. The first violated rule is returned with
 * its remedy. A manual execution is refused for good, because the situation may have changed by the time the user
 * reads the refusal. An automatic execution waits for as long as the failure that triggered it lasts.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import {
  type AdmissionCase,
  type AdmissionFacts,
  admissionCaseOf,
  mayUseUnverified,
} from './admission-facts.ts';
import { ADMISSION_RULES, type Evidence } from './admission-rules.ts';
import type { Choice, ChosenPoint } from './choose-point.ts';
import type { Violation } from './violation.ts';

/** Marks executions that Antipode started automatically. Stricter rules apply to them. */
export const AUTOMATIC_LABEL = 'antipode.dev/automatic';
export const isAutomatic = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  metadata.labels?.[AUTOMATIC_LABEL] === 'true';

/** On an automatic failover: the name of the failed one that it continues. */
export const RESUMES_ANNOTATION = 'antipode.dev/resumes';

export type Admission =
  { readonly kind: 'admitted'; readonly spec: DRScenarioSpec; readonly point: ChosenPoint } | Refusal;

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

/** These refusals end an automatic execution, because it is no longer wanted. A new failure creates a new one. */
const FINAL_REFUSALS: ReadonlySet<DRExecutionReason> = new Set([
  'Cancelled',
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

/** These clear without anyone's help. */
const PROGRESSING: readonly string[] = [
  'ReadingRecoveryPoint',
  'FailoversAtOnce',
  'WaitsForDependency',
  'OneExecutionAtATime',
] satisfies readonly DRExecutionReason[];

/**
 * Distinguishes a pending execution that is blocked from one that is about to start.
 * @param admitted the `Admitted` condition of a Failover
 */
export const isFailoverBlocked = (
  admitted: { readonly status?: string; readonly reason?: string } | undefined,
): boolean => admitted?.status === 'Unknown' && !PROGRESSING.includes(admitted.reason ?? '');
