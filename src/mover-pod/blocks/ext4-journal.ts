/** Reads the blocks that a replay of an ext4 journal (JBD2) could write. Its own fields are big-endian. */
import { BLOCK, blockCount, type Range, within } from '../../domain/data/mover/block-image.ts';
import type { Device, Extent } from './device.ts';

const MAGIC = 0xc0_3b_39_98;
const TYPE = { descriptor: 1, commit: 2, superblock: 4 } as const;
const FEATURE = { revoke: 0x1, wide: 0x2, checksums: 0x10 } as const;
const TAG = { escaped: 0x1, sameUuid: 0x2, last: 0x8 } as const;
const EXTENT_MAGIC = 0xf3_0a;

/** @returns zeros for a block beyond the device */
export async function readBlock(device: Device, start: number): Promise<Buffer> {
  const block = Buffer.alloc(BLOCK);
  if (start * BLOCK < device.bytes)
    for await (const { data } of device.read([{ start, end: start + 1 }])) data.copy(block);
  return block;
}

/**
 * Visits every committed version of the wanted blocks, even one that is revoked or has a wrong checksum.
 * @param root the extent tree in the journal's inode
 * @returns false if the journal has a format that is not understood
 */
export async function visitJournal(
  device: Device,
  root: Buffer,
  isWanted: (block: number) => boolean,
  visit: (version: Extent) => void,
): Promise<boolean> {
  const log = await openLog(device, root);
  if (log === undefined) return false;
  let { sequence } = log;
  let tags: Tag[] = [];
  const uncommitted: Extent[] = [];
  for await (const extent of device.read(log.ranges))
    for (let at = 0; at < extent.data.length; at += BLOCK) {
      const [block, tag] = [extent.data.subarray(at, at + BLOCK), tags.shift()];
      if (tag !== undefined) {
        if (isWanted(tag.block)) uncommitted.push(versionOf(tag, block));
      } else if (block.readUInt32BE(0) !== MAGIC || block.readUInt32BE(8) !== sequence) return true;
      else if (block.readUInt32BE(4) === TYPE.descriptor) tags = tagsIn(block, log.features);
      else if (block.readUInt32BE(4) === TYPE.commit) {
        for (const version of uncommitted.splice(0)) visit(version);
        sequence = (sequence + 1) % 2 ** 32;
      }
    }
  return true;
}

/** The log is a ring. Its ranges begin at the oldest transaction that a replay needs. */
async function openLog(device: Device, root: Buffer) {
  const extents = await extentsOf(device, root);
  const onDevice = (start: number, end: number): readonly Range[] =>
    extents.flatMap(({ shift, ...extent }) =>
      within([extent], { start, end }).map((part) => ({ start: part.start + shift, end: part.end + shift })),
    );
  const header = await readBlock(device, extents[0]?.shift ?? 0);
  const field = (at: number): number => header.readUInt32BE(at);
  const [length, first, sequence, start, features] = [field(16), field(20), field(24), field(28), field(40)];
  const isUnderstood =
    field(0) === MAGIC &&
    field(4) === TYPE.superblock &&
    (features & ~(FEATURE.revoke | FEATURE.wide | FEATURE.checksums)) === 0 &&
    blockCount(within(onDevice(0, length), { start: 0, end: device.bytes / BLOCK })) === length;
  const ranges = start === 0 ? [] : [...onDevice(start, length), ...onDevice(first, start)];
  return isUnderstood ? { ranges, sequence, features } : undefined;
}

/** Ranges of a file. Adding `shift` gives their position on the device. Only the first leaf is read. */
async function extentsOf(device: Device, root: Buffer): Promise<(Range & { readonly shift: number })[]> {
  const leaf = root.readUInt16LE(6) === 1 ? await readBlock(device, root.readUInt32LE(16)) : root;
  const count = leaf.readUInt16LE(2);
  if (leaf.readUInt16LE(0) !== EXTENT_MAGIC || leaf.readUInt16LE(6) !== 0 || 12 * (count + 1) > leaf.length)
    return [];
  return Array.from({ length: count }, (_, index) => {
    const entry = leaf.subarray(12 * (index + 1));
    const start = entry.readUInt32LE(0);
    return { start, end: start + entry.readUInt16LE(4), shift: entry.readUInt32LE(8) - start };
  });
}

interface Tag {
  readonly block: number;
  readonly flags: number;
}

function tagsIn(descriptor: Buffer, features: number): Tag[] {
  const plainSize = (features & FEATURE.wide) === 0 ? 8 : 12;
  const [size, end] = (features & FEATURE.checksums) === 0 ? [plainSize, BLOCK] : [16, BLOCK - 4];
  const tags: Tag[] = [];
  for (let at = 12, flags = 0; at + size <= end && (flags & TAG.last) === 0;) {
    flags = descriptor.readUInt16BE(at + 6);
    tags.push({ block: descriptor.readUInt32BE(at), flags });
    at += (flags & TAG.sameUuid) === 0 ? size + 16 : size;
  }
  return tags;
}

function versionOf({ block, flags }: Tag, logged: Buffer): Extent {
  const data = Buffer.from(logged);
  if ((flags & TAG.escaped) !== 0) data.writeUInt32BE(MAGIC);
  return { start: block, data };
}
