/** Waits for a requested Backup to finish, and publishes its manifest if the recovery point is complete. */

import { numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Clock, fromRfc3339, type Millis } from '../../../domain/base/time.ts';
import { nextSequence } from '../../../domain/data/points/point-order.ts';
import { previouslyCopiedPvcs } from '../../../domain/data/volumes/carry-forward.ts';
import { snapshotTimeoutOf } from '../../../domain/data/volumes/snapshots.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import type { Memory } from '../../../system/memory/size-limits.ts';
import type { Log } from '../../../system/runtime/log.ts';
import { requiredKey, type Store } from '../../../system/store/store.ts';
import type { Collection } from '../../capture/collect.ts';
import { deletedNamespaceMessages } from '../../capture/deleted-namespaces.ts';
import { type CaptureResult, PointDamagedError, type Regions } from '../../engine.ts';
import { archiveKey } from '../../points/layout.ts';
import { type ListingDeps, manifestKeys, publishedPoints } from '../../points/list.ts';
import { writeManifest } from '../../points/manifest-file.ts';
import { newestPoint } from '../../points/points.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { discardBackup } from '../clean.ts';
import { veleroType } from '../location.ts';
import { VeleroProblem } from '../problem.ts';
import { logKey, readBackupFile } from '../results/backup-files.ts';
import { pvcOperations } from '../results/operations.ts';
import { describeLogErrors, withLog } from '../results/velero-log.ts';
import { failedVolumes } from '../results/volume-info.ts';
import type { VeleroSettings } from '../settings.ts';
import type { Stage } from '../stage.ts';
import { type Ended, untilEnded, type WaitOptions } from '../until-ended.ts';
import { type Assembled, assemble } from './assemble.ts';
import { copyOf } from './backup-request.ts';
import { missingObjects } from './completeness.ts';
import { withErrorWarning } from './partially-failed.ts';
import type { Requested } from './request.ts';
import { dataLossMessages, omittedVolumes, unmetRequests } from './requested-volumes.ts';

export interface VeleroDeps extends ListingDeps {
  readonly clock: Clock;
  readonly settings: VeleroSettings;
  readonly memory?: Memory | undefined;
  /** The points that this process is capturing. They are never garbage collected as incomplete. */
  readonly busy: Set<string>;
  /** Uid of the objective cluster, when known: recorded in every point. */
  readonly objective?: string | undefined;
}

export interface Run {
  readonly requested: Requested;
  /** Warnings about an unreachable recovery region, undiscoverable APIs and tolerated hook failures. */
  readonly warnings: readonly string[];
  /** The state of the source just before the Backup was requested. */
  readonly live: Collection;
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly source: Cluster;
  readonly recovery: Cluster | undefined;
  readonly isSourceHealthy: boolean;
  readonly baselines?: Regions['baselines'];
  readonly lastGood?: Regions['lastGood'];
  readonly beforePublish?: Regions['beforePublish'];
}

/** @throws VeleroProblem, KubeError, StoreError, InvalidRulesError */
export async function awaitAndPublish(
  run: Run,
  deps: VeleroDeps,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { requested, source, spec, recovery } = run;
  const { volumes } = spec.replication;
  const ended = await waitForBackup(requested.name, { source, volumes }, deps, signal);
  await run.beforePublish?.().catch(async (error: unknown) => {
    // The next capture would otherwise adopt it.
    await discardBackup(requested.name, run.scenario, source, deps, signal);
    throw error;
  });
  const result = await publishEnded(ended, run, deps, signal);
  if (result.kind !== 'captured') {
    await discardBackup(requested.name, run.scenario, source, deps, signal);
    return result;
  }
  if (recovery !== undefined) await copyBackupObject(ended.object, recovery, deps, signal);
  return result;
}

