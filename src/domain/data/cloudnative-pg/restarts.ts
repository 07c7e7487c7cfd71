/**
 * Keeps the primary of a Cluster whose instances all start at once. CloudNativePG would promote the instance that is
 * ready first, or the one that an old status names, and rewind the real primary. That loses a standby's lag. It also
 * covers the restart after a promotion. Pure.
 */
import { at, type Fields, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { elapsed, fromRfc3339, type Instant, seconds } from '../../base/time.ts';
import { kindOf } from '../../objects/kinds.ts';
import type { PointView } from '../../objects/point-format/point.ts';
import { conditionOf } from '../../objects/status.ts';
import { CLUSTER_KIND, CLUSTER_LABEL, hasInstance, isHalted, isReplica } from './cluster.ts';
import { currentTimeline, type InstanceStatus } from './following.ts';

/** In this phase, CloudNativePG promotes no standby. It leaves the phase once all instances are ready. */
export const RESTART_PHASE = 'Primary instance is being restarted without a switchover';

export const ROLE_LABEL = 'cnpg.io/instanceRole';

export type CopiedObjects = PointView<'objects' | 'volumesWithoutData'>;

export const isOfCluster = ({ metadata }: KubeObject, cluster: KubeObject): boolean =>
  metadata.namespace === cluster.metadata.namespace &&
  metadata.labels?.[CLUSTER_LABEL] === cluster.metadata.name;

function copiedPvcs(cluster: KubeObject, point: CopiedObjects): readonly KubeObject[] {
  if (kindOf(cluster) !== CLUSTER_KIND) return [];
  const { objects, volumesWithoutData } = point.manifest;
  const prefix = `PersistentVolumeClaim/${cluster.metadata.namespace}/${cluster.metadata.name}-`;
  return objects
    .filter(({ key }) => key.startsWith(prefix) && !volumesWithoutData.includes(key))
    .flatMap(({ key }) => point.object(key) ?? [])
    .filter((pvc) => isOfCluster(pvc, cluster));
}

/** @returns undefined unless the object is a Cluster, and the point has the data of exactly one primary instance */
export const copiedPrimary = (cluster: KubeObject, point: CopiedObjects): string | undefined =>
  labelledPrimary(cluster, copiedPvcs(cluster, point));

/** @returns a remark that follows the Cluster's name, if its restore leaves the choice of primary to CloudNativePG */
export function describeUnknownPrimary(cluster: KubeObject, point: CopiedObjects): string | undefined {
  const pvcs = copiedPvcs(cluster, point);
  if (pvcs.length === 0 || at(cluster, 'spec', 'instances') === 1) return undefined;
  if (labelledPrimary(cluster, pvcs) !== undefined) return undefined;
  return "may start from a standby's copy, because the copied PVCs name no single primary. Check that it has its latest transactions";
}

export function labelledPrimary(cluster: KubeObject, pvcs: readonly KubeObject[]): string | undefined {
  const names = pvcs
    .filter((pvc) => isOfCluster(pvc, cluster) && pvc.metadata.labels?.[ROLE_LABEL] === 'primary')
    .map(({ metadata }) => metadata.labels?.['cnpg.io/instanceName']);
  return new Set(names).size === 1 ? names[0] : undefined;
}

/** A new Cluster needs the primary too: it looks only at PVCs without an owner, and a restore sets their owner. */
export const coldStartStatus = (live: KubeObject, primary: string): Fields => ({
  ...(!isHalted(live) && { phase: RESTART_PHASE }),
  currentPrimary: primary,
  targetPrimary: primary,
});

/**
 * @param restored the instance that has just got the data of a primary
 * @returns the primary of a Cluster whose Pods were all stopped, unless it was being replaced
 */
export function stoppedPrimary(
  live: KubeObject,
  pods: readonly KubeObject[],
  restored?: string,
): string | undefined {
  const primary = textAt(live, 'status', 'currentPrimary');
  const isRunning = pods.some((pod) => isOfCluster(pod, live) && !pod.metadata.deletionTimestamp);
  if (!hasInstance(live) || isRunning || isReplica(live)) return undefined;
  return restored ?? (primary === textAt(live, 'status', 'targetPrimary') ? primary : undefined);
}

/** A restart that has not begun by then is held up, and the database is usable in the meantime. */
const RESTART_TIMEOUT = seconds(60);

/**
 * - `Imminent`: it is under way, or may begin at any moment.
 * - `Deferred`: it waits for other instances, for an administrator or for CloudNativePG.
 * - `None`: none is pending. Shortly after the promotion, that can also mean that the settings are not reloaded yet.
 */
export type Restart = 'Imminent' | 'Deferred' | 'None';

/**
 * A promotion changes `archive_mode`, so CloudNativePG restarts PostgreSQL after it has begun to accept writes. Its
 * smart shutdown refuses new connections until the open ones end, for up to three minutes. Clients that start before
 * the restart would therefore cause an outage just after the move has succeeded.
 * @param primary the status of the Cluster's promoted instance
 */
export function restartOf(cluster: KubeObject, primary: InstanceStatus, now: Instant): Restart {
  if (primary.mightBeUnavailable === true) return 'Imminent';
  const isAtOnce =
    (at(cluster, 'spec', 'instances') ?? 1) === 1 &&
    textAt(cluster, 'spec', 'primaryUpdateStrategy') !== 'supervised' &&
    elapsed(unreadySince(cluster) ?? now, now) < RESTART_TIMEOUT;
  if (primary.pendingRestart === true) return isAtOnce ? 'Imminent' : 'Deferred';
  return isAtOnce && isBeforeFirstCheckpoint(primary) ? 'Imminent' : 'None';
}

function unreadySince(cluster: KubeObject): Instant | undefined {
  const ready = conditionOf(cluster, 'Ready');
  return ready?.status === 'False' ? fromRfc3339(ready.lastTransitionTime) : undefined;
}

/** The settings are reloaded only after a checkpoint on the new timeline. */
const isBeforeFirstCheckpoint = (primary: InstanceStatus): boolean =>
  primary.timeLineID !== undefined && primary.timeLineID < (currentTimeline(primary) ?? 0);
