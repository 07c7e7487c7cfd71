/** One mover Pod's access to its repository: opening, locking and saving. Failures are thrown as MoverError. */

import { minutes } from '../../../src/domain/base/time.ts';
import { type AbandonedLocks, isAbandonedLock } from '../../../src/domain/data/mover/repository.ts';
import { failure, type MoverResult } from '../../../src/domain/data/mover/task.ts';
import { MoverError } from '../../../src/mover-pod/error.ts';
import type { Dice } from '../kernel/random.ts';
import type { Scheduler } from '../kernel/scheduler.ts';
import type { Files } from './disk.ts';
import { sizeOf } from './files.ts';
import { digestOf, type RecordOf } from './records.ts';
import { packOf, type Repository } from './repository.ts';

/** What the next stage of a task needs from the bucket. */
export type Need = 'nothing' | 'read' | 'write';
/** Time passes at each `yield`, and the Pod may be killed there. */
export type Stages = Generator<Need, MoverResult, void>;

const STALE_AFTER = minutes(30);
const TREE_BYTES = 300;

export const damage = (detail: string): MoverError => new MoverError(failure('RepositoryDamaged', detail));

interface Caller {
  readonly password: string;
  readonly hostname: string;
  readonly scheduler: Scheduler;
  readonly dice: Dice;
}

interface Upload {
  readonly files: Files;
  readonly tree: string;
  readonly packs: string[];
  /** The packs that no index lists yet. */
  readonly added: string[];
  readonly bytesUploaded: number;
}

type Pack = RecordOf<'data'>;

const contentsOf = (files: Files): Pack[] => [...files.values()].filter(({ bytes }) => bytes > 0).map(packOf);

function treeOf(files: Files, inodes: string): Pack {
  const listing = [...files].map(([path, file]) => [path, file.content, file.bytes, file.modifiedAt]);
  return packOf({ content: `tree ${digestOf([inodes, listing])}`, bytes: TREE_BYTES });
}

export class Restic {
  readonly repository: Repository;
  readonly #caller: Caller;
  #lock: string | undefined;

  constructor(repository: Repository, caller: Caller) {
    this.repository = repository;
    this.#caller = caller;
  }

  get now(): number {
    return this.#caller.scheduler.now;
  }

  open(): void {
    const refusal = this.repository.refusal(this.#caller.password);
    if (refusal !== undefined) throw new MoverError(refusal);
  }

  openOrCreate(): void {
    const { repository } = this;
    if (!repository.has('config')) {
      if (repository.ids('keys').length + repository.ids('snapshots').length > 0)
        throw new MoverError(failure('ResticFailed', 'repository already contains keys or snapshots'));
      repository.write({ kind: 'keys', passwordDigest: digestOf(this.#caller.password) });
      repository.write({ kind: 'config' });
    }
    this.open();
  }

  index(): ReadonlySet<string> {
    const index = this.repository.index();
    if (index === undefined) throw damage('index: invalid data returned');
    return index;
  }

  /**
   * Follows src/mover-pod/locks.ts. restic also considers a lock of its own host name stale, because it cannot see the
   * processes of another Pod.
   */
  lock(purpose: 'backup' | 'prune' | 'repair', abandoned: AbandonedLocks): void {
    const { repository, now } = this;
    const { hostname, dice } = this.#caller;
    const isExclusive = purpose !== 'backup';
    const conflict = () => repository.all('locks').find((lock) => isExclusive || lock.isExclusive);
    if (conflict() !== undefined) {
      const locks = repository.all('locks');
      const areAllAbandoned = locks.every((lock) =>
        lock.isExclusive ? isAbandonedLock(lock.id, lock.hostname, abandoned) : purpose === 'repair',
      );
      for (const lock of locks)
        if (areAllAbandoned || now - lock.time > STALE_AFTER || lock.hostname === hostname)
          repository.remove('locks', lock.id);
      const holder = conflict()?.hostname;
      if (holder !== undefined)
        throw new MoverError(failure('Locked', `repository is already locked on ${holder}`));
    }
    this.#lock = repository.write({ kind: 'locks', nonce: dice.next(), time: now, hostname, isExclusive });
  }

  unlock(): void {
    if (this.#lock !== undefined) this.repository.remove('locks', this.#lock);
    this.#lock = undefined;
  }

  /** Writes the packs that the index lacks. @param inodes distinguishes listings of equal files */
  upload(files: Files, inodes: string): Upload {
    const tree = treeOf(files, inodes);
    return this.#upload(files, tree, [tree, ...contentsOf(files)]);
  }

  /** Saves a snapshot with the tags and time of `original`, without uploading file contents. @returns its ID */
  rewrite(original: RecordOf<'snapshots'>, files: Files): string {
    const tree = treeOf(files, original.tree);
    return this.commit(this.#upload(files, tree, [tree]), { ...original, replaces: undefined });
  }

  #upload(files: Files, tree: Pack, available: readonly Pack[]): Upload {
    const index = this.index();
    const distinct = new Map(available.map((pack) => [digestOf(pack), pack]));
    const fresh = [...distinct].filter(([id]) => !index.has(id)).map(([, pack]) => pack);
    const added = fresh.map((pack) => this.repository.write(pack));
    const packs = [tree, ...contentsOf(files)].map(digestOf);
    return { files, tree: digestOf(tree), packs, added, bytesUploaded: sizeOf(fresh) };
  }

  /** Writes the index and the snapshot of an upload. @returns the snapshot's ID */
  commit(
    { files, tree, packs, added }: Upload,
    tags: Omit<RecordOf<'snapshots'>, keyof Upload | 'kind' | 'nonce'>,
  ): string {
    const { repository } = this;
    const { point, owner, time, replaces, replacedBy, overlayOf } = tags;
    const nonce = this.#caller.dice.next();
    if (added.length > 0) repository.write({ kind: 'index', packs: added });
    return repository.write({
      kind: 'snapshots',
      nonce,
      time,
      point,
      owner,
      replaces,
      replacedBy,
      overlayOf,
      tree,
      packs,
      files: [...files],
    });
  }
}
