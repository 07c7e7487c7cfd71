/**
 * Imports a manual or scheduled Velero backup as a recovery point by publishing a manifest next to it. The backup is
 * never modified or deleted: retention applies only to the scenario's own points.
 */

import { fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { fromRfc3339 } from '../../../domain/base/time.ts';
import { requestedStrategy } from '../../../domain/data/volumes/requested-strategy.ts';
import { pvcNameFromKey } from '../../../domain/data/volumes/unprotected.ts';
import { describeCycle, describeUnknownEdge } from '../../../domain/graph/types.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { emptyIfOversized } from '../../../system/store/limits.ts';
import { exists, type Store } from '../../../system/store/store.ts';
import { type Imported, PointDamagedError, type Unorderable } from '../../engine.ts';
import { archiveKey, backupKey, logKey } from '../../points/layout.ts';
import { decryptManifest, writeManifest } from '../../points/manifest-file.ts';
import { parseJson } from '../../points/record-file.ts';
import { isSameName, type ScenarioIdentity } from '../../scenario.ts';
import { readBackupFile } from '../results/results.ts';
import { withLog } from '../results/velero-log.ts';
import { failedVolumes, pvcOperations, veleroOnlyVolumes } from '../results/volume-info.ts';
import { type Assembled, assemble, type BackupDeps } from './assemble.ts';
import { errorsOfSelection, withErrorTexts, withErrorWarning } from './partially-failed.ts';

/**
 * Returns the recovery point `name`, importing the Velero backup of that name if necessary. The import happens once,
 * so later changes to the scenario's selection do not affect the point.
 * @param deps its store contains the backup under `velero/`, which is the prefix of the storage location
 * @throws StoreError, InvalidRulesError
 */
export async function importVeleroBackup(
  deps: BackupDeps,
  name: string,
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  signal: AbortSignal,
): Promise<Imported> {
  const { store } = deps;
  const known = await decryptManifest(store, name, signal);
  const volumeInfo = await readBackupFile(store, name, 'volumeinfo.json.gz', signal);
  if (known?.kind === 'damaged')
    return unusable(`the manifest of recovery point ${name} cannot be read; use another point`);
  if (known !== undefined) {
    const { manifest } = known.point;
    const owner = manifest.scenario;
    if (!isSameName(owner, scenario))
      return unusable(`recovery point ${name} belongs to the scenario ${owner.namespace}/${owner.name}`);
    // Empty PVCs must be accepted for each restore of an imported point. A captured one names its objective cluster.
    const problem =
      manifest.objective === undefined ? unrestorableData(manifest, volumeInfo, spec) : undefined;
    return problem === undefined ? { kind: 'imported', point: known.point } : unusable(problem);
  }
  const backup = await emptyIfOversized(store.get(backupKey(name), signal));
  const record = backup && fieldsAt(parseJson(backup));
  if (record === undefined) return { kind: 'not-found' };
  const phase = textAt(record, 'status', 'phase');
  if (phase !== 'Completed' && phase !== 'PartiallyFailed') {
    const summary = `Velero backup ${name} is ${phase ?? 'not finished'}: a backup can be restored only if it is Completed, or PartiallyFailed with no errors in the scenario's objects`;
    return unusable(phase === 'Failed' ? await withLog(summary, logKey(name), store, signal) : summary);
  }
  const capturedAt = fromRfc3339(textAt(record, 'status', 'startTimestamp') ?? '');
  if (capturedAt === undefined || !(await exists(store, archiveKey(name), signal)))
    return unusable(
      `Velero backup ${name} in ${store.location} is incomplete: its archive or start time is missing`,
    );
  const contents = { name, volumeInfo, live: undefined, capturedAt };
  try {
    const assembled = await assemble(contents, scenario, spec, deps, signal);
    if (assembled.kind !== 'assembled') return unusable(explain(name, assembled));
    const usable =
      phase === 'Completed'
        ? assembled.manifest
        : await checkPartiallyFailed(assembled, { record, volumeInfo }, spec, store, signal);
    if (typeof usable === 'string') return unusable(usable);
    const dataProblem = unrestorableData(usable, volumeInfo, spec);
    if (dataProblem !== undefined) return unusable(dataProblem);
    // It is not signed, because anyone with access to the store could have written the backup.
    return { kind: 'imported', point: await writeManifest(store, usable, undefined, signal) };
  } catch (error) {
    if (error instanceof PointDamagedError) return unusable(`Velero backup ${name}: ${error.message}`);
    throw error;
  }
}

/** The point is not listed yet, so no preview could have warned that the application would start without its data. */
function unrestorableData(
  { name, volumes = [], volumesWithoutData }: PointManifest,
  volumeInfo: unknown,
  { replication }: DRScenarioSpec,
): string | undefined {
  const wanted = volumesWithoutData.filter(
    (key) => requestedStrategy(pvcNameFromKey(key), replication.volumes) !== 'Exclude',
  );
  const veleroOnly = veleroOnlyVolumes(wanted, volumeInfo);
  if (veleroOnly.length > 0)
    return `Velero backup ${name} has volume data that Antipode cannot restore: ${firstFew(veleroOnly, 3)}. These PVCs would come back empty. Restore it with velero restore create --from-backup ${name}, or accept empty PVCs with the strategy Exclude in spec.replication.volumes`;
  const moved = volumes.filter(({ strategy }) => strategy === 'VeleroDataMover').map(({ claim }) => claim);
  return moved.length === 0 || replication.engine === 'velero'
    ? undefined
    : `Velero backup ${name} has volume data from a data mover, which the native engine cannot restore: ${firstFew(moved, 3)}. These PVCs would come back empty. Set spec.replication.engine to velero`;
}

/**
 * Decides whether a PartiallyFailed backup is usable.
 * @returns the manifest with a warning, or the reason why the backup is unusable
 */
async function checkPartiallyFailed(
  { manifest, archived }: Extract<Assembled, { kind: 'assembled' }>,
  { record, volumeInfo }: { readonly record: object; readonly volumeInfo: unknown },
  spec: DRScenarioSpec,
  store: Store,
  signal: AbortSignal,
): Promise<PointManifest | string> {
  const { name } = manifest;
  const summary = `Velero backup ${name} is PartiallyFailed`;
  const results = await readBackupFile(store, name, 'results.gz', signal);
  const withoutResults = `${summary}, and its results file is missing from ${store.location}`;
  if (results === undefined) return withLog(withoutResults, logKey(name), store, signal);
  const operations = pvcOperations(await readBackupFile(store, name, 'itemoperations.json.gz', signal));
  const failed = failedVolumes(manifest.volumesWithoutData, volumeInfo, operations);
  if (failed.length > 0) return `${summary}: ${failed.slice(0, 3).join('; ')}`;
  const errors = errorsOfSelection(results, manifest, archived, spec);
  if (errors.length > 0)
    return withErrorTexts(`${summary} with errors in objects that the scenario selects`, errors);
  return withErrorWarning(manifest, results, numberAt(record, 'status', 'errors'));
}

const unusable = (message: string): Imported => ({ kind: 'unusable', message });

function explain(name: string, result: Unorderable): string {
  if (result.kind === 'nothing-selected')
    return `Velero backup ${name} contains no objects that match the scenario's spec.resources`;
  const { problem } = result;
  const summary = `Velero backup ${name} has no valid restore order`;
  if (problem.kind === 'refused-rules') return `${summary}: ${problem.messages.slice(0, 3).join('; ')}`;
  return `${summary}: ${problem.kind === 'cycle' ? describeCycle(problem) : describeUnknownEdge(problem)}`;
}
