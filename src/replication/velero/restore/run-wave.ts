/**
 * Runs one wave: a Velero Restore of the selected objects of a point that are missing from the target. Returns
 * Velero's result for each object.
 */
import { groupOf, isPresent, type KubeObject } from '../../../api/object.ts';
import { type Clock, millis, minutes, toRfc3339 } from '../../../domain/base/time.ts';
import { awaitsDataMover } from '../../../domain/data/volumes/pvc-data-state.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import type { Log } from '../../../system/runtime/log.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';
import type { OpenPoint } from '../../engine.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { removeOldWaves, removeWave } from '../clean.ts';
import { describeTransfers } from '../data-transfers.ts';
import { checkLocation, veleroType } from '../location.ts';
import type { ResultMessage } from '../results/results.ts';
import {
  API_VERSION,
  GROUP,
  ownerLabels,
  pointOfWave,
  selectorFor,
  type VeleroSettings,
  waveName,
} from '../settings.ts';
import { describeStage, ITEM_OPERATION_HOURS, isEnd, type Stage } from '../stage.ts';
import { type Followed, untilEnded } from '../until-ended.ts';
import { dataMoverPvcs, unpopulatedPvcs } from './data-mover-pvcs.ts';
import { type Derived, derive } from './derived-backup.ts';
import { pvcsWithoutDataMover } from './pvc-uploads.ts';
import { readRestoreOutcome } from './restore-outcome.ts';

export interface WaveDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
  readonly settings: VeleroSettings;
  /** The restores that this process is waiting for. They must not be cleaned up as leftovers. */
  readonly busy: Set<string>;
}

export interface WaveContext {
  readonly point: OpenPoint;
  readonly scenario: ScenarioIdentity;
  readonly target: Cluster;
}

export type WaveResult =
  /** `failed` has Velero's errors by refKey. Other objects were restored, or were not Velero's to create. */
  | {
      readonly kind: 'ended';
      readonly failed: ReadonlyMap<string, string>;
      /** Velero's other messages, about these objects or about none. */
      readonly warnings: readonly ResultMessage[];
    }
  /** The next call finds the Restore and continues to wait for it. */
  | { readonly kind: 'unfinished'; readonly message: string };

/** A call returns after this time, so that the waiting step can report progress. */
const MAX_WAIT_PER_CALL = millis(15_000);

/** @throws VeleroProblem, KubeError, StoreError */
export async function runWave(
  keys: readonly string[],
  wave: WaveContext,
  deps: WaveDeps,
  signal: AbortSignal,
): Promise<WaveResult> {
  const { point, scenario, target } = wave;
  const pvcs = await dataMoverPvcs(keys, point, target, signal);
  const isOver = ![...pvcs.values()].some(awaitsDataMover);
  if (isOver && (await absentOf(keys, point, target, signal)).length === 0) {
    await cleanUp(wave, deps, signal);
    return { kind: 'ended', failed: unpopulatedPvcs(pvcs), warnings: [] };
  }
  const { settings, store, clock } = deps;
  // Read access is enough: Antipode writes the temporary backup, and Velero writes restore results even if ReadOnly.
  await checkLocation(target, settings, 'read', signal);
  const earlier = await awaitEarlierWaves(keys, wave, deps, signal);
  if (earlier.kind === 'unfinished' || earlier.failed.size > 0) return earlier;
  const absent = await absentOf(keys, point, target, signal);
  if (absent.length === 0)
    return { ...earlier, failed: unpopulatedPvcs(await dataMoverPvcs(keys, point, target, signal)) };
  const name = waveName(point.manifest.name, absent);
  const type = await veleroType(target, 'Restore', signal);
  // A Restore of the same name that Velero is still deleting would be mistaken for the new one.
  if ((await target.get(type, { namespace: settings.namespace, name }, signal)) !== undefined)
    return { kind: 'unfinished', message: describeRemoval(name, target) };
  const derivation = { name, point, keys: absent, scenario, settings, target };
  const derived = await derive(derivation, toRfc3339(clock.now()), store, signal);
  await createIfAbsent(derived.record, target, signal);
  await createIfAbsent(restoreRequest(derived, scenario, settings), target, signal);
  const answer = await awaitWave(name, absent, wave, deps, signal);
  if (answer.kind === 'unfinished') return answer;
  return { ...answer, warnings: [...earlier.warnings, ...answer.warnings] };
}

/**
 * Cleans up when there is nothing to restore. A killed operator may have left a finished Restore, and after a failover
 * no pruning runs soon that would remove it.
 */
async function cleanUp(
  { scenario, target }: WaveContext,
  deps: WaveDeps,
  signal: AbortSignal,
): Promise<void> {
  if ((await target.typeFor({ group: GROUP, kind: 'Restore' }, signal)) === undefined) return;
  try {
    await removeOldWaves(scenario, target, deps.busy, deps, signal);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    deps.log.warn(
      { cluster: target.name, problem: error.message },
      'failed to clean up after restores, will retry later',
    );
  }
}

/**
 * Waits for the Restores that earlier calls or a previous operator started. Velero would run them first anyway, and
 * they may contain the requested objects.
 */
