/**
 * Has a copy repair its damaged repository, reversibly. A repair runs before the new point is judged, and removes the
 * snapshots that it cannot heal, although their packs may only be missing for a while. Their files are kept in a
 * folder that restic ignores, and the next repair tries them again. Every function throws StoreError.
 */
import { type Instant, minutes } from '../../../../domain/base/time.ts';
import { REPOSITORIES, snapshotKey } from '../../../../domain/data/mover/repository.ts';
import type { RepositoryHealth } from '../../../../domain/data/mover/repository-health.ts';
import { type BackupOperation, failure, type MoverResult } from '../../../../domain/data/mover/task.ts';
import type { Store } from '../../../../system/store/store.ts';
import { readHealth, readIntact, snapshotsIn } from '../../../points/repositories.ts';
import type { MoverDeps } from '../access.ts';
import { diagnose, repaired, updateHealth } from './health.ts';

/** Covers a weekend. During an unconfirmed loss, the guard holds pruning back for longer. */
const GRACE = minutes(72 * 60);

const folderOf = (repository: string): string => `${REPOSITORIES}${repository}/removed-snapshots/`;

/** Call it only while the repository is recorded as damaged, because a snapshot that exists otherwise counts as intact. */
export async function beforeRepair(store: Store, repository: string, signal: AbortSignal): Promise<void> {
  const folder = folderOf(repository);
  const kept = new Set((await store.list(folder, signal)).map((key) => key.slice(folder.length)));
  for (const id of new Set([...(await snapshotsIn(store, repository, signal)), ...kept])) {
    const key = snapshotKey(repository, id);
    const current = await readIntact(store, key, signal);
    const copy = kept.has(id) ? await readIntact(store, folder + id, signal) : undefined;
    const body = current ?? copy;
    // restic's repair skips a snapshot that it cannot decrypt, and its prune stops at it.
    if (body === undefined) await store.remove(key, signal);
    else if (current === undefined) await store.put(key, body, signal);
    else if (copy === undefined) await store.put(folder + id, body, signal);
  }
}

/**
 * @param damage restic's error
 * @returns a pack whose return would show that the removed snapshots are worth another repair
 */
export async function afterRepair(
  store: Store,
  repository: string,
  damage: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const folder = folderOf(repository);
  const healed = new Set((await snapshotsIn(store, repository, signal)).map((id) => folder + id));
  const kept = await store.list(folder, signal);
  for (const key of kept) if (healed.has(key)) await store.remove(key, signal);
  const pack = /(?:pack |<data\/)([0-9a-f]{8,64})/.exec(damage)?.[1];
  if (pack === undefined || kept.every((key) => healed.has(key))) return undefined;
  return (await hasPack(store, repository, pack, signal)) ? undefined : pack;
}

/** @param pack the beginning of its ID */
export async function hasPack(
  store: Store,
  repository: string,
  pack: string,
  signal: AbortSignal,
): Promise<boolean> {
  const folder = `${REPOSITORIES}${repository}/data/${pack.slice(0, 2)}/`;
  return (await store.list(folder, signal)).some((key) => key.startsWith(folder + pack));
}

/**
 * A prune deletes the packs that only removed snapshots use, including those that have been put back.
 * @returns false if it is too early for that
 */
export async function giveUpRemoved(
  store: Store,
  repository: string,
  { repairedAt, now }: Pick<RepositoryHealth, 'repairedAt'> & { readonly now: Instant },
  signal: AbortSignal,
): Promise<boolean> {
  const kept = await store.list(folderOf(repository), signal);
  if (kept.length > 0 && Math.abs(now - (repairedAt ?? 0)) < GRACE) return false;
  for (const key of kept) await store.remove(key, signal);
  return true;
}

/**
 * Makes a copy repair its repository if that is damaged, and keeps a copy that may lack data out of a recovery point.
 * Call it with the repository's lock.
 * @param copy runs the Pod, or returns why it cannot
 * @param canRepair false for an overlay, which reads only a part of the volume
 * @throws StoreError, and what `copy` throws
 */
export async function withHealing(
  mover: MoverDeps,
  repository: string,
  signal: AbortSignal,
  copy: (integrity: BackupOperation['integrity']) => Promise<MoverResult | string>,
  canRepair = true,
): Promise<MoverResult | string> {
  const { store, clock, log } = mover;
  const startedAt = clock.now();
  const damage = canRepair ? (await readHealth(store, repository, signal, 'step')).damage : undefined;
  if (damage !== undefined) await beforeRepair(store, repository, signal);
  const result = await copy(damage === undefined ? 'Check' : 'Repair');
  if (typeof result === 'string') return result;
  if (result.kind === 'Failed')
    return { ...result, ...(await diagnose(result, { repository, startedAt }, mover, signal)) };
  if (result.kind !== 'BackedUp') return result;
  if (result.wasRepaired === true) {
    const lostPack = await afterRepair(store, repository, damage ?? '', signal);
    await updateHealth(mover, repository, { ...repaired(result.bytes, clock.now()), lostPack }, signal);
    log.info({ repository, damage }, 'repaired a repository');
    return result;
  }
  if (damage !== undefined) return failure('InvalidTask', 'it cannot repair a repository');
  const { damage: foundMeanwhile } = await readHealth(store, repository, signal);
  return foundMeanwhile === undefined ? result : failure('RepositoryDamaged', foundMeanwhile);
}
