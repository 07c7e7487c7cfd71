/**
 * What is remembered of one probe, and what may be concluded from it. A probe
 * stands for what users see, so a single lost packet must not count: only
 * several failures in a row make it failing. Apart from the zone's verdict,
 * because probes of a zone and of a whole region are weighed the same way.
 */
import { type Millis, millis } from '../time.ts';

/**
 * Two say nothing about the target: `resolver`, when our own DNS resolver gave
 * no answer (while `dns`, a name that does not exist, does), and `elsewhere`,
 * when it sends us to another host, as a login or a page that says sorry does.
 * `status` is an answer that was not expected; `error` one that says the target fails.
 */
export type ProbeFailureReason =
  | 'timeout'
  | 'refused'
  | 'unreachable'
  | 'dns'
  | 'resolver'
  | 'elsewhere'
  | 'tls'
  | 'status'
  | 'error'
  | 'protocol';

const TELLS_NOTHING: ReadonlySet<ProbeFailureReason> = new Set(['resolver', 'elsewhere']);
/** Somebody answers, only not as expected: more likely the probe is wrong than the application down. */
const STRANGE: ReadonlySet<ProbeFailureReason> = new Set(['status', 'protocol']);

/**
 * Whether a probe has ever passed as it asks now. One that has not may be wrong
 * itself, or ask for what is not there yet, so its failures prove nothing.
 * `changed`: it passed before it was last changed.
 */
export type ProbeProof = 'none' | 'changed' | 'passed';

export type ProbeOutcome =
  | { readonly kind: 'passed'; readonly latency: Millis }
  | {
      readonly kind: 'failed';
      /** Time until the failure was known. */
      readonly latency: Millis;
      readonly reason: ProbeFailureReason;
      /** For people; holds no header, body or credential. */
      readonly message: string;
    };

export interface ProbeHistory {
  readonly name: string;
  readonly proof: ProbeProof;
  /** Failures since it last passed. */
  readonly failures: number;
  readonly last: ProbeOutcome;
  /** Of the last passes, newest last, at most {@link LATENCY_WINDOW}. */
  readonly latencies: readonly Millis[];
  /** Whether each of the last tries failed that told something, at most {@link ERROR_WINDOW}. */
  readonly errors: readonly boolean[];
}

/** Failures in a row after which a probe counts as failing. */
export const CONFIRM_FAILURES = 3;
/** Passes that the 95th percentile is taken over: the largest but one of 20. */
export const LATENCY_WINDOW = 20;
/** Tries that the share of errors is taken over. Those not made yet count as passed: one error is never 50 %. */
const ERROR_WINDOW = 20;

/** Failing probes that a message names. */
const NAMED_FAILURES = 3;

/** `unsettled`: it has told nothing lately. `unproven`: it fails and never passed. */
export type ProbeStanding = 'passing' | 'failing' | 'unsettled' | 'unproven';

/**
 * The history after one more outcome.
 * @param proof what was known of the probe before there was a history
 */
export function remember(
  name: string,
  before: ProbeHistory | undefined,
  outcome: ProbeOutcome,
  proof: ProbeProof = 'none',
): ProbeHistory {
  const latencies = before?.latencies ?? [];
  const errors = errorsAfter(before, outcome);
  if (outcome.kind === 'passed') {
    const recent = [...latencies, outcome.latency].slice(-LATENCY_WINDOW);
    return { name, proof: 'passed', failures: 0, last: outcome, latencies: recent, errors };
  }
  const failures = (before?.failures ?? 0) + (TELLS_NOTHING.has(outcome.reason) ? 0 : 1);
  return { name, proof: before?.proof ?? proof, failures, last: outcome, latencies, errors };
}

function errorsAfter(before: ProbeHistory | undefined, outcome: ProbeOutcome): readonly boolean[] {
  const errors = before?.errors ?? [];
  const isError = outcome.kind === 'failed';
  if (isError && (before?.proof !== 'passed' || TELLS_NOTHING.has(outcome.reason))) return errors;
  return [...errors, isError].slice(-ERROR_WINDOW);
}

/**
 * @param confirmAfter failures in a row that count; 1 tells what would be
 *   concluded if the newest failures turned out not to be a fluke
 */
export function standing(history: ProbeHistory, confirmAfter: number): ProbeStanding {
  if (history.last.kind === 'passed') return 'passing';
  if (history.proof !== 'passed') return 'unproven';
  if (TELLS_NOTHING.has(history.last.reason)) return 'unsettled';
  return history.failures >= confirmAfter ? 'failing' : 'passing';
}

/** Whether the next outcome may settle what this one left open: worth asking again soon. */
export function isFaltering(history: ProbeHistory): boolean {
  return history.failures > 0 && history.failures < CONFIRM_FAILURES;
}

export interface ProbeTally {
  readonly total: number;
  readonly passing: number;
  readonly failing: number;
  /** 95th percentile of recent passes; undefined when none passed yet. */
  readonly latency: Millis | undefined;
  /** Share of recent tries of the passing ones that failed, from 0 to 100. */
  readonly errorPercent: number;
  /** The first few of the failing ones and why, for people: `shop: connection refused`. */
  readonly failures: readonly string[];
  /** Those of the failing ones that are answered, only not as expected. */
  readonly strange: number;
  /** Each that has never passed as it asks now, and why, for people. */
  readonly unproven: readonly string[];
}

export function tally(probes: readonly ProbeHistory[], confirmAfter: number): ProbeTally {
  const passing = probes.filter((probe) => standing(probe, confirmAfter) === 'passing');
  const failing = probes.filter((probe) => standing(probe, confirmAfter) === 'failing');
  const unproven = probes.filter((probe) => standing(probe, confirmAfter) === 'unproven');
  const errors = passing.flatMap((probe) => probe.errors).filter(Boolean).length;
  return {
    total: probes.length,
    passing: passing.length,
    failing: failing.length,
    latency: percentile95(passing.flatMap((probe) => probe.latencies)),
    errorPercent: errors === 0 ? 0 : (100 * errors) / (ERROR_WINDOW * passing.length),
    failures: failing.slice(0, NAMED_FAILURES).map(({ name, last }) => `${name}: ${reasonOf(last)}`),
    strange: failing.filter(({ last }) => last.kind === 'failed' && STRANGE.has(last.reason)).length,
    unproven: unproven.map(
      ({ name, last, proof }) =>
        `${name} has not passed since it was ${proof === 'changed' ? 'changed' : 'declared'} (${reasonOf(last)})`,
    ),
  };
}

const reasonOf = (outcome: ProbeOutcome): string => (outcome.kind === 'failed' ? outcome.message : 'passed');

/** Whether all that can tell anything fail. */
export const allFail = ({ total, failing, unproven }: ProbeTally): boolean =>
  failing > 0 && failing === total - unproven.length;

/** Nearest-rank 95th percentile; undefined of nothing. */
function percentile95(values: readonly Millis[]): Millis | undefined {
  const sorted = values.toSorted((a, b) => a - b);
  const value = sorted[Math.ceil(sorted.length * 0.95) - 1];
  return value === undefined ? undefined : millis(value);
}
