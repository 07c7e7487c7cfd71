/** Runs the preflight checks of a Restore before it changes anything. controllers/preflight/table.ts lists them. */

import { isDeepStrictEqual } from 'node:util';
import { at } from '../../../api/fields.ts';
import { isPresent, type KubeObject, parseRefKey } from '../../../api/object.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { reduceManifest } from '../../../domain/data/transforms/transform-manifest.ts';
import { describeOnlyCopies } from '../../../domain/data/volumes/uncopied-data.ts';
import { onlyCopiesIn } from '../../../domain/executions/protection/inventory.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { isPvcKey, liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { podsOf } from '../../../recovery/pvc-restore/hold.ts';
import { normalize } from '../../../replication/objects/normalize.ts';
import { pvcAlreadyExists } from '../../../replication/restore/blockers.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { runChecks, textOf } from '../../preflight/run.ts';
import type { Report } from '../../preflight/table.ts';
import type { RestoreContext } from './in-region.ts';
import { attemptCheck, gatherFor } from './move-preflight.ts';
import { dataSettingsOf, type StepContext } from './step.ts';

const conclude = ({ findings, notes }: Report<'restore' | 'swap'>): Observation =>
  findings.length === 0
    ? { kind: 'done', message: 'the preflight checks passed', notes: notes.map(textOf) }
    : {
        kind: 'failed',
        message: `nothing was changed: ${firstFew(findings.map(textOf), 2, '; ')}. To restore anyway, use --skip-preflight (spec.skipPreflight)`,
      };

const unlessSkipped = async (
  context: StepContext,
  signal: AbortSignal,
  check: () => Promise<Observation>,
): Promise<Observation> =>
  context.world.execution.spec.skipPreflight === true
    ? { kind: 'done', message: 'the preflight checks were skipped' }
    : attemptCheck(check(), context, signal);

/** `spec.skipPreflight` does not lift this refusal. @param stopped Pods, or workloads whose Pods would be replaced */
function refusalToStop(stopped: readonly KubeObject[], context: StepContext): Observation | undefined {
  const lost = describeOnlyCopies(onlyCopiesIn(stopped, dataSettingsOf(context)));
  return lost === undefined ? undefined : { kind: 'failed', message: `nothing was changed: ${lost}` };
}

/** A swap deletes the Pods of its PVCs. @throws KubeError */
export async function checkSwap(
  pvcs: readonly KubeObject[],
  cluster: Cluster,
  context: StepContext,
  signal: AbortSignal,
): Promise<Observation> {
  const pods = await podsOf(cluster, { pvcs, members: [] }, signal);
  const check = async () => conclude(await runChecks('swap', { region: { cluster }, pvcs, pods }, signal));
  return refusalToStop(pods, context) ?? unlessSkipped(context, signal, check);
}

const templateOf = (workload: KubeObject | undefined) =>
  workload && at(normalize(workload), 'spec', 'template');

/** The rollout of a reverted Pod template deletes the Pods. @throws KubeError */
export async function checkObjects(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { point, target, options, cache } = context;
  const { overwrites = [] } = options;
  const live = await attemptCheck(liveObjects(target, [...overwrites], signal), context, signal);
  if ('kind' in live) return live;
  const reverted = live.filter(({ object }) => object.kind !== 'Namespace' && isPresent(object));
  const rolledOut = reverted
    .filter(({ key, object }) => !isDeepStrictEqual(templateOf(object), templateOf(point.object(key))))
    .map(({ object }) => object);
  const check = async (): Promise<Observation> => {
    const pvc = reverted.find(({ key }) => isPvcKey(key));
    if (pvc !== undefined) return { kind: 'failed', message: pvcAlreadyExists(pvc.key, target.name).message };
    cache.notCreated ??= await notCreatedNow(context, signal);
    const created = { ...point, manifest: reduceManifest(point.manifest, cache.notCreated, 'NotChosen') };
    const gathered = await gatherFor(created, context, signal);
    if ('kind' in gathered) return gathered;
    const report = await runChecks('restore', { ...gathered, context, reverted }, signal);
    cache.dryRun = undefined;
    cache.notCreated = undefined;
    return conclude(report);
  };
  return refusalToStop(rolledOut, context) ?? unlessSkipped(context, signal, check);
}

/** The keys of the objects that exist, or that wait for their namespace to terminate. @throws KubeError */
async function notCreatedNow(
  { point, target }: RestoreContext,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const keys = point.manifest.objects.map(({ key }) => key);
  const live = new Map((await liveObjects(target, keys, signal)).map(({ key, object }) => [key, object]));
  const isWaiting = (key: string): boolean =>
    live.get(`Namespace/${parseRefKey(key)?.namespace}`)?.metadata.deletionTimestamp !== undefined;
  return new Set(keys.filter((key) => live.has(key) || isWaiting(key)));
}
