/**
 * A restic repository in the modelled bucket. Objects are named after their digest, which the operator checks.
 * Each distinct file content has one pack, and so has each distinct listing of a volume. A pack can be read only
 * while an index lists it, and is not uploaded again until none does.
 */
import type { Scope } from '../../../src/domain/data/mover/bucket-policy.ts';
import { REPOSITORIES } from '../../../src/domain/data/mover/repository.ts';
import { type Connection, failure, type MoverFailure } from '../../../src/domain/data/mover/task.ts';
import { MoverError } from '../../../src/mover-pod/error.ts';
import type { CheapKeyFor, OpenRepository } from '../../../src/replication/points/restic-format.ts';
import { NotModelled } from '../kernel/scheduler.ts';
import type { Bucket } from './bucket.ts';
import type { DiskFile, Files } from './disk.ts';
import {
  digestOf,
  type Kind,
  type NewRecord,
  RecordCache,
  type RecordOf,
  type StoredRecord,
} from './records.ts';

export const packOf = ({ content, bytes }: Pick<DiskFile, 'content' | 'bytes'>): RecordOf<'data'> => ({
  kind: 'data',
  content,
  bytes,
});

const isOf = <K extends Kind>(kind: K, record: StoredRecord | undefined): record is RecordOf<K> =>
  record?.kind === kind;

const DENIED = failure('ResticFailed', 'Access Denied.');

export class Repository {
  readonly #bucket: Bucket;
  readonly #folder: string;
  readonly #scope: Scope | undefined;

  /** @param folder its path in the bucket, without a final slash. @param scope of a mover's credentials */
  constructor(bucket: Bucket, folder: string, scope?: Scope) {
    this.#scope = scope;
    this.#bucket = bucket;
    this.#folder = folder;
  }

