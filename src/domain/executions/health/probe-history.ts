/**
 * Tracks the recent results of one probe. A single lost packet must not count, so a probe is failing only after several
 * consecutive failures. Zone probes and region-level probes are evaluated the same way.
 */

import type { KubeObject } from '../../../api/object.ts';
import { storedScenario } from '../../../api/v1alpha1/stored.ts';
import { type Millis, nearestRank } from '../../base/time.ts';
import { isProvided } from '../../records/scenario/facts.ts';
import { isMovePhase } from '../../records/scenario/summary-conditions.ts';
import { type NamedCause, summarizeGroups } from './causes.ts';

/**
 * Three reasons are inconclusive: `resolver` (the operator's DNS resolver failed, unlike `dns`, where the name does not
 * exist), `proxy` (the operator's proxy is unreachable or refuses the request) and `elsewhere` (a redirect to another
 * host, such as a login or maintenance page). `status` is an unexpected HTTP status, and `error` is a 5xx status.
 */
export type ProbeFailureReason =
  | 'timeout'
  | 'refused'
  | 'unreachable'
  | 'dns'
  | 'resolver'
  | 'proxy'
  | 'elsewhere'
  | 'tls'
  | 'status'
  | 'error'
  | 'protocol';

const INCONCLUSIVE_REASONS: ReadonlySet<ProbeFailureReason> = new Set(['resolver', 'proxy', 'elsewhere']);
/** The endpoint responds, but not as expected. A misconfigured probe is more likely than an application outage. */
const UNEXPECTED_RESPONSE_REASONS: ReadonlySet<ProbeFailureReason> = new Set(['status', 'protocol']);

/**
 * Whether a probe has ever passed with its current target. If not, the probe may be misconfigured or its target may
 * not exist yet, so its failures are not evidence of an outage. `changed`: it passed only before its last edit.
 */
export type ProbePassRecord = 'none' | 'changed' | 'passed';

export type ProbeOutcome =
  | { readonly kind: 'passed'; readonly latency: Millis }
  | {
      readonly kind: 'failed';
      /** Time until the failure was known. */
      readonly latency: Millis;
      readonly reason: ProbeFailureReason;
      /** Contains no header, body or credential. */
      readonly message: string;
    };

export interface ProbeHistory {
  readonly name: string;
  readonly proof: ProbePassRecord;
  /** Failures since it last passed. */
  readonly failures: number;
  readonly last: ProbeOutcome;
  /** Latencies of the latest passes, newest last, at most {@link LATENCY_WINDOW}. */
  readonly latencies: readonly Millis[];
  /** Whether each of the latest conclusive attempts failed, at most {@link ERROR_WINDOW}. */
  readonly errors: readonly boolean[];
}

/** Consecutive failures after which a probe counts as failing. */
export const CONFIRM_FAILURES = 3;
/** Passes over which the 95th percentile is computed, which makes it the second largest of 20. */
export const LATENCY_WINDOW = 20;
/** Attempts over which the error rate is computed. Missing attempts count as passed, so one error is never 50%. */
const ERROR_WINDOW = 20;

/**
 * `unsettled`: the latest result is inconclusive, or is an unconfirmed failure of a probe that has not passed since the
 * operator started. `unproven`: the probe is failing and has never passed.
 */
export type ProbeState = 'passing' | 'failing' | 'unsettled' | 'unproven';

/**
 * Returns the history with one more outcome added.
 * @param proof the probe's pass record, used if there is no history yet
 */
export function recordProbeOutcome(
  name: string,
  before: ProbeHistory | undefined,
  outcome: ProbeOutcome,
  proof: ProbePassRecord = 'none',
): ProbeHistory {
  const latencies = before?.latencies ?? [];
  const errors = errorsAfter(before, outcome);
  if (outcome.kind === 'passed') {
    const recent = [...latencies, outcome.latency].slice(-LATENCY_WINDOW);
    return { name, proof: 'passed', failures: 0, last: outcome, latencies: recent, errors };
  }
  const failures = (before?.failures ?? 0) + (INCONCLUSIVE_REASONS.has(outcome.reason) ? 0 : 1);
  return { name, proof: before?.proof ?? proof, failures, last: outcome, latencies, errors };
}

function errorsAfter(before: ProbeHistory | undefined, outcome: ProbeOutcome): readonly boolean[] {
  const errors = before?.errors ?? [];
  const isError = outcome.kind === 'failed';
  if (isError && (before?.proof !== 'passed' || INCONCLUSIVE_REASONS.has(outcome.reason))) return errors;
  return [...errors, isError].slice(-ERROR_WINDOW);
}

/**
 * @param confirmAfter consecutive failures that count as failing; 1 gives the result that would apply if the latest
 *   failures were confirmed
 */
