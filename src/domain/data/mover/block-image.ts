/**
 * Block image format 1. A restic snapshot of a device has a manifest and layers. A layer is a `.data` file of blocks
 * and an `.index` file that says where they belong. Later layers win, and a block in no layer is zero. Each snapshot
 * lists all its layers, so it depends on no other snapshot. Pure.
 */
import { z } from 'zod';

export const BLOCK = 4096;
/** A little-endian 32-bit block number, and the block's XXH64 hash. */
export const INDEX_ENTRY = 12;
export const MAX_DEVICE_BYTES = 2 ** 32 * BLOCK;
/** Each 16 GiB have their own layers, so that the hashes of only one zone are in memory. */
export const ZONE_BLOCKS = 2 ** 22;
export const LAYER_BLOCKS = 2 ** 16;
export const MANIFEST_FILE = 'image.json';

const upTo = (most: number) => z.int().min(0).max(most);
const layer = z.object({
  id: upTo(2 ** 32 - 1),
  zone: upTo(2 ** 32 / ZONE_BLOCKS),
  blocks: upTo(LAYER_BLOCKS),
});
export type Layer = z.infer<typeof layer>;

export const blockImage = z.object({
  format: z.literal(1),
  bytes: upTo(MAX_DEVICE_BYTES),
  /** In the order of their IDs. */
  layers: z.array(layer),
  lastLayer: z.int(),
  /** The snapshots that this one was built on, oldest first, by the start of their IDs. */
  ancestors: z.array(z.object({ snapshot: z.string(), lastLayer: z.int() })),
  /** By zone: the blocks that were stored since its layers were last considered for a merge. */
  unmerged: z.record(z.string(), z.int()),
  /** A digest of some blocks of the device. */
  fingerprint: z.string(),
  /** A 32-bit hash of each of those blocks. Absent in images of 0.3.0. */
  samples: z.array(z.int()).optional(),
  /** Free space that no layer has. A restored device may have anything there, and samples count it as zeros. */
  skipped: z
    .array(z.object({ start: z.int(), end: z.int() }))
    .readonly()
    .optional(),
});
export type BlockImage = z.infer<typeof blockImage>;

export const newImage = (bytes: number): BlockImage => ({
  format: 1,
  bytes,
  layers: [],
  lastLayer: 0,
  ancestors: [],
  unmerged: {},
  fingerprint: '',
});

const MAX_ANCESTORS = 100;
const shortId = (snapshot: string): string => snapshot.slice(0, 16);

export const childOf = (parent: BlockImage, snapshot: string, bytes: number): BlockImage => ({
  ...parent,
  bytes,
  ancestors: [...parent.ancestors, { snapshot: shortId(snapshot), lastLayer: parent.lastLayer }].slice(
    -MAX_ANCESTORS,
  ),
});

/**
 * The layers that turn a device into this image, if each of its blocks is from one of the snapshots in `held`.
 * @returns undefined unless the image was built on all of them
 */
export function layersSince(image: BlockImage, held: readonly string[]): readonly Layer[] | undefined {
  const known = new Map(image.ancestors.map(({ snapshot, lastLayer }) => [snapshot, lastLayer]));
  const since = Math.min(...held.map((snapshot) => known.get(shortId(snapshot)) ?? -1));
  return since < 0 ? undefined : image.layers.filter(({ id }) => id > since);
}

export const fileOf = ({ id, zone }: Pick<Layer, 'id' | 'zone'>, part: 'data' | 'index'): string =>
  `${String(zone).padStart(4, '0')}/${String(id).padStart(10, '0')}.${part}`;

export const blocksIn = (layers: readonly Layer[]): number =>
  layers.reduce((sum, { blocks }) => sum + blocks, 0);

/** Block numbers. `end` is exclusive. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

export const blockCount = (ranges: readonly Range[]): number =>
  ranges.reduce((sum, { start, end }) => sum + end - start, 0);

export const within = (ranges: readonly Range[], bounds: Range): readonly Range[] =>
  ranges
    .filter(({ start, end }) => Math.max(start, bounds.start) < Math.min(end, bounds.end))
    .map(({ start, end }) => ({ start: Math.max(start, bounds.start), end: Math.min(end, bounds.end) }));

export const includes = (ranges: readonly Range[], block: number): boolean =>
  ranges.some(({ start, end }) => start <= block && block < end);

/** Each list is in order and has no overlaps. */
export function without(ranges: readonly Range[], holes: readonly Range[] = []): readonly Range[] {
  const rest: Range[] = [];
  let next = 0;
  for (const range of ranges)
    for (let { start } = range; start < range.end;) {
      const hole = holes[next] ?? { start: range.end, end: range.end };
      if (hole.end <= start) next += 1;
      else if (hole.start > start) rest.push({ start, end: Math.min(hole.start, range.end) });
      start = Math.max(start, hole.end);
    }
  return rest;
}

/** Adds a range that starts no earlier than the last one. */
export function extend(ranges: Range[], { start, end }: Range): void {
  const last = ranges.at(-1);
  if (last === undefined || start > last.end) ranges.push({ start, end });
  else ranges[ranges.length - 1] = { start: last.start, end: Math.max(end, last.end) };
}

export interface Zone extends Range {
  readonly number: number;
}

export function zonesOf(bytes: number): readonly Zone[] {
  const blocks = Math.ceil(bytes / BLOCK);
  return Array.from({ length: Math.ceil(blocks / ZONE_BLOCKS) }, (_, number) => ({
    number,
    start: number * ZONE_BLOCKS,
    end: Math.min(blocks, (number + 1) * ZONE_BLOCKS),
  }));
}

export const layersIn = ({ layers }: BlockImage, { number }: Zone): readonly Layer[] =>
  layers.filter(({ zone }) => zone === number);

/** Matches the indexes of the first zone, which on most devices is the only one. */
export const FIRST_INDEXES = '0000/*.index';

export const SCRIPT_FILE = 'assemble.pl';

// Keeps the layers of a zone from growing for ever. A copy stores the remaining blocks of mostly overwritten layers
// again, and a layer without current blocks is dropped.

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
