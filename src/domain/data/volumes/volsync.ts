/**
 * Builds the VolSync objects for one PVC and interprets their status. Each recovery point is one manual sync. When a
 * sync ends, VolSync echoes the trigger that is in the spec at that moment, not the one that started the sync. A new
 * sync is therefore requested only while none is running, so that an older image is never mistaken for the new one.
 */

import { arrayAt, at, definedFields, type Fields, fieldsAt, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { between, type Millis, minutes, type Tick } from '../../base/time.ts';
import { VOLSYNC_API } from '../../objects/kinds.ts';
import { claimNamesOf, mountMatcher } from '../../objects/pod-template.ts';
import { conditionOf } from '../../objects/status.ts';
import { storageClassOf } from '../../objects/storage-class.ts';

// Chooses the user that VolSync's movers run as. An unprivileged mover can read only the files that its user can,
// which for a database directory is usually none, so movers run as the application's user.

/** Annotation on a namespace whose movers run as root. */
export const PRIVILEGED_MOVERS = 'volsync.backube/privileged-movers';

export const hasPrivilegedMovers = (namespace: KubeObject | undefined): boolean =>
  namespace?.metadata.annotations?.[PRIVILEGED_MOVERS]?.toLowerCase() === 'true';

/** The fields of a Pod's security context that determine file access. */
const FILE_ACCESS_FIELDS = [
  'runAsUser',
  'runAsGroup',
  'fsGroup',
  'fsGroupChangePolicy',
  'supplementalGroups',
  'seLinuxOptions',
];

/**
 * Returns the security context of the Pods that use a PVC.
 * @param pvcName the name of the PVC
 * @param pods the Pods in its namespace
 * @returns undefined if no Pod specifies one; the user may then come from the image
 */
export function moverSecurityContextFor(pvcName: string, pods: readonly KubeObject[]): Fields | undefined {
  const consumers = pods
    .filter((pod) => claimNamesOf(pod['spec']).includes(pvcName))
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  for (const pod of consumers) {
    // OpenShift assigns each namespace a UID range, for movers and other Pods alike, and rejects other UIDs.
    if (pod.metadata.annotations?.['openshift.io/scc'] !== undefined) return undefined;
    const context = contextOf(pvcName, pod);
    if (context['runAsUser'] !== undefined || context['fsGroup'] !== undefined) return context;
  }
  return undefined;
}

/** The security context of the container that mounts the PVC overrides the Pod's. */
function contextOf(pvcName: string, pod: KubeObject): Fields {
  const container = arrayAt(pod, 'spec', 'containers').find(mountMatcher(pod['spec'], pvcName));
  const merged = { ...fieldsAt(pod, 'spec', 'securityContext'), ...fieldsAt(container, 'securityContext') };
  return pick(merged, FILE_ACCESS_FIELDS);
}

/** VolSync removes the image of a sync after the next one, unless it has this label. */
export const KEEP_IMAGE_LABEL = 'volsync.backube/do-not-delete';

/** Settings for one end of a sync. They are written to the spec only if defined. */
export interface EndOptions {
  /** Security context of the mover's Pod. */
  readonly user?: Fields | undefined;
  readonly snapshotClass?: string | undefined;
}

interface EndInput {
  readonly namespace: string;
  readonly name: string;
  /** The name of the recovery point. */
  readonly trigger: string;
  readonly metadata: Pick<KubeObject['metadata'], 'labels' | 'annotations'>;
  readonly options?: EndOptions;
}

function buildEnd(kind: string, end: EndInput, spec: Fields, rsync: Fields): KubeObject {
  const { namespace, name, trigger, metadata, options } = end;
  const settings = definedFields({
    moverSecurityContext: options?.user,
    volumeSnapshotClassName: options?.snapshotClass,
  });
  return {
    apiVersion: VOLSYNC_API,
    kind,
    metadata: { ...metadata, namespace, name },
    spec: {
      ...spec,
      trigger: { manual: trigger },
      rsyncTLS: { copyMethod: 'Snapshot', ...rsync, ...settings },
    },
  };
}

export interface ReplicationDestinationInput extends EndInput {
  /** The PVC after the transforms for the recovery region. */
  readonly claim: KubeObject;
  readonly service?: VolumesSpec['volSync'];
}

/** Builds a ReplicationDestination, which receives the data and takes a VolumeSnapshot of it. */
export function buildReplicationDestination(input: ReplicationDestinationInput): KubeObject {
  const { claim, service = {} } = input;
  const spec = fieldsAt(claim, 'spec') ?? {};
  const storageClassName = storageClassOf(claim)?.name;
  return buildEnd(
    'ReplicationDestination',
    input,
    {},
    {
      capacity:
        textAt(claim, 'status', 'capacity', 'storage') ?? textAt(spec, 'resources', 'requests', 'storage'),
      accessModes: arrayAt(spec, 'accessModes'),
      ...(storageClassName === undefined ? {} : { storageClassName }),
      ...(textAt(spec, 'volumeMode') === 'Block' ? { volumeMode: 'Block' } : {}),
      // The source is in another cluster.
      serviceType: service.serviceType ?? 'LoadBalancer',
      ...(service.serviceAnnotations && { serviceAnnotations: service.serviceAnnotations }),
    },
  );
}

export interface ReplicationSourceInput extends EndInput {
  /** Name of the PVC. */
  readonly claim: string;
  readonly connection: Connection;
  /** Name of the Secret with the key, in the same namespace. */
  readonly keySecret: string;
}

/** Builds a ReplicationSource, which sends a snapshot of the PVC. */
export const buildReplicationSource = ({
  claim,
  connection,
  keySecret,
  ...end
}: ReplicationSourceInput): KubeObject =>
  buildEnd('ReplicationSource', end, { sourcePVC: claim }, { address: connection.address, keySecret });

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

// Decides when to give up on a VolSync sync. A copy can take any amount of time, so the timeouts measure time without
// progress: either VolSync is not working on the sync, or it is but no mover has run.

/** Allows for storage that copies whole volumes before the mover starts and after it ends. */
const MIN_STUCK_TIMEOUT = minutes(30);

type Waiting = Extract<SyncState, { kind: 'waiting' }>;

export interface SyncProgress {
  readonly turn: Waiting['turn'];
  /** When VolSync last reported the sync as in progress. */
  readonly lastActiveAt: Tick;
  /** When a mover was last seen running, or the sync passed from one end to the other. */
  readonly lastMoverAt: Tick;
}

export const initialSyncProgress = (since: Tick): SyncProgress => ({
  turn: 'origin',
  lastActiveAt: since,
  lastMoverAt: since,
});

export function updateSyncProgress(
  progress: SyncProgress,
  { turn, moving }: Waiting,
  moverRuns: boolean,
  now: Tick,
): SyncProgress {
  const hasSwitchedEnd = turn !== progress.turn;
  return {
    turn,
    lastActiveAt: moving || hasSwitchedEnd ? now : progress.lastActiveAt,
    lastMoverAt: moverRuns || hasSwitchedEnd ? now : progress.lastMoverAt,
  };
}

export type Overdue =
  /** VolSync is not working on the sync. */
  | { readonly kind: 'idle' }
  /** VolSync reports the sync as in progress, but no mover has run. */
  | { readonly kind: 'stuck'; readonly after: Millis };

/** @param timeout how long VolSync may take to start. @returns undefined while the caller should keep waiting */
export function syncOverdue(
  { lastActiveAt, lastMoverAt }: SyncProgress,
  { moving }: Waiting,
  timeout: Millis,
  now: Tick,
): Overdue | undefined {
  if (!moving) return between(lastActiveAt, now) >= timeout ? { kind: 'idle' } : undefined;
  const after = timeout > MIN_STUCK_TIMEOUT ? timeout : MIN_STUCK_TIMEOUT;
  return between(lastMoverAt, now) >= after ? { kind: 'stuck', after } : undefined;
}
