/** Reports on the Pod of a staging volume, and collects its result. */

import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { describeProgress } from '../../../../domain/base/progress.ts';
import type { Millis } from '../../../../domain/base/time.ts';
import {
  COMPARED_ANNOTATION,
  FILLING_ANNOTATION,
  needsOnlyComparison,
} from '../../../../domain/data/mover/fill-journal.ts';
import { explainFailure, isWaitingPod } from '../../../../domain/data/mover/pod.ts';
import type { BusyState } from '../../../../domain/data/mover/staging-state.ts';
import type { MoverResult } from '../../../../domain/data/mover/task.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import { getOne, removeOne } from '../../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PVCS } from '../../../../system/kube/resource-types.ts';
import type { StagingProgress } from '../../../volume-requests.ts';
import { whyNotStarted } from '../../task-pods.ts';
import { REPORT_EVERY, type Reporting, reportProgress } from '../pods.ts';
import { removeMoverObjects } from '../remove.ts';
import { isDamage } from '../repository/health.ts';
import { recordInJournal } from './fill-result.ts';
import { goalOf, stagingSelector } from './staging.ts';
import type { Staging } from './staging-request.ts';
import { seedName } from './start-fill.ts';
import { keepAfter } from './waiting-filler.ts';

type Running = Pick<BusyState, 'pod' | 'staged'>;

/** A pre-filled volume may be the last copy of the data, so a comparison that cannot run must not lock it away. */
export const withWayOut = (problem: string, { metadata }: KubeObject, staging: Staging): string =>
  needsOnlyComparison(metadata.annotations, goalOf(staging))
    ? `${problem}. To use the pre-filled volume unchecked, run in ${staging.region.name}: kubectl -n ${MOVER_NAMESPACE} annotate --overwrite pvc ${metadata.name} ${COMPARED_ANNOTATION}=skip`
    : problem;

/** @throws KubeError */
export async function describeStart(
  { pod, staged }: Running,
  age: Millis,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  if (age < REPORT_EVERY) return { kind: 'waiting', message: 'starting a mover Pod', awaitedPod: pod };
  const why = await whyNotStarted(pod, staging.region, signal);
  return {
    kind: 'waiting',
    message: withWayOut(`starting a mover Pod: ${why}`, staged, staging),
    awaitedPod: pod,
  };
}

export async function describeRun(
  { pod }: Running,
  age: Millis,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  // A waiting Pod answers over its connection, and keeps running.
  const running = {
    kind: 'waiting',
    isProgressing: true,
    awaitedPod: isWaitingPod(pod) ? undefined : pod,
  } as const;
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
  if (seed !== undefined)
    await removeMoverObjects(
      region,
      stagingSelector(staging),
      signal,
      ({ metadata }) => metadata.name === seedName(staged),
    );
  // Never by force, even after the mover has exited: the kubelet must first release the volume.
  if (!keepAfter(result, { pod, staged }, staging)) await removeOne(region, pod, signal);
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
