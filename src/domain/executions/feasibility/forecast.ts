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

import { parseRefKey } from '../../../api/object.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { sumOf } from '../../base/quantity.ts';
import { type Millis, millis, nearestRank, seconds } from '../../base/time.ts';
import type { GraphForecast } from '../../graph/diff/plan-diff.ts';
import {
  type Edge,
  longestChain,
  needsOf,
  stronglyConnectedComponents,
} from '../../graph/ordering/topology.ts';
import type { Unit } from '../../graph/types.ts';
import { isCustom, kindOfRef } from '../../objects/kinds.ts';
import { MAX_CONCURRENT_UNITS } from '../concurrency.ts';
import type { Durations, Samples } from './durations.ts';

/** 0.5 is the median. */
type Quantile = 0.5 | 0.95;

/** The estimate used until there are measurements. */
interface Prior {
  readonly p50: Millis;
  /** Not less than `p50`. */
  readonly p95: Millis;
}

export type Basis = 'measured' | 'prior' | 'mixed';

/** Fewer samples do not show how much a duration varies. */
export const MIN_MEASURED_SAMPLES = 5;

/**
 * Returns the nearest-rank quantile (the smallest sample that at least this share of the samples does not exceed). With
 * fewer than {@link MIN_MEASURED_SAMPLES} samples, the p95 has a margin, which doubles a single sample. The result
 * never decreases when a sample or `quantile` increases.
 */
export function expected(samples: Samples, prior: Prior, quantile: Quantile): Millis {
  const measured = nearestRank(samples, quantile);
  if (measured === undefined) return quantile === 0.5 ? prior.p50 : prior.p95;
  const margin = Math.max(0, MIN_MEASURED_SAMPLES - samples.length) / (MIN_MEASURED_SAMPLES - 1);
  return quantile === 0.5 ? measured : millis(measured * (1 + margin));
}

export function basisOf(samples: Samples): Basis {
  if (samples.length === 0) return 'prior';
  return samples.length < MIN_MEASURED_SAMPLES ? 'mixed' : 'measured';
}

/** Combines the bases of several parts. An empty list counts as `prior`. */
export function commonBasis(parts: readonly Basis[]): Basis {
  const [first = 'prior', ...others] = parts;
  return others.every((basis) => basis === first) ? first : 'mixed';
}

