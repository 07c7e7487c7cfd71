/**
 * Requests a Velero backup, or adopts a pending one. This lets a restarted operator resume a backup, and prevents
 * requests from piling up while the Velero server is down.
 */
import { definedFields, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Clock, formatDuration, minutes, parseDuration, seconds } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster, ResourceType } from '../../../system/kube/cluster.ts';
import { getOne, unlessCode } from '../../../system/kube/requests.ts';
import { qualifiedResource } from '../../../system/kube/resource-types.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';
import { exists, type Store } from '../../../system/store/store.ts';
import { canonicalJson, sha256 } from '../../objects/digest.ts';
import { manifestKey, pointName } from '../../points/layout.ts';
import { type Owner, ownershipMarkerBody, reservePointName } from '../../points/ownership-marker.ts';
import { freeName } from '../../points/publish.ts';
import { LIFETIME_HOURS } from '../../points/velero-files.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { SNAPSHOT_CLASS } from '../../volumes/kinds.ts';
import { VeleroProblem, veleroType } from '../location.ts';
import {
  API_VERSION,
  hasOwnerLabels,
  INSTANT_ANNOTATION,
  ownerLabels,
  REQUEST_ANNOTATION,
  selectorFor,
  type VeleroSettings,
} from '../settings.ts';
import { ITEM_OPERATION_HOURS, QUEUE_TIMEOUT, stageOf } from '../stage.ts';

// Builds the Velero Backup for a capture: its namespaces, kinds and volume settings. Velero selects only by kind
// and label, never by name, and a label selector would omit the dependencies of the selected objects. So whole kinds
// are backed up, and the objects of the recovery point are selected from the archive afterwards.

interface BackupRequest {
  readonly name: string;
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly settings: VeleroSettings;
  /** The selected namespaces that exist. */
  readonly namespaces: readonly string[];
  /** The kinds of all objects in the recovery point. */
  readonly types: readonly ResourceType[];
  /** The VolumeSnapshotClass to use for its driver. By default Velero chooses. */
  readonly snapshotClass?: SnapshotClass | undefined;
  /** RFC 3339. */
  readonly capturedAt: string;
}

interface SnapshotClass {
  readonly name: string;
  readonly driver: string;
}

export function backupFor(request: BackupRequest): KubeObject {
  const { name, scenario, settings, capturedAt, snapshotClass } = request;
  const spec = backupSpec(request);
  // The region is hashed too: Velero syncs backups to the other region, which is the source once replication reverses.
  const requested = { spec, snapshotClass, region: request.spec.source.region };
  return {
    apiVersion: API_VERSION,
    kind: 'Backup',
    metadata: {
      name,
      namespace: settings.namespace,
      labels: ownerLabels(scenario, 'Point'),
      annotations: {
        [INSTANT_ANNOTATION]: capturedAt,
        [REQUEST_ANNOTATION]: sha256(canonicalJson(requested)),
        // Velero's spec has no field for it (pkg/util/csi, GetVolumeSnapshotClassFromBackupAnnotationsForDriver).
        ...(snapshotClass && {
          [`velero.io/csi-volumesnapshot-class_${snapshotClass.driver.toLowerCase()}`]: snapshotClass.name,
        }),
      },
    },
    spec,
  };
}

function backupSpec({ spec, settings, namespaces, types }: BackupRequest): object {
  const { velero } = spec.replication;
  const takesData = wantsData(spec);
  const names = (namespaced: boolean): readonly string[] =>
    [...new Set(types.filter((type) => type.namespaced === namespaced).map(qualifiedResource))].toSorted();
  return {
    storageLocation: settings.storageLocation,
    ttl: `${LIFETIME_HOURS}h0m0s`,
    includedNamespaces: namespaces,
    includedNamespaceScopedResources: names(true),
    includedClusterScopedResources: names(false),
    snapshotVolumes: takesData,
    // A file system backup by the node agent is not a point-in-time copy, unlike a snapshot.
    defaultVolumesToFsBackup: false,
    // Always set explicitly, because the Velero server may have a different default.
    snapshotMoveData: takesData && velero.snapshotMoveData,
    ...(velero.dataMover === undefined ? {} : { datamover: velero.dataMover }),
    csiSnapshotTimeout: formatDuration(parseDuration(spec.replication.volumes.snapshotTimeout) ?? minutes(5)),
    itemOperationTimeout: `${ITEM_OPERATION_HOURS}h0m0s`,
  };
}

/** Velero cannot exclude the data of individual PVCs: it copies all or none. */
export const wantsData = ({ replication }: DRScenarioSpec): boolean =>
  replication.volumes.strategy !== 'Exclude';

