/**
 * Keeps the layers of a zone from growing for ever. A copy stores the remaining blocks of mostly overwritten layers
 * again, and a layer without current blocks is dropped. Pure.
 */
import { BLOCK, blocksIn, INDEX_ENTRY, LAYER_BLOCKS, type Layer } from './block-image.ts';

/** Every snapshot lists every layer. */
const MAX_LAYERS = 512;

/**
 * With tracking, a copy can do without the indexes, whose size follows the device. They are downloaded only when that
 * costs little beside the changes since the last time.
 */
export const areIndexesDue = (layers: readonly Layer[], changed: number): boolean =>
  layers.length > MAX_LAYERS || changed * BLOCK >= 4 * blocksIn(layers) * INDEX_ENTRY;

/**
 * A merge adds at most half to the changed blocks. Only too many layers can make it store more: one full layer.
 * @param layers with the number of their blocks that no later layer has
 * @returns by layer ID, how many of those blocks to store again
 */
export function planMerge(
  layers: readonly (Layer & { readonly current: number })[],
  changed: number,
): Map<number, number> {
  const used = layers.filter(({ current }) => current > 0);
  const isCrowded = layers.length > MAX_LAYERS;
  const sparse = used
    .filter(({ current, blocks }) => current <= blocks / 2)
    .toSorted((a, b) => a.current / a.blocks - b.current / b.blocks);
  const smallest = isCrowded ? used.toSorted((a, b) => a.current - b.current).slice(0, MAX_LAYERS / 2) : [];
  const plan = new Map<number, number>();
  const spend = (budget: number, candidates: typeof layers): void => {
    let left = budget;
    for (const { id, current } of candidates) {
      if (left <= 0 || plan.has(id)) continue;
      plan.set(id, Math.min(current, left));
      left -= current;
    }
  };
  spend(LAYER_BLOCKS, smallest);
  spend(Math.floor(changed / 2), sparse);
  return plan;
}
