/**
 * Evaluates one observation: computes the region's verdict, checks whether this observer is isolated, and applies
 * hysteresis. Pure: all state is passed in and returned as the cache.
 */

import type { RegionHealthStatus, Verdict } from '../../api/v1alpha1/region-health.ts';
import {
  formatDuration,
  type Instant,
  instant,
  type Millis,
  millis,
  seconds,
} from '../../domain/base/time.ts';
import { type Pending, settle } from '../../domain/executions/health/hysteresis.ts';
import {
  checkOtherRegions,
  isolationSuspected,
  type OtherRegions,
  type RegionObservation,
} from '../../domain/executions/health/isolation.ts';
import { outageAfter } from '../../domain/executions/health/observed-outage.ts';
import { hasUnconfirmedFailures } from '../../domain/executions/health/probe-history.ts';
import { castVote } from '../../domain/executions/health/quorum.ts';
import {
  type RawVerdict,
  regionVerdict,
  whyOutageUndetectable,
} from '../../domain/executions/health/region.ts';
import type { RegionCache } from './cache.ts';
import { collect } from './evidence.ts';
import type { RegionCheckResults, ValidSubject } from './gather.ts';

type Observation = NonNullable<RegionHealthStatus['observations']>[number];

export interface Decision {
  readonly cache: RegionCache;
  readonly raw: RawVerdict;
  readonly verdict: Verdict;
  /** The reason for the verdict. */
  readonly message: string;
  readonly isolated: boolean;
  /** True if no other region is monitored, so isolation would go undetected. */
  readonly alone: boolean;
  /** This cluster's vote: how long the region has appeared failed. */
  readonly lostFor: Millis | undefined;
  /** For a Failed region that is healthy again: how long it has to stay so. */
  readonly recoversIn: Millis | undefined;
  /** Why an outage would not start an automatic failover. Undefined if it would. */
  readonly withheld: string | undefined;
  readonly observation: Observation;
  /** The input to other regions' isolation checks. Undefined if nothing could be checked. */
  readonly contactCheck: RegionObservation | undefined;
  /** From the beginning of this observation to the beginning of the next. */
  readonly next: Millis;
}

/** Unconfirmed failures are rechecked sooner than the next interval. */
const RECHECK_INTERVAL = seconds(1);
/** The granularity with which a recovering region's healthy time is reported. */
const RECOVERY_REPORT_STEP = seconds(30);

/**
 * @param contactChecks the latest result for every region that this process monitors
 * @param observer the name of this observer
 */
export function decide(
  subject: ValidSubject,
  results: RegionCheckResults,
  cache: RegionCache,
  contactChecks: Iterable<RegionObservation>,
  observer: string,
): Decision {
  const { spec, rules, object } = subject;
  const { at } = results;
  const { evidence, ...collected } = collect(spec.region, results, cache);
  const raw = regionVerdict(evidence, rules.region);
  const contactCheck = contactCheckOf(subject, results);
  const elsewhere = checkOtherRegions(contactChecks, object.metadata.name, cache.health.suspectedSince, at);
  const isolated = contactCheck !== undefined && isolationSuspected(contactCheck, elsewhere);
  const alone = elsewhere.kind === 'alone';
  const hasContact = contactCheck?.contact === true || elsewhere.kind === 'contact';
  const mayFail = hasContact || alone;
  const result = isolated ? ISOLATED_RESULT : raw;
  const { state, pending } = settle(cache.health, result, rules.timing, mayFail, at);
  const own: Observation = {
    observer,
    sequence: cache.sequence + 1,
    verdict: state.verdict,
    controlPlaneReachable: results.controlPlane.kind === 'answers',
    message: isolated
      ? isolationMessage(object.metadata.name, elsewhere, state.verdict)
      : describeVerdict(raw, state.verdict, pending, mayFail ? undefined : elsewhere, subject),
  };
  const vote = castVote(cache.vote, result, rules.timing, hasContact, at);
  const hasUnconfirmed = [...collected.probes.values()].some(({ history }) =>
    hasUnconfirmedFailures(history),
  );
  const lastServed = servedAt(results) ?? cache.lastServed;
  const check = { begun: results.begun, evidence, suspicion: raw.suspicion, isIsolated: isolated };
  const outage = outageAfter(cache.outage, check, rules.timing.maxGap);
  return {
    cache: {
      ...cache,
      ...collected,
      outage,
      lastServed,
      health: state,
      sequence: own.sequence,
      vote: vote.state,
    },
    raw,
    verdict: own.verdict,
    message: own.message,
    isolated,
    alone,
    lostFor: vote.lostFor,
    recoversIn: pending.kind === 'recovering' ? pending.remaining : undefined,
    withheld: own.verdict === 'Failed' ? undefined : whyOutageUndetectable(evidence, rules.region),
    observation: own,
    contactCheck,
    next: nextCheckDelay(rules.interval, pending, hasUnconfirmed),
  };
}

