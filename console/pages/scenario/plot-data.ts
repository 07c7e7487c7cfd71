/** Computes the data for the two plots on the scenario page: recovery point age, and measured recovery times. Pure. */
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  millis,
} from '../../../src/domain/base/time.ts';
import { currentAsOf } from '../../../src/domain/data/points/point-age.ts';
import { newestFirst } from '../../../src/domain/data/points/point-order.ts';
import type { ExecutionObject } from '../../../src/domain/records/scenario/facts.ts';

/** A period in which one recovery point was the latest verified one, so the age grew linearly. */
export interface AgeSegment {
  readonly from: Instant;
  readonly to: Instant;
  readonly ageFrom: Millis;
  readonly ageTo: Millis;
}

/**
 * Reconstructs the age of the latest verified recovery point between `since` and `now`, oldest first. The status does
 * not record pruned points or earlier confirmations. Those periods are left out, because a guess could show an RPO
 * violation that never happened.
 */
export function ageSegments(
  points: readonly PointStatus[],
  since: Instant,
  now: Instant,
): readonly AgeSegment[] {
  const segments: AgeSegment[] = [];
  let replacedAt: Instant | undefined = now;
  let newer: PointStatus | undefined;
  for (const point of newestFirst(points)) {
    if (newer !== undefined && (point.sequence === undefined || newer.sequence !== point.sequence + 1))
      replacedAt = undefined;
    newer = point;
    const [verifiedAt, asOf] = [fromRfc3339(point.verifiedAt ?? ''), currentAsOf(point)];
    if (verifiedAt === undefined || asOf === undefined) continue;
    const from = instant(Math.max(verifiedAt, asOf, since));
    if (replacedAt !== undefined && from < replacedAt)
      segments.push({ from, to: replacedAt, ageFrom: elapsed(asOf, from), ageTo: elapsed(asOf, replacedAt) });
    replacedAt = instant(Math.min(verifiedAt, now));
  }
  return segments.toReversed();
}

export interface RecoveryTime {
  readonly name: string;
  readonly kind: ExecutionObject['spec']['kind'];
  readonly duration: Millis;
}

const MAX_RECOVERY_TIMES = 8;

/**
 * The most recent measurements, oldest first. A failed execution, or one for single objects, did not recover the
 * application, so it has no recovery time.
 * @param executions newest first
 */
export const recoveryTimes = (executions: readonly ExecutionObject[]): readonly RecoveryTime[] =>
  executions
    .flatMap(({ name, spec, status: { phase, report } }) =>
      phase === 'Succeeded' && spec.objects === undefined && report !== undefined
        ? [{ name, kind: spec.kind, duration: millis(report.achievedRtoMillis) }]
        : [],
    )
    .slice(0, MAX_RECOVERY_TIMES)
    .toReversed();
