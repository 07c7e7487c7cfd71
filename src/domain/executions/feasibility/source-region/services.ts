/**
 * Checks whether the store or the DNS provider would be lost with the source region. This must be reported in advance,
 * because it cannot be fixed during an outage. Pure.
 */

import type { DRScenarioSpec } from '../../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../../api/v1alpha1/dr-scenario-volumes.ts';
import { bucketOf, bucketUrl } from '../../../objects/point-format/store-url.ts';
import type { Finding, MissingDependency } from '../../../records/scenario/feasibility-finding.ts';
import { hostContainsRegion } from '../missing-dependencies/hosts.ts';

export const STORE_FIELD = 'spec.replication.store';

/**
 * AWS rejects a wrong `region`, and Google reports it. For other S3 servers, whose `region` is often just a default, and
 * for Azure, only the host name of a custom endpoint indicates the location.
 * @param providerRegion the source's provider region, such as `eu-west-1`; undefined until it is known
 * @param reported the region that the store reports, if any
 */
export function storeFindings(
  { source, replication: { store } }: DRScenarioSpec,
  providerRegion: string | undefined,
  reported?: string,
): readonly Finding[] {
  if (providerRegion === undefined) return [];
  const endpoint = bucketOf(store)?.endpoint;
  const region = reported ?? (endpoint === undefined ? store.s3?.region : undefined);
  const isInHost = endpoint !== undefined && hostContainsRegion(new URL(endpoint).hostname, providerRegion);
  const isInSourceRegion = region === undefined ? isInHost : region === providerRegion;
  if (!isInSourceRegion) return [];
  const message = `${bucketUrl(store)} is in ${providerRegion}, the same region as the source ${source.region}: no recovery point would be readable during an outage of that region`;
  const remedy = 'store recovery points in a bucket in another region';
  return [{ object: STORE_FIELD, reason: 'StoreInSourceRegion', message, remedy }];
}

/** Snapshots that are the only copy of the data must not be stored only in the source region. */
export function snapshotFindings(
  volumes: readonly VolumeStatus[],
  providerRegion: string | undefined,
): readonly Finding[] {
  if (providerRegion === undefined) return [];
  const pinned = volumes.filter(({ snapshotLocation }) => snapshotLocation?.toLowerCase() === providerRegion);
  return pinned.map(({ claim }) => ({
    object: claim,
    reason: 'StoreInSourceRegion',
    message: `its VolumeSnapshotClass stores snapshots in ${providerRegion}, the source region, so they would be lost with it`,
    remedy: 'set replication.volumes.snapshotClass to a class with another location, or use strategy Mover',
  }));
}

/**
 * Route 53 answers queries worldwide, but its records can only be changed through its control plane in us-east-1.
 * It is only a note, because the scenario does not specify its DNS provider.
 */
export function route53Notes(
  hostnames: readonly string[],
  sourceProviderRegion: string | undefined,
): readonly MissingDependency[] {
  if (sourceProviderRegion !== 'us-east-1' || hostnames.length === 0) return [];
  const message =
    'the Route 53 control plane is in us-east-1, the source region: if the zone is hosted on Route 53, its records may not be switchable during an outage there';
  const remedy =
    'point clients at Route 53 failover records with health checks, which switch without an API call, or host the zone elsewhere';
  return [{ object: 'spec.dns.records', message, remedy }];
}
