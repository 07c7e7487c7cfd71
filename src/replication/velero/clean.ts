/**
 * Prunes what the Velero engine has created. While the Backup object exists, Velero is asked to delete the backup,
 * because only Velero also deletes its snapshots and data mover data. Otherwise the files are deleted directly.
 * Objects without Antipode's labels are never touched.
 */
import { arrayAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { elapsed, fromRfc3339, minutes } from '../../domain/base/time.ts';
import { mayDelete, type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { createIfAbsent } from '../../system/kube/requests.ts';
import { exists, type Store, StoreError } from '../../system/store/store.ts';
import type { Pruned, PruneRequest } from '../kept-points.ts';
import { backupKey, manifestKey, nameOfKey, ownershipMarkerKey } from '../points/layout.ts';
import { manifestKeys, surveyWithHolds } from '../points/list.ts';
import { mayRemove } from '../points/ownership-marker.ts';
import { collectHalfWritten } from '../points/points.ts';
import { missingPoints, pruneSurveyed } from '../points/prune.ts';
import { erasePoint } from '../points/publish.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { VeleroProblem, veleroType } from './location.ts';
import { recordTransferResults } from './restore/data-mover-pvcs.ts';
import {
  API_VERSION,
  hasOwnerLabels,
  ownerLabels,
  selectorFor,
  type VeleroDeps,
  type VeleroSite,
} from './settings.ts';
import { isEnd, stageOf } from './stage.ts';

/**
 * Unpublishes a point and deletes its backup, except the Backup object in the recovery region (see
 * {@link removeStaleBackupCopies}). While the source is unreachable the files are kept, because Velero forgets a backup
 * whose files are gone and would leak its snapshots. They are deleted later as orphans.
 * @param source undefined while it is unreachable
 * @throws StoreError if the point cannot be unpublished
 */
async function removePoint(
  permit: Permit<string>,
  store: Store,
  source: VeleroSite | undefined,
  signal: AbortSignal,
): Promise<void> {
  const { subject: name } = permit;
  await store.remove(manifestKey(name), signal);
  const isRequested = source && (await discardBackup(name, source, signal));
  if (isRequested === true) await store.remove(ownershipMarkerKey(name), signal);
  if (isRequested === false) await erasePoint(store, permit, signal);
}

/**
 * Requests the deletion of a backup that is no point. On failure it is deleted later as an orphan.
 * @returns false if the source has no such backup with our labels, and undefined on failure
 */
export async function discardBackup(name: string, source: VeleroSite, signal: AbortSignal) {
  const result = await orProblem(requestDeletion(name, source, signal), signal);
  if (typeof result !== 'string') return result;
  source.log.warn({ backup: name, problem: result }, 'failed to clean up a backup, will retry later');
  return undefined;
}

/** Resolves to the message of an expected error. Other errors are rethrown. */
const orProblem = <T>(work: Promise<T>, signal: AbortSignal): Promise<T | string> =>
  work.catch((error: unknown) => {
    const isExpected =
      error instanceof KubeError || error instanceof VeleroProblem || error instanceof StoreError;
    if (!isExpected || signal.aborted) throw error;
    return error.message;
  });

/** Lists the scenario's Velero objects of one kind. @throws KubeError, VeleroProblem */
export async function listOwn(
  kind: 'Backup' | 'Restore',
  purpose: 'Point' | 'Wave',
  { cluster, scenario, settings: { namespace } }: VeleroSite,
  signal: AbortSignal,
) {
  const type = await veleroType(cluster, kind, signal);
  const { items } = await cluster.list(
    type,
    { namespace, labelSelector: selectorFor(scenario, purpose) },
    signal,
  );
  return { items, remove: (name: string) => cluster.remove(type, { namespace, name }, signal) };
}

/**
 * Requests the deletion of the scenario's finished backups that have no point, which failed or killed captures leave.
 * Then removes unpublished files. Without the source, those that Velero is still writing cannot be told from leftovers.
 * @param isNeeded true for a backup that a running capture uses, or for a listed point whose manifest may reappear
 * @returns the store's errors for the files that remain
 * @throws KubeError, VeleroProblem, StoreError
 */
async function removeOrphans(source: VeleroSite, isNeeded: (name: string) => boolean, signal: AbortSignal) {
  const { store, clock, log, cluster, objective } = source;
  const owner = { ...source.scenario, objective };
  const { items } = await listOwn('Backup', 'Point', source, signal);
  const published = new Set((await manifestKeys(store, owner, signal)).map(nameOfKey));
  for (const item of items) {
    const { name } = item.metadata;
    if (published.has(name) || isNeeded(name) || !isFinished(item)) continue;
    if (textAt(item, 'status', 'phase') !== 'Deleting')
      log.info({ backup: name, cluster: cluster.name }, 'deleting an orphaned backup');
    await requestDeletion(name, source, signal);
  }
  const isKept = (name: string) => isNeeded(name) || items.some(({ metadata }) => metadata.name === name);
  const { removed, problems } = await collectHalfWritten(store, owner, isKept, clock.now(), signal);
  if (removed.length > 0)
    log.info({ backups: removed, store: store.location }, 'removed unpublished backups');
  return problems;
}

/**
 * Removes the leftovers of interrupted restores from the recovery cluster: our finished Restores, their temporary
 * backups, and Backup objects whose Restore and files are already gone.
 * @throws KubeError, VeleroProblem, StoreError
 */
export async function removeOldWaves(recovery: VeleroSite, signal: AbortSignal): Promise<void> {
  const { items } = await listOwn('Restore', 'Wave', recovery, signal);
  const names = new Set(items.map(({ metadata }) => metadata.name));
  for (const item of items)
    if (!recovery.busy.has(item.metadata.name) && isFinished(item))
      await removeWave(item.metadata.name, recovery, signal);
  const records = await listOwn('Backup', 'Wave', recovery, signal);
  // If its files exist, it may still be in creation. It has an ownership marker and is removed when that expires.
  for (const { name } of records.items.map(({ metadata }) => metadata))
    if (!names.has(name) && !(await exists(recovery.store, backupKey(name), signal)))
      await records.remove(name);
}

/**
 * Removes a Restore and its temporary backup. The restore results are recorded on the PVCs first. The files are
 * deleted next, or Velero would recreate the objects from them. The Velero server finalizes the Restore, which may take
 * a moment and needs the Backup object.
 * @param name the name of a finished Restore
 * @throws KubeError, StoreError
 */
export async function removeWave(name: string, target: VeleroSite, signal: AbortSignal): Promise<void> {
  const { store, cluster, settings } = target;
  await recordTransferResults(name, cluster, store, signal);
  for (const key of await store.list(`velero/restores/${name}/`, signal)) await store.remove(key, signal);
  // Delete only the files. A deletion through Velero would also delete the recovery point's snapshots.
  await erasePoint(store, mayDelete(name, { kind: 'Scratch' }), signal);
  for (const kind of ['Restore', 'Backup'] as const)
    await cluster.remove(
      await veleroType(cluster, kind, signal),
      { namespace: settings.namespace, name },
      signal,
    );
}

/**
 * Removes the Backup objects in the recovery cluster that have no published point. Their files belong to the source's
 * backup and are kept. Velero recreates such objects for as long as the files exist.
 * @throws KubeError, VeleroProblem, StoreError
 */
async function removeStaleBackupCopies(recovery: VeleroSite, signal: AbortSignal): Promise<void> {
  const { store, scenario } = recovery;
  const backups = await listOwn('Backup', 'Point', recovery, signal);
  const published = new Set((await manifestKeys(store, scenario, signal)).map(nameOfKey));
  for (const { metadata } of backups.items.filter((item) => hasOwnerLabels(item, scenario, 'Point')))
    if (!published.has(metadata.name)) await backups.remove(metadata.name);
}

/**
 * Whether the backup has finished. The next capture may still publish a completed one, but pruning runs after that.
 * A backup in phase Deleting also counts, because it stays in that phase if its deletion fails.
 */
const isFinished = (backup: KubeObject): boolean => isEnd(stageOf(backup));

/** The delay before a failed or interrupted deletion is requested again. */
const DELETION_RETRY_DELAY = minutes(10);

/** @returns false if the source has no such backup with our labels. @throws KubeError, VeleroProblem */
async function requestDeletion(name: string, site: VeleroSite, signal: AbortSignal): Promise<boolean> {
  const { scenario, cluster: source, clock, log } = site;
  const { namespace } = site.settings;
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
  const metadata = { name, namespace, labels: ownerLabels(scenario, 'Point') };
  const spec = { backupName: name };
  await createIfAbsent(
    { apiVersion: API_VERSION, kind: 'DeleteBackupRequest', metadata, spec },
    source,
    signal,
  );
  return true;
}

// Removes expired recovery points and leftovers. Backups that Velero knows are deleted through Velero.

/** See Engine.prune. @throws StoreError */
export async function prune(
  deps: VeleroDeps,
  scenario: ScenarioIdentity,
  request: PruneRequest,
  signal: AbortSignal,
): Promise<Pruned> {
  const { store, log, clock, objective } = deps;
  const owner = { ...scenario, objective };
  const source = sourceOf(deps, scenario);
  const listed = new Set(request.listed.map(({ name }) => name));
  const isNeeded = (name: string) => deps.busy.has(name) || listed.has(name);
  const problems = source && (await orProblem(removeOrphans(source, isNeeded, signal), signal));
  for (const problem of [problems ?? []].flat())
    log.warn({ problem }, 'failed to clean up after captures, will retry later');
  const survey = await surveyWithHolds(deps, scenario, signal);
  // A manifest without its archive is useless: deleting a backup through Velero also deletes its volume data.
  const archived = request.listed.filter(({ name }) => survey.damaged.every((point) => point.name !== name));
  const missing = await missingPoints(archived, survey, scenario, store, signal);
  const remove = (permit: Permit<string>) => removePoint(permit, store, source, signal);
  return pruneSurveyed({ listing: survey, owner, request, log, now: clock.now(), remove, missing }, signal);
}

/** @returns undefined while the source cluster is unavailable */
function sourceOf(deps: VeleroDeps, scenario: ScenarioIdentity): VeleroSite | undefined {
  const access = deps.clusters.region(deps.settings.sourceRegion, scenario);
  return access.kind === 'available' ? { ...deps, scenario, cluster: access.cluster } : undefined;
}

/** See Engine.remove. @throws StoreError */
export async function removeOne(
  deps: VeleroDeps,
  scenario: ScenarioIdentity,
  permit: Permit<string>,
  signal: AbortSignal,
): Promise<boolean> {
  if (!(await mayRemove(deps.store, permit.subject, { ...scenario, objective: deps.objective }, signal)))
    return false;
  await removePoint(permit, deps.store, sourceOf(deps, scenario), signal);
  return true;
}

/** See Engine.collectGarbage. In the source, Velero deletes everything with the backup when {@link prune} asks. */
export async function collectGarbage(
  deps: VeleroDeps,
  scenario: ScenarioIdentity,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (region.name !== deps.settings.recoveryRegion) return undefined;
  const recovery = { ...deps, scenario, cluster: region };
  const clean = async (): Promise<undefined> => {
    await removeOldWaves(recovery, signal);
    await removeStaleBackupCopies(recovery, signal);
  };
  return orProblem(clean(), signal);
}
