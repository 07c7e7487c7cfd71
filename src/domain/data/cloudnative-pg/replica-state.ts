/** Names the states of the Cluster in the region that is replicated to, and decides when it may be cloned again. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import type { Instant } from '../../base/time.ts';
import { STAGED_BY_ANNOTATION } from './clones.ts';
import { areInstancesFenced, epochOf, majorVersionOf, readsArchive } from './cluster.ts';
import type { Following } from './following.ts';
import { isLinkable } from './manifests.ts';

export type ReplicaState =
  /** It streams, and its lag is known. */
  | 'Current'
  /** It streams with an unknown lag, or replicates through the archive. */
  | 'Following'
  | 'Cloning'
  | 'Unknown'
  /** It does not stream, but may still catch up. */
  | 'Behind'
  | 'Stuck'
  | 'Diverged'
  /** The primary has had a major upgrade. */
  | 'NotUpgraded'
  /** It has another database. The primary may have been emptied by mistake, so this may be the only copy. */
  | 'Foreign';

export interface Measurement {
  readonly kind: Following['kind'] | 'Cloning' | 'Unknown';
  /** Set if the replica is being cloned, cannot be measured or does not answer. */
  readonly problem: string | undefined;
  readonly safeAsOf?: Instant | undefined;
}

export function replicaState(
  { kind, problem, safeAsOf }: Measurement,
  primary: KubeObject,
  replica: KubeObject,
): ReplicaState {
  if (kind === 'Streaming') return safeAsOf === undefined ? 'Following' : 'Current';
  // An adopted pair may replicate through its archives alone.
  if (kind === 'Behind' && problem === undefined && !isLinkable(replica) && readsArchive(replica))
    return 'Following';
  const isUpgraded = (majorVersionOf(primary) ?? 0) > (majorVersionOf(replica) ?? Infinity);
  return kind === 'Foreign' && isUpgraded ? 'NotUpgraded' : kind;
}

/** @param staging the new clone beside the replica, if there is one */
export function cloneAction(
  state: ReplicaState,
  replica: KubeObject,
  staging: KubeObject | undefined,
): 'None' | 'Clone' | 'RemoveStaging' {
  if (state === 'Stuck' || state === 'Diverged' || state === 'NotUpgraded') return 'Clone';
  if (staging === undefined || state === 'Cloning' || state === 'Foreign') return 'None';
  if (state === 'Current') return 'RemoveStaging';
  // A clone that has begun continues, unless the replica was made from it.
  return replica.metadata.annotations?.[STAGED_BY_ANNOTATION] === staging.metadata.uid ? 'None' : 'Clone';
}

/** The states of that Cluster if it is not a replica. */
export type SecondPrimaryState =
  /** A later promotion has superseded it, but its instances still run. */
  | 'Superseded'
  /** It is superseded and stopped, but may not be overwritten yet. */
  | 'Stopped'
  /** It is not a former primary of this application. */
  | 'Unrelated'
  /** The application may be writing to it. */
  | 'InDoubt'
  /** It is from an earlier epoch, and its region is fenced. */
  | 'Replaceable';

export interface TwoPrimaries {
  readonly primary: KubeObject;
  readonly former: KubeObject;
  readonly overwritable: 'Unused' | 'Fenced' | 'InDoubt';
}

/** @param epoch that of the scenario */
export function secondPrimaryState(
  { primary, former, overwritable }: TwoPrimaries,
  epoch: number,
): SecondPrimaryState {
  const isSuperseded = epochOf(former) < epochOf(primary);
  if (isSuperseded && !areInstancesFenced(former)) return 'Superseded';
  if (overwritable === 'Fenced' && epochOf(former) < epoch) return 'Replaceable';
  if (isSuperseded) return 'Stopped';
  return overwritable === 'Unused' ? 'Unrelated' : 'InDoubt';
}
