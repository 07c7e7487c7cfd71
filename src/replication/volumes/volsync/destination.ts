/**
 * Sets up the ReplicationDestination for one sync of a PVC and waits until it listens. This is the slow part before
 * a sync can start, and it does not need a frozen application.
 */
import { type Fields, fieldsAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { FIELD_MANAGER, isOurs } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between, type Tick } from '../../../domain/base/time.ts';
import {
  buildReplicationDestination,
  type Connection,
  canStartSync,
  connectionOf,
  hasPrivilegedMovers,
  moverSecurityContextFor,
  PRIVILEGED_MOVERS,
} from '../../../domain/data/volumes/volsync.ts';
import { REPLICATION_DESTINATION, REPLICATION_SOURCE } from '../../../domain/objects/method-kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent, getOne, type KindName, listOf, removeNamed } from '../../../system/kube/requests.ts';
import {
  JOBS,
  NAMESPACES,
  PODS,
  PVCS,
  SECRETS,
  SERVICE_ACCOUNTS,
  SERVICES,
} from '../../../system/kube/resource-types.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';
import { pvcInRecovery } from '../choose/recovery-storage.ts';
import { classesOf } from '../choose/snapshot-class.ts';
import { ownerMetadataFor, pointOf, SNAPSHOT, SNAPSHOT_CLASS } from '../kinds.ts';
import { type CopyContext, orRefusal } from '../methods/method.ts';
import { type Key, POLL_INTERVAL, replicationSourceKey } from './kinds.ts';

/** Kinds that VolSync creates for each end. The next sync uses the same names and would pick up stale objects. */
const OWNED_KINDS: readonly KindName[] = [SNAPSHOT, PVCS, SECRETS, SERVICES, SERVICE_ACCOUNTS, JOBS];

/** A ReplicationSource or a ReplicationDestination. */
export interface End {
  readonly cluster: Cluster;
  readonly kind: KindName;
  readonly key: { readonly namespace: string; readonly name: string };
}

/** The two ends of one PVC's sync. */
type Ends = readonly [origin: End, destination: End];

/**
 * Removes an earlier sync of a PVC that never finished because it failed or its capture was killed. VolSync would
 * otherwise complete it with the old data and report it under the new trigger.
 * @returns why no new sync can be requested; undefined once both ends are idle, or deleted with all they owned
 * @throws KubeError
 */
async function clearStaleSync(
  ends: Ends,
  { creator, clock, since, timeout }: SyncRequest,
  signal: AbortSignal,
): Promise<string | undefined> {
  const existing = await Promise.all([readEnd(ends[0], signal), readEnd(ends[1], signal)]);
  if (canStartSync(...existing)) return undefined;
  const foreign = existing.find((object) => object !== undefined && pointOf(object, creator) === undefined);
  if (foreign !== undefined)
    return `${objectKey(foreign)} already copies it for another scenario or store, and only one copy can run at a time`;
  await Promise.all(ends.map(({ cluster, kind, key }) => removeNamed(cluster, kind, key, signal)));
  const remaining = await pollUntil({ clock, interval: POLL_INTERVAL }, signal, async () => {
    const left = await Promise.all(
      ends.map((end, index) => remainingObjects(end, existing[index]?.metadata.uid, signal)),
    );
    const keys = left.flat();
    return keys.length === 0 || between(since, clock.tick()) >= timeout ? keys : undefined;
  });
  const [first] = remaining;
  return first === undefined
    ? undefined
    : `an unfinished earlier VolSync sync is being deleted, but ${first} still exists`;
}

const readEnd = ({ cluster, kind, key }: End, signal: AbortSignal) => getOne(cluster, kind, key, signal);

/** Returns the keys of the end and the objects it owns. It does not own recovery point images; see `keepImage`. */
async function remainingObjects(
  syncEnd: End,
  uid: string | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const end = await readEnd(syncEnd, signal);
  const { cluster, key } = syncEnd;
  const { namespace } = key;
  const candidates = await Promise.all(
    OWNED_KINDS.map((kind) => listOf(cluster, kind, { namespace }, signal)),
  );
  const owned = candidates
    .flat()
    .filter(({ metadata: { ownerReferences = [] } }) => ownerReferences.some((owner) => owner.uid === uid));
  return [...(end === undefined ? [] : [end]), ...owned].map(objectKey);
}

export const APPLY = { fieldManager: FIELD_MANAGER, force: true };

export interface PvcToSync {
  /** The PVC in the source region. */
  readonly claim: KubeObject;
  /** Why VolSync was chosen for it. */
  readonly reason: string;
  /** The CSI drivers of its volume in each region; undefined if the volume is not CSI or the driver is unknown. */
  readonly drivers: Readonly<Record<'source' | 'recovery', string | undefined>>;
}

export interface SyncRequest extends Pick<CopyContext, 'point' | 'spec' | 'creator' | 'clock' | 'timeout'> {
  readonly source: Cluster;
  readonly recovery: Cluster;
  /** When `timeout` started, which is how long VolSync may take to start. */
  readonly since: Tick;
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
  request: SyncRequest,
  signal: AbortSignal,
): Promise<Listening | string> {
  const { point, spec, creator, source, recovery, clock, timeout, since } = request;
  const sourceKey = replicationSourceKey(claim);
  const transformed = pvcInRecovery(claim, spec.replication.transforms);
  const destinationKey = { ...sourceKey, namespace: transformed.metadata.namespace ?? sourceKey.namespace };
  const ends: Ends = [
    { cluster: source, kind: REPLICATION_SOURCE, key: sourceKey },
    { cluster: recovery, kind: REPLICATION_DESTINATION, key: destinationKey },
  ];
  return orRefusal(async () => {
    // Read the mover's user first: it may come from the ReplicationSource, which may be deleted below.
    const mover = await readMoverUser(claim, source, signal);
    const conflict = await clearStaleSync(ends, request, signal);
    if (conflict !== undefined) return conflict;
    await ensureNamespace(destinationKey.namespace, mover, request, signal);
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
    return pollUntil<Listening | string>({ clock, interval: POLL_INTERVAL }, signal, async () => {
      const connection = connectionOf(
        await getOne(recovery, REPLICATION_DESTINATION, destinationKey, signal),
      );
      if (connection !== undefined) return { destinationKey, connection, user: mover.user };
      if (between(since, clock.tick()) < timeout) return undefined;
      return `VolSync in ${recovery.name} has not published an address: check that VolSync is running, and check the Service of ReplicationDestination ${destinationKey.namespace}/${destinationKey.name}`;
    });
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
  { creator, point, recovery }: SyncRequest,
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
  await recovery.mergePatch(NAMESPACES, { name }, { metadata: { annotations } }, signal);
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