/** Replaces the result of an observer that is probably isolated. */
const ISOLATED_RESULT = {
  verdict: 'Unknown',
  provisional: 'Unknown',
  suspicion: 'none',
  unproven: false,
} as const;

/** Returns when the last probe of this observation passed, or undefined if none did. */
function servedAt({ begun, probes }: RegionCheckResults): Instant | undefined {
  const passed = probes.flatMap(({ outcome }) => (outcome.kind === 'passed' ? outcome.latency : []));
  return passed.length === 0 ? undefined : instant(begun + Math.max(...passed));
}

function contactCheckOf(
  { object, rules }: ValidSubject,
  results: RegionCheckResults,
): RegionObservation | undefined {
  const blind = results.controlPlane.kind === 'silent' && results.controlPlane.reason === 'NotQueried';
  if (blind && results.probes.length === 0) return undefined;
  const answered = results.controlPlane.kind === 'answers' || results.controlPlane.contact;
  const contact = answered || results.probes.some(({ outcome }) => outcome.kind === 'passed');
  return { region: object.metadata.name, at: results.at, contact, freshFor: rules.timing.maxGap };
}

function isolationMessage(region: string, elsewhere: OtherRegions, verdict: Verdict): string {
  const others = elsewhere.kind === 'nothing' ? elsewhere.regions : [];
  const unreachable = [region, ...others].toSorted().join(', ');
  const kept =
    verdict === 'Failed' ? '; the previous verdict is kept' : '; the state of the region is unknown';
  return `no monitored region is reachable (${unreachable}), so this observer is probably isolated${kept}`;
}

/** @param held the check of other regions that a region due to fail is still waiting for */
function describeVerdict(
  raw: RawVerdict,
  verdict: Verdict,
  pending: Pending,
  held: OtherRegions | undefined,
  { spec, rules }: ValidSubject,
): string {
  const { timing } = rules;
  switch (pending.kind) {
    case 'none': {
      const stays = verdict === 'Failed' && raw.verdict !== 'Failed';
      if (!stays) return raw.message;
      return `${raw.message}; remains Failed until it has been healthy for ${spec.failure.recoverAfter}`;
    }
    case 'failing': {
      const waiting = held?.kind === 'waiting' ? held.regions.join(', ') : '';
      const lasted = `${raw.message}; failing for ${formatDuration(pending.elapsed)}, will be marked Failed after ${formatDuration(timing.failFor)}`;
      return waiting === '' ? lasted : `${lasted}, once another region has been rechecked (${waiting})`;
    }
    case 'recovering': {
      const quiet = millis(Math.floor(pending.elapsed / RECOVERY_REPORT_STEP) * RECOVERY_REPORT_STEP);
      return `${raw.message}; recovering for ${formatDuration(quiet)}, remains Failed until ${formatDuration(timing.recoverAfter)} have passed`;
    }
  }
}

/** Schedules the next check early if a timer expires before the next interval. */
function nextCheckDelay(interval: Millis, pending: Pending, hasUnconfirmed: boolean): Millis {
  const soon = hasUnconfirmed ? RECHECK_INTERVAL : interval;
  if (pending.kind === 'none') return millis(Math.min(interval, soon));
  const due = pending.remaining === 0 ? RECHECK_INTERVAL : pending.remaining;
  return millis(Math.min(interval, soon, due));
}
