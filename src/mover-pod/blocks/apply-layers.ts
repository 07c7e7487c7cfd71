/** Downloads layers and writes their blocks to the device. */
import { appendFileSync, existsSync, readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import {
  BLOCK,
  type BlockImage,
  blocksIn,
  fileOf,
  type Layer,
  type Range,
} from '../../domain/data/mover/block-image.ts';
import { damaged, type ImageReader, type LayerIndex } from './image-reader.ts';
import type { BlockPlace } from './place.ts';
import { blocksOf } from './zone-table.ts';

export interface Restoring extends BlockPlace {
  readonly files: ImageReader;
  readonly image: BlockImage;
}

export interface Selection {
  isWanted(block: number, layer: Layer): boolean;
  /** The device has most blocks of this layer already. */
  isMostlyPresent(layer: Layer): boolean;
}

const BUFFER_BLOCKS = 512;

/** A batch is written only when all of it has arrived, so an unreachable bucket leaves the device as it was. */
export async function applyLayers(
  layers: readonly Layer[],
  restoring: Restoring,
  selection?: Selection,
): Promise<void> {
  const { files, batchBlocks, progress } = restoring;
  progress.expect(blocksIn(layers));
  for (const batch of batchesOf(layers, batchBlocks)) {
    for (const layer of batch)
      if (selection?.isMostlyPresent(layer) === true) await draftFromDevice(layer, restoring);
    await files.fetch([...files.missingIndexes(batch), ...batch.map((layer) => fileOf(layer, 'data'))]);
    for (const layer of batch) await writeLayer(layer, restoring, selection);
    files.discard(batch);
  }
}

function* batchesOf(layers: readonly Layer[], limit: number): Generator<readonly Layer[]> {
  let [batch, blocks]: [Layer[], number] = [[], 0];
  for (const layer of layers) {
    if (batch.length > 0 && blocks + layer.blocks > limit) {
      yield batch;
      [batch, blocks] = [[], 0];
    }
    batch.push(layer);
    blocks += layer.blocks;
  }
  yield batch;
}

/** Entries of an index that are consecutive on the device too. */
function* runsOf(
  index: LayerIndex,
  count: number,
  isWanted: (block: number) => boolean = () => true,
): Generator<Range & { readonly entry: number }> {
  for (let entry = 0; entry < count;) {
    const start = index.number(entry);
    let length = 0;
    while (
      length < BUFFER_BLOCKS &&
      entry + length < count &&
      index.number(entry + length) === start + length &&
      isWanted(start + length)
    )
      length += 1;
    if (length > 0) yield { entry, start, end: start + length };
    entry += Math.max(1, length);
  }
}

/** restic then downloads only the chunks of the file that differ. */
async function draftFromDevice(layer: Layer, { files, device, image }: Restoring): Promise<void> {
  for await (const { data } of device.read(runsOf(files.indexOf(layer), layer.blocks), image.bytes))
    appendFileSync(files.pathOf(fileOf(layer, 'data')), data);
}

async function writeLayer(
  layer: Layer,
  { files, device, progress }: Restoring,
  selection: Selection | undefined,
): Promise<void> {
  const [index, name] = [files.indexOf(layer), fileOf(layer, 'data')];
  if (!existsSync(files.pathOf(name))) throw damaged(name);
  const file = await open(files.pathOf(name), 'r');
  try {
    const buffer = Buffer.alloc(Math.min(BUFFER_BLOCKS, layer.blocks) * BLOCK);
    for (const { entry, start, end } of runsOf(
      index,
      layer.blocks,
      selection && ((block) => selection.isWanted(block, layer)),
    )) {
      const data = buffer.subarray(0, (end - start) * BLOCK);
      readSync(file.fd, data, 0, data.length, entry * BLOCK);
      for (const { number, hash } of blocksOf({ start, data }))
        if (hash !== index.hash(entry + number - start)) throw damaged(name);
      device.write({ start, data });
    }
    progress.advance(layer.blocks);
  } finally {
    await file.close();
  }
}
