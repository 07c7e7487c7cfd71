/**
 * Finds free space in a snapshot of ext4: the end of each block group, after its last used block.
 *
 * The bitmaps of a mounted file system lag behind its journal. A replay only copies whole blocks out of committed
 * transactions, so afterwards each bitmap and descriptor is either the one on the disk or one of its versions in the
 * journal. A block that is free in all of them is therefore free after any replay. Fast commits work differently, so
 * with them, as with any unknown feature, nothing counts as free.
 */
import { BLOCK, extend, type Range } from '../../domain/data/mover/block-image.ts';
import type { Device, Extent } from './device.ts';
import { readBlock, visitJournal } from './ext4-journal.ts';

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
  const isRead = await visitJournal(
    device,
    extentTree,
    (block) => block < table.end || byBitmap.has(block),
    add,
  );
  if (!isRead || !isSupported) return [];
  const partlyUsed = groups.filter(({ hasBitmap, freeCount }) => hasBitmap && freeCount >= MIN_BLOCKS);
  for await (const extent of device.read(
    partlyUsed.map(({ bitmap }) => ({ start: bitmap, end: bitmap + 1 })),
  ))
    add(extent);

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