export interface ForecastInput {
  readonly units: readonly Unit[];
  readonly edges: readonly Edge[];
  /** The DNS records that are switched at the end. */
  readonly hostnames: readonly string[];
  readonly durations: Durations;
  /** By key of the PVC: how often a recovery attaches its volume. Measured durations include that already. */
  readonly attachments?: ReadonlyMap<string, number> | undefined;
  readonly volumes?: readonly Pick<VolumeStatus, 'claim' | 'replayBytes'>[] | undefined;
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

/** Predicts recovery times for a plan diff, so that the CLI and the console show the same figures. */
export function forecastFor(hostnames: readonly string[], durations: Durations): GraphForecast {
  return (units, edges) => {
    const { p50, p95, basis } = forecast({ units, edges, hostnames, durations });
    return { p50: p50.total, p95: p95.total, basis };
  };
}

function estimate(input: ForecastInput, quantile: Quantile): Estimate {
  const legs = new Map(input.units.map((unit) => [unit.id, unitLeg(unit, input, quantile)]));
  const restore = longestPath(input, legs);
  const longest = sumOf(restore, lengthOf);
  const queueing = millis(Math.max(0, applyingAll(input) - longest));
  const path = [
    waiting('prepare', input.durations.prepare, PREPARE_PRIOR, quantile),
    ...restore,
    ...slowestDnsRecord(input, quantile),
  ];
  return { total: millis(sumOf(path, lengthOf) + queueing), path, queueing };
}

/** In bytes per millisecond: 16 MiB/s, because replaying a log writes scattered pages. */
const REPLAY_RATE = 2 ** 24 / 1000;

function unitLeg(
  { id, objects }: ForecastInput['units'][number],
  { durations: { units }, attachments, volumes = [] }: Omit<ForecastInput, 'units' | 'edges' | 'hostnames'>,
  quantile: Quantile,
): Leg {
  const { apply, ready } = units.get(id) ?? { apply: [], ready: [] };
  const attached = objects.reduce((most, key) => Math.max(most, attachments?.get(key) ?? 0), 0);
  // It differs from point to point, so measured durations do not cover it.
  const replay = sumOf(volumes, ({ claim, replayBytes = 0 }) => (objects.includes(claim) ? replayBytes : 0));
  return {
    step: id,
    apply: expected(apply, repeated(APPLY_PER_OBJECT, objects.length), quantile),
    wait: millis(
      expected(ready, repeated(ATTACH, attached, readyPrior(id)), quantile) + replay / REPLAY_RATE,
    ),
    basis: basisOf(ready),
  };
}

function waiting(step: string, samples: Samples, prior: Prior, quantile: Quantile): Leg {
  return { step, apply: millis(0), wait: expected(samples, prior, quantile), basis: basisOf(samples) };
}

export const lengthOf = ({ apply, wait }: Leg): number => apply + wait;

/** Uses the median for every unit, because slow and fast units average out over many of them. */
function applyingAll({ units, durations }: ForecastInput): number {
  return sumOf(units, (unit) => unitLeg(unit, { durations }, 0.5).apply) / MAX_CONCURRENT_UNITS;
}

/** DNS records are switched in parallel, so only the slowest counts. */
function slowestDnsRecord({ hostnames, durations }: ForecastInput, quantile: Quantile): readonly Leg[] {
  return hostnames
    .map((name) => waiting(name, durations.dns.get(name) ?? [], DNS_PRIOR, quantile))
    .toSorted((a, b) => b.wait - a.wait)
    .slice(0, 1);
}

function longestPath({ edges }: ForecastInput, legs: ReadonlyMap<string, Leg>): readonly Leg[] {
  const needs = needsOf(edges);
  const order = stronglyConnectedComponents([...legs.keys()], needs).flat();
  const lengths = new Map([...legs].map(([id, leg]) => [id, lengthOf(leg)]));
  const known = order.filter((id) => legs.has(id));
  return longestChain(known, needs, lengths).flatMap((id) => legs.get(id) ?? []);
}

// Default duration estimates (priors), each with its rationale. They apply until executions provide measurements, and
// any forecast that relies on them is labelled as an estimate.

const prior = (p50: number, p95: number): Prior => ({ p50: seconds(p50), p95: seconds(p95) });

/** Prepare lists each kind once, in parallel, which takes seconds even for thousands of objects. */
export const PREPARE_PRIOR: Prior = prior(2, 10);

/**
 * With `--events`, as documented, external-dns publishes a change within five seconds. Without it, it syncs once a
 * minute. The provider's servers need a few more seconds, and some need up to 30 s.
 */
export const DNS_PRIOR: Prior = prior(6, 90);

/** Two requests per object (read and write) to an API server in another region, which may be busy. */
const APPLY_PER_OBJECT: Prior = { p50: millis(50), p95: millis(250) };

/** Scheduling, pulling an image of a few hundred MB, starting, and one or two probe periods. */
const PODS = prior(20, 90);
const READY_BY_KIND: ReadonlyMap<string, Prior> = new Map([
  ['Deployment.apps', PODS],
  ['ReplicaSet.apps', PODS],
  ['ReplicationController', PODS],
  ['DaemonSet.apps', PODS],
  ['Pod', PODS],
  // Pods start sequentially, each attaches a volume, and databases replay their log first.
  ['StatefulSet.apps', prior(45, 180)],
  // A Job starts like any pod and then has to run to completion.
  ['Job.batch', prior(30, 180)],
  // The provider's API provisions the volume, unless binding waits for the first consumer.
  ['PersistentVolumeClaim', prior(5, 30)],
  // Ready once the API server serves the kind.
  ['CustomResourceDefinition.apiextensions.k8s.io', prior(1, 5)],
  ['APIService.apiregistration.k8s.io', prior(5, 30)],
  // Ready immediately, unless the provider has to create a load balancer.
  ['Service', prior(1, 30)],
  ['Ingress.networking.k8s.io', prior(1, 30)],
]);
/** Ready at the next poll. */
const IMMEDIATE: Prior = { p50: millis(0), p95: millis(500) };
/** Custom resources are reconciled by an unknown controller. */
const RECONCILED = prior(5, 60);

/** Attaching a cloud disk, which may first have to leave another node. */
const ATTACH = prior(15, 45);

const repeated = (each: Prior, count: number, base = prior(0, 0)): Prior => ({
  p50: millis(base.p50 + each.p50 * count),
  p95: millis(base.p95 + each.p95 * count),
});

/** @param unit id of a unit: the refKey of its main object */
export function readyPrior(unit: string): Prior {
  const ref = parseRefKey(unit);
  if (ref === undefined) return IMMEDIATE;
  return READY_BY_KIND.get(kindOfRef(ref)) ?? (isCustom(ref.group) ? RECONCILED : IMMEDIATE);
}
