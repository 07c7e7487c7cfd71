/** What the store records about the data of a restic repository. Pure. */
import { z } from 'zod';
import { omission } from './block-copy.ts';
import { rotation } from './rotation.ts';

export const repositoryHealth = z.object({
  rotation: rotation.optional(),
  /** The error that showed damage which has not been repaired. */
  damage: z.string().optional(),
  /** It cannot be opened, so copies go to its replacement. */
  isLost: z.boolean().optional(),
  /** Epoch milliseconds. */
  repairedAt: z.number().optional(),
  /** The beginning of the ID of a pack that was missing when the last repair removed snapshots. */
  lostPack: z
    .string()
    .regex(/^[0-9a-f]{8,64}$/)
    .optional(),
  /** Copies of these times are wrong if they rely on changed block tracking. */
  omissions: z.array(omission).optional(),
  /** The UID of the last PersistentVolume for whose copy all data was read back; see read-back.ts. */
  readBackFor: z.string().optional(),
  /** Its size after the last prune. */
  bytes: z.int().optional(),
});
export type RepositoryHealth = z.infer<typeof repositoryHealth>;

/** The record may have reported damage. So nothing is pruned or overwritten until a repair has read all the data. */
export const UNKNOWN_HEALTH: RepositoryHealth = {
  damage: 'assumed, because its record in antipode/repository-health/ was unreadable',
};
