/**
 * Deletes what the Velero engine has created. While the Backup object exists, Velero is asked to delete the backup,
 * because only Velero also deletes its snapshots and data mover data. Otherwise the files are deleted directly.
 * Objects without Antipode's labels are never touched.
 */

import { arrayAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Clock, elapsed, fromRfc3339, minutes } from '../../domain/base/time.ts';
import { mayDelete, type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent } from '../../system/kube/create-if-absent.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { Log } from '../../system/runtime/log.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import {
  backupKey,
  MANIFESTS,
  manifestKey,
  nameOfKey,
  nameStem,
  ownershipMarkerKey,
} from '../points/layout.ts';
import { erasePoint } from '../points/publish.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { veleroType } from './location.ts';
import { VeleroProblem } from './problem.ts';
import { recordTransferResults } from './restore/data-mover-pvcs.ts';
import { API_VERSION, hasOwnerLabels, ownerLabels, selectorFor, type VeleroSettings } from './settings.ts';
import { isEnd, stageOf } from './stage.ts';

export interface CleanDeps {
  readonly clock: Pick<Clock, 'now'>;
  readonly store: Store;
  readonly log: Log;
  readonly settings: VeleroSettings;
}

/**
 * Unpublishes a point and deletes its backup, except the Backup object in the recovery region (see
 * {@link removeStaleBackupCopies}). While the source is unreachable the files are kept, because Velero forgets a backup
 * whose files are gone and would leak its snapshots. They are deleted later as orphans.
 * @param source undefined while it is unreachable
 * @throws StoreError if the point cannot be unpublished
 */
export async function removePoint(
  permit: Permit<string>,
  scenario: ScenarioIdentity,
  source: Cluster | undefined,
  deps: CleanDeps,
  signal: AbortSignal,
): Promise<void> {
  const { subject: name } = permit;
  await deps.store.remove(manifestKey(name), signal);
  const isRequested =
    source &&
    (await attempt(deps, name, () => requestDeletion(name, scenario, source, deps, signal), signal));
  if (isRequested === true) await deps.store.remove(ownershipMarkerKey(name), signal);
  if (isRequested === false) await erasePoint(deps.store, permit, signal);
}

/** Requests the deletion of a backup that will not become a point. On failure it is deleted later as an orphan. */
export async function discardBackup(
  name: string,
  scenario: ScenarioIdentity,
  source: Cluster,
  deps: CleanDeps,
  signal: AbortSignal,
): Promise<void> {
  await attempt(deps, name, () => requestDeletion(name, scenario, source, deps, signal), signal);
}

/**
 * Requests the deletion of the scenario's finished backups that have no point, which failed or killed captures leave.
 * @param isNeeded true for a backup that a running capture uses, or for a listed point whose manifest may reappear
 * @returns names of all backups of the scenario that the source has
 * @throws KubeError, VeleroProblem, StoreError
 */
export async function removeOrphans(
  scenario: ScenarioIdentity,
  source: Cluster,
  isNeeded: (name: string) => boolean,
  deps: CleanDeps,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const type = await veleroType(source, 'Backup', signal);
  const { namespace } = deps.settings;
  const labelSelector = selectorFor(scenario, 'Point');
  const { items } = await source.list(type, { namespace, labelSelector }, signal);
  const published = await publishedOf(scenario, deps.store, signal);
  for (const item of items) {
    const { name } = item.metadata;
    if (published.has(name) || isNeeded(name) || !isFinished(item)) continue;
    if (textAt(item, 'status', 'phase') !== 'Deleting')
      deps.log.info({ backup: name, cluster: source.name }, 'deleting an orphaned backup');
    await requestDeletion(name, scenario, source, deps, signal);
  }
  return new Set(items.map(({ metadata }) => metadata.name));
}

/**
 * Removes the leftovers of interrupted restores from the recovery cluster: our finished Restores, their temporary
 * backups, and Backup objects whose Restore and files are already gone.
 * @param busy names of restores that this process still reads
 * @throws KubeError, VeleroProblem, StoreError
 */
export async function removeOldWaves(
  scenario: ScenarioIdentity,
  recovery: Cluster,
  busy: ReadonlySet<string>,
  deps: CleanDeps,
  signal: AbortSignal,
): Promise<void> {
  const { namespace } = deps.settings;
  const labelSelector = selectorFor(scenario, 'Wave');
  const restores = await veleroType(recovery, 'Restore', signal);
  const { items } = await recovery.list(restores, { namespace, labelSelector }, signal);
  const names = new Set(items.map(({ metadata }) => metadata.name));
  for (const item of items)
    if (!busy.has(item.metadata.name) && isFinished(item))
      await removeWave(item.metadata.name, recovery, deps, signal);
  const backups = await veleroType(recovery, 'Backup', signal);
  const records = await recovery.list(backups, { namespace, labelSelector }, signal);
  for (const { metadata } of records.items) {
    const { name } = metadata;
    // If its files exist, it may still be in creation. It has an ownership marker and is removed when that expires.
    if (names.has(name) || (await deps.store.get(backupKey(name), signal)) !== undefined) continue;
    await recovery.remove(backups, { namespace, name }, signal);
  }
}

