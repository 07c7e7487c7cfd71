/** The hash of each block of a zone, and the layer that has it. */

import xxhash from 'xxhash-wasm';
import { BLOCK, extend, type Layer, type Range, ZONE_BLOCKS } from '../../domain/data/mover/block-image.ts';
import { type Extent, isZero } from './device.ts';
import type { ImageReader } from './image-reader.ts';

const hasher = await xxhash();
export const hashOf = (block: Buffer): bigint => hasher.h64Raw(block);

export interface Block {
  readonly number: number;
  readonly hash: bigint;
  readonly data: Buffer;
}

export function* blocksOf({ start, data }: Extent): Generator<Block> {
  for (let at = 0; at < data.length; at += BLOCK) {
    const block = data.subarray(at, at + BLOCK);
    yield { number: start + at / BLOCK, hash: hashOf(block), data: block };
  }
}

const ZERO_HASH = hashOf(Buffer.alloc(BLOCK));

/** It holds one zone at a time, in the same 48 MiB. */
export class ZoneTable {
  readonly #hashes = new BigUint64Array(ZONE_BLOCKS);
  readonly #layers = new Uint32Array(ZONE_BLOCKS);
  #zone: Range = { start: 0, end: 0 };

  /** @param layers those of the zone */
  async load(zone: Range, layers: readonly Layer[], files: ImageReader | undefined): Promise<void> {
    this.#layers.fill(0, 0, this.#zone.end - this.#zone.start);
    this.#zone = zone;
    if (files === undefined) return;
    await files.fetch(files.missingIndexes(layers));
    for (const layer of layers) {
      const index = files.indexOf(layer);
      for (let entry = 0; entry < layer.blocks; entry += 1)
        this.set(index.number(entry), index.hash(entry), layer.id);
    }
  }

  set(block: number, hash: bigint, layer: number): void {
    this.#hashes[block - this.#zone.start] = hash;
    this.#layers[block - this.#zone.start] = layer;
  }

  /** 0 if the block is in no layer. */
  layerOf(block: number): number {
    return this.#layers[block - this.#zone.start] ?? 0;
  }

  *differences(extent: Extent): Generator<Block> {
    const first = extent.start - this.#zone.start;
    if (
      isZero(extent.data) &&
      !this.#layers.subarray(first, first + extent.data.length / BLOCK).some(Boolean)
    )
      return;
    for (const block of blocksOf(extent)) {
      const expected =
        this.layerOf(block.number) === 0 ? ZERO_HASH : this.#hashes[block.number - this.#zone.start];
      if (block.hash !== expected) yield block;
    }
  }

  /** By layer ID: how many blocks are current in it. */
  counts(): ReadonlyMap<number, number> {
    const counts = new Map<number, number>();
    for (let block = this.#zone.start; block < this.#zone.end;) {
      const [start, layer] = [block, this.layerOf(block)];
      while (block < this.#zone.end && this.layerOf(block) === layer) block += 1;
      counts.set(layer, (counts.get(layer) ?? 0) + block - start);
    }
    return counts;
  }

  /** @param wanted by layer ID, how many of its current blocks to return */
  rangesOf(wanted: ReadonlyMap<number, number>): readonly Range[] {
    const left = new Map(wanted);
    const ranges: Range[] = [];
    for (let block = this.#zone.start; block < this.#zone.end && left.size > 0; block += 1) {
      const layer = this.layerOf(block);
      const count = left.get(layer);
      if (count === undefined) continue;
      if (count > 1) left.set(layer, count - 1);
      else left.delete(layer);
      extend(ranges, { start: block, end: block + 1 });
    }
    return ranges;
  }
}
