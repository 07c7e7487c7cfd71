/**
 * Runs one wave: a Velero Restore of the selected objects of a point that are missing from the target. Returns
 * Velero's result for each object.
 */
import { isPresent, type KubeObject, parseRefKey, refOf } from '../../../api/object.ts';
import { millis, minutes, toRfc3339 } from '../../../domain/base/time.ts';
import { awaitsDataMover } from '../../../domain/data/volumes/pvc-data-state.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent, MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import { NAMESPACES } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { deferred } from '../../../system/runtime/disposal.ts';
import type { Log } from '../../../system/runtime/log.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { listOwn, removeOldWaves, removeWave } from '../clean.ts';
import { checkLocation, veleroType } from '../location.ts';
import {
  type RestoredAs,
  type ResultMessage,
  readPacked,
  readRestored,
  readResults,
} from '../results/results.ts';
import { withLog } from '../results/velero-log.ts';
import {
  API_VERSION,
  GROUP,
  ownerLabels,
  pointOfWave,
  restoreFile,
  type VeleroDeps,
  type VeleroSettings,
  type VeleroSite,
  waveName,
} from '../settings.ts';
import { describeStage, type End, ITEM_OPERATION_HOURS, isEnd, type Ongoing } from '../stage.ts';
import { describeTransfers, type Followed, untilEnded } from '../until-ended.ts';
import { dataMoverPvcs, unpopulatedPvcs } from './data-mover-pvcs.ts';
import { type Derivation, type Derived, derive, pvcsWithoutDataMover } from './derived-backup.ts';

export type WaveContext = Pick<Derivation, 'point' | 'scenario' | 'target'>;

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

/** `cluster` is the target. */
type Wave = VeleroSite & Pick<WaveContext, 'point'>;

/** A call returns after this time, so that the waiting step can report progress. */
const MAX_WAIT_PER_CALL = millis(15_000);

/** @throws VeleroProblem, KubeError, StoreError */
export async function runWave(
  keys: readonly string[],
  { point, scenario, target }: WaveContext,
  deps: VeleroDeps,
  signal: AbortSignal,
): Promise<WaveResult> {
  const wave = { ...deps, point, scenario, cluster: target };
  const pvcs = await dataMoverPvcs(keys, point, target, signal);
  const isOver = ![...pvcs.values()].some(awaitsDataMover);
  if (isOver && (await absentOf(keys, wave, signal)).length === 0) {
    await cleanUp(wave, signal);
    return { kind: 'ended', failed: unpopulatedPvcs(pvcs), warnings: [] };
  }
  const { settings, store, clock } = deps;
  // Read access is enough: Antipode writes the temporary backup, and Velero writes restore results even if ReadOnly.
  await checkLocation(target, settings, 'read', signal);
  const earlier = await awaitEarlierWaves(keys, wave, signal);
  if (earlier.kind === 'unfinished' || earlier.failed.size > 0) return earlier;
  const absent = await absentOf(keys, wave, signal);
  if (absent.length === 0)
    return { ...earlier, failed: unpopulatedPvcs(await dataMoverPvcs(keys, point, target, signal)) };
  const name = waveName(point.manifest.name, absent);
  const type = await veleroType(target, 'Restore', signal);
  // A Restore of the same name that Velero is still deleting would be mistaken for the new one.
  if ((await target.get(type, { namespace: settings.namespace, name }, signal)) !== undefined)
    return {
      kind: 'unfinished',
      message: `Velero in ${target.name} has not removed the restore ${name} yet: check that the Velero server is running`,
    };
  const derivation = { name, point, keys: absent, scenario, settings, target };
  const derived = await derive(derivation, toRfc3339(clock.now()), store, signal);
  await createIfAbsent(derived.record, target, signal);
  await createIfAbsent(restoreRequest(derived, scenario, settings), target, signal);
  const answer = await awaitWave(name, absent, wave, signal);
  if (answer.kind === 'unfinished') return answer;
  return { ...answer, warnings: [...earlier.warnings, ...answer.warnings] };
}

/**
 * Cleans up when there is nothing to restore. A killed operator may have left a finished Restore, and after a failover
 * no pruning runs soon that would remove it.
 */
async function cleanUp(wave: Wave, signal: AbortSignal): Promise<void> {
  const { cluster, log } = wave;
  if ((await cluster.typeFor({ group: GROUP, kind: 'Restore' }, signal)) === undefined) return;
  const problem = (await orError(removeOldWaves(wave, signal), StoreError))?.message;
  if (problem !== undefined)
    log.warn({ cluster: cluster.name, problem }, 'failed to clean up after restores, will retry later');
}

/**
 * Waits for the Restores that earlier calls or a previous operator started. Velero would run them first anyway, and
 * they may contain the requested objects.
 */
