/**
 * A refresh changes a volume in place, so it is unusable meanwhile. A PVC in `mover.spare` has two staging volumes
 * that are refreshed in turn, and one of them always has a complete state.
 */
import { FILLING_ANNOTATION, HOLDS_ANNOTATION } from '../../../../domain/data/mover/fill-journal.ts';
import { evidenceOf, sameContentPatch } from '../../../../domain/data/mover/volume-evidence.ts';
import { handOversIn, stagedClaims, stagingSelector } from './staging.ts';
import type { Staging } from './staging-request.ts';

/**
 * Chooses the volume to work on. The choice stays the same while that work goes on.
 * @param alternates whether this is a refresh that must leave the newer volume alone
 * @throws KubeError
 */
export async function withChosenVolume(
  staging: Staging,
  alternates: boolean,
  signal: AbortSignal,
): Promise<Staging> {
  const { region, restic, mover, volumes } = staging;
  if ((volumes?.mover?.spare ?? []).length === 0) return staging;
  const rank = async (isSpare: boolean): Promise<number> => {
    const labelSelector = stagingSelector({ ...staging, isSpare });
    if ((await handOversIn(region, labelSelector, signal)).length > 0) return Number.POSITIVE_INFINITY;
    const [staged] = await stagedClaims(region, labelSelector, signal);
    if (staged === undefined) return 0;
    const { [HOLDS_ANNOTATION]: holds, [FILLING_ANNOTATION]: filling } = staged.metadata.annotations ?? {};
    if ((holds ?? filling) === restic.snapshot) return Number.MAX_VALUE;
    if (sameContentPatch(staged, restic) !== undefined) return Number.MAX_SAFE_INTEGER;
    const { startedAt = 0 } = evidenceOf(staged, mover.clock.now());
    // A refresh continues an incomplete volume, or else takes the older one. An execution takes the newer one.
    return alternates && holds !== undefined ? -startedAt : startedAt + 1;
  };
  const [first, spare] = await Promise.all([rank(false), rank(true)]);
  return { ...staging, isSpare: spare > first };
}
