/** Brings a staging volume to a snapshot. Each call does the next step and returns, so it can resume anywhere. */

import { type KubeObject, objectKey } from '../../../api/object.ts';
import {
  COMPARED_ANNOTATION,
  FILLING_ANNOTATION,
  isComparisonSkipped,
  isFilled,
  needsOnlyComparison,
} from '../../../domain/mover/fill-journal.ts';
import { explainFailure, podState } from '../../../domain/mover/pod.ts';
import { describeProgress } from '../../../domain/mover/progress.ts';
import { MOVER_NAMESPACE } from '../../../domain/mover/settings.ts';
import { failure, type MoverResult } from '../../../domain/mover/task.ts';
import { sameContentPatch } from '../../../domain/mover/volume-evidence.ts';
import { elapsed, fromRfc3339, type Millis, minutes } from '../../../domain/time.ts';
import { snapshotTimeoutOf } from '../../../domain/volumes/snapshot-timeout.ts';
import { KubeError } from '../../../kube/errors.ts';
import { getOne, patchOne, removeOne } from '../../../kube/requests.ts';
import { POD, PVC, VOLUME } from '../kinds.ts';
import { recordInJournal } from './fill-result.ts';
import { isDamage } from './health.ts';
import { lacksTask, REPORT_EVERY, type Reporting, reportProgress, whyNotStarted } from './pods.ts';
import { removeMoverObjects, volumeOfClaim } from './remove.ts';
import {
  createStagedClaim,
  goalOf,
  refuseSharedFolder,
  rereadOf,
  type Staging,
  type StagingProgress,
  stagedClaims,
  stagingSelector,
  whyUnsuitable,
} from './staging.ts';
import { seedName, startFill } from './start-fill.ts';

export type FillState =
  | StagingProgress
  | { readonly kind: 'filled'; readonly staged: KubeObject; readonly volume: KubeObject };

/** A Pod that is still terminating after this is on a lost node. */
const STUCK_AFTER = minutes(2);

/**
 * A background refresh and an execution may work on the same volume, but never at the same time. The volume
 * controller writes to the same objects, so a write conflict only means that the step has to be repeated.
 */
export async function withStagingLock<T>(
  staging: Pick<Staging, 'region' | 'maker' | 'restic' | 'isSpare'> & {
    readonly mover: Pick<Staging['mover'], 'slots'>;
  },
  signal: AbortSignal,
  step: () => Promise<T>,
): Promise<T | StagingProgress> {
  const key = `staging ${staging.region.name} ${stagingSelector(staging)}`;
  try {
    return await staging.mover.slots.run({ key, limit: 1 }, signal, step);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 'Conflict') throw error;
    return { kind: 'waiting', message: `retrying after a write conflict: ${error.message}` };
  }
}

/** Call it with the staging lock. @throws KubeError, StoreError */
export async function fillStep(staging: Staging, signal: AbortSignal): Promise<FillState> {
  const { region, mover } = staging;
  const [found] = await stagedClaims(region, stagingSelector(staging), signal);
  let staged = found ?? (await createStagedClaim(staging, signal));
  if (typeof staged === 'string') return { kind: 'failed', message: staged };
  const pod = await getOne(region, POD, staged.metadata, signal);
  if (pod !== undefined) return followPod(pod, staged, staging, signal);
  const volume = await volumeOfClaim(staged, region, signal);
  const unsuitable = await whyUnsuitable(staged, volume, staging, signal);
  if (unsuitable !== undefined) {
    mover.log.info(
      { cluster: region.name, claim: objectKey(staging.claim), because: unsuitable },
      'replacing a pre-filled volume',
    );
    await removeMoverObjects(region, stagingSelector(staging), signal);
    return { kind: 'waiting', message: `a new volume is filled, because ${unsuitable}` };
  }
  const refusal = volume && (await refuseSharedFolder(staged, volume, region, signal));
  if (refusal !== undefined) return { kind: 'failed', message: refusal };
  const annotations = sameContentPatch(staged, staging.restic);
  if (annotations !== undefined)
    staged = await patchOne(region, staged, { metadata: { annotations } }, signal);
  if (
    volume !== undefined &&
    rereadOf(staged, staging) === undefined &&
    isFilled(staged.metadata.annotations, goalOf(staging), mover.clock.now())
  )
    return { kind: 'filled', staged, volume };
  const started = await startFill(staged, staging, signal);
  return started.kind === 'failed'
    ? { ...started, message: withWayOut(started.message, staged, staging) }
    : started;
}

