/** Reports on the Pod of a staging volume, and collects its result. */
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { describeProgress } from '../../../../domain/base/progress.ts';
import { instant, millis } from '../../../../domain/base/time.ts';
import { mayLackBlocks, showsOmission } from '../../../../domain/data/mover/block-copy.ts';
import {
  afterFill,
  afterRejection,
  COMPARED_ANNOTATION,
  FILLING_ANNOTATION,
  HOLDS_ANNOTATION,
  LACKS_OWNERS_ANNOTATION,
  needsOnlyComparison,
} from '../../../../domain/data/mover/fill-journal.ts';
import { explainFailure } from '../../../../domain/data/mover/pod.ts';
import type { RepositoryHealth } from '../../../../domain/data/mover/repository-health.ts';
import { type BusyState, runTimeOf } from '../../../../domain/data/mover/staging-state.ts';
import type { MoverFailure, MoverResult } from '../../../../domain/data/mover/task.ts';
import {
  afterRestored,
  evidenceOf,
  evidencePatch,
  withUnknownContent,
} from '../../../../domain/data/mover/volume-evidence.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import { getOne, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PVCS } from '../../../../system/kube/resource-types.ts';
import type { StagingProgress } from '../../../volume-requests.ts';
import { whyNotStarted } from '../../task-pods.ts';
import { REPORT_EVERY, type Reporting, reportProgress } from '../pods.ts';
import { diagnose, isDamage, updateHealth } from '../repository/health.ts';
import { goalOf, removeAlias } from './staging.ts';
import type { Staging } from './staging-request.ts';
import { seedName } from './start-fill.ts';
import { fillerIn, keepAfter } from './waiting-filler.ts';

type Running = Pick<BusyState, 'pod' | 'staged'>;
type AwaitedPod = Running & Pick<BusyState, 'age'>;

/** A pre-filled volume may be the last copy of the data, so a comparison that cannot run must not lock it away. */
export const withWayOut = (problem: string, { metadata }: KubeObject, staging: Staging): string =>
  needsOnlyComparison(metadata.annotations, goalOf(staging))
    ? `${problem}. To use the pre-filled volume unchecked, run in ${staging.region.name}: kubectl -n ${MOVER_NAMESPACE} annotate --overwrite pvc ${metadata.name} ${COMPARED_ANNOTATION}=skip`
    : problem;

/** @throws KubeError */
export async function describeStart(
  { pod, staged, age }: AwaitedPod,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  if (age < REPORT_EVERY) return { kind: 'waiting', message: 'starting a mover Pod', awaitedPod: pod };
  const why = await whyNotStarted(pod, staging.region, signal);
  const message = withWayOut(`starting a mover Pod: ${why}`, staged, staging);
  return { kind: 'waiting', message, awaitedPod: pod };
}

export async function describeRun(
  { pod, age }: AwaitedPod,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  // A waiting Pod answers over its connection, and keeps running. Without a connection it ends as any other does.
  const awaitedPod = fillerIn(pod, staging) === undefined ? pod : undefined;
  const running = { kind: 'waiting', isProgressing: true, awaitedPod } as const;
  if (age < REPORT_EVERY) return { ...running, message: 'restoring its data' };
  const progress = await reportProgress(pod, staging, reportingOf(staging), signal);
  return { ...running, message: `restoring its data: ${describeProgress(progress)}` };
}

const reportingOf = ({ point, claim, purpose, region }: Staging): Reporting => ({
  scenario: point.manifest.scenario,
  transfer: {
    claim: objectKey(claim),
    operation: purpose === 'Refresh' ? 'Prefill' : 'Restore',
    region: region.name,
  },
});

/** Records the result in the journal, and deletes the Pod unless it waits. @throws KubeError, StoreError */
export async function recordResult(
  result: MoverResult,
  { pod, staged }: Running,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  const { mover, region } = staging;
  const { scenario, transfer } = reportingOf(staging);
  mover.transfers.end(scenario, transfer);
  const failed = await recordInJournal(result, { pod, staged }, staging, signal);
  // A failed request can leave the seed's alias volume without its PVC.
  const seed =
    (await getOne(region, PERSISTENT_VOLUMES, { name: seedName(staged) }, signal)) ??
    (await getOne(region, PVCS, { namespace: MOVER_NAMESPACE, name: seedName(staged) }, signal));
  if (seed !== undefined) await removeAlias(seedName(staged), staging, signal);
  // Never by force, even after the mover has exited: the kubelet must first release the volume.
  if (!keepAfter(result, { pod, staged }, staging)) await removeOne(region, pod, signal);
  if (failed !== undefined) {
    const message = withWayOut(explainFailure(failed, region.name), staged, staging);
    // The Pod may have been started for another snapshot.
    const isCurrent = staged.metadata.annotations?.[FILLING_ANNOTATION] === staging.restic.snapshot;
    return { kind: 'failed', message, isDamaged: isCurrent && isDamage(failed) };
  }
  const message = result.kind === 'Restored' ? 'its data is restored' : 'restoring its data';
  return { kind: 'waiting', message, isProgressing: true, isBrief: true };
}

