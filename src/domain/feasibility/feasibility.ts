/**
 * This file decides whether what a scenario asks for can be had: its RPO against what captures
 * take, its RTO against the forecast, and what the recovery cluster said when it was asked.
 * Numbers are in the sentences, since who corrects an objective has to know which one would
 * hold.
 */
import { type FindingReason, findingReason } from '../../api/v1alpha1/dr-scenario-feasibility.ts';
import { firstFew } from '../first-few.ts';
import { nextCapture } from '../protection/schedule.ts';
import { formatDuration, type Millis, millis, seconds, tick, toSeconds } from '../time.ts';
import type { SnapshotLimit } from '../volumes/snapshot-rate.ts';
import type { Samples } from './durations.ts';
import type { Finding } from './feasibility-finding.ts';
import type { Estimate, Forecast, Leg } from './forecast.ts';
import type { Basis } from './forecast-quantile.ts';
import { nearestRank } from './forecast-quantile.ts';
import { describeLack, type Lack } from './missing-dependencies/lack.ts';

/** Asking the recovery cluster brought this. */
export type Rehearsed =
  | {
      readonly kind: 'rehearsed';
      /** The recovery cluster would take so many objects. */
      readonly accepted: number;
      /** It could not be asked about these objects, by why. */
      readonly notRehearsed: readonly { readonly why: string; readonly objects: number }[];
      /** These could not be looked at besides; each says why. */
      readonly unchecked: readonly string[];
      readonly findings: readonly Finding[];
    }
  | { readonly kind: 'not-rehearsed'; readonly message: string };

export interface FeasibilityFacts {
  readonly rpo: Millis;
  readonly rto: Millis;
  /** Recent captures took so long, from start to verified. */
  readonly captures: Samples;
  readonly snapshotLimit?: SnapshotLimit | undefined;
  /** There is none while there is no recovery point. */
  readonly forecast: Forecast | undefined;
  readonly recovery: Rehearsed;
  /** These findings say what is wrong with the place of the recovery points. */
  readonly store: readonly Finding[];
  /** These findings say why an execution could not be planned. */
  readonly plan: readonly Finding[];
  /**
   * The application will lack these there: that is to be known, and no reason to call the
   * scenario infeasible.
   */
  readonly lacks: readonly Lack[];
}

export interface Feasibility {
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: 'Feasible' | 'NotRehearsed' | FindingReason;
  readonly message: string;
  /** The most serious finding comes first. */
  readonly findings: readonly Finding[];
}

const severity = findingReason.options;
/** The message tells so many findings; the rest are listed in status. */
const TOLD = 3;

/** A finding is certain whatever else is not known; without one, not knowing is no `True`. */
export function decideFeasibility(facts: FeasibilityFacts): Feasibility {
  const { recovery } = facts;
  const findings = [
    ...facts.store,
    ...facts.plan,
    ...(recovery.kind === 'rehearsed' ? recovery.findings : []),
    ...rtoFindings(facts.rto, facts.forecast),
    ...limitFindings(facts),
    ...rpoFindings(facts.rpo, facts.captures),
  ].toSorted((a, b) => severity.indexOf(a.reason) - severity.indexOf(b.reason));
  const [first] = findings;
  if (first !== undefined)
    return { status: 'False', reason: first.reason, message: tell(findings, recovery), findings };
  if (recovery.kind === 'not-rehearsed')
    return { status: 'Unknown', reason: 'NotRehearsed', message: recovery.message, findings };
  const parts = [...rehearsedParts(recovery), ...rtoParts(facts.forecast), ...lackParts(facts.lacks)];
  return { status: 'True', reason: 'Feasible', message: parts.join('; '), findings };
}

function tell(findings: readonly Finding[], recovery: Rehearsed): string {
  const told = findings
    .slice(0, TOLD)
    .map(({ object, message, remedy }) => `${object}: ${message} (${remedy})`);
  const more = findings.length > TOLD ? [`and ${findings.length - TOLD} more, see status.feasibility`] : [];
  const unasked = recovery.kind === 'not-rehearsed' ? [recovery.message] : [];
  return [...told, ...more, ...unasked].join('; ');
}

function rehearsedParts({
  accepted,
  notRehearsed,
  unchecked,
}: Extract<Rehearsed, { kind: 'rehearsed' }>): readonly string[] {
  const unasked = notRehearsed.map(({ why, objects }) => `${objects} not rehearsed: ${why}`);
  return [`the recovery cluster would take ${accepted} objects`, ...unasked, ...unchecked];
}

