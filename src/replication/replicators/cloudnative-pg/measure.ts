/** Reads a primary and one of its replicas, and remembers the positions from which the lag is measured. */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Clock } from '../../../domain/base/time.ts';
import {
  describePhase,
  hasInstance,
  readsArchive,
  sourceEntryOf,
} from '../../../domain/data/cloudnative-pg/cluster.ts';
import {
  type Following,
  followingOf,
  parseLsn,
  positionOf,
  type Trail,
} from '../../../domain/data/cloudnative-pg/following.ts';
import type { Site } from './site.ts';

export type Measured =
  | { readonly kind: 'Cloning' | 'Unknown'; readonly problem: string; readonly safeAsOf?: undefined }
  /** `problem` is set if the replica does not answer. */
  | (Omit<Following, 'trail'> & { readonly problem: string | undefined });

/** @throws KubeError */
export type Measure = (primary: KubeObject, replica: KubeObject, signal: AbortSignal) => Promise<Measured>;

export function measurer(from: Site, to: Site, clock: Clock): Measure {
  let last: { readonly uid: string | undefined; readonly trail: Trail } | undefined;
  return async (primaryCluster, cluster, signal) => {
    if (!hasInstance(cluster)) return { kind: 'Cloning', problem: describePhase(cluster) };
    const at = clock.now();
    const primary = await from.instance(primaryCluster, signal);
    if (typeof primary === 'string') return { kind: 'Unknown', problem: `${from.title}: ${primary}` };
    const answer = await to.instance(cluster, signal);
    const replica = typeof answer === 'string' ? undefined : answer;
    const lsn = parseLsn(primary.currentLsn);
    if (!primary.isPrimary || lsn === undefined || replica?.isPrimary === true)
      return { kind: 'Unknown', problem: 'the Clusters are still changing their roles' };
    // The primary has usually just moved on since it was asked.
    const since =
      replica !== undefined && positionOf(replica) > lsn
        ? await from.instance(primaryCluster, signal)
        : primary;
    const latest = typeof since === 'string' ? undefined : parseLsn(since.currentLsn);
    if (latest === undefined) return { kind: 'Unknown', problem: `${from.title} has stopped` };
    const { uid } = cluster.metadata;
    const { trail, ...following } = followingOf(last?.uid === uid ? last?.trail : undefined, {
      at,
      primary,
      replica,
      latest,
      applicationName: textAt(sourceEntryOf(cluster), 'connectionParameters', 'application_name'),
      readsArchive: readsArchive(cluster),
    });
    last = { uid, trail };
    return { ...following, problem: typeof answer === 'string' ? `${to.title}: ${answer}` : undefined };
  };
}