/**
 * Removes a Restore and its temporary backup. The restore results are recorded on the PVCs first. The files are
 * deleted next, or Velero would recreate the objects from them. The Velero server finalizes the Restore, which may take
 * a moment and needs the Backup object.
 * @param name the name of a finished Restore
 * @throws KubeError, StoreError
 */
export async function removeWave(
  name: string,
  target: Cluster,
  { store, settings: { namespace } }: CleanDeps,
  signal: AbortSignal,
): Promise<void> {
  await recordTransferResults(name, target, store, signal);
  for (const key of await store.list(`velero/restores/${name}/`, signal)) await store.remove(key, signal);
  // Delete only the files. A deletion through Velero would also delete the recovery point's snapshots.
  await erasePoint(store, mayDelete(name, { kind: 'Scratch' }), signal);
  const restores = await veleroType(target, 'Restore', signal);
  await target.remove(restores, { namespace, name }, signal);
  const backups = await veleroType(target, 'Backup', signal);
  await target.remove(backups, { namespace, name }, signal);
}

/**
 * Removes the Backup objects in the recovery cluster that have no published point. Their files belong to the source's
 * backup and are kept. Velero recreates such objects for as long as the files exist.
 * @throws KubeError, VeleroProblem, StoreError
 */
export async function removeStaleBackupCopies(
  scenario: ScenarioIdentity,
  recovery: Cluster,
  deps: CleanDeps,
  signal: AbortSignal,
): Promise<void> {
  const type = await veleroType(recovery, 'Backup', signal);
  const labelSelector = selectorFor(scenario, 'Point');
  const { namespace } = deps.settings;
  const { items } = await recovery.list(type, { namespace, labelSelector }, signal);
  const published = await publishedOf(scenario, deps.store, signal);
  for (const { metadata } of items.filter((item) => hasOwnerLabels(item, scenario, 'Point')))
    if (!published.has(metadata.name))
      await recovery.remove(type, { namespace, name: metadata.name }, signal);
}

async function publishedOf(
  scenario: ScenarioIdentity,
  store: Store,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  return new Set((await store.list(`${MANIFESTS}${nameStem(scenario)}`, signal)).map(nameOfKey));
}

/**
 * Whether the backup has finished. The next capture may still publish a completed one, but pruning runs after that.
 * A backup in phase Deleting also counts, because it stays in that phase if its deletion fails.
 */
const isFinished = (backup: KubeObject): boolean => isEnd(stageOf(backup));

/** The delay before a failed or interrupted deletion is requested again. */
const DELETION_RETRY_DELAY = minutes(10);

/** @returns false if the source has no such backup with our labels. @throws KubeError, VeleroProblem */
async function requestDeletion(
  name: string,
  scenario: ScenarioIdentity,
  source: Cluster,
  { settings: { namespace }, clock, log }: CleanDeps,
  signal: AbortSignal,
): Promise<boolean> {
  const backups = await veleroType(source, 'Backup', signal);
  const backup = await source.get(backups, { namespace, name }, signal);
  if (backup === undefined || !hasOwnerLabels(backup, scenario, 'Point')) return false;
  const requests = await veleroType(source, 'DeleteBackupRequest', signal);
  const before = await source.get(requests, { namespace, name }, signal);
  if (before !== undefined) {
    const requestedAt = fromRfc3339(before.metadata.creationTimestamp ?? '');
    const isRecent = requestedAt !== undefined && elapsed(requestedAt, clock.now()) < DELETION_RETRY_DELAY;
    const phase = textAt(before, 'status', 'phase');
    if (isRecent || (phase !== 'Processed' && phase !== 'InProgress')) return true;
    // The backup still exists. Velero never resumes a request that was in progress when its server stopped.
    const errors = arrayAt(before, 'status', 'errors');
    log.warn({ backup: name, cluster: source.name, errors }, 'Velero could not delete a backup; retrying');
    await source.remove(requests, { namespace, name }, signal);
  }
  const labels = ownerLabels(scenario, 'Point');
  const metadata = { name, namespace, labels };
  const request = {
    apiVersion: API_VERSION,
    kind: 'DeleteBackupRequest',
    metadata,
    spec: { backupName: name },
  };
  await createIfAbsent(request, source, signal);
  return true;
}

async function attempt<Result>(
  { log }: CleanDeps,
  name: string,
  work: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result | undefined> {
  try {
    return await work();
  } catch (error) {
    const isExpected =
      error instanceof KubeError || error instanceof VeleroProblem || error instanceof StoreError;
    if (!isExpected || signal.aborted) throw error;
    log.warn({ backup: name, problem: error.message }, 'failed to clean up a backup, will retry later');
    return undefined;
  }
}