type Restored = Extract<MoverResult, { kind: 'Restored' }>;

/**
 * Records the result of a Pod that filled or compared a staging volume.
 * @returns the failure, unless the volume can be used. @throws KubeError, StoreError
 */
export async function recordInJournal(
  result: MoverResult,
  { pod, staged }: Running,
  staging: Staging,
  signal: AbortSignal,
): Promise<MoverFailure | undefined> {
  const { mover, region, restic } = staging;
  const annotate = (annotations: object): Promise<KubeObject> =>
    patchOne(region, staged, { metadata: { annotations } }, signal);
  const evidence = evidenceOf(staged, mover.clock.now());
  if (result.kind === 'Failed' && result.isUnwritten === true)
    await annotate(evidencePatch({ ...evidence, attempting: undefined }));
  if (result.kind === 'Restored') await recordSuccess(result, { pod, staged }, staging, signal);
  // A block device no longer has the content that its journal names.
  if (result.kind === 'Differs' && restic.blocks !== undefined) {
    mover.log.warn(
      { cluster: region.name, claim: objectKey(staging.claim) },
      'a pre-filled device has changed, so all its blocks are compared',
    );
    await annotate({ [HOLDS_ANNOTATION]: null, ...evidencePatch(withUnknownContent(evidence)) });
  }
  if (result.kind !== 'Failed') return undefined;
  // The image rejected the task, but the volume may be usable without it.
  const unchecked =
    result.reason === 'InvalidTask'
      ? afterRejection(staged.metadata.annotations, goalOf(staging))
      : undefined;
  if (unchecked !== undefined) {
    await annotate({ ...unchecked, ...evidencePatch({ ...evidence, answeredAt: evidence.startedAt }) });
    return undefined;
  }
  // Nothing was written, so the next attempt must refuse those files too.
  if (result.reason === 'VolumeNotEmpty') await annotate({ [FILLING_ANNOTATION]: null });
  const snapshot = staged.metadata.annotations?.[FILLING_ANNOTATION] ?? restic.snapshot;
  const copy = snapshot === restic.snapshot ? restic : { snapshot };
  const startedAt = instant(evidence.startedAt ?? 0);
  return diagnose(result, { repository: restic.repository, copy, startedAt }, mover, signal);
}

async function recordSuccess(
  result: Restored,
  { pod, staged }: Running,
  staging: Staging,
  signal: AbortSignal,
): Promise<void> {
  const { mover, region, restic, claim, purpose } = staging;
  const { snapshot, bytesWritten, lacksOwners, wasDownloaded, reread } = result;
  const before = evidenceOf(staged, mover.clock.now());
  const ranFor = millis(Math.min(runTimeOf(pod), mover.clock.now() - (before.startedAt ?? 0)));
  const evidence = afterRestored(before, result, goalOf(staging), ranFor);
  const annotations = {
    ...afterFill(staged.metadata.annotations, { ...goalOf(staging), snapshot }, mover.clock.now()),
    ...evidencePatch(evidence),
    // A comparison of fingerprints sets no owners, so its result does not clear this.
    ...(lacksOwners === true && { [LACKS_OWNERS_ANNOTATION]: 'true' }),
  };
  const { blocks } = restic;
  const withOmission = ({ omissions = [] }: RepositoryHealth) =>
    mayLackBlocks(blocks?.trackedAt, omissions)
      ? {}
      : { omissions: [...omissions, { from: blocks?.verifiedSince ?? 0, until: mover.clock.now() }] };
  // This marks the points, and makes the next copy compare all blocks. A failover must not wait for the store.
  if (purpose === 'Refresh' && snapshot === restic.snapshot && showsOmission(result, blocks))
    await updateHealth(mover, restic.repository, withOmission, signal);
  await patchOne(region, staged, { metadata: { annotations } }, signal);
  mover.log.info(
    { cluster: region.name, claim: objectKey(claim), snapshot, bytesWritten, lacksOwners, reread },
    'filled a volume',
  );
  // The first download counts as the first pass over a new repository.
  const withRotation = ({ rotation = evidence.rotation }: RepositoryHealth) => ({ rotation });
  if (wasDownloaded === true && purpose === 'Refresh')
    await updateHealth(mover, restic.repository, withRotation, signal);
}
