/** Formats network measurements for the report, and drops those that are not meaningful. Pure. */
import type { NetworkFigure } from '../../../api/v1alpha1/dr-execution-report.ts';
import { formatDuration, type Instant, type Millis, toRfc3339, toSeconds } from '../../base/time.ts';

const OPERATOR = 'the operator';
const MIB = 2 ** 20;

/** @param samples round-trip times; empty if the region was unreachable */
export function latencyTo(region: string, samples: readonly Millis[], at: Instant): readonly NetworkFigure[] {
  const median = samples.toSorted((a, b) => a - b)[Math.floor(samples.length / 2)];
  if (median === undefined) return [];
  const latency = median < 1 ? 'under 1ms' : formatDuration(median);
  return [{ from: OPERATOR, to: `the API server of ${region}`, latency, measuredAt: toRfc3339(at) }];
}

export interface ArchiveRead {
  /** The location, as shown in the report. */
  readonly from: string;
  readonly bytes: number;
  readonly took: Millis;
  readonly at: Instant;
}

/** Small transfers are ignored, because latency dominates their duration. */
export function bandwidthOf({ from, bytes, took, at }: ArchiveRead): readonly NetworkFigure[] {
  if (bytes <= MIB || took <= 0) return [];
  const rate = bytes / MIB / toSeconds(took);
  const bandwidth = `${rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate)} MiB/s`;
  return [{ from, to: OPERATOR, bandwidth, measuredAt: toRfc3339(at) }];
}
