/**
 * Builds the VolSync objects for one PVC and interprets their status. Each recovery point is one manual sync. When a
 * sync ends, VolSync echoes the trigger that is in the spec at that moment, not the one that started the sync. A new
 * sync is therefore requested only while none is running, so that an older image is never mistaken for the new one.
 */
import { arrayAt, at, type Fields, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { VOLSYNC_API } from '../../objects/kinds.ts';
import { conditionOf } from '../../objects/status-conditions.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { PRIVILEGED_MOVERS } from './volsync-user.ts';

/** VolSync removes the image of a sync after the next one, unless it has this label. */
export const KEEP_IMAGE_LABEL = 'volsync.backube/do-not-delete';

/** Settings for one end of a sync. They are written to the spec only if defined. */
export interface EndOptions {
  /** Security context of the mover's Pod. */
  readonly user?: Fields | undefined;
  readonly snapshotClass?: string | undefined;
}

const optionsOf = ({ user, snapshotClass }: EndOptions) => ({
  ...(user === undefined ? {} : { moverSecurityContext: user }),
  ...(snapshotClass === undefined ? {} : { volumeSnapshotClassName: snapshotClass }),
});

interface EndInput {
  readonly namespace: string;
  readonly name: string;
  /** The name of the recovery point. */
  readonly trigger: string;
  readonly metadata: Pick<KubeObject['metadata'], 'labels' | 'annotations'>;
  readonly options?: EndOptions;
}

export interface ReplicationDestinationInput extends EndInput {
  /** The PVC after the transforms for the recovery region. */
  readonly claim: KubeObject;
  readonly service?: VolumesSpec['volSync'];
}

/** Builds a ReplicationDestination, which receives the data and takes a VolumeSnapshot of it. */
export function buildReplicationDestination({
  namespace,
  name,
  claim,
  trigger,
  metadata,
  options = {},
  service = {},
}: ReplicationDestinationInput): KubeObject {
  const spec = fieldsAt(claim, 'spec') ?? {};
  const storageClassName = storageClassOf(claim)?.name;
  return {
    apiVersion: VOLSYNC_API,
    kind: 'ReplicationDestination',
    metadata: { ...metadata, namespace, name },
    spec: {
      trigger: { manual: trigger },
      rsyncTLS: {
        copyMethod: 'Snapshot',
        capacity:
          textAt(claim, 'status', 'capacity', 'storage') ?? textAt(spec, 'resources', 'requests', 'storage'),
        accessModes: arrayAt(spec, 'accessModes'),
        ...(storageClassName === undefined ? {} : { storageClassName }),
        ...(textAt(spec, 'volumeMode') === 'Block' ? { volumeMode: 'Block' } : {}),
        ...optionsOf(options),
        // The source is in another cluster.
        serviceType: service.serviceType ?? 'LoadBalancer',
        ...(service.serviceAnnotations && { serviceAnnotations: service.serviceAnnotations }),
      },
    },
  };
}

export interface ReplicationSourceInput extends EndInput {
  /** Name of the PVC. */
  readonly claim: string;
  readonly connection: Connection;
  /** Name of the Secret with the key, in the same namespace. */
  readonly keySecret: string;
}

/** Builds a ReplicationSource, which sends a snapshot of the PVC. */
export function buildReplicationSource({
  namespace,
  name,
  claim,
  trigger,
  metadata,
  connection,
  keySecret,
  options = {},
}: ReplicationSourceInput): KubeObject {
  return {
    apiVersion: VOLSYNC_API,
    kind: 'ReplicationSource',
    metadata: { ...metadata, namespace, name },
    spec: {
      sourcePVC: claim,
      trigger: { manual: trigger },
      rsyncTLS: {
        address: connection.address,
        keySecret,
        copyMethod: 'Snapshot',
        ...optionsOf(options),
      },
    },
  };
}

export interface Connection {
  readonly address: string;
  /** The Secret in the recovery region that holds the key for both ends. */
  readonly keySecret: string;
}

/** Returns a destination's address and key; undefined until it is listening. */
export function connectionOf(destination: KubeObject | undefined): Connection | undefined {
  const address = textAt(destination, 'status', 'rsyncTLS', 'address');
  const keySecret = textAt(destination, 'status', 'rsyncTLS', 'keySecret');
  return address === undefined || keySecret === undefined ? undefined : { address, keySecret };
}

/**
 * Whether a new sync can be requested, so that its snapshot is taken after the request and any later failure belongs
 * to it. That holds if VolSync has finished all earlier requests, or the destination has no address yet and so
 * cannot have received anything.
 */
export function canStartSync(origin: KubeObject | undefined, destination: KubeObject | undefined): boolean {
  if (isIdle(origin) && isIdle(destination)) return true;
  const hasListened = connectionOf(destination) !== undefined;
  return origin === undefined && !hasListened && !isFailedOrDeleting(destination);
}

function isIdle(object: KubeObject | undefined): boolean {
  if (object === undefined) return true;
  return (
    textAt(object, 'status', 'lastSyncStartTime') === undefined &&
    textAt(object, 'status', 'lastManualSync') === textAt(object, 'spec', 'trigger', 'manual') &&
    !isFailedOrDeleting(object)
  );
}

const isFailedOrDeleting = (object: KubeObject | undefined): boolean =>
  object?.metadata.deletionTimestamp !== undefined || failureOf(object, '') !== undefined;

export type SyncState =
  | { readonly kind: 'done'; readonly image: string }
  | {
      readonly kind: 'waiting';
      /** The end that must act next. */
      readonly turn: 'origin' | 'destination';
      /** VolSync reports this end as in progress, and nothing has failed. */
      readonly moving: boolean;
      /** A failure that VolSync is retrying. */
      readonly problem: string | undefined;
    }
  | { readonly kind: 'failed'; readonly message: string };

/** @param trigger this sync's trigger, which was set while both ends were idle */
export function syncState(
  origin: KubeObject | undefined,
  destination: KubeObject | undefined,
  trigger: string,
): SyncState {
  const sent = textAt(origin, 'status', 'lastManualSync') === trigger;
  const received = textAt(destination, 'status', 'lastManualSync') === trigger;
  const image = textAt(destination, 'status', 'latestImage', 'name');
  if (sent && received) {
    if (at(destination, 'status', 'latestImage', 'kind') === 'VolumeSnapshot' && image !== undefined)
      return { kind: 'done', image };
    return {
      kind: 'failed',
      message:
        'VolSync did not create a VolumeSnapshot of the received data: check its ReplicationDestination',
    };
  }
  const failure = failureOf(origin, 'ReplicationSource') ?? failureOf(destination, 'ReplicationDestination');
  const isRetrying = isSyncing(origin) || isSyncing(destination);
  if (failure !== undefined && !isRetrying) return { kind: 'failed', message: failure };
  // A destination reports SyncInProgress as soon as it listens, even if nothing is sending.
  const [turn, end] = sent ? (['destination', destination] as const) : (['origin', origin] as const);
  // VolSync retries a failed copy from the same snapshot.
  return { kind: 'waiting', turn, moving: failure === undefined && isSyncing(end), problem: failure };
}

const DENIED = /permission denied|operation not permitted/i;
const REMEDY = `the mover cannot access all files: annotate the namespace with ${PRIVILEGED_MOVERS}=true in both regions, or give the Pods that use the PVC a securityContext with runAsUser and fsGroup`;

/** A conflict between two of VolSync's own updates, which it retries immediately. */
const CONFLICT = 'the object has been modified';

function failureOf(object: KubeObject | undefined, kind: string): string | undefined {
  const error = conditionOf(object, 'Synchronizing');
  if (error?.reason === 'Error' && error.message?.includes(CONFLICT) !== true)
    return `${kind}: ${error.message ?? 'VolSync reports an error'}`;
  if (textAt(object, 'status', 'latestMoverStatus', 'result') !== 'Failed') return undefined;
  const logs = textAt(object, 'status', 'latestMoverStatus', 'logs')?.trim();
  const last = logs?.split('\n').at(-1);
  const detail = last === undefined ? '' : `: ${last.slice(0, 300)}`;
  return `${kind}: the copy failed${detail}${DENIED.test(logs ?? '') ? `; ${REMEDY}` : ''}`;
}

const isSyncing = (object: KubeObject | undefined): boolean =>
  conditionOf(object, 'Synchronizing')?.reason === 'SyncInProgress';
