/** The content of a volume. A file has a short text that identifies its data, and the size that it stands for. */

export interface DiskFile {
  readonly content: string;
  readonly bytes: number;
  /** In epoch milliseconds. */
  readonly modifiedAt: number;
}

/** By path below the top directory, such as `uploads/1.jpg`. */
export type Files = ReadonlyMap<string, DiskFile>;

export interface Disk {
  /** The CSI volume handle, or the address of a share. */
  readonly id: string;
  /** Replaced on each write and never changed in place, so a snapshot is only a reference. */
  files: Files;
  /** A database's copy of `files` in a folder of the volume. It is empty once its deletion has begun. */
  localCopy?: Files;
  /** When a mover last compared the content of every file with a snapshot. */
  comparedAt?: number;
  /** When a mover last found all files of a snapshot. */
  listedAt?: number;
}
