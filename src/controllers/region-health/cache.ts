/**
 * The in-memory state of a region between observations. Its times use this process's monotonic clock and are lost on
 * restart. The verdict, the zones, their cluster and the sequence must survive, so they are read back from the status.
 */

import { textAt } from '../../api/fields.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { fromRfc3339, type Instant, type Millis, type Tick } from '../../domain/base/time.ts';
import type { ReceivedObservation } from '../../domain/executions/health/eligible-voters.ts';
import { type HealthState, resume } from '../../domain/executions/health/hysteresis.ts';
import { type ObservedOutage, outageIn } from '../../domain/executions/health/observed-outage.ts';
import type { ProbeHistory } from '../../domain/executions/health/probe-history.ts';
import type { ClusterIdentity } from './control-plane.ts';
import type { ValidSubject } from './gather.ts';
import type { PassedProbes } from './passed-probes.ts';

export interface RegionCache {
  /** The UID of the RegionHealth. An object recreated under the same name gets a new cache. */
  readonly uid: string | undefined;
  /** The provider's region that `zones` belong to. */
  readonly region: string;
  readonly health: HealthState;
  /** By probe name, with the digest of the probe's target. */
  readonly probes: ReadonlyMap<string, { readonly asked: string; readonly history: ProbeHistory }>;
  readonly proofs: PassedProbes;
  /** When a probe last passed; undefined when none ever did. */
  readonly lastServed: Instant | undefined;
  readonly outage?: ObservedOutage | undefined;
  /** The zones where nodes were last seen. Empty if the current cluster never had any. */
  readonly zones: readonly string[];
  /** Whether the cluster was scaled to zero and has had no node since. */
  readonly isIdle: boolean;
  /** The cluster in which the region was found, if any. */
  readonly cluster: ClusterIdentity | undefined;
  /** The UID of the cluster that last answered in its place, until the region's own answers again. */
  readonly otherCluster: string | undefined;
  /** The sequence number of the last observation. */
  readonly sequence: number;
  /** The hysteresis state behind this cluster's vote. */
  readonly vote: HealthState;
  /** Received observations by observer name. */
  readonly heard: ReadonlyMap<string, ReceivedObservation>;
}

/** When a region was last checked and its status last published. */
export interface Round {
  readonly checkedAt: Tick;
  /** The delay from `checkedAt` to the next check, unless the spec or the cluster access changes first. */
  readonly pause: Millis;
  readonly generation: number;
  /** The client, or why there is none. */
  readonly access: unknown;
  /** Undefined until this process published its own observation. */
  readonly publishedAt: Tick | undefined;
}

/** The parts of a RegionHealth from which the cache is rebuilt. */
export type Subject = Pick<ValidSubject, 'object' | 'spec' | 'status' | 'generation' | 'probes'>;

/** Rebuilds the cache from the status, for a process that has not observed the region yet. */
export function cacheFromStatus(subject: Subject, observer: string): RegionCache {
  const { status, object, spec } = subject;
  const own = status.observations?.find((observation) => observation.observer === observer);
  const discovered = findCondition(status.conditions, 'Discovered');
  // `status` is empty if any of its fields is invalid.
  const uid = status.clusterUid ?? textAt(object, 'status', 'clusterUid');
  return {
    uid: object.metadata.uid,
    region: spec.region,
    health: resume(own?.verdict),
    probes: new Map(),
    proofs: status.provenProbes ?? [],
    lastServed: fromRfc3339(status.lastServedAt),
    outage: outageIn(status),
    zones: discovered?.status === 'True' ? (status.zones ?? []).map((zone) => zone.name) : [],
    isIdle: discovered?.reason === 'ScaledToZero',
    cluster: uid === undefined ? undefined : { client: undefined, uid },
    otherCluster: status.otherClusterUid,
    sequence: own?.sequence ?? 0,
    vote: resume(undefined),
    heard: new Map(),
  };
}

/**
 * Returns the cache to use. The in-memory one is discarded if it belongs to another object or if another process has
 * published a newer observation. Its zones are discarded if `spec.region` has changed.
 */
export function currentCache(
  cached: RegionCache | undefined,
  subject: Subject,
  observer: string,
): RegionCache {
  const fromStatus = cacheFromStatus(subject, observer);
  const { uid, region } = fromStatus;
  if (cached === undefined || cached.uid !== uid) return fromStatus;
  if (fromStatus.sequence > cached.sequence) return fromStatus;
  return cached.region === region ? cached : { ...cached, region, zones: [] };
}
