/** Recognises the file system on a device, and decides whether a node could mount it. Pure. */
import { z } from 'zod';

export const diskFormat = z.object({
  content: z.enum(['FileSystem', 'Blank', 'Unknown']),
  /** The logical sector size of the device. */
  sectorBytes: z.int().optional(),
  /** The largest sectors on which the file system can be mounted. */
  maxSectorBytes: z.int().optional(),
});
export type DiskFormat = z.infer<typeof diskFormat>;

/** Every signature is within this many blocks from the start. */
export const HEAD_BLOCKS = 17;

export function formatOf(head: Uint8Array): DiskFormat {
  const view = new DataView(head.buffer, head.byteOffset, head.length);
  const has = (at: number, text: string): boolean =>
    String.fromCodePoint(...head.subarray(at, at + text.length)) === text;
  if (has(0, 'XFSB')) return { content: 'FileSystem', maxSectorBytes: view.getUint16(102) };
  if (has(1080, '\u0053\u00EF') && view.getUint32(1048, true) <= 6)
    return { content: 'FileSystem', maxSectorBytes: 1024 << view.getUint32(1048, true) };
  // A driver may open LUKS only when it mounts the volume.
  if (has(65_600, '_BHRfS_M') || has(0, 'LUKS\u00BA\u00BE')) return { content: 'FileSystem' };
  return { content: head.some(Boolean) ? 'Unknown' : 'Blank' };
}

/** Any signature is accepted for these types, because a volume without `fsType` has the default of its driver. */
export const hasSignature = (fileSystem: string): boolean => /^(ext[234]|xfs|btrfs)$/.test(fileSystem);

/** @returns the cause and the fix, if a restored file system cannot be mounted */
export function whyUnmountable(
  fileSystem: string | undefined,
  disk: DiskFormat | undefined,
): string | undefined {
  if (fileSystem === undefined || disk === undefined) return undefined;
  const { content, sectorBytes = 0, maxSectorBytes = sectorBytes } = disk;
  if (content === 'Unknown' && hasSignature(fileSystem))
    return `its block copy has no ${fileSystem} superblock, so it cannot be mounted. Remove the PVC from spec.replication.volumes.mover.blocks to copy its files`;
  return sectorBytes > maxSectorBytes
    ? `its file system needs sectors of at most ${maxSectorBytes} bytes, so it cannot be mounted from the restored volume, whose sectors have ${sectorBytes}. Map it to a StorageClass with 512-byte sectors in spec.replication.transforms`
    : undefined;
}