async function publishEnded(
  { stage, object }: Ended,
  run: Run,
  deps: VeleroDeps,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { name } = run.requested;
  const subject = `Velero backup ${name}`;
  const { store } = deps;
  if (stage.kind === 'failed') {
    const reason = await withLog(stage.reason, logKey(name), store, signal);
    return { kind: 'incomplete', messages: [`${subject} failed: ${reason}`] };
  }
  const deleted = await deletedNamespaceMessages(run.live, run.source, signal);
  if (deleted.length > 0) return { kind: 'incomplete', messages: deleted };
  const archive = await store.get(archiveKey(name), signal);
  if (archive === undefined) throw notInStore(name, store);
  const volumeInfo = await readBackupFile(store, name, 'volumeinfo.json.gz', signal);
  const capturedAt = fromRfc3339(run.requested.capturedAt);
  if (capturedAt === undefined)
    return {
      kind: 'incomplete',
      messages: [`${subject} has no valid capture time; a new backup will be created`],
    };
  const { live, warnings, baselines, lastGood } = run;
  const newest = await newestPoint(deps, run.scenario, signal);
  const { objective } = deps;
  const context = {
    before: newest?.manifest,
    isHealthy: run.isSourceHealthy,
    baselines,
    lastGood,
    capturedAt,
  };
  const contents = { ...context, name, archive, volumeInfo, live, warnings, objective };
  const assembled = await assemble(contents, run.scenario, run.spec, deps.clock, signal).catch(damaged);
  if (assembled.kind !== 'assembled') return assembled;
  const results = await readBackupFile(store, name, 'results.gz', signal);
  const isPartial = stage.kind === 'partially-failed';
  const problems = await problemsOf(assembled, run, { volumeInfo, results }, deps, signal);
  const [first, ...others] = problems;
  if (first !== undefined) {
    const reported = problems.join('; ');
    const logErrors = isPartial ? await describeLogErrors(reported, logKey(name), store, signal) : undefined;
    return {
      kind: 'incomplete',
      messages: [logErrors === undefined ? first : `${first}; ${logErrors}`, ...others],
    };
  }
  const complete = isPartial
    ? withErrorWarning(assembled.manifest, results, numberAt(object, 'status', 'errors'))
    : assembled.manifest;
  const keys = await manifestKeys(deps.store, run.scenario, signal);
  const sequence = nextSequence(await publishedPoints(deps, run.scenario, keys, signal));
  // Velero has written the archive, so only the manifest is encrypted. Its signature still covers both.
  const key = await requiredKey(store, signal);
  return { kind: 'captured', point: await writeManifest(store, { ...complete, sequence }, key, signal) };
}

/** Returns a message for each object or volume that belongs to the point and is missing from the backup. */
async function problemsOf(
  { manifest, archived }: Extract<Assembled, { kind: 'assembled' }>,
  run: Run,
  { volumeInfo, results }: { readonly volumeInfo: unknown; readonly results: unknown },
  deps: VeleroDeps,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { live, requested, scenario, spec } = run;
  const missing = await missingObjects(archived, run, results, signal);
  const operations = pvcOperations(
    await readBackupFile(deps.store, requested.name, 'itemoperations.json.gz', signal),
  );
  const failed = failedVolumes(manifest.volumesWithoutData, volumeInfo, operations);
  if (failed.length > 0) return [...missing, ...failed];
  const objectOf = (claim: string) => live.included.get(claim)?.object;
  const { volumes = [] } = manifest;
  const unmet = unmetRequests(volumes, spec, objectOf);
  const omitted = omittedVolumes(volumes, spec, objectOf);
  if (unmet.length > 0 || omitted.length === 0) return [...missing, ...unmet];
  const newest = await newestPoint(deps, scenario, signal);
  return [...missing, ...dataLossMessages(omitted, previouslyCopiedPvcs(newest?.manifest, spec))];
}

function damaged(error: unknown): Exclude<Assembled, { kind: 'assembled' }> | CaptureIncomplete {
  if (error instanceof PointDamagedError) return { kind: 'incomplete', messages: [error.message] };
  throw error;
}
type CaptureIncomplete = Extract<CaptureResult, { kind: 'incomplete' }>;

function notInStore(name: string, store: Store): VeleroProblem {
  return new VeleroProblem(
    'LocationMismatch',
    `Velero reports backup ${name} as complete, but it is not in ${store.location}: point the BackupStorageLocation and replication.store.s3 at the same server`,
  );
}

/** @throws what {@link untilEnded} throws */
export async function waitForBackup(
  name: string,
  { source, volumes, stopAt, queued }: FollowOptions,
  deps: VeleroDeps,
  signal: AbortSignal,
): Promise<Ended> {
  const type = await veleroType(source, 'Backup', signal);
  const { namespace } = deps.settings;
  const snapshots = snapshotTimeoutOf(volumes);
  const waitOptions: WaitOptions = stopAt === undefined ? { snapshots } : { snapshots, queued, stopAt };
  return untilEnded({ cluster: source, type, namespace, name }, waitOptions, deps, signal);
}

interface FollowOptions {
  readonly source: Cluster;
  readonly volumes: DRScenarioSpec['replication']['volumes'];
  readonly stopAt?: (stage: Stage) => boolean;
  /** How long it may stay in Velero's queue. Default: an hour. */
  readonly queued?: Millis;
}

/**
 * Copies the Backup object to the recovery cluster, because Velero's own sync takes up to two minutes.
 * A failure is only logged, because a missing copy only delays users of the `velero` CLI.
 */
async function copyBackupObject(
  backup: KubeObject,
  recovery: Cluster,
  { log }: { readonly log: Log },
  signal: AbortSignal,
): Promise<void> {
  try {
    await createIfAbsent(copyOf(backup), recovery, signal);
  } catch (error) {
    if (!(error instanceof KubeError) || signal.aborted) throw error;
    log.warn(
      { cluster: recovery.name, backup: backup.metadata.name, problem: error.message },
      'failed to copy the Backup object; Velero will sync it to this cluster automatically',
    );
  }
}
