/**
 * Sets up the ReplicationDestination for one sync of a PVC and waits until it listens. This is the slow part before
 * a sync can start, and it does not need a frozen application.
 */

import { type Fields, fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER, isOurs } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between, type Clock, type Millis, millis, type Tick } from '../../../domain/base/time.ts';
import {
  buildReplicationDestination,
  type Connection,
  connectionOf,
  hasPrivilegedMovers,
  moverSecurityContextFor,
  PRIVILEGED_MOVERS,
} from '../../../domain/data/volumes/volsync.ts';
import { REPLICATION_DESTINATION, REPLICATION_SOURCE } from '../../../domain/objects/method-kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import { getOne, listOf, typeOf } from '../../../system/kube/requests.ts';
import { NAMESPACES, PODS } from '../../../system/kube/resource-types.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';
import type { Regions } from '../../engine.ts';
import { classesOf } from '../choose/driver-class.ts';
import { pvcInRecovery } from '../choose/recovery-storage.ts';
import { ownerMetadataFor, type PointOwner, SNAPSHOT_CLASS } from '../kinds.ts';
import { orRefusal } from '../methods/method.ts';
import { type Key, replicationSourceKey } from './kinds.ts';
import { clearStaleSync, type Ends } from './stale-sync.ts';

const POLL_INTERVAL = millis(500);
export const APPLY = { fieldManager: FIELD_MANAGER, force: true };

export interface PvcToSync {
  /** The PVC in the source region. */
  readonly claim: KubeObject;
  /** Why VolSync was chosen for it. */
  readonly reason: string;
  /** The CSI drivers of its volume in each region; undefined if the volume is not CSI or the driver is unknown. */
  readonly drivers: Readonly<Record<'source' | 'recovery', string | undefined>>;
}

export interface SyncRequest {
  readonly point: string;
  readonly claims: readonly PvcToSync[];
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  readonly creator: PointOwner;
  readonly clock: Clock;
  /** How long VolSync may take to start. */
  readonly timeout: Millis;
}

export interface Listening {
  /** The key of the ReplicationDestination. */
  readonly destinationKey: Key;
  readonly connection: Connection;
  /** The movers at both ends run as this user. */
  readonly user: VolSyncMoverUser['user'];
}

/** @returns the listening destination, or why it is not listening. @throws KubeError */
export function prepareDestination(
  { claim, drivers }: PvcToSync,
  recovery: Cluster,
  request: SyncRequest,
  since: Tick,
  signal: AbortSignal,
): Promise<Listening | string> {
  const { point, spec, creator, regions } = request;
  const sourceKey = replicationSourceKey(claim);
  const transformed = pvcInRecovery(claim, spec.replication.transforms);
  const destinationKey = { ...sourceKey, namespace: transformed.metadata.namespace ?? sourceKey.namespace };
  const ends: Ends = [
    { cluster: regions.source, kind: REPLICATION_SOURCE, key: sourceKey },
    { cluster: recovery, kind: REPLICATION_DESTINATION, key: destinationKey },
  ];
  return orRefusal(async () => {
    // Read the mover's user first: it may come from the ReplicationSource, which may be deleted below.
    const mover = await readMoverUser(claim, regions.source, signal);
    const conflict = await clearStaleSync(ends, creator, { ...request, since }, signal);
    if (conflict !== undefined) return conflict;
    await ensureNamespace(destinationKey.namespace, mover, request, recovery, signal);
    const metadata = ownerMetadataFor(creator, 'volsync', point);
    const snapshotClass = await snapshotClassIn(recovery, drivers.recovery, spec, signal);
    const options = { user: mover.user, snapshotClass };
    const service = spec.replication.volumes.volSync;
    const destination = buildReplicationDestination({
      ...destinationKey,
      claim: transformed,
      trigger: point,
      metadata,
      options,
      service,
    });
    await recovery.apply(destination, APPLY, signal);
    const connection = await untilListening(destinationKey, recovery, request, since, signal);
    if (connection !== undefined) return { destinationKey, connection, user: mover.user };
    return `VolSync in ${recovery.name} has not published an address: check that VolSync is running, and check the Service of ReplicationDestination ${destinationKey.namespace}/${destinationKey.name}`;
  });
}

/**
 * Returns the VolumeSnapshotClass for one end, because VolSync itself finds only a default class. The class that the
 * spec names is meant for the source region, but is also used in the recovery region if it exists there.
 */
export async function snapshotClassIn(
  cluster: Cluster,
  driver: string | undefined,
  { replication: { volumes } }: DRScenarioSpec,
  signal: AbortSignal,
): Promise<string | undefined> {
  const classes = await listOf(cluster, SNAPSHOT_CLASS, {}, signal);
  const requested = classes.find(({ metadata }) => metadata.name === volumes.snapshotClass);
  if (requested !== undefined) return requested.metadata.name;
  return driver === undefined ? undefined : classesOf(driver, classes).standard;
}

/**
 * Creates the namespace and labels it as ours; a restore later adds the source's metadata. The privileged-movers
 * annotation is needed before that. It is never set on a namespace that we do not own.
 */
async function ensureNamespace(
  name: string,
  { isPrivileged }: VolSyncMoverUser,
  { creator, point }: Pick<SyncRequest, 'creator' | 'point'>,
  recovery: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const annotations = isPrivileged ? { [PRIVILEGED_MOVERS]: 'true' } : {};
  const existing = await getOne(recovery, NAMESPACES, { name }, signal);
  if (existing === undefined) {
    const { labels } = ownerMetadataFor(creator, 'volsync', point);
    const metadata = { name, labels, annotations };
    await createIfAbsent({ apiVersion: 'v1', kind: 'Namespace', metadata }, recovery, signal);
    return;
  }
  if (!isPrivileged || hasPrivilegedMovers(existing) || !isOurs(existing, creator.owner)) return;
  const type = await typeOf(recovery, NAMESPACES, signal);
  if (type !== undefined) await recovery.mergePatch(type, { name }, { metadata: { annotations } }, signal);
}

async function untilListening(
  destinationKey: Key,
  recovery: Cluster,
  { clock, timeout }: SyncRequest,
  since: Tick,
  signal: AbortSignal,
): Promise<Connection | undefined> {
  const { connection } = await pollUntil({ clock, interval: POLL_INTERVAL }, signal, async () => {
    const current = connectionOf(await getOne(recovery, REPLICATION_DESTINATION, destinationKey, signal));
    const isDone = current !== undefined || between(since, clock.tick()) >= timeout;
    return isDone ? { connection: current } : undefined;
  });
  return connection;
}

interface VolSyncMoverUser {
  readonly isPrivileged: boolean;
  /** The mover Pod's security context; undefined if it is privileged or no user is known. */
  readonly user: Fields | undefined;
}

/** @throws KubeError */
async function readMoverUser(
  pvc: KubeObject,
  source: Cluster,
  signal: AbortSignal,
): Promise<VolSyncMoverUser> {
  const { namespace = '', name } = pvc.metadata;
  const namespaceObject = await getOne(source, NAMESPACES, { name: namespace }, signal);
  if (hasPrivilegedMovers(namespaceObject)) return { isPrivileged: true, user: undefined };
  const user = moverSecurityContextFor(name, await listOf(source, PODS, { namespace }, signal));
  if (user !== undefined) return { isPrivileged: false, user };
  // The files of an application that is scaled to zero still belong to the user of the last sync.
  const previous = await getOne(source, REPLICATION_SOURCE, replicationSourceKey(pvc), signal);
  return { isPrivileged: false, user: fieldsAt(previous, 'spec', 'rsyncTLS', 'moverSecurityContext') };
}