async function awaitEarlierWaves(
  keys: readonly string[],
  wave: WaveContext,
  deps: WaveDeps,
  signal: AbortSignal,
): Promise<WaveResult> {
  const { scenario, target } = wave;
  const type = await veleroType(target, 'Restore', signal);
  const labelSelector = selectorFor(scenario, 'Wave');
  const { items } = await target.list(type, { namespace: deps.settings.namespace, labelSelector }, signal);
  const warnings: ResultMessage[] = [];
  for (const { metadata } of items) {
    // The results of a Restore that is being deleted have already been read.
    if (metadata.deletionTimestamp !== undefined) continue;
    const answer = await awaitWave(metadata.name, keys, wave, deps, signal);
    // It must end first, or its transfer could fill a new PVC of the same name with the other point's data.
    if (answer.kind === 'unfinished' && pointOfWave(metadata.name) !== wave.point.manifest.name)
      return {
        ...answer,
        message: `${answer.message}. An earlier attempt started it from another recovery point. If it is stuck, run in ${target.name}: kubectl -n ${deps.settings.namespace} delete restores.velero.io ${metadata.name}`,
      };
    if (answer.kind === 'unfinished' || answer.failed.size > 0) return answer;
    warnings.push(...answer.warnings);
  }
  return { kind: 'ended', failed: new Map(), warnings };
}

/** Waits up to MAX_WAIT_PER_CALL for the Restore, and removes it if it has finished. */
async function awaitWave(
  name: string,
  keys: readonly string[],
  { point, target }: WaveContext,
  deps: WaveDeps,
  signal: AbortSignal,
): Promise<WaveResult> {
  const type = await veleroType(target, 'Restore', signal);
  const followed = { cluster: target, type, namespace: deps.settings.namespace, name };
  deps.busy.add(name);
  try {
    const { stage } = await untilEnded(
      followed,
      { snapshots: minutes(5), maxWait: MAX_WAIT_PER_CALL },
      deps,
      signal,
    );
    if (!isEnd(stage)) return { kind: 'unfinished', message: await describeWait(followed, stage, signal) };
    const { failed, warnings } = await readRestoreOutcome(name, keys, stage, deps, signal);
    await removeWave(name, target, deps, signal);
    const pvcs = await dataMoverPvcs(keys, point, target, signal);
    return { kind: 'ended', failed: new Map([...failed, ...unpopulatedPvcs(pvcs)]), warnings };
  } finally {
    deps.busy.delete(name);
  }
}

const describeRemoval = (name: string, { name: cluster }: Cluster): string =>
  `Velero in ${cluster} has not removed the restore ${name} yet: check that the Velero server is running`;

async function describeWait({ cluster, namespace, name }: Followed, stage: Stage, signal: AbortSignal) {
  if (stage.kind === 'untaken')
    return `Velero in ${cluster.name} has not started restore ${name} yet: it runs one restore at a time; check that the Velero server is running`;
  const moves =
    stage.kind === 'running' && stage.part === 'volumes'
      ? await describeTransfers({ kind: 'Restore', namespace, name }, cluster, signal)
      : undefined;
  const progress = [describeStage(stage), ...(moves === undefined ? [] : [moves])].join('; ');
  return `Velero in ${cluster.name} is restoring: ${progress} (restore ${name})`;
}

/** The Restore needs no filters, because its backup contains exactly the objects to restore. */
function restoreRequest(
  { record, namespaceMapping }: Derived,
  scenario: ScenarioIdentity,
  { namespace }: VeleroSettings,
): KubeObject {
  const { name } = record.metadata;
  return {
    apiVersion: API_VERSION,
    kind: 'Restore',
    metadata: { name, namespace, labels: ownerLabels(scenario, 'Wave') },
    spec: {
      backupName: name,
      includeClusterResources: true,
      namespaceMapping,
      itemOperationTimeout: `${ITEM_OPERATION_HOURS}h0m0s`,
      // Existing objects are not changed, because Antipode may not own them.
      existingResourcePolicy: 'none',
    },
  };
}

const MAX_CONCURRENT_REQUESTS = 8;

/** Returns the sorted keys of the objects to create. Antipode updates existing ones itself. @throws KubeError */
async function absentOf(
  keys: readonly string[],
  point: OpenPoint,
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const nativePvcs = pvcsWithoutDataMover(point.manifest);
  const veleroKeys = keys.filter((key) => !nativePvcs.has(key));
  const absent = await inParallel(veleroKeys, MAX_CONCURRENT_REQUESTS, async (key) => {
    const object = point.object(key);
    return object !== undefined && (await isAbsent(object, target, signal)) ? [key] : [];
  });
  return absent.flat().toSorted();
}

/** Also returns false if the object cannot be created yet because its kind or namespace is missing. */
async function isAbsent(object: KubeObject, target: Cluster, signal: AbortSignal): Promise<boolean> {
  const { namespace } = object.metadata;
  const group = groupOf(object.apiVersion);
  const type = await target.typeFor({ group, kind: object.kind }, signal);
  if (type === undefined) return false;
  if (namespace !== undefined) {
    const namespaces = await target.typeFor({ apiVersion: 'v1', kind: 'Namespace' }, signal);
    const namespaceObject = namespaces && (await target.get(namespaces, { name: namespace }, signal));
    if (!isPresent(namespaceObject)) return false;
  }
  return (await target.get(type, object.metadata, signal)) === undefined;
}