export function probeState(history: ProbeHistory, confirmAfter: number): ProbeState {
  if (history.last.kind === 'passed') return 'passing';
  if (history.proof !== 'passed') return 'unproven';
  if (INCONCLUSIVE_REASONS.has(history.last.reason)) return 'unsettled';
  if (history.failures >= confirmAfter) return 'failing';
  return history.latencies.length > 0 ? 'passing' : 'unsettled';
}

/** True if the probe has unconfirmed failures, so it should be repeated soon. */
export function hasUnconfirmedFailures(history: ProbeHistory): boolean {
  return history.failures > 0 && history.failures < CONFIRM_FAILURES;
}

export interface UnprovenProbe extends NamedCause {
  readonly since: 'declared' | 'changed';
}

export interface ProbeTally {
  readonly total: number;
  readonly passing: number;
  readonly failing: number;
  /** 95th percentile of recent passes; undefined when none passed yet. */
  readonly latency: Millis | undefined;
  /** The error rate of the passing probes over their recent attempts, from 0 to 100. */
  readonly errorPercent: number;
  /** The failing probes and their errors. */
  readonly failures: readonly NamedCause[];
  /** The number of failing probes that get an unexpected response. */
  readonly unexpected: number;
  /** The probes that have never passed with their current target. */
  readonly unproven: readonly UnprovenProbe[];
}

export function tally(probes: readonly ProbeHistory[], confirmAfter: number): ProbeTally {
  const byState = Object.groupBy(probes, (probe) => probeState(probe, confirmAfter));
  const { passing = [], failing = [], unproven = [] } = byState;
  const latencies = passing.flatMap((probe) => probe.latencies);
  const errors = passing.flatMap((probe) => probe.errors).filter(Boolean).length;
  return {
    total: probes.length,
    passing: passing.length,
    failing: failing.length,
    latency: nearestRank(latencies, 0.95),
    errorPercent: errors === 0 ? 0 : (100 * errors) / (ERROR_WINDOW * passing.length),
    failures: failing.map(namedCause),
    unexpected: failing.filter(
      ({ last }) => last.kind === 'failed' && UNEXPECTED_RESPONSE_REASONS.has(last.reason),
    ).length,
    unproven: unproven.map((probe) => ({
      ...namedCause(probe),
      since: probe.proof === 'changed' ? 'changed' : 'declared',
    })),
  };
}

export const namedCause = ({ name, last }: ProbeHistory): NamedCause => ({
  name,
  cause: last.kind === 'failed' ? last.message : 'passed',
});

/** Names the probes that have never passed, grouped by error. Returns an empty string if there are none. */
export const describeUnproven = (probes: readonly UnprovenProbe[]): string =>
  summarizeGroups(probes, (names, { since, cause }, count) =>
    count === 1
      ? `probe ${names} has not passed since it was ${since} (${cause})`
      : `probes ${names} have not passed since they were ${since} (${cause})`,
  );

/** True if every probe that has ever passed is now failing. */
export const allFail = ({ total, failing, unproven }: ProbeTally): boolean =>
  failing > 0 && failing === total - unproven.length;

// Determines which probes are expected to fail because Antipode has fenced the application that answers them.

/** The scenarios that have an application in one region, as `namespace/name`. */
export interface Tenancy {
  readonly fenced: readonly string[];
  readonly active: readonly string[];
}

export function tenancyOf(region: string, scenarios: readonly KubeObject[]): Tenancy {
  const fenced: string[] = [];
  const active: string[] = [];
  for (const { metadata, status } of scenarios.map(storedScenario)) {
    // The status has no fence for a region that has fenced itself, until the operator reaches it.
    const isFenced =
      status?.gates?.some((one) => one.region === region && (one.state ?? 'Open') !== 'Open') === true ||
      (status?.placement?.left?.region === region &&
        ['Fenced', 'ChangesUnlisted'].includes(status.fencingState ?? ''));
    // An add-on that both regions have stays behind when the applications move.
    const isActive = status?.activeRegion === region && !isProvided({ status });
    // A planned move fences its source before the scenario's status shows it.
    const isMoving = isMovePhase(status?.phase) && status?.lastExecution?.kind !== 'Failover';
    if (isFenced || (isActive && isMoving)) fenced.push(`${metadata.namespace}/${metadata.name}`);
    else if (isActive) active.push(`${metadata.namespace}/${metadata.name}`);
  }
  return { fenced, active };
}

/** @param scenario the scenario that the probe names, if any */
export const isAnsweredByFenced = (scenario: string | undefined, { fenced, active }: Tenancy): boolean =>
  scenario === undefined ? fenced.length > 0 && active.length === 0 : fenced.includes(scenario);
