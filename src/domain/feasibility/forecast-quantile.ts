/**
 * Estimates the duration of one operation: from measurements if there are enough, from a prior (a default estimate) if
 * there are none, and from a blend of both in between. `Basis` records which one was used.
 */
import { type Millis, millis } from '../time.ts';
import type { Samples } from './durations.ts';

/** 0.5 is the median. */
export type Quantile = 0.5 | 0.95;

/** The estimate used until there are measurements. */
export interface Prior {
  readonly p50: Millis;
  /** Not less than `p50`. */
  readonly p95: Millis;
}

export type Basis = 'measured' | 'prior' | 'mixed';

/** With this many samples, the prior is ignored. */
export const MIN_MEASURED_SAMPLES = 5;

/**
 * Returns the nearest-rank quantile (the smallest sample that at least this share of the samples does not exceed). With
 * fewer than {@link MIN_MEASURED_SAMPLES} samples, the prior stands in for the missing ones. The result never decreases when a sample
 * or `quantile` increases.
 */
export function expected(samples: Samples, prior: Prior, quantile: Quantile): Millis {
  const guess = quantile === 0.5 ? prior.p50 : prior.p95;
  const measured = nearestRank(samples, quantile);
  if (measured === undefined) return guess;
  const weight = Math.min(samples.length, MIN_MEASURED_SAMPLES) / MIN_MEASURED_SAMPLES;
  return millis(weight * measured + (1 - weight) * guess);
}

/** @returns undefined without samples */
export function nearestRank(samples: Samples, share: number): Millis | undefined {
  const rank = Math.max(1, Math.ceil(share * samples.length));
  return samples.toSorted((a, b) => a - b)[rank - 1];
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
