/** Whether an exclusive lock belongs to a Pod that has ended. A mover may start long after it got its task. Pure. */
import type { BackupOperation } from './task.ts';

export type AbandonedLocks = Pick<BackupOperation, 'endedHosts' | 'earlierLocks'>;

export const isAbandonedLock = (
  id: string,
  hostname: string,
  { endedHosts, earlierLocks }: AbandonedLocks,
): boolean =>
  earlierLocks?.includes(id) !== false && endedHosts.some((host) => `${hostname}-`.startsWith(`${host}-`));
