/** Tells whether the pre-filled volumes can be handed over for a recovery point without reading the bucket. */
import type { KubeObject } from '../../../api/object.ts';
import { HOLDS_ANNOTATION } from '../../../domain/mover/fill-journal.ts';
import { podState } from '../../../domain/mover/pod.ts';
import { evidenceOf } from '../../../domain/mover/volume-evidence.ts';
import type { PointManifest } from '../../../domain/protection/point.ts';
import { instant } from '../../../domain/time.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { getOne } from '../../../kube/requests.ts';
import { POD, type PointOwner, selectorOf } from '../kinds.ts';
import { MOVER_LABEL, moverId } from './marks.ts';
import { stagedClaims, stagingKey } from './staging.ts';

/** Returns the point's PVCs whose data would have to be downloaded. @throws KubeError */
export async function notPrefilled(
  { volumes = [] }: PointManifest,
  { region, maker }: { readonly region: Cluster; readonly maker: PointOwner },
  signal: AbortSignal,
): Promise<readonly string[]> {
  const moved = volumes.flatMap(({ claim, restic }) => (restic === undefined ? [] : [{ claim, restic }]));
  if (moved.length === 0) return [];
  const staged = await stagedClaims(region, selectorOf(maker, 'staging'), signal);
  const held = new Map(
    await Promise.all(
      staged.map(
        async (pvc) => [pvc.metadata.labels?.[MOVER_LABEL], await snapshotIn(pvc, region, signal)] as const,
      ),
    ),
  );
  return moved
    .filter(({ restic }) =>
      [false, true].every(
        (isSpare) => held.get(moverId(maker, stagingKey({ restic, isSpare }))) !== restic.snapshot,
      ),
    )
    .map(({ claim }) => claim);
}

async function snapshotIn(
  staged: KubeObject,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const holds = staged.metadata.annotations?.[HOLDS_ANNOTATION];
  if (holds !== undefined) return holds;
  // Once the source has failed, nothing records the result of the last refresh.
  const pod = await getOne(region, POD, staged.metadata, signal);
  const state = pod && podState(pod);
  if (state?.kind === 'ended' && state.result.kind === 'Restored') return state.result.snapshot;
  // A refresh that could not reach the bucket has changed nothing. The hand-over checks that by the fingerprint.
  return evidenceOf(staged, instant(0)).equal?.snapshot;
}
