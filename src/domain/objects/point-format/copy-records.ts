/** What a recovery point records about the mover's copy of a PVC. */
import { z } from 'zod';

export const blockCopy = z.object({
  /** Absent if the PVC has `volumeMode: Block`. */
  fileSystem: z.string().optional(),
  /** The UID of the PersistentVolume and the handle of its snapshot, from which the next copy's changes are tracked. */
  base: z.object({ volume: z.string(), handle: z.string() }).optional(),
  /** Every block has been compared with the source since this time, in epoch milliseconds. */
  verifiedSince: z.number(),
  /** When it was made, if it relies on tracking. */
  trackedAt: z.number().optional(),
  /** Otherwise, why every block was read. */
  untracked: z.string().optional(),
  /** The logical sector size of the source. */
  sectorBytes: z.int().optional(),
  /** Nearly all of the device is stored. */
  isDense: z.boolean().optional(),
});
export type BlockCopy = z.infer<typeof blockCopy>;

/** restic does not restore the metadata of the top directory, so the recovery point stores it. */
export const rootDirectory = z.object({
  uid: z.int(),
  gid: z.int(),
  mode: z.int(),
  /** ACLs and extended attributes. Absent if they are not known. */
  attributes: z.record(z.string(), z.string()).optional(),
});

export const snapshotId = z.string().regex(/^[0-9a-f]{64}$/);

/** A path below the top directory of a volume. */
export const volumePath = z
  .string()
  .refine((path) => path.split('/').every((name) => !['', '.', '..'].includes(name)));

/** A second snapshot that has these paths, which the first lacks. A volume is complete only with both. */
export const overlay = z.object({
  snapshot: snapshotId,
  paths: z.array(volumePath).min(1),
  /** The paths are folders that keep changing. Otherwise they belong to a database. */
  isBusy: z.literal(true).optional(),
});

/** The snapshots that make up one copy. Whatever stores or passes on a copy needs all of them. */
export const copySnapshots = z.object({
  snapshot: snapshotId,
  /** Busy folders, or the log of a database's online backup. The database refuses to start from `snapshot` alone. */
  overlay: overlay.optional(),
  /** A later snapshot of everything but the `omitted` paths of databases, so that each of their rows has its file. */
  otherFiles: z.object({ snapshot: snapshotId, omitted: z.array(volumePath).min(1) }).optional(),
});
export type CopySnapshots = z.infer<typeof copySnapshots>;

/** Omits the other fields of a copy. The compiler demands every part here. */
export const onlySnapshots = ({ snapshot, overlay: added, otherFiles }: CopySnapshots) =>
  ({ snapshot, overlay: added, otherFiles }) satisfies Record<keyof CopySnapshots, unknown>;

export const SAMPLE_SIZE = 32;

/** A small summary of a volume's files, with which two of its copies can be compared without reading them. */
export const contentSample = z.object({
  /** The number of all regular files. */
  files: z.int(),
  /** The lowest hashes of a file's name, size and modification time, ascending. Every copy thus samples the same files. */
  hashes: z.array(z.int()).max(SAMPLE_SIZE),
  /** How many of those files look encrypted. */
  encrypted: z.int(),
  /** Their median modification time, in milliseconds since 1970. */
  modifiedAt: z.number(),
});
export type ContentSample = z.infer<typeof contentSample>;
