/** Route 53 answers queries worldwide, but its records can only be changed through its control plane in us-east-1. */
import type { MissingDependency } from '../../../data/platform/missing-dependency.ts';

/** It is only a note, because the scenario does not specify its DNS provider. */
export function route53Notes(
  hostnames: readonly string[],
  sourceProviderRegion: string | undefined,
): readonly MissingDependency[] {
  if (sourceProviderRegion !== 'us-east-1' || hostnames.length === 0) return [];
  return [
    {
      object: 'spec.dns.records',
      message:
        'the Route 53 control plane is in us-east-1, the source region: if the zone is hosted on Route 53, its records may not be switchable during an outage there',
      remedy:
        'point clients at Route 53 failover records with health checks, which switch without an API call, or host the zone elsewhere',
    },
  ];
}
