/** Reads the snapshots and the health record of a restic repository directly from the store, without a Pod. */

import { REPOSITORY_MARKERS, snapshotKey, snapshotsOf } from '../../domain/data/mover/repository.ts';
import type { RepositoryHealth } from '../../domain/data/mover/repository-health.ts';
import { type CopySnapshots, snapshotId } from '../../domain/objects/point-format/copy-records.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { emptyIfOversized } from '../../system/store/limits.ts';
import { type ReadAge, recently } from '../../system/store/recent-reads.ts';
import { type Store, StoreError, type Version } from '../../system/store/store.ts';
import { sha256 } from '../objects/digest.ts';
import { readRecord } from './record-file.ts';
import { RECORDS, recordKey } from './records.ts';

export const healthKey = (repository: string): string => recordKey(RECORDS.repositoryHealth, repository);

/** @throws StoreError */
export async function readHealth(
  store: Store,
  repository: string,
  signal: AbortSignal,
  age: ReadAge = 'none',
): Promise<RepositoryHealth> {
  const from = recently(store, age);
  return (await readRecord(from, RECORDS.repositoryHealth, healthKey(repository), signal)) ?? {};
}

/** @throws StoreError */
export const exists = async (store: Pick<Store, 'get'>, key: string, signal: AbortSignal): Promise<boolean> =>
  (await emptyIfOversized(store.get(key, signal))) !== undefined;

/** Call it before anything is written to the repository. @throws StoreError */
export async function markRepository(store: Store, repository: string, signal: AbortSignal): Promise<void> {
  const marker = REPOSITORY_MARKERS + repository;
  if (!(await exists(recently(store, 'marker'), marker, signal)))
    await store.put(marker, new Uint8Array(), signal);
}

/** The marked repositories whose names begin with `prefix`. @throws StoreError */
export const repositoriesIn = async (store: Store, prefix: string, signal: AbortSignal): Promise<string[]> =>
  (await store.list(REPOSITORY_MARKERS + prefix, signal)).map((key) => key.slice(REPOSITORY_MARKERS.length));

/** The IDs of a repository's snapshots. @throws StoreError */
export async function snapshotsIn(
  store: Store,
  repository: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const folder = snapshotKey(repository, '');
  return (await store.list(folder, signal)).flatMap(
    (key) => snapshotId.safeParse(key.slice(folder.length)).data ?? [],
  );
}

/** @returns a snapshot that the copy needs and the store lacks. @throws StoreError */
export async function missingSnapshot(
  store: Store,
  copy: CopySnapshots & { readonly repository: string },
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const id of snapshotsOf(copy))
    if (!(await exists(store, snapshotKey(copy.repository, id), signal))) return id;
  return undefined;
}

/** Only Object Lock needs the permission to list versions, so a refusal counts as none. */
export async function knownVersions(
  store: Store,
  prefix: string,
  signal: AbortSignal,
): Promise<readonly Version[]> {
  const listed = store.versions && (await orError(store.versions.list(prefix, signal), StoreError, signal));
  return listed === undefined || listed instanceof StoreError ? [] : listed;
}

export async function readIntact(
  store: Store,
  key: string,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  const body = await emptyIfOversized(store.get(key, signal));
  return body !== undefined && matchesName(key, body) ? body : undefined;
}

export const isIntact = async (store: Store, key: string, signal: AbortSignal): Promise<boolean> =>
  (await readIntact(store, key, signal)) !== undefined;

/** restic names all of its files but the config after their digest. */
export const matchesName = (key: string, body: Uint8Array): boolean => key.endsWith(`/${sha256(body)}`);
