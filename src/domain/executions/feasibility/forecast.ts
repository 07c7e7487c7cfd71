/**
 * Predicts the duration of a recovery as the critical path through the units, between the Prepare step and the DNS
 * switch.
 *
 * ```
 *   prepare ──► unit ──► unit ──────────┐
 *          └──► unit ──► unit ──► unit ─┴──► DNS records, in parallel
 * ```
 *
 * Units off the critical path add no time, unless there are so many that applying them dominates, because an execution
 * applies only a few at once. That bound is included so that a wide, shallow graph is not predicted to be fast.
 */

import { type Millis, millis } from '../../base/time.ts';
import { longestChain, needsOf, stronglyConnectedComponents } from '../../graph/ordering/topology.ts';
import { MAX_CONCURRENT_UNITS } from '../concurrency.ts';
import type { Durations, Samples } from './durations.ts';
import { applyPrior, DNS_PRIOR, PREPARE_PRIOR, readyPrior, withAttachments } from './forecast-prior.ts';
import {
  type Basis,
  basisOf,
  commonBasis,
  expected,
  type Prior,
  type Quantile,
} from './forecast-quantile.ts';

export interface ForecastInput {
  readonly units: readonly { readonly id: string; readonly objects: readonly string[] }[];
  /** `from` waits for `to`. */
  readonly edges: readonly { readonly from: string; readonly to: string }[];
  /** The DNS records that are switched at the end. */
  readonly hostnames: readonly string[];
  readonly durations: Durations;
  /** By key of the PVC: how often a recovery attaches its volume. Measured durations include that already. */
  readonly attachments?: ReadonlyMap<string, number> | undefined;
}

/** One step on the critical path and its durations. */
export interface Leg {
  /** `prepare`, a unit id, or a hostname. */
  readonly step: string;
  readonly apply: Millis;
  /** Waiting for readiness, or for the authoritative servers. */
  readonly wait: Millis;
  readonly basis: Basis;
}

export interface Estimate {
  readonly total: Millis;
  /** The critical path, in order. */
  readonly path: readonly Leg[];
  /** The part of `total` beyond the critical path, caused by the concurrency limit. */
  readonly queueing: Millis;
}

export interface Forecast {
  readonly p50: Estimate;
  /** Never less than `p50`. */
  readonly p95: Estimate;
  /** The combined basis of both paths. */
  readonly basis: Basis;
}

/** The result never decreases when a duration increases or an edge is added. */
export function forecast(input: ForecastInput): Forecast {
  const p50 = estimate(input, 0.5);
  const p95 = estimate(input, 0.95);
  return { p50, p95, basis: commonBasis([...p50.path, ...p95.path].map(({ basis }) => basis)) };
}

function estimate(input: ForecastInput, quantile: Quantile): Estimate {
  const legs = new Map(input.units.map((unit) => [unit.id, unitLeg(unit, input, quantile)]));
  const restore = longestPath(input, legs);
  const longest = sum(restore.map(lengthOf));
  const queueing = millis(Math.max(0, applyingAll(input) - longest));
  const path = [
    waiting('prepare', input.durations.prepare, PREPARE_PRIOR, quantile),
    ...restore,
    ...slowestDnsRecord(input, quantile),
  ];
  return { total: millis(sum(path.map(lengthOf)) + queueing), path, queueing };
}

function unitLeg(
  { id, objects }: ForecastInput['units'][number],
  { durations: { units }, attachments }: Pick<ForecastInput, 'durations' | 'attachments'>,
  quantile: Quantile,
): Leg {
  const { apply, ready } = units.get(id) ?? { apply: [], ready: [] };
  const attached = objects.reduce((most, key) => Math.max(most, attachments?.get(key) ?? 0), 0);
  return {
    step: id,
    apply: expected(apply, applyPrior(objects.length), quantile),
    wait: expected(ready, withAttachments(readyPrior(id), attached), quantile),
    basis: basisOf(ready),
  };
}

function waiting(step: string, samples: Samples, prior: Prior, quantile: Quantile): Leg {
  return {
    step,
    apply: millis(0),
    wait: expected(samples, prior, quantile),
    basis: basisOf(samples),
  };
}

const lengthOf = ({ apply, wait }: Leg): number => apply + wait;
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Uses the median for every unit, because slow and fast units average out over many of them. */
function applyingAll({ units, durations }: ForecastInput): number {
  return sum(units.map((unit) => unitLeg(unit, { durations }, 0.5).apply)) / MAX_CONCURRENT_UNITS;
}

/** DNS records are switched in parallel, so only the slowest counts. */
function slowestDnsRecord({ hostnames, durations }: ForecastInput, quantile: Quantile): readonly Leg[] {
  return hostnames
    .map((name) => waiting(name, durations.dns.get(name) ?? [], DNS_PRIOR, quantile))
    .toSorted((a, b) => b.wait - a.wait)
    .slice(0, 1);
}

function longestPath({ units, edges }: ForecastInput, legs: ReadonlyMap<string, Leg>): readonly Leg[] {
  const needs = needsOf(edges);
  const order = stronglyConnectedComponents(
    units.map(({ id }) => id),
    needs,
  ).flat();
  const lengths = new Map([...legs].map(([id, leg]) => [id, lengthOf(leg)]));
  const known = order.filter((id) => legs.has(id));
  return longestChain(known, needs, lengths).flatMap((id) => legs.get(id) ?? []);
}
