/**
 * Decides whether a failed source region starts an automatic failover and, if not, which safety rule blocks it. These
 * are the admission rules of every execution; checking them before creating one lets the failover start as soon as
 * they pass. One outage starts one execution, because its name is derived from the time of the verdict. If it fails,
 * it is resumed only after the recovery region has changed its state. The execution itself waits for anything
 * that blocks it later (see admission/admit.ts).
 */

import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { findCondition } from '../../base/conditions.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import type { AdmissionFacts, ScenarioFacts } from '../admission/admission-facts.ts';
import { admit, violationsOf } from '../admission/admit.ts';
import { canTakeOver } from '../health/region-facts.ts';

export interface FailoverFacts
  extends Omit<ScenarioFacts, 'acceptedSpec'>,
    Pick<AdmissionFacts, 'namespace' | 'source' | 'recovery' | 'now'> {
  readonly scenarioName: string;
  readonly spec: DRScenarioSpec;
  /** Why the application may already be serving in the recovery region, which a failover would disrupt. */
  readonly undecided?: string | undefined;
  /** Whether it is an add-on of which the recovery region has its own installation. */
  readonly isProvided?: boolean;
  /** Whether an administrator chose the active region after the last execution. */
  readonly isChosenManually?: boolean;
  /** When the last move to the source region began. Absent if the application has always run there. */
  readonly arrivedAt?: Instant | undefined;
  /** Names of the scenario's executions that have not ended. */
  readonly running: readonly string[];
  /** All its executions, by name. */
  readonly existing: ReadonlyMap<
    string,
    Pick<DRExecutionStatus, 'phase' | 'message' | 'startedAt' | 'conditions'>
  >;
}

type Phase = NonNullable<DRExecutionStatus['phase']>;

interface Start {
  readonly name: string;
  /** The name of the failed execution that this one continues. */
  readonly resumes?: string;
}

export type FailoverDecision =
  | { readonly kind: 'manual' }
  | { readonly kind: 'armed' }
  /** Automatic failover is currently blocked, or would be if the region failed. */
  | { readonly kind: 'withheld'; readonly message: string }
  | {
      readonly kind: 'started';
      readonly name: string;
      readonly phase: Phase;
      readonly message: string | undefined;
    }
  | ({ readonly kind: 'start'; readonly spec: DRExecutionSpec } & Start)
  | { readonly kind: 'denied'; readonly rule: string; readonly message: string };

const withheld = (message: string): FailoverDecision => ({ kind: 'withheld', message });

export function decideFailover(facts: FailoverFacts): FailoverDecision {
  const { spec, source } = facts;
  if (spec.failover.mode === 'Manual') return { kind: 'manual' };
  if (spec.suspend) return withheld('spec.suspend is true, so no failover starts automatically');
  const resumption = resumptionOf(facts);
  if (resumption !== undefined) return admitFailover(facts, resumption);
  if (facts.undecided !== undefined) return withheld(facts.undecided);
  if (facts.activeRegion !== spec.source.region) {
    const message = `nothing is replicated from ${facts.activeRegion ?? 'the region that DNS points to'}, so the application could not be recovered if it failed`;
    return withheld(message);
  }
  if (source.verdict !== 'Failed' || source.since === undefined) {
    const violations = violationsOf(admissionFactsOf(afterFailure(facts)));
    const why = violations.map(({ summary, message }) => summary ?? message);
    if (source.withheld !== undefined) why.unshift(source.withheld);
    return why.length === 0 ? { kind: 'armed' } : withheld(why.join('; '));
  }
  if (facts.isProvided === true)
    return withheld(
      `${spec.recovery.region} has its own installation of this add-on, so no failover is needed`,
    );
  // The probes of a fenced region keep failing for some time after the application has returned.
  if (facts.arrivedAt !== undefined && source.since < facts.arrivedAt)
    return withheld(`${spec.source.region} was marked Failed before the application was moved there`);
  const name = attemptsOf(facts, source.since).at(-1) ?? executionName(facts.scenarioName, source.since);
  const existing = facts.existing.get(name);
  return existing === undefined
    ? admitFailover(facts, { name })
    : { kind: 'started', name, phase: existing.phase ?? 'Pending', message: existing.message };
}

/** The facts if the source failed now. A running move would only delay the failover, so it does not count. */
function afterFailure(facts: FailoverFacts): FailoverFacts {
  const { source, now } = facts;
  // An unreachable region may be about to be marked Failed, and the loss then counts only until it stopped serving.
  const failingSince = source.verdict === 'Unreachable' ? (source.since ?? now) : now;
  return { ...facts, running: [], source: { ...source, verdict: 'Failed', since: now, failingSince } };
}

/** A failover that fails this often has a cause other than its recovery region. */
const MAX_ATTEMPTS = 5;

/** @param attempt starts at 1 */
function attemptName(scenarioName: string, failedAt: Instant, attempt: number): string {
  const first = executionName(scenarioName, failedAt);
  return attempt === 1 ? first : `${first}-${attempt}`;
}

/** Returns the names of the executions that this outage has started, oldest first. */
function attemptsOf({ scenarioName, existing }: FailoverFacts, failedAt: Instant): readonly string[] {
  const names = Array.from({ length: MAX_ATTEMPTS }, (_, index) =>
    attemptName(scenarioName, failedAt, index + 1),
  );
  return names.slice(0, names.findLastIndex((name) => existing.has(name)) + 1);
}

/** Resumes a failed failover if its target was unavailable during it and is available now. */
function resumptionOf(facts: FailoverFacts): Start | undefined {
  const { source, recovery, scenarioName, moved } = facts;
  if (source.verdict !== 'Failed' || source.since === undefined || !canTakeOver(recovery)) return undefined;
  const attempts = attemptsOf(facts, source.since);
  const last = attempts.at(-1);
  // A later manual execution, or a cancellation, means that an administrator has taken over.
  if (last === undefined || last !== moved?.name || attempts.length >= MAX_ATTEMPTS) return undefined;
  const { conditions, startedAt = '' } = facts.existing.get(last) ?? {};
  const hasReturned = (recovery.since ?? 0) > (fromRfc3339(startedAt) ?? Infinity);
  return hasReturned &&
    findCondition(conditions, 'Complete')?.reason === 'StepsFailed' &&
    facts.isChosenManually !== true
    ? { name: attemptName(scenarioName, source.since, attempts.length + 1), resumes: last }
    : undefined;
}

function admissionFactsOf(facts: FailoverFacts): AdmissionFacts {
  const { spec, namespace, source, recovery, running, now } = facts;
  const execution: DRExecutionSpec = {
    scenario: facts.scenarioName,
    kind: 'Failover',
    recoveryPoint: 'latest',
    ...(spec.failover.mode === 'AutomaticWithApproval' ? { approval: 'Required' as const } : {}),
    reason: `region ${spec.source.region} was marked Failed: ${source.message}`.slice(0, 1024),
  };
  const scenario = { ...facts, acceptedSpec: spec };
  return { spec: execution, namespace, automatic: true, scenario, running, source, recovery, now };
}

function admitFailover(facts: FailoverFacts, start: Start): FailoverDecision {
  const request = { ...admissionFactsOf(facts), resumes: start.resumes };
  const admission = admit(request);
  return admission.kind === 'admitted'
    ? { kind: 'start', ...start, spec: request.spec }
    : { kind: 'denied', rule: admission.rule, message: admission.message };
}

/** `<scenario>-failover-<second of the verdict in base 36>`. */
export function executionName(scenario: string, failedAt: Instant): string {
  return `${scenario}-failover-${Math.floor(failedAt / 1000).toString(36)}`;
}