/** Whether an existing Backup was created for the same request, at any time. */
export function isSameRequest(existing: KubeObject, requested: KubeObject): boolean {
  const requestHash = (object: KubeObject) => object.metadata.annotations?.[REQUEST_ANNOTATION];
  return requestHash(existing) !== undefined && requestHash(existing) === requestHash(requested);
}

/**
 * Returns a completed Backup for creation in another cluster: with its status, which Velero preserves, and without
 * cluster-specific metadata.
 */
export function copyOf(backup: KubeObject): KubeObject {
  const { name, namespace, labels, annotations } = backup.metadata;
  return {
    apiVersion: backup.apiVersion,
    kind: backup.kind,
    metadata: { name, ...definedFields({ namespace, labels, annotations }) },
    spec: backup['spec'],
    // Velero would process any other phase, and overwrite the backup with a new one.
    status: { ...fieldsAt(backup, 'status'), phase: 'Completed' },
  };
}

/**
 * Velero finds a backup's snapshots by a label with the backup's name. If the name is too long for a label, it
 * silently omits their data. The limit leaves room for a counter suffix.
 */
const MAX_NAME_LENGTH = 60;

export interface Requested {
  readonly name: string;
  /** RFC 3339. The backup contains every change before this time. */
  readonly capturedAt: string;
  /** An earlier capture requested the backup, based on an older state of the source. */
  readonly isAdopted: boolean;
}

/** A backup that is to be requested in the source region. */
export interface NewBackup extends Omit<BackupRequest, 'name'> {
  readonly scenario: Owner;
  readonly source: Cluster;
  readonly store: Store;
}

/** @throws VeleroProblem, KubeError, StoreError */
export async function requestBackup(request: NewBackup, signal: AbortSignal): Promise<Requested> {
  const pending = await pendingBackup(request, signal);
  return pending === undefined ? createBackup(request, signal) : renewed(pending, request, signal);
}

/** Requests a new backup even if another one is pending. @throws KubeError, StoreError */
export async function createBackup(request: NewBackup, signal: AbortSignal): Promise<Requested> {
  const { scenario, capturedAt, source, store } = request;
  const desired = pointName(scenario, capturedAt, MAX_NAME_LENGTH);
  const name = await freeName(store, desired, new Set(), signal);
  // The ownership marker identifies any files that a crash leaves under this name.
  await reservePointName(store, name, ownershipMarkerBody(capturedAt, scenario), signal);
  await source.create(backupFor({ ...request, name }), signal);
  return { name, capturedAt, isAdopted: false };
}

/**
 * Finds the newest Backup for the same request that is still running, or completed but unpublished. Backups older
 * than a published point are ignored: pruning may have unpublished them, and their stale content would pass as current.
 */
async function pendingBackup(request: NewBackup, signal: AbortSignal): Promise<KubeObject | undefined> {
  const { source, store } = request;
  const type = await veleroType(source, 'Backup', signal);
  const { namespace } = request.settings;
  const labelSelector = selectorFor(request.scenario, 'Point');
  const { items } = await source.list(type, { namespace, labelSelector }, signal);
  const wanted = backupFor({ ...request, name: 'any' });
  const newestFirst = items
    .filter((item) => hasOwnerLabels(item, request.scenario, 'Point'))
    .toSorted((a, b) => (sortKey(a) < sortKey(b) ? 1 : -1));
  const deletions = await veleroType(source, 'DeleteBackupRequest', signal);
  for (const candidate of newestFirst) {
    const { name } = candidate.metadata;
    if (await exists(store, manifestKey(name), signal)) return undefined;
    if (!isSameRequest(candidate, wanted)) continue;
    if (['failed', 'partially-failed'].includes(stageOf(candidate).kind)) continue;
    // A discarded backup remains visible until Velero has processed its DeleteBackupRequest.
    if ((await source.get(deletions, { namespace, name }, signal)) === undefined) return candidate;
  }
  return undefined;
}

/**
 * Returns a text sort key based on the source cluster's clock. The operator's clock is only a tie-breaker, because it
 * may have been ahead when the backup was requested.
 */
const sortKey = (backup: KubeObject): string =>
  `${backup.metadata.creationTimestamp ?? ''} ${instantOf(backup)}`;

const instantOf = ({ metadata }: KubeObject): string => metadata.annotations?.[INSTANT_ANNOTATION] ?? '';

