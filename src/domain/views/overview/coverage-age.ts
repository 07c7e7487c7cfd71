/** Dates a policy's coverage, so that readers notice when no operator updates it any more. Pure. */
import type { RegionCoverage } from '../../../api/v1alpha1/dr-policy.ts';
import { elapsed, fromRfc3339, type Instant, instant, minutes, toRfc3339 } from '../../base/time.ts';

/** An unchanged coverage costs one status write in this time. */
const RESOLUTION = minutes(1);
const LIFETIME = minutes(3);

export const dated = (coverage: RegionCoverage, now: Instant): RegionCoverage => ({
  ...coverage,
  observedAt: toRfc3339(instant(now - (now % RESOLUTION))),
});

export const isOutdated = ({ observedAt = '' }: RegionCoverage, now: Instant): boolean =>
  elapsed(fromRfc3339(observedAt) ?? now, now) > LIFETIME;
