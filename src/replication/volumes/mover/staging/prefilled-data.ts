/** Tells whether the pre-filled volumes can be handed over for a recovery point without reading the bucket. */

import { textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { type Instant, instant } from '../../../../domain/base/time.ts';
import { FILLING_ANNOTATION } from '../../../../domain/data/mover/fill-journal.ts';
import { podState } from '../../../../domain/data/mover/pod.ts';
import { isBeingMoved } from '../../../../domain/data/mover/staging-size.ts';
import { isSpent } from '../../../../domain/data/mover/staging-state.ts';
import {
  contentIdOf,
  evidenceOf,
  isRecentlySeen,
  namesOfContent,
} from '../../../../domain/data/mover/volume-evidence.ts';
import type { PointManifest, ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { getOne } from '../../../../system/kube/requests.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import { MOVER_LABEL, type PointOwner, selectorOf } from '../../kinds.ts';
import { moverId } from '../marks.ts';
import { asideKey, stagedClaims, stagingKey } from './staging.ts';

/**
 * Returns the point's PVCs whose data would have to be downloaded.
 * @param now if given, a volume counts only if its last comparison succeeded and is recent. Status needs that
 * evidence, whereas a failover compares the volume itself.
 * @throws KubeError
 */
export async function notPrefilled(
  { volumes = [] }: PointManifest,
  { region, creator }: { readonly region: Cluster; readonly creator: PointOwner },
  signal: AbortSignal,
  now?: Instant,
): Promise<readonly string[]> {
  const moved = volumes.flatMap(({ claim, restic }) => (restic === undefined ? [] : [{ claim, restic }]));
  if (moved.length === 0) return [];
  const all = await stagedClaims(region, selectorOf(creator, 'staging'), signal);
  const staged = all
    .filter((pvc) => now === undefined || !isBeingMoved(pvc, all))
    .filter((pvc) => textAt(pvc, 'status', 'phase') !== 'Lost')
    .filter(
      (pvc) => now === undefined || (!isUnfinished(pvc) && isRecentlySeen(evidenceOf(pvc, now).seenAt, now)),
    );
  const held = new Set(
    await Promise.all(
      staged.map(
        async (pvc) => `${pvc.metadata.labels?.[MOVER_LABEL]} ${await contentIn(pvc, region, signal)}`,
      ),
    ),
  );
  const isHeld = (restic: ResticCopy): boolean => {
    const names = namesOfContent(restic);
    const keys = [stagingKey({ restic }), stagingKey({ restic, isSpare: true }), ...names.map(asideKey)];
    return keys.some((key) => names.some((name) => held.has(`${moverId(creator, key)} ${name}`)));
  };
  return moved.filter(({ restic }) => !isHeld(restic)).map(({ claim }) => claim);
}

const isUnfinished = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[FILLING_ANNOTATION] !== undefined;

/** Only content with a fingerprint counts, because without one the hand-over compares the volume with the bucket. */
async function contentIn(
  staged: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  // Once the source has failed, nothing records the result of the last refresh.
  const pod = isUnfinished(staged) ? await getOne(region, PODS, staged.metadata, signal) : undefined;
  const state = pod === undefined || isSpent(pod, staged) ? undefined : podState(pod);
  if (state?.kind === 'ended' && state.result.kind === 'Restored')
    return state.result.fingerprint === undefined ? undefined : state.result.snapshot;
  // A refresh that could not reach the bucket has changed nothing. The hand-over checks that by the fingerprint.
  const { equal } = evidenceOf(staged, instant(0));
  return equal && contentIdOf(equal);
}
