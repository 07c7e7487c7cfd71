/** Copies the blocks of a device that differ from its previous copy. */

import { formatBytes } from '../../domain/base/progress.ts';
import {
  areIndexesDue,
  BLOCK,
  type BlockImage,
  blockCount,
  childOf,
  FIRST_INDEXES,
  includes,
  layersIn,
  MAX_DEVICE_BYTES,
  newImage,
  planMerge,
  type Range,
  within,
  without,
  type Zone,
  zonesOf,
} from '../../domain/data/mover/block-image.ts';
import { hasSignature } from '../../domain/data/mover/disk-format.ts';
import {
  type BlockBackupOperation,
  failure,
  type MoverResult,
  type Sweep,
  type Tracking,
} from '../../domain/data/mover/task.ts';
import { findMissingPacks } from '../check.ts';
import { type Extent, isZero } from './device.ts';
import { freeRanges } from './ext4.ts';
import { ImageReader } from './image-reader.ts';
import { ImageWriter } from './image-writer.ts';
import type { BlockPlace } from './place.ts';
import { fingerprintOf, readSamples, shortHashOf, withZerosIn } from './samples.ts';
import { type Block, blocksOf, ZoneTable } from './zone-table.ts';

interface Copying extends BlockPlace {
  readonly skipped: readonly Range[];
  /**
   * The parent skipped these blocks, and this copy does not. All are stored: tracking does not report one that was
   * written before its allocation was committed, and a pre-filled device needs even the zeros.
   */
  readonly allocated: readonly Range[];
  readonly image: BlockImage;
  /** Undefined if the image is new. */
  readonly parent: ImageReader | undefined;
  readonly table: ZoneTable;
}

/** @param track returns the ranges, or why there are none. @throws MoverError, and errors of the device */
export async function backUpBlocks(
  operation: BlockBackupOperation,
  place: BlockPlace,
  track: (tracking: Tracking) => Promise<readonly Range[] | string>,
): Promise<MoverResult> {
  const { device, restic } = place;
  const { bytes } = device;
  if (bytes > MAX_DEVICE_BYTES)
    return failure('DeviceFailed', `it is larger than ${formatBytes(MAX_DEVICE_BYTES)}`);
  const { tracking, sweep, fileSystem } = operation;
  const [problem, { parentBytes, ...start }, reported] = await Promise.all([
    operation.integrity === 'Check' ? findMissingPacks(restic) : undefined,
    startingPoint(operation, place),
    // A driver's list of allocated blocks is never used, because it can lack those that a clone inherited.
    tracking?.base === undefined ? undefined : track(tracking),
  ]);
  if (problem !== undefined) return problem;
  const { content, sectorBytes } = await device.format();
  const isUnformatted =
    content === 'Blank' && fileSystem?.isInUse === false && start.image.layers.length === 0;
  if (fileSystem !== undefined && hasSignature(fileSystem.type) && content !== 'FileSystem' && !isUnformatted)
    return failure('NoFileSystem', `it has no ${fileSystem.type} superblock`);
  const read = await readSamples(device, bytes);
  // Another file system may have left the superblock of an earlier ext4 in place.
  const skipped =
    fileSystem?.type === 'ext4' ? await rangesToSkip(start.image, parentBytes, read, place) : [];
  const allocated = without(start.image.skipped ?? [], skipped);
  const copying = { ...place, ...start, skipped, allocated, table: new ZoneTable() };
  const claimed = typeof reported === 'object' && parentBytes === bytes ? reported : undefined;
  const swept = sweptRange(sweep, bytes);
  const omittedAt =
    claimed && (omittedSample(claimed, read, start.image) ?? (await firstOmission(claimed, swept, copying)));
  const tracked = omittedAt === undefined ? claimed : undefined;
  const writer = new ImageWriter(start.image, start.parent && operation.parent, operation, place);
  const { changed, unmerged } = await copyZones(tracked, writer, copying).catch(async (error: unknown) => {
    await writer.untilUploaded();
    throw error;
  });
  await writer.untilUploaded();
  const samples = withZerosIn(read, skipped);
  return {
    kind: 'BackedUp',
    ...(await writer.finish({
      ...start.image,
      unmerged,
      skipped,
      fingerprint: fingerprintOf(samples),
      samples: samples.map(shortHashOf),
    })),
    bytes,
    wasFullRead: tracked === undefined,
    sweptTo: String(swept.end),
    bytesChanged: changed * BLOCK,
    omittedAt,
    sectorBytes,
    isDense: isDense(samples.filter((sample) => sample.start * BLOCK > bytes / 10)),
    ...(typeof reported === 'string' && { trackingError: reported.slice(0, 300) }),
  };
}

async function startingPoint(
  { parent: snapshot, tracking }: BlockBackupOperation,
  place: BlockPlace,
): Promise<Pick<Copying, 'image' | 'parent'> & { readonly parentBytes: number }> {
  const { bytes } = place.device;
  const fresh = { image: newImage(bytes), parent: undefined, parentBytes: 0 };
  if (snapshot === undefined) return fresh;
  const parent = new ImageReader(snapshot, place);
  const before = await parent.manifest(tracking === undefined || bytes <= SMALL_BYTES ? [FIRST_INDEXES] : []);
  return before.bytes > bytes
    ? fresh
    : { image: childOf(before, snapshot, bytes), parent, parentBytes: before.bytes };
}

const isDense = (samples: readonly Extent[]): boolean =>
  samples.filter(({ data }) => !isZero(data)).length > 0.8 * samples.length;

