/** The model of src/mover-pod/put-back.ts. It has no folders, and no work in progress but the replaced files. */

import { isWithin } from '../../../src/domain/base/paths.ts';
import { snapshotsOf } from '../../../src/domain/data/mover/repository.ts';
import { failure, type PutBackOperation } from '../../../src/domain/data/mover/task.ts';
import { WORK_FOLDER } from '../../../src/mover-pod/files.ts';
import type { Disk, DiskFile, Files } from './disk.ts';
import { damage, type Need, type Restic, type Stages } from './restic.ts';

/** Among the replaced files, it stands for a path that did not exist. */
const ABSENT: DiskFile = { content: 'absent', bytes: 0, modifiedAt: 0 };

export const filesAt = (path: string, files: Files): Files =>
  new Map([...files].filter(([name]) => path === '/' || isWithin(`/${name}`, [path])));

export function* putBack(
  { id, path, source }: PutBackOperation,
  disk: Disk,
  sources: readonly Restic[],
  keeper: Restic,
): Stages {
  yield 'write';
  keeper.open();
  yield* uploadReplaced(disk, keeper);

  yield 'read';
  for (const restic of sources) restic.open();
  const snapshots = sources
    .flatMap(({ repository }) => repository.all('snapshots').map((one) => ({ ...one, repository })))
    .filter((one) =>
      'undo' in source
        ? one.replacedBy === source.undo
        : snapshotsOf(source.otherFiles ?? source).includes(one.id),
    )
    .toSorted((a, b) => b.time - a.time);
  if (snapshots.every(({ files }) => filesAt(path, files).size === 0))
    return failure('PathUnusable', `${path} is not stored`);
  let hasChanged = false;
  for (const { files, packs, repository } of snapshots) {
    yield 'read';
    const readable = repository.readablePacks();
    if (!packs.every((pack) => readable.has(pack))) throw damage('a pack cannot be read');
    const next = new Map(disk.files);
    for (const [name, file] of filesAt(path, files)) {
      const current = disk.files.get(name) ?? ABSENT;
      if (current.content === file.content) continue;
      hasChanged = true;
      next.set(`${WORK_FOLDER}/${id}/${name}`, current);
      if (file.content === ABSENT.content) next.delete(name);
      else next.set(name, file);
    }
    disk.files = next;
    yield* uploadReplaced(disk, keeper);
  }
  return { kind: 'PutBack', hasChanged };
}

function* uploadReplaced(disk: Disk, keeper: Restic): Generator<Need> {
  const left = [...filesAt(`/${WORK_FOLDER}`, disk.files)];
  const replacedBy = left[0]?.[0].split('/')[1];
  if (replacedBy === undefined) return;
  yield 'write';
  keeper.lock('backup', { endedHosts: [] });
  const files = new Map(left.map(([name, file]) => [name.split('/').slice(2).join('/'), file]));
  keeper.commit(keeper.upload(files, disk.id), { point: '', owner: '', time: keeper.now, replacedBy });
  keeper.unlock();
  yield 'nothing';
  disk.files = new Map([...disk.files].filter(([name]) => !isWithin(name, [WORK_FOLDER])));
}