/** A backup that Velero has not started will contain the current state, so its capture time is updated. */
async function renewed(
  pending: KubeObject,
  { capturedAt, source }: NewBackup,
  signal: AbortSignal,
): Promise<Requested> {
  const { name, annotations } = pending.metadata;
  const old = { name, capturedAt: instantOf(pending), isAdopted: true };
  if (stageOf(pending).kind !== 'untaken') return old;
  const metadata = { ...pending.metadata, annotations: { ...annotations, [INSTANT_ANNOTATION]: capturedAt } };
  // A conflict means that Velero has just started the backup.
  const updated = await unlessCode(source.replace({ ...pending, metadata }, signal), 'Conflict', undefined);
  return updated === undefined ? old : { name, capturedAt, isAdopted: false };
}

const POLL_INTERVAL = seconds(1);
/** How long a frozen application may wait if another backup gets into the queue first. */
export const FROZEN_QUEUE_TIMEOUT = minutes(1);

/**
 * Waits until Velero is idle before hooks freeze an application. Velero runs one backup at a time, so the application
 * would otherwise stay frozen while other backups run.
 * @param namespace Velero's namespace
 * @param scenario its own backups are ignored, because a pending one is adopted or replaced
 * @throws VeleroProblem when it is busy for an hour, KubeError
 */
export async function untilIdle(
  cluster: Cluster,
  namespace: string,
  scenario: ScenarioIdentity,
  clock: Pick<Clock, 'tick' | 'sleep'>,
  signal: AbortSignal,
): Promise<void> {
  const type = await veleroType(cluster, 'Backup', signal);
  await pollUntil({ clock, interval: POLL_INTERVAL }, signal, async (waited) => {
    const { items } = await cluster.list(type, { namespace }, signal);
    const [first] = items.filter((backup) => isAhead(backup) && !belongsTo(scenario, backup));
    if (first === undefined) return true;
    if (waited >= QUEUE_TIMEOUT)
      throw new VeleroProblem(
        `Velero in ${cluster.name} has been busy with other backups for ${QUEUE_TIMEOUT / 60_000} minutes, currently ${namespace}/${first.metadata.name}: the hooks were not run, so that the application is not frozen while its backup is queued`,
      );
    return undefined;
  });
}

const belongsTo = (scenario: ScenarioIdentity, { metadata }: KubeObject): boolean =>
  metadata.labels?.[SCENARIO_LABEL] === scenarioLabel(scenario);

/** A backup that is only uploading volume data does not block the next one. */
function isAhead(backup: KubeObject): boolean {
  const stage = stageOf(backup);
  if (stage.kind === 'running') return stage.part === 'objects';
  return stage.kind === 'untaken' || stage.kind === 'queued';
}

// Checks a scenario's volume replication settings, before the backup is requested and against its result.

/**
 * @returns undefined if Velero chooses the class, or volume data is excluded
 * @throws VeleroProblem, KubeError
 */
export async function requestedClass(
  spec: DRScenarioSpec,
  source: Cluster,
  signal: AbortSignal,
): Promise<SnapshotClass | undefined> {
  const name = spec.replication.volumes.snapshotClass;
  if (name === undefined || !wantsData(spec)) return undefined;
  const driver = textAt(await getOne(source, SNAPSHOT_CLASS, { name }, signal), 'driver');
  if (driver !== undefined) return { name, driver };
  throw new VeleroProblem(
    `${source.name} has no VolumeSnapshotClass ${name}, which spec.replication.volumes.snapshotClass names`,
  );
}

/** Returns a message for each of the bound PVCs that was not copied with the explicitly configured strategy. Pure. */
export function unmetRequests(bound: readonly PointVolume[], spec: DRScenarioSpec): readonly string[] {
  const requested = spec.replication.volumes.strategy;
  if (requested === 'Auto' || requested === 'Exclude') return [];
  return bound
    .filter(({ strategy }) => strategy !== requested)
    .map(
      ({ claim, reason }) => `${claim} was not copied with the configured strategy ${requested}: ${reason}`,
    );
}

/**
 * Returns a message for each PVC whose data is in the newest point but missing from this one. The native engine
 * refuses this too (see chooseStrategy). Pure.
 * @param copied the refKeys of the PVCs whose data is in the newest point
 */
export function dataLossMessages(
  omitted: readonly PointVolume[],
  copied: ReadonlySet<string>,
): readonly string[] {
  return omitted
    .filter(({ claim }) => copied.has(claim))
    .map(
      ({ claim, reason }) =>
        `${claim}: the newest recovery point has its data, and this one would not: ${reason}; fix the cause, or, to stop replicating its data, set spec.replication.volumes.strategy: Exclude until the next point is captured`,
    );
}
