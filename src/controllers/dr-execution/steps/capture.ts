/** The final capture of a move. The source region is fenced, so the capture contains every write. */

import { at } from '../../../api/fields.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Transfer } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted } from '../../../domain/base/first-few.ts';
import { describeProgress } from '../../../domain/base/progress.ts';
import { millis, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { inStoreOf } from '../../../domain/data/points/point-data.ts';
import { describeLosses, lossesIn } from '../../../domain/data/points/source-losses.ts';
import { describeRegression } from '../../../domain/data/readiness-baseline/last-good.ts';
import { pvcNameFromKey } from '../../../domain/data/volumes/unprotected.ts';
import { hasRunningWorkload } from '../../../domain/executions/report/running-pods.ts';
import { claimNamesOf } from '../../../domain/objects/pod-template.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { readSpared } from '../../../recovery/fencing/fence.ts';
import { isolatedPods } from '../../../recovery/fencing/isolate-pods.ts';
import { livePods } from '../../../recovery/fencing/stop-pods.ts';
import { captureObstacle } from '../../../recovery/pvc-restore/unsettled.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { summaryOf } from '../../../replication/points/list.ts';
import { withRunningTemplates } from '../../../replication/points/point-to-restore.ts';
import { rulesOf } from '../../../system/kube/confined-cluster.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { cancelRead, readInBackground } from '../../background-read.ts';
import { unlessDamaged } from '../../departure-point.ts';
import { refusedCapture } from '../../dr-scenario/capture/capture-with-spec.ts';
import { judgeCapture } from '../../dr-scenario/capture/hold-deleted-objects.ts';
import { executionsOf } from '../../executions.ts';
import type { FinalCapture } from '../cache.ts';
import { replan } from '../move/replan.ts';
import { plannedSpec } from '../open-point.ts';
import { type FenceContext, fenceStep } from './fencing.ts';
import { noteProgress, shouldGiveUp } from './give-up.ts';
import { readServed } from './read-served.ts';
import type { StepContext } from './step.ts';
import { joinMessages } from './unapplied.ts';

/** Recovery point names have a resolution of one second. */
const NAME_RESOLUTION = seconds(1);
/** A failover has no time to read more than this again. It then trusts the sizes and times of files, like other captures. */
const MAX_FULL_READ = 2 ** 30;

export const capture = fenceStep({
  side: 'from',
  stage: 'over',
  work: async (fence, context, signal) => {
    const { world, cache, deps } = context;
    const request = {
      id: 'last',
      what: `the final capture of ${fence.side.region}`,
      read: (readSignal: AbortSignal) => takeFinalCapture(fence, context, readSignal),
      // Only the step's timeout applies, and a running mover extends it.
      limit: millis(Number.POSITIVE_INFINITY),
    };
    const outcome = await outcomeOf(readInBackground(cache.run.finalCapture, request, deps, signal), signal);
    if (outcome.kind !== 'done') {
      if (context.step.optional || !shouldGiveUp(outcome, context)) throw outcome.error;
      cancelRead(cache.run.finalCapture);
      return { kind: 'failed', message: outcome.error.message };
    }
    const reading = outcome.value;
    if (reading.kind === 'reading') {
      const progress = progressOf(deps.transfers.of(fence.scenario));
      if (progress.kind === 'waiting' && progress.isProgressing === true) noteProgress(context);
      return progress;
    }
    const copied = reading.value;
    const replanned = copied.kind === 'failed' ? copied : replan(world, fence.move, copied.point);
    if (replanned.kind === 'failed') {
      cancelRead(cache.run.finalCapture);
      return { kind: 'failed', message: replanned.message };
    }
    const { plan, steps } = replanned;
    cache.point.opened = undefined;
    const units = counted(steps.filter(({ kind }) => kind === 'Restore').length, 'unit');
    return {
      kind: 'done',
      message: `${plan.recoveryPoint} is verified, with ${units}`,
      replanned: { plan, steps },
      // Such a copy is only as certain as the point before it, so the report counts the loss from there.
      ...(copied.kind === 'copied' &&
        copied.trustsTimestamps && { token: world.plan.pointConfirmedAt ?? world.plan.pointCapturedAt }),
    };
  },
});

/** A running mover counts as progress, because it stops itself when it stalls. */
export function progressOf(transfers: readonly Transfer[]): Observation {
  const copies = transfers
    .filter(({ operation }) => operation === 'Backup')
    .map((copy) => `copying ${pvcNameFromKey(copy.claim)}: ${describeProgress(copy)}`);
  return copies.length === 0
    ? { kind: 'waiting', message: 'objects and data are being copied' }
    : { kind: 'waiting', message: joinMessages(copies), isProgressing: true };
}

function withoutFullRead({ replication, ...spec }: DRScenarioSpec): DRScenarioSpec {
  const volumes = { ...replication.volumes, mover: { ...replication.volumes.mover, fullReadOnMove: false } };
  return { ...spec, replication: { ...replication, volumes } };
}

/** @throws KubeError, StoreError */
async function takeFinalCapture(
  fence: FenceContext,
  context: StepContext,
  signal: AbortSignal,
): Promise<FinalCapture> {
  const [{ cluster, scenario, side }, { step, world, cache, deps }] = [fence, context];
  const writer = (await isolatedPods(cluster, side, signal)).find(
    (pod) => claimNamesOf(at(pod, 'spec')).length > 0,
  );
  if (writer !== undefined)
    return {
      kind: 'failed',
      message: `Pod ${writer.metadata.name} is only isolated, and can still write to its PVC`,
    };
  const { status = {} } = cache.scenario ?? {};
  const isRestoreKnown = status.unsettledRestore !== undefined;
  const obstacle = await captureObstacle({ cluster, scenario }, { ...side, isRestoreKnown }, signal);
  if (obstacle !== undefined) return { kind: 'failed', message: obstacle };
  const { acceptedSpec, placement, recoveryPoints: listed = [] } = status;
  const record = acceptedSpec && { spec: acceptedSpec, placement, sourceRules: rulesOf(cluster) };
  const engine = deps.engine(plannedSpec(world));
  const stored = deps.points(plannedSpec(world));
  const inStore = inStoreOf(world.acceptedSpec, world.plan.store);
  const target = deps.clusters.region(world.plan.recoveryRegion);
  const recovery = target.kind === 'available' ? target.cluster : undefined;
  // The failover may have opened the point from its regional copy, so the store's may be damaged.
  const lastGood = step.optional
    ? await stored.open(world.plan.recoveryPoint, signal).catch(unlessDamaged)
    : undefined;
  // A scenario that was just created lists no points, and neither does that of `antipode recover`.
  const points = listed.length === 0 && lastGood ? [summaryOf(lastGood)] : listed;
  const sizes = status.volumes ?? lastGood?.manifest.volumes?.map(({ restic }) => restic) ?? [];
  const bytes = sizes.reduce((sum, volume) => sum + (volume?.bytes ?? 0), 0);
  const spec = step.optional && bytes > MAX_FULL_READ ? withoutFullRead(inStore) : inStore;
  const { baselines } = cache.run.served ?? (await readServed(fence, context, signal));
  const regions = { source: cluster, recovery, isSourceFenced: true, baselines, lastGood };
  const attempt = () =>
    engine.capture({ ...scenario, uid: world.plan.scenarioUid, record }, spec, regions, signal);
  const first = await attempt();
  // An evicted mover Pod, or a name that an interrupted capture has taken, does not justify a rollback.
  const result =
    first.kind === 'incomplete' ? await deps.clock.sleep(NAME_RESOLUTION, signal).then(attempt) : first;
  if (result.kind !== 'captured' && result.kind !== 'unchanged') return refusedCapture(result);
  // A point that looks destroyed is never verified, so nothing offers it or fills a volume from it.
  const history = { status, points, executions: await executionsOf(scenario, deps.objective, signal) };
  const judging = { spec, points: stored, now: deps.clock.now() };
  const { judgement } = await judgeCapture(result.point.manifest, history, judging, signal);
  const losses = lossesIn(judgement);
  if (losses.length > 0 && step.optional) return { kind: 'failed', message: describeLosses(losses) };
  if (losses.length > 0)
    return {
      kind: 'failed',
      message: `${describeLosses(losses)}. The move would overwrite the good copies in ${world.plan.recoveryRegion}. Resolve the DRScenario's SourceIntact condition first or, if the application empties a PVC when it stops, list that in spec.replication.volumes.mover.volatile`,
    };
  const [unmet] = result.point.manifest.unmetNeeds ?? [];
  const earlier = points.find(({ name }) => name === world.plan.recoveryPoint);
  // The last writes are of no use to an application that could start only from the earlier point.
  if (step.optional && unmet !== undefined && earlier?.unmetNeeds === undefined)
    return { kind: 'failed', message: unmet };
  const verification = await stored.verify(result.point, spec, regions, signal);
  if (verification.kind === 'mismatch')
    return { kind: 'failed', message: verification.differences.slice(0, 5).join('; ') };
  // With several API servers, another one may have loaded the fence later than the one that was probed.
  const spared = (await readSpared({ cluster, scenario }, signal)) ?? [];
  const [pod] = await livePods(cluster, { ...side, spared }, signal);
  if (pod !== undefined)
    return {
      kind: 'failed',
      message: `Pod ${pod.metadata.name} started despite the fence and may have written data after the capture`,
    };
  const { manifest, digest } = result.point;
  const point = await stored.open(manifest.name, signal);
  const regression = lastGood && regressionOf(lastGood, point);
  if (regression !== undefined) return { kind: 'failed', message: regression };
  // The source stays fenced if the failover ends unfinished, and the next one must find this point.
  if (step.optional)
    await stored.recordVerification(manifest.name, { at: toRfc3339(verification.at), digest }, signal);
  const trustsTimestamps =
    step.optional === true &&
    spec.replication.volumes.mover?.fullReadOnMove === false &&
    manifest.volumes?.some(({ restic }) => restic !== undefined) === true;
  return { kind: 'copied', point, trustsTimestamps };
}

function regressionOf(lastGood: OpenPoint, final: OpenPoint): string | undefined {
  const runs = (point: OpenPoint): boolean => hasRunningWorkload(withRunningTemplates(point));
  return runs(lastGood) && !runs(final)
    ? `since recovery point ${lastGood.manifest.name}, every workload was deleted`
    : describeRegression(lastGood.manifest, final.manifest);
}
