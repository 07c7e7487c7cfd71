/**
 * Estimates the duration of one operation: from measurements if there are any, and otherwise from a prior (a default
 * estimate). `Basis` records how well the estimate is founded.
 */
import { type Millis, millis, nearestRank } from '../../base/time.ts';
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
