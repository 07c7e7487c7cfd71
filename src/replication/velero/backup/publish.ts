/** Waits for a requested Backup to finish, and publishes its manifest if the recovery point is complete. */
import { numberAt } from '../../../api/fields.ts';
import { isPresent, refOf } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { fromRfc3339 } from '../../../domain/base/time.ts';
import { nextSequence } from '../../../domain/data/points/point-order.ts';
import { previouslyCopiedPvcs } from '../../../domain/data/volumes/carry-forward.ts';
import { snapshotTimeoutOf } from '../../../domain/data/volumes/snapshots.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createIfAbsent, MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import { qualifiedResource } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { exists, requiredKey } from '../../../system/store/store.ts';
import { type Collection, deletedNamespaceMessages } from '../../capture/collect.ts';
import { type CaptureResult, PointDamagedError, type Regions } from '../../engine.ts';
import { archiveKey, logKey } from '../../points/layout.ts';
import { manifestKeys, publishedPoints } from '../../points/list.ts';
import { writeManifest } from '../../points/manifest-file.ts';
import { newestPoint } from '../../points/points.ts';
import { volumeNameOf } from '../../volumes/kinds.ts';
import { discardBackup } from '../clean.ts';
import { VeleroProblem, veleroType } from '../location.ts';
import { messagesAbout, readBackupFile, readResults } from '../results/results.ts';
import { describeLogErrors, withLog } from '../results/velero-log.ts';
import { failedVolumes, pvcOperations } from '../results/volume-info.ts';
import type { VeleroSite } from '../settings.ts';
import { type Ended, untilEnded, type WaitOptions } from '../until-ended.ts';
import { type Assembled, assemble } from './assemble.ts';
import { withErrorWarning } from './partially-failed.ts';
import { copyOf, dataLossMessages, type Requested, unmetRequests, wantsData } from './request.ts';

/** `cluster` is the source. */
export interface VeleroCapture extends VeleroSite {
  readonly spec: DRScenarioSpec;
}

interface Run extends Regions {
  readonly site: VeleroCapture;
  readonly requested: Requested;
  /** Warnings about an unreachable recovery region, undiscoverable APIs and tolerated hook failures. */
  readonly warnings: readonly string[];
  /** The state of the source just before the Backup was requested. */
  readonly live: Collection;
}

/** @throws VeleroProblem, KubeError, StoreError, InvalidRulesError */
export async function awaitAndPublish(run: Run, signal: AbortSignal): Promise<CaptureResult> {
  const { requested, site, recovery } = run;
  const ended = await waitForBackup(requested.name, site, signal);
  await run.beforePublish?.().catch(async (error: unknown) => {
    // The next capture would otherwise adopt it.
    await discardBackup(requested.name, site, signal);
    throw error;
  });
  const result = await publishEnded(ended, run, signal);
  if (result.kind !== 'captured') {
    await discardBackup(requested.name, site, signal);
    return result;
  }
  // Velero's own sync takes up to two minutes. A missing copy only delays users of the `velero` CLI.
  const error =
    recovery && (await orError(createIfAbsent(copyOf(ended.object), recovery, signal), KubeError, signal));
  if (error !== undefined)
    site.log.warn(
      { cluster: recovery?.name, backup: requested.name, problem: error.message },
      'failed to copy the Backup object; Velero will sync it to this cluster automatically',
    );
  return result;
}

async function publishEnded({ stage, object }: Ended, run: Run, signal: AbortSignal): Promise<CaptureResult> {
  const { name } = run.requested;
  const subject = `Velero backup ${name}`;
  const { site } = run;
  const { store, scenario, spec, objective } = site;
  if (stage.kind === 'failed')
    return incomplete(`${subject} failed: ${await withLog(stage.reason, logKey(name), store, signal)}`);
  const deleted = await deletedNamespaceMessages(run.live, run.source, signal);
  if (deleted.length > 0) return incomplete(...deleted);
  if (!(await exists(store, archiveKey(name), signal)))
    throw new VeleroProblem(
      `Velero reports backup ${name} as complete, but it is not in ${store.location}: point the BackupStorageLocation and replication.store.s3 at the same server`,
    );
  const volumeInfo = await readBackupFile(store, name, 'volumeinfo.json.gz', signal);
  const capturedAt = fromRfc3339(run.requested.capturedAt);
  if (capturedAt === undefined)
    return incomplete(`${subject} has no valid capture time; a new backup will be created`);
  const { live, warnings, baselines, lastGood } = run;
  const newest = await newestPoint(site, scenario, signal);
  const isHealthy = run.isSourceHealthy === true && run.isSourceFenced !== true;
  const context = { before: newest?.manifest, isHealthy, baselines, lastGood, capturedAt };
  const contents = { ...context, name, volumeInfo, live, warnings, objective };
  const assembled = await orError(assemble(contents, scenario, spec, site, signal), PointDamagedError);
  if (assembled instanceof PointDamagedError) return incomplete(assembled.message);
  if (assembled.kind !== 'assembled') return assembled;
  const results = await readBackupFile(store, name, 'results.gz', signal);
  const isPartial = stage.kind === 'partially-failed';
  const problems = await problemsOf(assembled, run, { volumeInfo, results }, signal);
  const [first, ...others] = problems;
  if (first !== undefined) {
    const reported = problems.join('; ');
    const logErrors = isPartial ? await describeLogErrors(reported, logKey(name), store, signal) : undefined;
    return incomplete(logErrors === undefined ? first : `${first}; ${logErrors}`, ...others);
  }
  const complete = isPartial
    ? withErrorWarning(assembled.manifest, results, numberAt(object, 'status', 'errors'))
    : assembled.manifest;
  const keys = await manifestKeys(store, scenario, signal);
  const sequence = nextSequence(await publishedPoints(site, scenario, keys, signal));
  // Velero has written the archive, so only the manifest is encrypted. Its signature still covers both.
  const key = await requiredKey(store, signal);
  return { kind: 'captured', point: await writeManifest(store, { ...complete, sequence }, key, signal) };
}