async function awaitEarlierWaves(
  keys: readonly string[],
  wave: Wave,
  signal: AbortSignal,
): Promise<WaveResult> {
  const { items } = await listOwn('Restore', 'Wave', wave, signal);
  const warnings: ResultMessage[] = [];
  for (const { metadata } of items) {
    // The results of a Restore that is being deleted have already been read.
    if (metadata.deletionTimestamp !== undefined) continue;
    const answer = await awaitWave(metadata.name, keys, wave, signal);
    // It must end first, or its transfer could fill a new PVC of the same name with the other point's data.
    if (answer.kind === 'unfinished' && pointOfWave(metadata.name) !== wave.point.manifest.name)
      return {
        ...answer,
        message: `${answer.message}. An earlier attempt started it from another recovery point. If it is stuck, run in ${wave.cluster.name}: kubectl -n ${wave.settings.namespace} delete restores.velero.io ${metadata.name}`,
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
  wave: Wave,
  signal: AbortSignal,
): Promise<WaveResult> {
  const { point, cluster, settings, busy } = wave;
  const type = await veleroType(cluster, 'Restore', signal);
  const followed = { cluster, type, namespace: settings.namespace, name };
  busy.add(name);
  using _ = deferred(() => busy.delete(name));
  const options = { snapshots: minutes(5), maxWait: MAX_WAIT_PER_CALL };
  const { stage } = await untilEnded(followed, options, wave, signal);
  if (!isEnd(stage)) return { kind: 'unfinished', message: await describeWait(followed, stage, signal) };
  const { failed, warnings } = await readRestoreOutcome(name, keys, stage, wave, signal);
  await removeWave(name, wave, signal);
  const pvcs = await dataMoverPvcs(keys, point, cluster, signal);
  return { kind: 'ended', failed: new Map([...failed, ...unpopulatedPvcs(pvcs)]), warnings };
}

async function describeWait(followed: Followed, stage: Ongoing, signal: AbortSignal) {
  const { cluster, name } = followed;
  if (stage.kind === 'untaken')
    return `Velero in ${cluster.name} has not started restore ${name} yet: it runs one restore at a time; check that the Velero server is running`;
  const moves =
    stage.kind === 'running' && stage.part === 'volumes'
      ? await describeTransfers(followed, 'all', signal)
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

/** Returns the sorted keys of the objects to create. Antipode updates existing ones itself. @throws KubeError */
async function absentOf(keys: readonly string[], { point, cluster }: Wave, signal: AbortSignal) {
  const nativePvcs = pvcsWithoutDataMover(point.manifest);
  const veleroKeys = keys.filter((key) => !nativePvcs.has(key));
  const absent = await inParallel(veleroKeys, MAX_PARALLEL_REQUESTS, async (key) => {
    const object = point.object(key);
    return object !== undefined && (await isAbsent(object, cluster, signal)) ? [key] : [];
  });
  return absent.flat().toSorted();
}

/** Also returns false if the object cannot be created yet because its kind or namespace is missing. */
async function isAbsent(object: KubeObject, target: Cluster, signal: AbortSignal): Promise<boolean> {
  const { namespace } = object.metadata;
  const type = await target.typeFor(refOf(object), signal);
  if (type === undefined) return false;
  if (namespace !== undefined && !isPresent(await target.get(NAMESPACES, { name: namespace }, signal)))
    return false;
  return (await target.get(type, object.metadata, signal)) === undefined;
}

/** This warning is ignored, because Antipode applies the point's state to existing objects afterwards. */
const ALREADY_EXISTS = /already exists/;

/**
 * Reads Velero's results for the objects of a finished Restore.
 * @param keys the objects that the Restore should have created. @throws StoreError
 */
export async function readRestoreOutcome(
  restore: string,
  keys: readonly string[],
  stage: End,
  { store, log }: { readonly store: Store; readonly log: Log },
  signal: AbortSignal,
): Promise<Omit<Extract<WaveResult, { kind: 'ended' }>, 'kind'>> {
  const explained = (reason: string) => withLog(reason, restoreFile(restore, 'logs.gz'), store, signal);
  if (stage.kind === 'failed') {
    const reason = await explained(stage.reason);
    const failed = new Map(keys.map((key) => [key, `Velero restore ${restore} failed: ${reason}`]));
    return { failed, warnings: [] };
  }
  const [results, list] = await Promise.all(
    ['results.gz', 'resource-list.json.gz'].map((file) =>
      readPacked(store, restoreFile(restore, file), signal),
    ),
  );
  const { errors, warnings } = readResults(results);
  const restored = readRestored(list);
  const failed = new Map<string, string>();
  for (const key of keys) {
    const messages = failureOf(key, restored.get(key), errors);
    if (messages === undefined) continue;
    const text = messages.length === 0 ? await explained('no reason given') : messages.join('; ');
    failed.set(key, `Velero could not restore it: ${text}`);
  }
  const others = [...errors.filter(({ name }) => name === undefined), ...warnings];
  const reported = others.filter(({ text }) => !ALREADY_EXISTS.test(text));
  for (const { text } of reported) log.warn({ restore, text }, 'Velero restore warning');
  return { failed, warnings: reported };
}

/**
 * Returns the errors for an object: undefined if it was restored or is not mentioned, and an empty list if it failed
 * without a message. Errors are matched by namespace and name, because only a cluster can map their plural to a kind.
 */
function failureOf(
  key: string,
  action: RestoredAs | undefined,
  errors: readonly ResultMessage[],
): readonly string[] | undefined {
  if (action === 'created' || action === 'updated') return undefined;
  const ref = parseRefKey(key);
  const messages = errors.filter((error) => error.name === ref?.name && error.namespace === ref?.namespace);
  if (messages.length > 0) return [...new Set(messages.map(({ text }) => text))];
  return action === 'failed' ? [] : undefined;
}
