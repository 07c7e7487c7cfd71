/**
 * What this process remembers of a region between observations. Moments in it
 * are on this process's monotonic clock and are lost with the process; what must
 * outlive it (the verdict, the zones and their cluster, the sequence) is read back from the status.
 */
import { findCondition } from '../../domain/conditions.ts';
import type { Heard } from '../../domain/health/hearing.ts';
import { type HealthState, resume } from '../../domain/health/hysteresis.ts';
import type { ProbeHistory } from '../../domain/health/probe-history.ts';
import { fromRfc3339, type Instant, type Millis, type Tick } from '../../domain/time.ts';
import type { SeenCluster } from './control-plane.ts';
import type { ValidSubject } from './gather.ts';
import { type Proofs, provenIn } from './proofs.ts';

export interface RegionCache {
  /** Of the RegionHealth object: one created anew under the same name is another. */
  readonly uid: string | undefined;
  /** The provider's region that `zones` belong to. */
  readonly region: string;
  readonly health: HealthState;
  /** By name, with the digest of what was asked. */
  readonly probes: ReadonlyMap<string, { readonly asked: string; readonly history: ProbeHistory }>;
  readonly proofs: Proofs;
  /** When a probe last passed; undefined when none ever did. */
  readonly lastServed: Instant | undefined;
  /** Zones that nodes were last seen in; empty when none ever was in the cluster that answers. */
  readonly zones: readonly string[];
  /** Where nodes of the region were last seen; undefined when nowhere. */
  readonly cluster: SeenCluster | undefined;
  /** Of the last observation. */
  readonly sequence: number;
  /** What the vote of this cluster rests on. */
  readonly vote: HealthState;
  /** By name of the observer. */
  readonly heard: ReadonlyMap<string, Heard>;
}

/** When and how a region was last looked at and written about. */
export interface Round {
  readonly lookedAt: Tick;
  /** From `lookedAt`: before that there is nothing to do unless spec or access changed. */
  readonly pause: Millis;
  readonly generation: number;
  /** The client, or why there is none. */
  readonly access: unknown;
  /** Undefined until this process published its own observation. */
  readonly publishedAt: Tick | undefined;
}

/** What of a RegionHealth tells what was seen before. */
export type Subject = Pick<ValidSubject, 'object' | 'spec' | 'status' | 'generation' | 'probes'>;

/** The cache of a process that has seen nothing itself yet. */
export function recall(subject: Subject, observer: string): RegionCache {
  const { status, object, spec } = subject;
  const own = status.observations?.find((observation) => observation.observer === observer);
  const discovered = findCondition(status.conditions ?? [], 'Discovered')?.status === 'True';
  return {
    uid: object.metadata.uid,
    region: spec.region,
    health: resume(own?.verdict),
    probes: new Map(),
    proofs: provenIn(subject),
    lastServed: status.lastServedAt === undefined ? undefined : fromRfc3339(status.lastServedAt),
    zones: discovered ? (status.zones ?? []).map((zone) => zone.name) : [],
    cluster: status.clusterUid === undefined ? undefined : { client: undefined, uid: status.clusterUid },
    sequence: own?.sequence ?? 0,
    vote: resume(undefined),
    heard: new Map(),
  };
}

/**
 * The cache to go on with: what was remembered, unless it is of another object
 * or region, or another process has observed since (then it knows better).
 */
export function currentCache(
  remembered: RegionCache | undefined,
  subject: Subject,
  observer: string,
): RegionCache {
  const fromStatus = recall(subject, observer);
  const { uid, region } = fromStatus;
  if (remembered === undefined || remembered.uid !== uid) return fromStatus;
  if (fromStatus.sequence > remembered.sequence) return fromStatus;
  return remembered.region === region ? remembered : { ...remembered, region, zones: [], cluster: undefined };
}
