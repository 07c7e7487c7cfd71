/** Which process works on what. A scenario and all that belongs to it follow its primary region. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { storedExecution, storedScenario } from '../../../api/v1alpha1/stored.ts';

/** On a RegionHealth, which only administrators can change. */
export const SHARD_LABEL = 'antipode.dev/shard';

/** The name of the operator's Lease, in the operator's namespace. */
export const LEASE_NAME = 'antipode';

export const leaseNameOf = (shard: string | undefined): string =>
  shard === undefined ? LEASE_NAME : `${LEASE_NAME}-shard-${shard}`;

export interface Sharding {
  /** Of all shards, apart from the main operator. */
  readonly names: readonly string[];
  /** Undefined in the main operator. */
  readonly own: string | undefined;
}

/** A label that names no shard leaves the region with the main operator, so that a typo does not end its protection. */
export const isAssigned = (region: KubeObject | undefined, { names, own }: Sharding): boolean =>
  names.find((name) => name === region?.metadata.labels?.[SHARD_LABEL]) === own;

/** After an edit, the earlier shard hands the scenario over by accepting it. */
export function homeRegionOf(scenario: Pick<KubeObject, 'metadata'>): string {
  const { spec, status } = storedScenario(scenario);
  return (status?.acceptedSpec ?? spec)?.source?.region ?? '';
}

/** @returns undefined for a group, which can span shards, and for a download, which the main operator serves */
export function scenarioToFollow(execution: KubeObject): string | undefined {
  const { group, inspect, scenario } = storedExecution(execution).spec ?? {};
  return (group ?? inspect) === undefined ? scenario : undefined;
}
