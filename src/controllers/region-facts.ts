/** Extracts from a RegionHealth the facts that decisions about scenarios and executions need. */

import type { RegionHealthSpec, RegionHealthStatus } from '../api/v1alpha1/region-health.ts';
import type { RegionFacts } from '../domain/execution/admit.ts';
import { isUnused } from '../domain/health/takeover.ts';
import { fromRfc3339 } from '../domain/time.ts';

/**
 * @param status empty until the region has been observed
 * @param spec undefined if the RegionHealth does not exist or is invalid
 */
export function regionFactsOf(status: RegionHealthStatus, spec: RegionHealthSpec | undefined): RegionFacts {
  const { verdict = 'Unknown', verdictSince, failingSince, lastServedAt, withheld } = status;
  const { message = 'not observed yet' } = status;
  return {
    verdict,
    since: parseInstant(verdictSince),
    failingSince: parseInstant(failingSince),
    lastServed: parseInstant(lastServedAt),
    withheld,
    isUnproven: isUnused(status),
    message,
    access: spec?.access,
  };
}

const parseInstant = (text: string | undefined) => (text === undefined ? undefined : fromRfc3339(text));
