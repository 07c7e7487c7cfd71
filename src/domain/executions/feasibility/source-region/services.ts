/**
 * Checks whether the store or the DNS provider would be lost with the source region. This must be reported in advance,
 * because it cannot be fixed during an outage. Pure.
 */

import type { DRScenarioSpec } from '../../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Finding, MissingDependency } from '../../../records/scenario/feasibility-finding.ts';
import { hostContainsRegion } from '../missing-dependencies/hosts.ts';

/**
 * For a custom S3 endpoint only the host name indicates the location, because its `region` is often just a default.
 * @param providerRegion the source's provider region, such as `eu-west-1`; undefined until it is known
 */
export function storeFindings(
  { source, replication }: DRScenarioSpec,
  providerRegion: string | undefined,
): readonly Finding[] {
  const { s3 } = replication.store;
  if (s3 === undefined || providerRegion === undefined) return [];
  const isInSourceRegion =
    s3.endpoint === undefined
      ? s3.region === providerRegion
      : hostContainsRegion(new URL(s3.endpoint).hostname, providerRegion);
  if (!isInSourceRegion) return [];
  const where = s3.endpoint === undefined ? '' : ` at ${s3.endpoint}`;
  const message = `bucket ${s3.bucket}${where} is in ${providerRegion}, the same region as the source ${source.region}: no recovery point would be readable during an outage of that region`;
  const remedy = 'store recovery points in a bucket in another region';
  return [{ object: 'spec.replication.store.s3', reason: 'StoreInSourceRegion', message, remedy }];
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