/** Only space that was never copied is skipped, so no layer has any of it. Free space of zeros costs nothing to store. */
async function rangesToSkip(
  { skipped = [] }: BlockImage,
  parentBytes: number,
  samples: readonly Extent[],
  { device }: BlockPlace,
): Promise<readonly Range[]> {
  if (skipped.length === 0 && parentBytes === device.bytes) return [];
  const copied = without(zonesOf(parentBytes), skipped);
  const free = without(await freeRanges(device), copied);
  return skipped.length > 0 || isDense(samples.filter(({ start }) => includes(free, start))) ? free : [];
}

/** Like `firstOmission`, but needs no indexes. */
function omittedSample(
  claimed: readonly Range[],
  read: readonly Extent[],
  { samples, skipped }: BlockImage,
): number | undefined {
  const changed = withZerosIn(read, skipped)
    .filter((sample, index) => samples !== undefined && shortHashOf(sample) !== samples[index])
    .map(({ start }) => ({ start, end: start + 1 }));
  const [omitted] = without(changed, claimed);
  return omitted && omitted.start * BLOCK;
}

/** Its indexes take less time to download than restic takes to start again. */
const SMALL_BYTES = 4 * 2 ** 30;

function sweptRange(sweep: Sweep | undefined, bytes: number): Range {
  if (sweep === undefined) return { start: 0, end: 0 };
  const start = Number(sweep.after);
  return { start, end: Math.max(start, Math.ceil((sweep.untilBytes ?? bytes) / BLOCK)) };
}

/** @returns the offset of a block in `swept` that has changed although tracking does not report it */
async function firstOmission(
  claimed: readonly Range[],
  swept: Range,
  { device, image, parent, table, progress }: Copying,
): Promise<number | undefined> {
  const compared = without([swept], image.skipped);
  progress.expect(blockCount(compared));
  let next = 0;
  for (const zone of zonesOf(device.bytes)) {
    const ranges = within(compared, zone);
    if (ranges.length === 0) continue;
    await table.load(zone, layersIn(image, zone), parent);
    // The indexes of the last zone may serve the copy too.
    if (swept.end > zone.end) parent?.discard(layersIn(image, zone));
    for await (const extent of device.read(ranges)) {
      for (const { number } of table.differences(extent)) {
        while ((claimed[next]?.end ?? Number.POSITIVE_INFINITY) <= number) next += 1;
        if ((claimed[next]?.start ?? Number.POSITIVE_INFINITY) > number) return number * BLOCK;
      }
      progress.advance(extent.data.length / BLOCK);
    }
  }
  return undefined;
}

/** @param tracked undefined if every block must be compared */
async function copyZones(tracked: readonly Range[] | undefined, writer: ImageWriter, copying: Copying) {
  const { device, skipped, allocated, progress } = copying;
  const zones = zonesOf(device.bytes);
  const candidates = without(without(tracked ?? zones, skipped), allocated);
  progress.expect(blockCount(candidates) + blockCount(allocated));
  const unmerged: Record<string, number> = {};
  let changed = 0;
  for (const zone of zones) {
    const work = {
      candidates: within(candidates, zone),
      allocated: within(allocated, zone),
      isTracked: tracked !== undefined,
    };
    const copied = await copyZone(zone, work, writer, copying);
    if (copied.unmerged > 0) unmerged[zone.number] = copied.unmerged;
    changed += copied.changed;
  }
  return { changed, unmerged };
}

interface ZoneWork extends Pick<Copying, 'allocated'> {
  /** The other blocks that may have changed. */
  readonly candidates: readonly Range[];
  readonly isTracked: boolean;
}

async function copyZone(
  zone: Zone,
  { candidates, allocated, isTracked }: ZoneWork,
  writer: ImageWriter,
  { device, image, parent, table, progress }: Copying,
): Promise<{ readonly changed: number; readonly unmerged: number }> {
  const [layers, earlier] = [layersIn(image, zone), image.unmerged[zone.number] ?? 0];
  if (candidates.length + allocated.length === 0) return { changed: 0, unmerged: earlier };
  const hasTable =
    !isTracked ||
    parent?.missingIndexes(layers).length === 0 ||
    areIndexesDue(layers, earlier + blockCount(candidates));
  // Each restic may use most of the Pod's memory, so a download must not run beside an upload.
  if (hasTable && (parent?.missingIndexes(layers).length ?? 0) > 0) await writer.untilUploaded();
  if (hasTable) await table.load(zone, layers, parent);
  parent?.discard(layers);
  const store = async (
    ranges: readonly Range[],
    select: (extent: Extent) => Iterable<Block>,
  ): Promise<number> => {
    let count = 0;
    for await (const extent of device.read(ranges)) {
      for (const block of select(extent)) {
        const layer = writer.add(block);
        if (hasTable) table.set(block.number, block.hash, layer);
        count += 1;
      }
      progress.advance(extent.data.length / BLOCK);
      await writer.uploadIfFull();
    }
    return count;
  };
  const changed =
    (await store(candidates, hasTable ? (extent) => table.differences(extent) : blocksOf)) +
    (await store(allocated, blocksOf));
  if (!hasTable) return { changed, unmerged: earlier + changed };
  const counts = table.counts();
  const usage = layers.map((layer) => ({ ...layer, current: counts.get(layer.id) ?? 0 }));
  const plan = planMerge(usage, earlier + changed);
  await store(table.rangesOf(plan), blocksOf);
  writer.drop(usage.filter(({ id, current }) => current === (plan.get(id) ?? 0)));
  return { changed, unmerged: 0 };
}