/** Tells the first with all that is to be known of it, and the rest by name: they are listed in status. */
function lackParts(lacks: readonly Lack[]): readonly string[] {
  const [first, ...others] = lacks;
  if (first === undefined) return [];
  const more =
    others.length === 0
      ? []
      : [
          `also ${firstFew(
            others.map(({ object }) => object),
            TOLD,
          )}`,
        ];
  return [`it will lack ${describeLack(first)}`, ...more];
}

function rtoParts(forecast: Forecast | undefined): readonly string[] {
  return forecast === undefined ? [] : [`predicted RTO ${predicted(forecast)}`];
}

function predicted({ p50, p95, basis }: Forecast): string {
  return `${formatDuration(p50.total)} typically, ${formatDuration(p95.total)} in 19 of 20 cases (${BASIS[basis]})`;
}

const BASIS: Readonly<Record<Basis, string>> = {
  measured: 'measured in earlier executions',
  mixed: 'measured in part, the rest estimated by kind',
  prior: 'estimated by kind, nothing was measured yet',
};

/**
 * An objective below the typical time is missed more often than not; one below
 * the p95 is said only when something was measured, as an estimate of what is
 * rare is too weak to call a scenario infeasible.
 */
export function rtoFindings(rto: Millis, forecast: Forecast | undefined): readonly Finding[] {
  if (forecast === undefined) return [];
  const { p50, p95, basis } = forecast;
  const isTooShort = p50.total > rto || (basis !== 'prior' && p95.total > rto);
  if (!isTooShort) return [];
  return [
    {
      object: 'spec.objectives.rto',
      reason: 'RTOTooShort',
      message: `an RTO of ${formatDuration(rto)} is shorter than the predicted ${predicted(forecast)}; the time goes to ${whereTimeGoes(p95)}`,
      remedy: `allow ${formatDuration(roundedUp(p95.total))} or more, or shorten what takes longest`,
    },
  ];
}

/** Names the three slowest legs of an estimate. */
export function whereTimeGoes({ path, queueing }: Estimate): string {
  const length = ({ apply, wait }: Leg): number => apply + wait;
  const legs = path
    .filter((leg) => length(leg) > 0)
    .toSorted((a, b) => length(b) - length(a))
    .slice(0, 3)
    .map((leg) => `${leg.step} ${formatDuration(millis(length(leg)))}`);
  const busy = queueing > 0 ? [`applying so many units ${formatDuration(queueing)}`] : [];
  return [...legs, ...busy].join(', ');
}

/**
 * Captures follow each other at best with the rest that the schedule keeps, so
 * just before one is verified the point in force is two captures and a rest old.
 */
export function rpoFindings(rpo: Millis, captures: Samples): readonly Finding[] {
  const capture = nearestRank(captures, 0.95);
  if (capture === undefined) return [];
  const cycle = millis(2 * capture + shortestRest(capture));
  if (rpo >= cycle) return [];
  return [
    {
      object: 'spec.objectives.rpo',
      reason: 'RPOTooShort',
      message: `an RPO of ${formatDuration(rpo)} is shorter than the ${formatDuration(cycle)} that a point is old at best when the next is verified (captures take ${formatDuration(capture)}, p95 of ${captures.length})`,
      remedy: `allow ${formatDuration(roundedUp(cycle))} or more, or select less`,
    },
  ];
}

function limitFindings({ rpo, captures, snapshotLimit }: FeasibilityFacts): readonly Finding[] {
  if (snapshotLimit === undefined || snapshotLimit.interval === 0) return [];
  const cycle = millis(snapshotLimit.interval + (nearestRank(captures, 0.95) ?? 0));
  if (rpo >= cycle) return [];
  return [
    {
      object: 'spec.objectives.rpo',
      reason: 'RPOTooShort',
      message: `an RPO of ${formatDuration(rpo)} cannot be held, because ${snapshotLimit.because}`,
      remedy: `allow ${formatDuration(roundedUp(cycle))} or more, or lower replication.volumes.minSnapshotInterval if the storage allows it`,
    },
  ];
}

/** Returns what the schedule leaves between two captures when the RPO leaves it no choice. */
function shortestRest(capture: Millis): Millis {
  return nextCapture({
    rpo: millis(0),
    last: { startedAt: tick(0), endedAt: tick(capture), took: capture },
    durations: [capture],
    consecutiveFailures: 0,
    spread: 0,
    now: tick(capture),
  }).delay;
}

/** Adds a tenth and rounds up to whole seconds: what is advised must hold on a slower day too. */
const roundedUp = (duration: Millis): Millis => seconds(Math.ceil(toSeconds(duration) * 1.1));
