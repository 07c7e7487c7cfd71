/** Records the result of a Pod that filled or compared a staging volume. */

import { type KubeObject, objectKey } from '../../../api/object.ts';
import {
  afterFill,
  afterRejection,
  FILLING_ANNOTATION,
  LACKS_OWNERS_ANNOTATION,
} from '../../../domain/mover/fill-journal.ts';
import type { MoverFailure, MoverResult } from '../../../domain/mover/task.ts';
import { afterRestored, evidenceOf, evidencePatch } from '../../../domain/mover/volume-evidence.ts';
import { instant } from '../../../domain/time.ts';
import { patchOne } from '../kinds.ts';
import { diagnose, updateHealth } from './health.ts';
import { goalOf, type Staging } from './staging.ts';

/** @returns the failure, unless the volume can be used. @throws KubeError, StoreError */
export async function recordInJournal(
  result: MoverResult,
  staged: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<MoverFailure | undefined> {
  const { mover, region, restic } = staging;
  const { annotations: journal } = staged.metadata;
  if (result.kind === 'Restored') await recordSuccess(result, staged, staging, signal);
  if (result.kind !== 'Failed') return undefined;
  const evidence = evidenceOf(staged, mover.clock.now());
  const unchecked = result.reason === 'InvalidTask' ? afterRejection(journal, goalOf(staging)) : undefined;
  if (unchecked !== undefined) {
    const annotations = { ...unchecked, ...evidencePatch({ ...evidence, answeredAt: evidence.startedAt }) };
    await patchOne(region, staged, { metadata: { annotations } }, signal);
    return undefined;
  }
  // Nothing was written, so the next attempt must refuse those files too.
  if (result.reason === 'VolumeNotEmpty')
    await patchOne(region, staged, { metadata: { annotations: { [FILLING_ANNOTATION]: null } } }, signal);
  const snapshot = journal?.[FILLING_ANNOTATION] ?? restic.snapshot;
  return diagnose(
    result,
    { repository: restic.repository, snapshot, startedAt: instant(evidence.startedAt ?? 0) },
    mover,
    signal,
  );
}

async function recordSuccess(
  result: Extract<MoverResult, { kind: 'Restored' }>,
  staged: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<void> {
  const { mover, region, restic, claim, operation } = staging;
  const { snapshot, bytesWritten, lacksOwners, wasDownloaded, reread } = result;
  const evidence = afterRestored(evidenceOf(staged, mover.clock.now()), result, restic.bytes);
  const annotations = {
    ...afterFill(staged.metadata.annotations, { ...goalOf(staging), snapshot }, mover.clock.now()),
    ...evidencePatch(evidence),
    // A comparison of fingerprints sets no owners, so its result does not clear this.
    ...(lacksOwners === true && { [LACKS_OWNERS_ANNOTATION]: 'true' }),
  };
  await patchOne(region, staged, { metadata: { annotations } }, signal);
  mover.log.info(
    { cluster: region.name, claim: objectKey(claim), snapshot, bytesWritten, lacksOwners, reread },
    'filled a volume',
  );
  // The first download counts as the first pass over a new repository.
  if (wasDownloaded === true && operation === 'Prefill')
    await updateHealth(
      mover,
      restic.repository,
      ({ rotation = evidence.rotation }) => ({ rotation }),
      signal,
    );
}
