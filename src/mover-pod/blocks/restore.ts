/**
 * Makes a device equal to a block image. If the image was built on what the device holds, only its newer layers are
 * written. Otherwise every block is compared with its hash.
 */

import { appendFileSync, existsSync, readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import {
  BLOCK,
  type BlockImage,
  blockCount,
  blocksIn,
  FIRST_INDEXES,
  fileOf,
  type Layer,
  layersIn,
  layersSince,
  type Range,
  within,
  without,
  ZONE_BLOCKS,
  zonesOf,
} from '../../domain/data/mover/block-image.ts';
import { WHOLE } from '../../domain/data/mover/rotation.ts';
import {
  type BlockRestoreOperation,
  failure,
  type MoverResult,
  type Slice,
} from '../../domain/data/mover/task.ts';
import { MoverError } from '../error.ts';
import { damaged, ImageReader, type LayerIndex } from './image-reader.ts';
import type { BlockPlace } from './place.ts';
import { fingerprintOf, readSamples, sampledRanges, withZerosIn } from './samples.ts';
import { blocksOf, ZoneTable } from './zone-table.ts';

interface Restoring extends BlockPlace {
  readonly files: ImageReader;
  readonly image: BlockImage;
}

export interface Selection {
  isWanted(block: number, layer: Layer): boolean;
  /** The device has most blocks of this layer already. */
  isMostlyPresent(layer: Layer): boolean;
}

const BUFFER_BLOCKS = 512;

/**
 * Downloads layers and writes their blocks to the device.
 * A batch is written only when all of it has arrived, so an unreachable bucket leaves the device as it was.
 */
async function applyLayers(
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
  await using file = await open(files.pathOf(name), 'r');
  const buffer = Buffer.alloc(Math.min(BUFFER_BLOCKS, layer.blocks) * BLOCK);
  const isWanted = selection && ((block: number) => selection.isWanted(block, layer));
  for (const { entry, start, end } of runsOf(index, layer.blocks, isWanted)) {
    const data = buffer.subarray(0, (end - start) * BLOCK);
    readSync(file.fd, data, 0, data.length, entry * BLOCK);
    for (const { number, hash } of blocksOf({ start, data }))
      if (hash !== index.hash(entry + number - start)) throw damaged(name);
    device.write({ start, data });
  }
  progress.advance(layer.blocks);
}

/** @throws MoverError, and errors of the device */
export async function restoreBlocks(
  operation: BlockRestoreOperation,
  place: BlockPlace,
  seed: (ranges: readonly Range[]) => Promise<void>,
): Promise<MoverResult> {
  const { device } = place;
  const { snapshot, bytes, held, reread } = operation;
  if (device.bytes < bytes)
    return failure('VolumeFull', `it has ${device.bytes} bytes, and the copy ${bytes}`);
  const others = held.filter((other) => other !== snapshot);
  const mayBeCurrent = others.length === 0 && reread === undefined;
  if (mayBeCurrent && operation.fingerprint === fingerprintOf(await readSamples(device, bytes)))
    return {
      kind: 'Restored',
      snapshot,
      bytesWritten: 0,
      fingerprint: operation.fingerprint,
      disk: await device.format(),
    };
  const files = new ImageReader(snapshot, place);
  const image = await files.manifest(held.length === 0 ? [FIRST_INDEXES] : []);
  const restoring = { ...place, files, image };
  const newer = held.length === 0 ? undefined : layersSince(image, others);
  if (operation.hasSeed) await seed(without(zonesOf(bytes), image.skipped));
  await (newer === undefined ? rewriteDifferences(restoring) : applyLayers(newer, restoring));
  await device.flush();
  const samples = await readSamples(device, bytes);
  const differsFromSource = fingerprintOf(withZerosIn(samples, image.skipped)) !== image.fingerprint;
  // The operator first records that the content is unknown. If this Pod repaired it and was killed, the next could take it for intact.
  if (
    newer !== undefined &&
    (differsFromSource || (reread !== undefined && (await differsIn(reread, restoring))))
  )
    return { kind: 'Differs' };
  return {
    kind: 'Restored',
    snapshot,
    bytesWritten: files.bytesDownloaded,
    fingerprint: fingerprintOf(samples),
    differsFromSource,
    disk: await device.format(),
    reread: newer === undefined ? WHOLE : reread,
    wasDownloaded: !operation.hasSeed && files.bytesDownloaded >= blocksIn(image.layers) * BLOCK,
  };
}

async function differsIn(
  { index, count }: Slice,
  { device, files, image, progress }: Restoring,
): Promise<boolean> {
  const boundary = (part: number): number => Math.ceil((image.bytes / BLOCK) * (part / count));
  const slice = without([{ start: boundary(index), end: boundary(index + 1) }], image.skipped);
  const table = new ZoneTable();
  progress.expect(blockCount(slice));
  for (const zone of zonesOf(image.bytes)) {
    const ranges = within(slice, zone);
    if (ranges.length === 0) continue;
    await table.load(zone, layersIn(image, zone), files);
    files.discard(layersIn(image, zone));
    for await (const extent of device.read(ranges, image.bytes)) {
      if (table.differences(extent).next().done !== true) return true;
      progress.advance(extent.data.length / BLOCK);
    }
  }
  return false;
}

/** Even a new volume is read first, because some storage hands out disks with old data. */
async function rewriteDifferences(restoring: Restoring): Promise<void> {
  const { device, files, image, progress } = restoring;
  const [table, isWrong, zeros] = [new ZoneTable(), new Uint8Array(ZONE_BLOCKS), Buffer.alloc(BLOCK)];
  const copied = without(zonesOf(image.bytes), image.skipped);
  progress.expect(blockCount(copied));
  for (const zone of zonesOf(image.bytes)) {
    const layers = layersIn(image, zone);
    await table.load(zone, layers, files);
    isWrong.fill(0);
    const counts = new Map<number, number>();
    for await (const extent of device.read(within(copied, zone), image.bytes)) {
      for (const { number } of table.differences(extent)) {
        isWrong[number - zone.start] = 1;
        counts.set(table.layerOf(number), (counts.get(table.layerOf(number)) ?? 0) + 1);
      }
      progress.advance(extent.data.length / BLOCK);
    }
    const current = table.counts();
    await applyLayers(
      layers.filter(({ id }) => counts.has(id)),
      restoring,
      {
        isWanted: (block, { id }) => isWrong[block - zone.start] === 1 && table.layerOf(block) === id,
        isMostlyPresent: ({ id, blocks }) => (current.get(id) ?? 0) - (counts.get(id) ?? 0) > blocks / 2,
      },
    );
    for (let at = isWrong.indexOf(1); counts.has(0) && at >= 0; at = isWrong.indexOf(1, at + 1))
      if (table.layerOf(zone.start + at) === 0) device.write({ start: zone.start + at, data: zeros });
    files.discard(layers);
    await readBack(zone, table, restoring);
  }
}

/** Tells a device that loses writes from an image that differs from its source. */
async function readBack(zone: Range, table: ZoneTable, { device, image }: Restoring): Promise<void> {
  const ranges = without(within(sampledRanges(image.bytes), zone), image.skipped);
  for await (const extent of device.read(ranges, image.bytes))
    if (table.differences(extent).next().done !== true)
      throw new MoverError(
        failure('DeviceFailed', `it did not keep the data at byte ${extent.start * BLOCK}`),
      );
}