/** A pre-filled volume may be the last copy of the data, so a comparison that cannot run must not lock it away. */
const withWayOut = (problem: string, { metadata }: KubeObject, staging: Staging): string =>
  needsOnlyComparison(metadata.annotations, goalOf(staging))
    ? `${problem}. To use the pre-filled volume unchecked, run in ${staging.region.name}: kubectl -n ${MOVER_NAMESPACE} annotate --overwrite pvc ${metadata.name} ${COMPARED_ANNOTATION}=skip`
    : problem;

async function followPod(
  pod: KubeObject,
  staged: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<FillState> {
  const { mover, region } = staging;
  const since = (time = ''): Millis => elapsed(fromRfc3339(time) ?? mover.clock.now(), mover.clock.now());
  const { creationTimestamp, deletionTimestamp } = pod.metadata;
  if (deletionTimestamp !== undefined) {
    if (since(deletionTimestamp) > STUCK_AFTER)
      await removeMoverObjects(region, stagingSelector(staging), signal);
    return { kind: 'waiting', message: 'waiting for the previous mover Pod to end' };
  }
  if (isComparisonSkipped(staged.metadata.annotations, goalOf(staging))) {
    await removeOne(region, pod, signal);
    return { kind: 'waiting', message: 'stopping the comparison of its pre-filled volume' };
  }
  const state = podState(pod);
  if (state.kind === 'ended') return recordResult(state.result, pod, staged, staging, signal);
  const age = since(creationTimestamp);
  if (state.kind === 'running') {
    if (age < REPORT_EVERY) return { kind: 'waiting', message: 'restoring its data', isProgressing: true };
    const progress = await reportProgress(pod, staging, reportingOf(staging), signal);
    return {
      kind: 'waiting',
      message: `restoring its data: ${describeProgress(progress)}`,
      isProgressing: true,
    };
  }
  if (await lacksTask(pod, region, signal)) {
    await removeOne(region, pod, signal);
    return { kind: 'waiting', message: 'replacing a mover Pod that has no task' };
  }
  if (age < REPORT_EVERY) return { kind: 'waiting', message: 'starting a mover Pod' };
  const why = await whyNotStarted(pod, region, signal);
  if (age < snapshotTimeoutOf(staging.volumes))
    return { kind: 'waiting', message: withWayOut(`starting a mover Pod: ${why}`, staged, staging) };
  return recordResult(failure('NotStarted', why), pod, staged, staging, signal);
}

const reportingOf = ({ point, claim, operation, region }: Staging): Reporting => ({
  scenario: point.manifest.scenario,
  transfer: { claim: objectKey(claim), operation, region: region.name },
});

async function recordResult(
  result: MoverResult,
  pod: KubeObject,
  staged: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<FillState> {
  const { mover, region } = staging;
  const { scenario, transfer } = reportingOf(staging);
  mover.transfers.end(scenario, transfer);
  const failed = await recordInJournal(result, staged, staging, signal);
  // A failed request can leave the seed's alias volume without its PVC.
  const seed =
    (await getOne(region, VOLUME, { name: seedName(staged) }, signal)) ??
    (await getOne(region, PVC, { namespace: MOVER_NAMESPACE, name: seedName(staged) }, signal));
  if (seed !== undefined)
    await removeMoverObjects(
      region,
      stagingSelector(staging),
      signal,
      ({ metadata }) => metadata.name === seedName(staged),
    );
  // Never by force, even after the mover has exited: the kubelet must first release the volume.
  await removeOne(region, pod, signal);
  if (failed !== undefined) {
    const message = withWayOut(explainFailure(failed, region.name), staged, staging);
    // The Pod may have been started for another snapshot.
    const isCurrent = staged.metadata.annotations?.[FILLING_ANNOTATION] === staging.restic.snapshot;
    return { kind: 'failed', message, isDamaged: isCurrent && isDamage(failed) };
  }
  return {
    kind: 'waiting',
    message: result.kind === 'Restored' ? 'its data is restored' : 'restoring its data',
    isProgressing: true,
    isBrief: true,
  };
}