/** Returns a message for each object or volume that belongs to the point and is missing from the backup. */
async function problemsOf(
  { manifest, archived }: Extract<Assembled, { kind: 'assembled' }>,
  run: Run,
  { volumeInfo, results }: { readonly volumeInfo: unknown; readonly results: unknown },
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { live, requested, site } = run;
  const { store, scenario, spec } = site;
  const missing = await missingObjects(archived, run, results, signal);
  const operations = pvcOperations(
    await readBackupFile(store, requested.name, 'itemoperations.json.gz', signal),
  );
  const failed = failedVolumes(manifest.volumesWithoutData, volumeInfo, operations);
  if (failed.length > 0) return [...missing, ...failed];
  const { volumes = [] } = manifest;
  const bound = volumes.filter(({ claim }) => volumeNameOf(live.included.get(claim)?.object) !== undefined);
  const unmet = unmetRequests(bound, spec);
  const omitted = wantsData(spec) ? bound.filter(({ strategy }) => strategy === 'Exclude') : [];
  if (unmet.length > 0 || omitted.length === 0) return [...missing, ...unmet];
  const newest = await newestPoint(site, scenario, signal);
  return [...missing, ...dataLossMessages(omitted, previouslyCopiedPvcs(newest?.manifest, spec))];
}

const incomplete = (...messages: readonly string[]): CaptureResult => ({ kind: 'incomplete', messages });

/** @throws what {@link untilEnded} throws */
export async function waitForBackup(
  name: string,
  site: VeleroCapture,
  signal: AbortSignal,
  options?: Pick<WaitOptions, 'stopAt' | 'queued'>,
): Promise<Ended> {
  const { cluster, settings, spec } = site;
  const type = await veleroType(cluster, 'Backup', signal);
  const waitOptions = { ...options, snapshots: snapshotTimeoutOf(spec.replication.volumes) };
  return untilEnded({ cluster, type, namespace: settings.namespace, name }, waitOptions, site, signal);
}

const MAX_LISTED_OBJECTS = 20;

/**
 * Checks that every object of a recovery point is in Velero's archive. Velero marks a backup PartiallyFailed for an
 * error on any object, so the phase is ignored and each selected object is checked.
 * Returns a message for each object that is missing from the backup, although it existed before and still exists.
 * @param archived refKeys of everything in the archive
 * @param results the content of `<backup>-results.gz`
 * @throws KubeError
 */
async function missingObjects(
  archived: ReadonlySet<string>,
  { requested, live, source }: Run,
  results: unknown,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const kinds = new Set([...archived].map(kindOf));
  const { errors } = readResults(results);
  const missing = [...live.included]
    .filter(([key]) => !archived.has(key))
    .map(([key, { type, object }]) => {
      const { namespace, name } = object.metadata;
      const reasons = messagesAbout(errors, { resource: qualifiedResource(type), namespace, name });
      return { key, type, object, reasons };
    });
  // An adopted backup predates the scan of the source, so only objects with a Velero error are known to be missing.
  const suspects = requested.isAdopted ? missing.filter(({ reasons }) => reasons.length > 0) : missing;
  const messages = await inParallel(
    suspects.slice(0, MAX_LISTED_OBJECTS),
    MAX_PARALLEL_REQUESTS,
    async ({ key, type, object, reasons }) =>
      isPresent(await source.get(type, refOf(object), signal))
        ? [`${key} is not in Velero backup ${requested.name}: ${explain(reasons, kinds.has(kindOf(key)))}`]
        : [],
  );
  return messages.flat();
}

const kindOf = (key: string): string => key.slice(0, key.indexOf('/'));

function explain(errors: readonly string[], hasKind: boolean): string {
  if (errors.length > 0) return [...new Set(errors)].join('; ');
  return hasKind
    ? 'Velero gives no reason; is it labelled velero.io/exclude-from-backup?'
    : 'no object of its kind is in the backup; Velero discovers new kinds within five minutes, or when its server restarts';
}
