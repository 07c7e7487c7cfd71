/** Records the result of a Pod that filled or compared a staging volume. */

import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { instant, millis } from '../../../../domain/base/time.ts';
import { mayLackBlocks, showsOmission } from '../../../../domain/data/mover/block-copy.ts';
import {
  afterFill,
  afterRejection,
  FILLING_ANNOTATION,
  HOLDS_ANNOTATION,
  LACKS_OWNERS_ANNOTATION,
} from '../../../../domain/data/mover/fill-journal.ts';
import { type BusyState, runTimeOf } from '../../../../domain/data/mover/staging-state.ts';
import type { MoverFailure, MoverResult } from '../../../../domain/data/mover/task.ts';
import {
  afterRestored,
  evidenceOf,
  evidencePatch,
  withUnknownContent,
} from '../../../../domain/data/mover/volume-evidence.ts';
import { patchOne } from '../../../../system/kube/requests.ts';
import { diagnose, updateHealth } from '../repository/health.ts';
import { goalOf } from './staging.ts';
import type { Staging } from './staging-request.ts';

type Restored = Extract<MoverResult, { kind: 'Restored' }>;

/** What the Pod's result means for its volume. */
type FillEnd =
  | { readonly kind: 'Filled'; readonly result: Restored }
  /** A block device no longer has the content that its journal names. */
  | { readonly kind: 'DeviceChanged' }
  /** The image rejected the task, but the volume can be used without it. */
  | { readonly kind: 'Unchecked'; readonly journal: object }
  | { readonly kind: 'NothingToRecord' }
  | { readonly kind: 'Failed'; readonly failure: MoverFailure };

function fillEndOf(result: MoverResult, staged: KubeObject, staging: Staging): FillEnd {
  if (result.kind === 'Restored') return { kind: 'Filled', result };
  if (result.kind === 'Differs' && staging.restic.blocks !== undefined) return { kind: 'DeviceChanged' };
  if (result.kind !== 'Failed') return { kind: 'NothingToRecord' };
  const journal =
    result.reason === 'InvalidTask'
      ? afterRejection(staged.metadata.annotations, goalOf(staging))
      : undefined;
  return journal === undefined ? { kind: 'Failed', failure: result } : { kind: 'Unchecked', journal };
}

/** @returns the failure, unless the volume can be used. @throws KubeError, StoreError */
export async function recordInJournal(
  result: MoverResult,
  { pod, staged }: Pick<BusyState, 'pod' | 'staged'>,
  staging: Staging,
  signal: AbortSignal,
): Promise<MoverFailure | undefined> {
  const { mover, region, restic } = staging;
  const annotate = (annotations: object): Promise<KubeObject> =>
    patchOne(region, staged, { metadata: { annotations } }, signal);
  const evidence = evidenceOf(staged, mover.clock.now());
  if (result.kind === 'Failed' && result.isUnwritten === true)
    await annotate(evidencePatch({ ...evidence, attempting: undefined }));
  const end = fillEndOf(result, staged, staging);
  switch (end.kind) {
    case 'Filled':
      await recordSuccess(end.result, { pod, staged }, staging, signal);
      return undefined;
    case 'DeviceChanged':
      mover.log.warn(
        { cluster: region.name, claim: objectKey(staging.claim) },
        'a pre-filled device has changed, so all its blocks are compared',
      );
      await annotate({ [HOLDS_ANNOTATION]: null, ...evidencePatch(withUnknownContent(evidence)) });
      return undefined;
    case 'Unchecked':
      await annotate({ ...end.journal, ...evidencePatch({ ...evidence, answeredAt: evidence.startedAt }) });
      return undefined;
    case 'NothingToRecord':
      return undefined;
    case 'Failed': {
      // Nothing was written, so the next attempt must refuse those files too.
      if (end.failure.reason === 'VolumeNotEmpty') await annotate({ [FILLING_ANNOTATION]: null });
      const snapshot = staged.metadata.annotations?.[FILLING_ANNOTATION] ?? restic.snapshot;
      const overlay = snapshot === restic.snapshot ? restic.overlay : undefined;
      return diagnose(
        end.failure,
        { repository: restic.repository, snapshot, overlay, startedAt: instant(evidence.startedAt ?? 0) },
        mover,
        signal,
      );
    }
  }
}

async function recordSuccess(
  result: Restored,
  { pod, staged }: Pick<BusyState, 'pod' | 'staged'>,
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
  // This marks the points, and makes the next copy compare all blocks. A failover must not wait for the store.
  if (purpose === 'Refresh' && snapshot === restic.snapshot && showsOmission(result, blocks))
    await updateHealth(
      mover,
      restic.repository,
      ({ omissions = [] }) =>
        mayLackBlocks(blocks?.trackedAt, omissions)
          ? {}
          : { omissions: [...omissions, { from: blocks?.verifiedSince ?? 0, until: mover.clock.now() }] },
      signal,
    );
  await patchOne(region, staged, { metadata: { annotations } }, signal);
  mover.log.info(
    { cluster: region.name, claim: objectKey(claim), snapshot, bytesWritten, lacksOwners, reread },
    'filled a volume',
  );
  // The first download counts as the first pass over a new repository.
  if (wasDownloaded === true && purpose === 'Refresh')
    await updateHealth(
      mover,
      restic.repository,
      ({ rotation = evidence.rotation }) => ({ rotation }),
      signal,
    );
}
