/** Saves the result of a fill that no scenario or execution follows any more, so that its Pod can be deleted. */

import type { KubeObject } from '../../../../api/object.ts';
import type { Instant } from '../../../../domain/base/time.ts';
import {
  afterFill,
  FILLING_ANNOTATION,
  HOLDS_ANNOTATION,
  LACKS_OWNERS_ANNOTATION,
} from '../../../../domain/data/mover/fill-journal.ts';
import { podState } from '../../../../domain/data/mover/pod.ts';
import { isSpent } from '../../../../domain/data/mover/staging-state.ts';
import type { MoverResult } from '../../../../domain/data/mover/task.ts';
import {
  afterRestored,
  evidenceOf,
  evidencePatch,
  withUnknownContent,
} from '../../../../domain/data/mover/volume-evidence.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { getOne, patchOne } from '../../../../system/kube/requests.ts';
import { PODS, PVCS } from '../../../../system/kube/resource-types.ts';

/** @throws KubeError */
export async function recordUnattendedFill(
  { metadata }: KubeObject,
  region: Cluster,
  now: Instant,
  signal: AbortSignal,
): Promise<void> {
  // Read before the Pod, so that the patch conflicts if another fill has started since.
  const staged = await getOne(region, PVCS, metadata, signal);
  const pod = await getOne(region, PODS, metadata, signal);
  const state = pod && podState(pod);
  if (staged === undefined || pod === undefined || state?.kind !== 'ended' || isSpent(pod, staged)) return;
  const annotations = journalAfter(state.result, staged, now);
  if (annotations !== undefined) await patchOne(region, staged, { metadata: { annotations } }, signal);
}

/** After any other result, the journal already shows an interrupted fill. */
function journalAfter(result: MoverResult, staged: KubeObject, now: Instant): object | undefined {
  const evidence = evidenceOf(staged, now);
  if (result.kind === 'Differs')
    return { [HOLDS_ANNOTATION]: null, ...evidencePatch(withUnknownContent(evidence)) };
  if (result.kind === 'Failed' && result.reason === 'VolumeNotEmpty') return { [FILLING_ANNOTATION]: null };
  if (result.kind !== 'Restored') return undefined;
  const { snapshot, lacksOwners } = result;
  return {
    ...afterFill(staged.metadata.annotations, { snapshot, isForHandOver: false }, now),
    // The size of the data is not known here, so the slice is compared again.
    ...evidencePatch(afterRestored(evidence, { ...result, reread: undefined }, { snapshot, bytes: 0 })),
    ...(lacksOwners === true && { [LACKS_OWNERS_ANNOTATION]: 'true' }),
  };
}
