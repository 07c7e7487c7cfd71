/** Copies the blocks of a device that differ from its previous copy. */
import {
  BLOCK,
  type BlockImage,
  blockCount,
  childOf,
  FIRST_INDEXES,
  layersIn,
  MAX_DEVICE_BYTES,
  newImage,
  type Range,
  within,
  type Zone,
  zonesOf,
} from '../../domain/mover/block-image.ts';
import { areIndexesDue, planMerge } from '../../domain/mover/block-merge.ts';
import { formatBytes } from '../../domain/mover/progress.ts';
import {
  type BlockBackupOperation,
  failure,
  type MoverResult,
  type Sweep,
  type Tracking,
} from '../../domain/mover/task.ts';
import { findMissingPacks } from '../check.ts';
import type { Extent } from './device.ts';
import { ImageReader } from './image-reader.ts';
import { ImageWriter } from './image-writer.ts';
import type { BlockPlace } from './place.ts';
import { type Block, blocksOf, ZoneTable } from './zone-table.ts';

interface Copying extends BlockPlace {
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
  const { device, restic, progress } = place;
  const { bytes } = device;
  if (bytes > MAX_DEVICE_BYTES)
    return failure('DeviceFailed', `it is larger than ${formatBytes(MAX_DEVICE_BYTES)}`);
  const { tracking, sweep } = operation;
  const [problem, { isResized, ...start }, reported] = await Promise.all([
    operation.integrity === 'Check' ? findMissingPacks(restic) : undefined,
    startingPoint(operation, place),
    tracking && track(tracking),
  ]);
  if (problem !== undefined) return problem;
  const copying = { ...place, ...start, table: new ZoneTable() };
  const claimed = typeof reported === 'object' && !isResized ? reported : undefined;
  const swept = sweptRange(sweep, bytes);
  const omittedAt = claimed && (await firstOmission(claimed, swept, copying));
  const tracked = omittedAt === undefined ? claimed : undefined;
  const zones = zonesOf(bytes);
  progress.expect(blockCount(tracked ?? zones));
  const writer = new ImageWriter(start.image, start.parent && operation.parent, operation, place);
  const unmerged: Record<string, number> = {};
  let changed = 0;
  for (const zone of zones) {
    const copied = await copyZone(zone, tracked && within(tracked, zone), writer, copying);
    if (copied.unmerged > 0) unmerged[zone.number] = copied.unmerged;
    changed += copied.changed;
  }
  return {
    kind: 'BackedUp',
    ...(await writer.finish({ ...start.image, unmerged, fingerprint: await device.fingerprint(bytes) })),
    bytes,
    wasFullRead: tracked === undefined,
    sweptTo: String(swept.end),
    bytesChanged: changed * BLOCK,
    omittedAt,
    ...(typeof reported === 'string' && { trackingError: reported.slice(0, 300) }),
  };
}

async function startingPoint(
  { parent: snapshot, tracking }: BlockBackupOperation,
  place: BlockPlace,
): Promise<Pick<Copying, 'image' | 'parent'> & { readonly isResized: boolean }> {
  const { bytes } = place.device;
  if (snapshot === undefined) return { image: newImage(bytes), parent: undefined, isResized: false };
  const parent = new ImageReader(snapshot, place);
  const before = await parent.manifest(tracking === undefined || bytes <= SMALL_BYTES ? [FIRST_INDEXES] : []);
  return before.bytes > bytes
    ? { image: newImage(bytes), parent: undefined, isResized: true }
    : { image: childOf(before, snapshot, bytes), parent, isResized: before.bytes !== bytes };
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
  progress.expect(blockCount([swept]));
  let next = 0;
  for (const zone of zonesOf(device.bytes)) {
    const ranges = within([swept], zone);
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
async function copyZone(
  zone: Zone,
  tracked: readonly Range[] | undefined,
  writer: ImageWriter,
  { device, image, parent, table, progress }: Copying,
): Promise<{ readonly changed: number; readonly unmerged: number }> {
  const [layers, earlier] = [layersIn(image, zone), image.unmerged[zone.number] ?? 0];
  if (tracked?.length === 0) return { changed: 0, unmerged: earlier };
  const hasTable =
    tracked === undefined ||
    parent?.missingIndexes(layers).length === 0 ||
    areIndexesDue(layers, earlier + blockCount(tracked));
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
  const changed = await store(tracked ?? [zone], hasTable ? (extent) => table.differences(extent) : blocksOf);
  if (!hasTable) return { changed, unmerged: earlier + changed };
  const counts = table.counts();
  const usage = layers.map((layer) => ({ ...layer, current: counts.get(layer.id) ?? 0 }));
  const plan = planMerge(usage, earlier + changed);
  await store(table.rangesOf(plan), blocksOf);
  writer.drop(usage.filter(({ id, current }) => current === (plan.get(id) ?? 0)));
  return { changed, unmerged: 0 };
}
