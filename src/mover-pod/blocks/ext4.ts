/**
 * Finds free space in a snapshot of ext4: the end of each block group, after its last used block.
 *
 * The bitmaps of a mounted file system lag behind its journal. A replay only copies whole blocks out of committed
 * transactions, so afterwards each bitmap and descriptor is either the one on the disk or one of its versions in the
 * journal. A block that is free in all of them is therefore free after any replay. Fast commits work differently, so
 * with them, as with any unknown feature, nothing counts as free.
 */
import { BLOCK, blockCount, extend, type Range, within } from '../../domain/data/mover/block-image.ts';
import type { Device, Extent } from './device.ts';

const GROUP_BLOCKS = 8 * BLOCK;
/** Shorter ranges are not worth their place in the manifest. */
const MIN_BLOCKS = 256;
const JOURNAL_INODE = 8;
const BLOCK_UNINIT = 0x2;
/** These exclude fast_commit, meta_bg and bigalloc. */
const KNOWN = { compatible: 0x1a_3c, incompatible: 0x3_e6_c6, readOnly: 0x1_a5_7b } as const;

/** What holds in every version of a block group. */
interface Group {
  readonly bitmap: number;
  hasBitmap: boolean;
  freeCount: number;
  usedUntil: number;
}

/** @returns nothing for another file system, or in doubt. @throws errors of the device */
export async function freeRanges(device: Device): Promise<readonly Range[]> {
  const layout = layoutOf(await readBlock(device, 0));
  if (layout === undefined || layout.blocks * BLOCK > device.bytes) return [];
  const { blocks, descriptorBytes, inodeBytes } = layout;
  // A partial group at the end is left out, because a resize may be extending it.
  const count = Math.floor(blocks / GROUP_BLOCKS);
  const table = { start: 1, end: 1 + Math.ceil((count * descriptorBytes) / BLOCK) };
  const groups: Group[] = [];
  const addDescriptors = ({ start, data }: Extent): void => {
    let number = ((start - table.start) * BLOCK) / descriptorBytes;
    for (let at = 0; at < data.length && number < count; at += descriptorBytes, number += 1) {
      const bitmap = data.readUInt32LE(at);
      const group = groups[number] ?? { bitmap, hasBitmap: false, freeCount: GROUP_BLOCKS, usedUntil: 0 };
      group.hasBitmap ||= (data.readUInt16LE(at + 18) & BLOCK_UNINIT) === 0;
      group.freeCount = bitmap === group.bitmap ? Math.min(group.freeCount, data.readUInt16LE(at + 12)) : 0;
      groups[number] = group;
    }
  };
  for await (const extent of device.read([table])) addDescriptors(extent);
  const byBitmap = new Map(groups.map((group) => [group.bitmap, group]));
  if (byBitmap.size < count || groups.some(({ bitmap }) => bitmap < table.end || bitmap >= blocks)) return [];

  let isSupported = true;
  const add = ({ start, data }: Extent): void => {
    const group = byBitmap.get(start);
    if (group !== undefined)
      group.usedUntil = Math.max(group.usedUntil, 8 * (data.findLastIndex(Boolean) + 1));
    else if (start === 0) isSupported &&= layoutOf(data) !== undefined;
    else addDescriptors({ start, data });
  };
  const inodes = await readBlock(device, (await readBlock(device, table.start)).readUInt32LE(8));
  const extentTree = inodes.subarray((JOURNAL_INODE - 1) * inodeBytes).subarray(40, 100);
  const isLayoutOrBitmap = (block: number): boolean => block < table.end || byBitmap.has(block);
  const isRead = await visitJournal(device, extentTree, isLayoutOrBitmap, add);
  if (!isRead || !isSupported) return [];
  const partlyUsed = groups.filter(({ hasBitmap, freeCount }) => hasBitmap && freeCount >= MIN_BLOCKS);
  const bitmaps = partlyUsed.map(({ bitmap }) => ({ start: bitmap, end: bitmap + 1 }));
  for await (const extent of device.read(bitmaps)) add(extent);

  const free: Range[] = [];
  for (const [number, { usedUntil, freeCount }] of groups.entries()) {
    const [length, end] = [GROUP_BLOCKS - usedUntil, (number + 1) * GROUP_BLOCKS];
    // The count is lower if the bitmap was wiped, or if a group without one has metadata such as a backup superblock.
    if (length >= MIN_BLOCKS && length <= freeCount) extend(free, { start: end - length, end });
  }
  return free;
}

function layoutOf(firstBlock: Buffer) {
  const short = (at: number): number => firstBlock.readUInt16LE(1024 + at);
  const long = (at: number): number => firstBlock.readUInt32LE(1024 + at);
  const [compatible, incompatible, readOnly, inodeBytes] = [long(0x5c), long(0x60), long(0x64), short(0x58)];
  const descriptorBytes = (incompatible & 0x80) === 0 ? 32 : short(0xfe);
  const conditions = {
    isExt4: short(0x38) === 0xef_53,
    hasNoErrors: short(0x3a) === 1,
    hasUsualGroups: long(0x14) === 0 && 1024 << long(0x18) === BLOCK && long(0x20) === GROUP_BLOCKS,
    hasUsualRecords: [32, 64].includes(descriptorBytes) && inodeBytes * JOURNAL_INODE <= BLOCK,
    hasOwnJournal: (compatible & 0x4) !== 0 && long(0xe0) === JOURNAL_INODE,
    hasGroupFlags: (readOnly & 0x4_10) !== 0,
    hasKnownFeatures:
      ((compatible & ~KNOWN.compatible) |
        (incompatible & ~KNOWN.incompatible) |
        (readOnly & ~KNOWN.readOnly)) ===
      0,
  };
  return Object.values(conditions).every(Boolean)
    ? { blocks: long(0x4), descriptorBytes, inodeBytes }
    : undefined;
}

// Reads the blocks that a replay of an ext4 journal (JBD2) could write. Its own fields are big-endian.

const MAGIC = 0xc0_3b_39_98;
const TYPE = { descriptor: 1, commit: 2, superblock: 4 } as const;
const FEATURE = { revoke: 0x1, wide: 0x2, checksums: 0x10 } as const;
const TAG = { escaped: 0x1, sameUuid: 0x2, last: 0x8 } as const;
const EXTENT_MAGIC = 0xf3_0a;
/** The versions that one transaction has are held in memory. */
const MAX_UNCOMMITTED = 2 ** 15;

/** @returns zeros for a block outside the device */
async function readBlock(device: Device, start: number): Promise<Buffer> {
  const block = Buffer.alloc(BLOCK);
  if (start >= 0 && start * BLOCK < device.bytes)
    for await (const { data } of device.read([{ start, end: start + 1 }])) data.copy(block);
  return block;
}

/**
 * Visits every committed version of the wanted blocks, even one that is revoked or has a wrong checksum.
 * @param root the extent tree in the journal's inode
 * @returns false if the journal has a format that is not understood, or is too large
 */
async function visitJournal(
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
        if (uncommitted.length > MAX_UNCOMMITTED) return false;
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
    Math.max(first, start) < length &&
    length * BLOCK <= device.bytes &&
    blockCount(onDevice(0, length)) === length &&
    onDevice(0, length).every(({ end }) => end * BLOCK <= device.bytes);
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
