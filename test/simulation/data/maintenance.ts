/** The models of src/mover-pod/check.ts and prune.ts. */
import { type AbandonedLocks, expiredSnapshots } from '../../../src/domain/data/mover/repository.ts';
import type { ForgetOperation, MoverFailure, Slice } from '../../../src/domain/data/mover/task.ts';
import type { DiskFile } from './disk.ts';
import { sizeOf } from './files.ts';
import { digestOf } from './records.ts';
import { packOf } from './repository.ts';
import { damage, type Restic, type Stages } from './restic.ts';

export function findMissingPacks(restic: Restic): MoverFailure | undefined {
  const missing = [...restic.index()].find((id) => !restic.repository.has('data', id));
  return missing === undefined ? undefined : damage(`pack ${missing}: does not exist`).failure;
}

/** Reads snapshots and listings, but no file content. @throws MoverError if something that they need is missing */
function usedPacks(restic: Restic): ReadonlySet<string> {
  const { repository } = restic;
  if (repository.damaged('snapshots').length > 0) throw damage('snapshot: invalid data returned');
  const [snapshots, index] = [repository.all('snapshots'), restic.index()];
  if (snapshots.some(({ tree }) => repository.read('data', tree) === undefined))
    throw damage('a tree cannot be loaded');
  const used = new Set(snapshots.flatMap(({ packs }) => packs));
  for (const id of used)
    if (!index.has(id) || !repository.has('data', id)) throw damage(`${id} not found in repository`);
  return used;
}

export function* checkSlice({ index, count }: Slice, restic: Restic): Stages {
  yield 'read';
  restic.open();
  const missing = findMissingPacks(restic);
  if (missing !== undefined) return missing;
  usedPacks(restic);

  yield 'read';
  for (const id of restic.index())
    if (Number.parseInt(id.slice(0, 2), 16) % count === index && !restic.repository.read('data', id))
      throw damage(`pack ${id}: ciphertext verification failed`);
  return { kind: 'Checked' };
}

export function* repairAround(copy: Stages, abandoned: AbandonedLocks, restic: Restic): Stages {
  const { repository } = restic;
  yield 'write';
  if (repository.has('config')) {
    restic.open();
    restic.lock('repair', abandoned);
    yield 'write';
    repository.keepPacks(new Set(repository.all('data').map(({ id }) => id)));
    restic.unlock();
  }
  const result = yield* copy;
  if (result.kind !== 'BackedUp') return result;
  restic.lock('repair', abandoned);

  yield 'write';
  const index = restic.index();
  const remnantOf = (file: DiskFile): DiskFile =>
    index.has(digestOf(packOf(file))) ? file : { ...file, content: '', bytes: 0 };
  for (const snapshot of repository.all('snapshots')) {
    if (snapshot.packs.every((id) => index.has(id))) continue;
    if (index.has(snapshot.tree))
      restic.rewrite(snapshot, new Map([...snapshot.files].map(([path, file]) => [path, remnantOf(file)])));
    repository.remove('snapshots', snapshot.id);
  }
  return { ...result, wasRepaired: true };
}

export function* prune(operation: ForgetOperation, restic: Restic): Stages {
  const { repository } = restic;
  yield 'read';
  if (!repository.has('config')) return { kind: 'Pruned', forgotten: 0, remaining: 0 };
  restic.open();
  const snapshots = repository.all('snapshots');
  const expired = expiredSnapshots(snapshots, operation);
  const counts = { forgotten: expired.length, remaining: snapshots.length - expired.length };
  const isMeasured = operation.measure === true;
  if (expired.length === 0 && snapshots.length > 0 && !isMeasured) return { kind: 'Pruned', ...counts };

  yield 'write';
  restic.lock('prune', { endedHosts: [] });

  yield 'read';
  for (const id of expired) repository.remove('snapshots', id);
  const used = usedPacks(restic);

  yield 'write';
  repository.keepPacks(used);
  return { kind: 'Pruned', ...counts, bytes: sizeOf(repository.all('data')) };
}
