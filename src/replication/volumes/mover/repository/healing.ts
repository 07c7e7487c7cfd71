/** Makes a copy repair its repository if that is damaged, and keeps a copy that may lack data out of a recovery point. */

import { type BackupOperation, failure, type MoverResult } from '../../../../domain/data/mover/task.ts';
import { readHealth } from '../../../points/repositories.ts';
import type { MoverDeps } from '../access.ts';
import { diagnose, repaired, updateHealth } from './health.ts';
import { afterRepair, beforeRepair } from './removed-snapshots.ts';

/**
 * Call it with the repository's lock.
 * @param copy runs the Pod, or returns why it cannot
 * @throws StoreError, and what `copy` throws
 */
export async function withHealing(
  mover: MoverDeps,
  repository: string,
  signal: AbortSignal,
  copy: (integrity: BackupOperation['integrity']) => Promise<MoverResult | string>,
): Promise<MoverResult | string> {
  const { store, clock, log } = mover;
  const startedAt = clock.now();
  const { damage } = await readHealth(store, repository, signal);
  if (damage !== undefined) await beforeRepair(store, repository, signal);
  const result = await copy(damage === undefined ? 'Check' : 'Repair');
  if (typeof result === 'string') return result;
  if (result.kind === 'Failed')
    return { ...result, ...(await diagnose(result, { repository, startedAt }, mover, signal)) };
  if (result.kind !== 'BackedUp') return result;
  if (result.wasRepaired === true) {
    const lostPack = await afterRepair(store, repository, damage ?? '', signal);
    await updateHealth(
      mover,
      repository,
      () => ({ ...repaired(result.bytes, clock.now()), lostPack }),
      signal,
    );
    log.info({ repository, damage }, 'repaired a repository');
    return result;
  }
  if (damage !== undefined) return failure('InvalidTask', 'it cannot repair a repository');
  const { damage: foundMeanwhile } = await readHealth(store, repository, signal);
  return foundMeanwhile === undefined ? result : failure('RepositoryDamaged', foundMeanwhile);
}
