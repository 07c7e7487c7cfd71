/**
 * Restores objects through Velero, then applies them as the native engine does. Velero drops owner references, never
 * overwrites existing objects and skips some others. So Velero creates the missing objects, and the native apply brings
 * all of them to the state of the point, changing nothing that is already correct.
 */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { hasLoadedBackup } from '../../../domain/data/operators/first-backup.ts';
import { owningCustomResource } from '../../../domain/data/operators/operator-managed.ts';
import { identityOf, requiresIdentity } from '../../../domain/data/operators/status-identity.ts';
import { isUnfinishedRecord } from '../../../domain/graph/gitops/helm-releases.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import { DATA_VOLUME } from '../../../domain/objects/kubevirt/kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { StoreError } from '../../../system/store/store.ts';
import { type ApplyOutcome, type RestoreOptions, withNote } from '../../apply-outcome.ts';
import type { Engine, OpenPoint } from '../../engine.ts';
import { choicesOf } from '../../objects/choices.ts';
import { isDefault } from '../../restore/default-class.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { VeleroProblem } from '../location.ts';
import type { ResultMessage } from '../results/results.ts';
import type { VeleroDeps } from '../settings.ts';
import { selectNodesFor } from './data-mover-pvcs.ts';
import { pvcsWithoutDataMover } from './derived-backup.ts';
import { runWave, type WaveContext, type WaveResult } from './run-wave.ts';
import { createWaves, type Waves } from './waves.ts';

export interface RestoreDeps extends VeleroDeps {
  readonly native: Pick<Engine, 'restore'>;
  /** Keyed by point and target. Concurrent restores of the same point share one Restore. */
  readonly waves: Map<string, Waves<WaveContext, WaveResult>>;
}

/** See Engine.restore. @throws KubeError */
export async function restore(
  deps: RestoreDeps,
  point: OpenPoint,
  keys: readonly string[],
  scenario: ScenarioIdentity,
  target: Cluster,
  options: RestoreOptions,
  signal: AbortSignal,
): Promise<readonly ApplyOutcome[]> {
  const nativePvcs = pvcsWithoutDataMover(point.manifest);
  const pvcs = keys.filter((key) => nativePvcs.has(key));
  // PVCs come first. Otherwise the controller of a restored StatefulSet would create them empty.
  const created =
    pvcs.length === 0 ? [] : await deps.native.restore(point, pvcs, scenario, target, options, signal);
  if (created.some(({ kind }) => kind !== 'applied')) return created;
  const [first = ''] = keys;
  const plain = keys.filter((key) => !needsDecision(point.object(key), point));
  const wave = { point, scenario, target };
  const answer = await wavesFor(deps, wave).join(plain, signal, wave).catch(problemAsAnswer);
  if (answer.kind === 'unfinished') {
    const isWithoutPods = keys.every((key) => parseRefKey(key)?.kind === PVCS.kind);
    const problems = isWithoutPods ? await selectNodesFor(keys, point, target, signal) : [];
    return [{ kind: 'blocked', key: first, message: problems[0] ?? answer.message }];
  }
  const failedAt = keys.findIndex((key) => answer.failed.has(key));
  const succeeded = failedAt < 0 ? keys : keys.slice(0, failedAt);
  const applied = await deps.native.restore(point, succeeded, scenario, target, options, signal);
  const outcomes = withWarnings(applied, answer.warnings);
  const failedKey = keys[failedAt];
  const isStopped = outcomes.some(({ kind }) => kind !== 'applied');
  if (failedKey === undefined || isStopped) return outcomes;
  return [...outcomes, failure(failedKey, answer.failed.get(failedKey) ?? '')];
}

/**
 * Whether the object may need changes before it is created: an operator manages it, it is marked as a default and
 * the cluster may have another, its status has an identity, it has choices that the target may refuse, it is an
 * unfinished Helm record, or it would import a backup or a disk again.
 */
const needsDecision = (object: KubeObject | undefined, point: OpenPoint): boolean =>
  object !== undefined &&
  (owningCustomResource(object, point) !== undefined ||
    identityOf(object) !== undefined ||
    requiresIdentity(object) ||
    hasLoadedBackup(object, point.manifest) ||
    isDefault(object) ||
    Object.keys(choicesOf(object)).length > 0 ||
    isUnfinishedRecord(object) ||
    kindOf(object) === DATA_VOLUME);

/** Limits the warnings reported per object. */
const MAX_WARNINGS_PER_OBJECT = 3;

/**
 * Attaches Velero's warnings to their objects, by namespace and name. A warning that names no object goes to the first
 * object of its namespace, or to the first of all. Pure.
 */
export function withWarnings(
  outcomes: readonly ApplyOutcome[],
  warnings: readonly ResultMessage[],
): readonly ApplyOutcome[] {
  const attached = new Set<ResultMessage>();
  return outcomes.map((outcome) => {
    if (outcome.kind !== 'applied') return outcome;
    const { name, namespace } = outcome.object.metadata;
    const relevant = warnings.filter(
      (warning) =>
        !attached.has(warning) &&
        (warning.name === undefined
          ? warning.namespace === undefined || warning.namespace === namespace
          : warning.name === name && warning.namespace === namespace),
    );
    for (const warning of relevant) attached.add(warning);
    const texts = [...new Set(relevant.map(({ text }) => `Velero warns: ${text}`))];
    return withNote(outcome, texts.slice(0, MAX_WARNINGS_PER_OBJECT).join('; ') || undefined);
  });
}

/** Matches permanent rejections by the target. Other failures (quota, webhook, timeout) may be transient. */
const PERMANENT_ERROR = /is invalid|Invalid value|is forbidden: User|no matches for kind/;

function failure(key: string, cause: string): ApplyOutcome {
  const remedy = PERMANENT_ERROR.test(cause)
    ? 'the cluster rejects the object as captured: exclude it, or align the configuration of both clusters'
    : 'will be retried';
  const kind = PERMANENT_ERROR.test(cause) ? 'refused' : 'blocked';
  return { kind, key, message: `${key}: ${cause} (${remedy})`, why: { cause, remedy } };
}

function problemAsAnswer(error: unknown): WaveResult {
  if (error instanceof VeleroProblem || error instanceof StoreError)
    return { kind: 'unfinished', message: error.message };
  throw error;
}

function wavesFor(deps: RestoreDeps, { point, target }: WaveContext): Waves<WaveContext, WaveResult> {
  const id = `${target.name} ${target.server} ${point.digest}`;
  const known = deps.waves.get(id);
  if (known !== undefined) return known;
  const created = createWaves<WaveContext, WaveResult>(
    deps.clock,
    (keys, signal, wave) => runWave(keys, wave, deps, signal),
    // Each execution transforms the point in its own way, and the digest does not show that.
    (a, b) => a.point === b.point,
  );
  // Only restores of the same point are batched, and few run concurrently, so one entry is enough.
  deps.waves.clear();
  deps.waves.set(id, created);
  return created;
}
