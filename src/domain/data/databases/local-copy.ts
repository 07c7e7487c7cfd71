/**
 * Decides whether a database may write an online copy of its PVC into a folder of that PVC, which the mover then stores
 * instead of locking the database. The script `backup` checks what only the server knows, and the free space. Pure.
 */
import { isWithin } from '../../base/paths.ts';
import { formatBytes } from '../../base/progress.ts';
import { type Millis, minutes } from '../../base/time.ts';
import type { LockableMember } from './copy-plan.ts';
import { locate } from './online-backup.ts';
import { builtIn } from './profiles.ts';
import { mountAt } from './recognise.ts';

export interface LocalCopyFacts {
  readonly rpo: Millis;
  readonly hasHooks: boolean;
  /** Another database has files on its PVC. */
  readonly isShared: boolean;
  /** The size of the PVC's last copy. */
  readonly bytes: number;
  /** In bytes, as its PersistentVolume declares it. */
  readonly capacity: number | undefined;
}

const MIB = 2 ** 20;
/** Each capture writes all data once and reads it three times. Two of them take half the RPO on a disk with 125 MiB/s. */
const BYTES_PER_MINUTE = 512 * MIB;
/** A new MariaDB has half of this, and would otherwise be locked every few seconds at a short RPO. */
const MIN_BYTES = 256 * MIB;
/** The data, its copy and an eighth for growth leave a fifth free. */
const SHARE_OF_CAPACITY = 0.8 / 2.125;

const bytesWithin = (rpo: Millis): number => Math.max(MIN_BYTES, (BYTES_PER_MINUTE * rpo) / minutes(1));

/**
 * The script compares this with the size of the files, which the first capture does not know. Where a volume is a
 * folder of a node or a file server, `df` shows neither its quota nor the share that the other volumes need.
 */
export const maxCopyMebibytes = ({ rpo, capacity = Number.POSITIVE_INFINITY }: LocalCopyFacts): number =>
  Math.floor(Math.min(bytesWithin(rpo), capacity * SHARE_OF_CAPACITY) / MIB);

/** @returns why the database is locked instead */
export function whyNoLocalCopy(
  { profile, claims, paths = [], volumes = [] }: LockableMember,
  { rpo, hasHooks, isShared, bytes }: LocalCopyFacts,
): string | undefined {
  if (profile.hold !== (builtIn(profile.name) ?? profile).hold)
    return 'the scenario replaces its script hold';
  if (hasHooks) return 'the capture hooks would last for the whole copy';
  if (isShared || claims.length !== 1) return 'it does not have exactly one PVC to itself';
  const mount = mountAt(paths[0] ?? '', { volumes });
  const isCovered = volumes.some((other) => other !== mount && isWithin(other.path, [mount?.path ?? '']));
  if (isCovered || locate(mount?.path ?? '', { volumes })?.path !== '')
    return 'its container sees only a part of the PVC, because of a subPath or a nested mount';
  const limit = bytesWithin(rpo);
  return bytes > limit ? `more than ${formatBytes(limit)} would take too long for the RPO` : undefined;
}