  #keyOf(kind: Kind, id: string): string {
    if (kind === 'config') return `${this.#folder}/config`;
    return `${this.#folder}/${kind}/${kind === 'data' ? `${id.slice(0, 2)}/` : ''}${id}`;
  }

  #may(action: keyof Scope, key: string): boolean {
    return (
      this.#scope === undefined || (this.#scope[action]?.some((start) => key.startsWith(start)) ?? false)
    );
  }

  #permitted(action: keyof Scope, key: string): string {
    if (this.#may(action, key)) return key;
    throw new MoverError(DENIED);
  }

  ids(kind: Kind): string[] {
    return this.#bucket.keys(`${this.#folder}/${kind}/`).map((key) => key.slice(key.lastIndexOf('/') + 1));
  }

  has(kind: Kind, id = ''): boolean {
    return this.#bucket.objects.has(this.#keyOf(kind, id));
  }

  /** @returns undefined if it is missing or damaged */
  read<K extends Kind>(kind: K, id = ''): RecordOf<K> | undefined {
    const body = this.#bucket.objects.get(this.#keyOf(kind, id));
    if (body === undefined) return undefined;
    const { digest, record } = this.#bucket.records.parse(body);
    return (kind === 'config' || digest === id) && isOf(kind, record) ? record : undefined;
  }

  /** Omits damaged objects. */
  all<K extends Kind>(kind: K): (RecordOf<K> & { readonly id: string })[] {
    return this.ids(kind).flatMap((id) => {
      const record = this.read(kind, id);
      return record === undefined ? [] : [{ ...record, id }];
    });
  }

  damaged(kind: Kind): string[] {
    return this.ids(kind).filter((id) => this.read(kind, id) === undefined);
  }

  /** @returns its ID */
  write(record: NewRecord): string {
    const id = digestOf(record);
    this.#bucket.objects.set(
      this.#permitted('write', this.#keyOf(record.kind, id)),
      new TextEncoder().encode(JSON.stringify(record)),
    );
    return id;
  }

  remove(kind: Kind, id: string): void {
    this.#bucket.objects.delete(this.#permitted('remove', this.#keyOf(kind, id)));
  }

  /** The listed packs, or undefined if any index object is damaged. */
  index(): ReadonlySet<string> | undefined {
    const packs = new Set<string>();
    for (const id of this.ids('index')) {
      const index = this.read('index', id);
      if (index === undefined) return undefined;
      for (const pack of index.packs) packs.add(pack);
    }
    return packs;
  }

  /** The packs that are listed and intact. */
  readablePacks(): ReadonlySet<string> {
    return new Set([...(this.index() ?? [])].filter((id) => this.read('data', id) !== undefined));
  }

  /** Deletes all other packs, and replaces the index. restic's repair leaves a pack that it may not delete. */
  keepPacks(packs: ReadonlySet<string>): void {
    for (const id of this.ids('data'))
      if (!packs.has(id) && this.#may('remove', this.#keyOf('data', id))) this.remove('data', id);
    for (const id of this.ids('index')) this.remove('index', id);
    if (packs.size > 0) this.write({ kind: 'index', packs: [...packs] });
  }

  /** Why it cannot be opened, if so. */
  refusal(password: string): MoverFailure | undefined {
    if (!this.#may('read', this.#keyOf('config', ''))) return DENIED;
    if (!this.has('config')) return failure('NoRepository', 'repository does not exist');
    if (this.damaged('keys').length > 0) return failure('RepositoryDamaged', 'key: invalid data returned');
    if (!this.all('keys').some(({ passwordDigest }) => passwordDigest === digestOf(password)))
      return failure('WrongKey', 'wrong password or no key found');
    return this.read('config') === undefined ? failure('RepositoryLost', 'the config is damaged') : undefined;
  }
}

/** The server and the bucket's name in the URL are ignored. */
export function repositoryAt(bucket: Bucket, url: string, scope?: Scope): Repository {
  const folder = /^s3:https?:\/\/[^/]+\/[^/]+\/(.+)$/.exec(url)?.[1];
  if (folder === undefined) throw new NotModelled(`the repository ${url}`);
  return new Repository(bucket, folder, scope);
}

export interface StoredCopy {
  /** As in a recovery point, such as `dr.shop/shop.data`. */
  readonly repository: string;
  readonly snapshot: string;
  readonly point: string;
  /** The files that were copied, even if their packs are damaged. */
  readonly files: Files;
  /** The right password restores all of it. */
  readonly isIntact: boolean;
  readonly hasOverlay: boolean;
  /** When the files outside the overlay were read. */
  readonly baseTime: number | undefined;
}

/** Every snapshot whose own object is intact, together with its overlay, oldest first within a repository. It ignores `isDown`. */
export function storedCopies(bucket: Bucket): StoredCopy[] {
  const folders = new Set<string>();
  for (const key of bucket.objects.keys()) {
    const end = key.indexOf('/snapshots/');
    if (end > 0 && key.includes(REPOSITORIES)) folders.add(key.slice(0, end));
  }
  return [...folders].toSorted().flatMap((folder) => {
    const repository = new Repository(bucket, folder);
    const canOpen = repository.read('config') !== undefined && repository.all('keys').length > 0;
    const readable = repository.readablePacks();
    const all = repository.all('snapshots').toSorted((a, b) => a.time - b.time);
    const overlays = new Map(all.map((one) => [one.overlayOf, one]));
    return all
      .filter(({ overlayOf, replacedBy }) => (overlayOf ?? replacedBy) === undefined)
      .map((base) => {
        const overlay = overlays.get(base.id);
        if (overlay === undefined) return base;
        const [files, packs] = [
          new Map([...base.files, ...overlay.files]),
          [...base.packs, ...overlay.packs],
        ];
        return { ...base, time: overlay.time, files, packs };
      })
      .toSorted((a, b) => a.time - b.time)
      .map(({ id, point, files, packs }) => ({
        repository: folder.slice(folder.indexOf(REPOSITORIES) + REPOSITORIES.length),
        snapshot: id,
        hasOverlay: overlays.has(id),
        baseTime: all.find((one) => one.id === id)?.time,
        point,
        files,
        isIntact: canOpen && packs.every((pack) => readable.has(pack)),
      }));
  });
}

/** The keys of all repositories' packs, sorted. */
export const packKeys = (bucket: Bucket): string[] =>
  bucket.keys('').filter((key) => /\/data\/[0-9a-f]{2}\/[0-9a-f]{64}$/.test(key));

/** @returns undefined if the snapshot is missing or damaged, or the password is wrong. It ignores `isDown`. */
export function readSnapshot(
  bucket: Bucket,
  { url, password }: Connection,
  snapshot: string,
): Files | undefined {
  const repository = repositoryAt(bucket, url);
  if (repository.refusal(password) !== undefined) return undefined;
  const [found, readable] = [repository.read('snapshots', snapshot), repository.readablePacks()];
  return found?.packs.every((pack) => readable.has(pack)) ? found.files : undefined;
}

/** The modelled format. Each pack is its own blob, and a snapshot names all that it needs. */
export const openRepository: OpenRepository = (keyFile, password) => {
  const parse = (file: Uint8Array) => new RecordCache().parse(file).record;
  const key = parse(keyFile);
  if (key?.kind !== 'keys') return 'damaged';
  if (key.passwordDigest !== digestOf(password)) return 'other-password';
  return {
    id: key.passwordDigest,
    isAuthentic: (file) => parse(file) !== undefined,
    index: (file) => {
      const index = parse(file);
      return isOf('index', index)
        ? index.packs.map((id) => ({ id, blobs: [{ id, offset: 0, length: 0 }] }))
        : undefined;
    },
    snapshot: (file) => {
      const snapshot = parse(file);
      if (!isOf('snapshots', snapshot)) return undefined;
      const replacedAt = snapshot.replacedBy === undefined ? undefined : snapshot.time;
      return { trees: [], data: snapshot.packs, replacedAt };
    },
    tree: () => undefined,
    retagged: (file, point) => {
      const snapshot = parse(file);
      return isOf('snapshots', snapshot)
        ? Buffer.from(JSON.stringify({ ...snapshot, point, files: [...snapshot.files] }))
        : undefined;
    },
  };
};

export const cheapKeyFor: CheapKeyFor = async (keyFile, password) => {
  const key = { kind: 'keys', passwordDigest: digestOf(password), N: 16, r: 1, p: 1 };
  return typeof openRepository(keyFile, password) === 'string' ? undefined : Buffer.from(JSON.stringify(key));
};
