/**
 * Lists a scenario's recovery points and their holds. Only summaries are cached, because a manifest lists every object and
 * there can be hundreds of manifests. Published manifests never change, so each is read once per process. The
 * existence of the archive is checked every time, because other tools may use the bucket.
 */

import { definedFields } from '../../api/fields.ts';
import { pointData } from '../../domain/data/points/point-data.ts';
import { newestFirst } from '../../domain/data/points/point-order.ts';
import { traitsOf } from '../../domain/data/volumes/methods.ts';
import { isCopied } from '../../domain/data/volumes/storage.ts';
import type { Keyring } from '../../domain/objects/point-format/recovery-key.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { Log } from '../../system/runtime/log.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { PublishedPoint } from '../engine.ts';
import type { PointSummary } from '../kept-points.ts';
import { isSameName, type ScenarioIdentity } from '../scenario.ts';
import {
  archiveKey,
  BACKUPS,
  ENCRYPTED_ARCHIVES,
  encryptedArchiveKey,
  HOLDS,
  holdKey,
  MANIFESTS,
  manifestKey,
  nameOfKey,
  nameStem,
} from './layout.ts';
import { readManifest, wrongKeyError } from './manifest-file.ts';
import { readRecord, writeRecord } from './record-file.ts';
import { RECORDS } from './records.ts';

export interface PointListing {
  /** The intact points, newest first. */
  readonly points: readonly PointSummary[];
  /** Published points whose archive is missing. */
  readonly damaged: readonly PointSummary[];
}

/** What this process has read from one store, by manifest key. */
export interface ManifestCache {
  readonly summaries: Map<string, PointSummary>;
  /** The keys for which a warning has been logged, so that each is logged once. */
  readonly warned: Set<string>;
  /** The keys that were read, by the prefix of their listing, so that evicting skips those of other scenarios. */
  readonly listed: Map<string, Set<string>>;
  /** The keys with which the manifests were read. */
  keyring?: Keyring | undefined;
}

export interface ListingDeps {
  readonly store: Store;
  readonly manifests: ManifestCache;
  readonly log: Log;
}

export const createManifestCache = (): ManifestCache => ({
  summaries: new Map(),
  warned: new Set(),
  listed: new Map(),
});

/**
 * Scenarios are matched by namespace and name, not by uid, so that a scenario recreated after the loss of the
 * objective cluster finds its earlier points. An unreadable manifest is logged and skipped. Unsigned points are
 * listed, so that they are pruned, although they cannot be opened.
 * @param keys those of the manifests, if the caller has just listed them
 * @throws StoreError, also if the newest point is encrypted with a key that is not installed
 */
export async function listPoints(
  deps: ListingDeps,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
  keys?: readonly string[],
): Promise<PointListing> {
  const { store, manifests: cache, log } = deps;
  const all = keys ?? (await manifestKeys(store, scenario, signal));
  const published = await publishedPoints(deps, scenario, all, signal);
  const files = new Set<string>();
  const hasArchive = ({ name }: PointSummary): boolean =>
    files.has(archiveKey(name)) || files.has(encryptedArchiveKey(name));
  for (const folder of [...(cache.keyring ? [ENCRYPTED_ARCHIVES] : []), BACKUPS])
    if (!published.every(hasArchive))
      for (const key of await store.list(folder + nameStem(scenario), signal)) files.add(key);
  const damaged = published.filter((summary) => !hasArchive(summary));
  for (const { name } of damaged)
    if (isFirstWarning(cache, manifestKey(name)))
      log.warn(
        { point: name, store: store.location },
        'the archive of a recovery point is missing: something else is deleting files from the store',
      );
  return { points: newestFirst(published.filter(hasArchive)), damaged };
}

/** They include the keys of other scenarios whose point names start alike. @throws StoreError */
export const manifestKeys = (store: Store, scenario: ScenarioIdentity, signal: AbortSignal) =>
  store.list(`${MANIFESTS}${nameStem(scenario)}`, signal);

/** Returns the scenario's points among these manifests, whether or not their archive is there. @throws StoreError */
export async function publishedPoints(
  { store, manifests: cache, log }: ListingDeps,
  scenario: ScenarioIdentity,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<readonly PointSummary[]> {
  const prefix = `${MANIFESTS}${nameStem(scenario)}`;
  forget(cache, prefix, keys);
  const keyring = await store.keyring?.(signal);
  if (keyring !== cache.keyring) cache.summaries.clear();
  cache.keyring = keyring;
  const published: PointSummary[] = [];
  const locked: { readonly name: string; readonly key: string; readonly capturedAt: string }[] = [];
  for (const key of keys) {
    const name = nameOfKey(key);
    // The result is undefined if the point was pruned since it was listed.
    const file = cache.summaries.has(key) ? undefined : await readManifest(store, name, signal);
    cache.listed.getOrInsert(prefix, new Set()).add(key);
    if (file?.kind === 'damaged' && isFirstWarning(cache, key))
      log.warn(
        { key, store: store.location, problem: file.problem },
        'the manifest of a recovery point is damaged',
      );
    if (file?.kind === 'other-key' && isSameName(file.scenario, scenario)) locked.push({ ...file, name });
    if (file?.kind === 'valid' || file?.kind === 'unsigned') cache.summaries.set(key, summaryOf(file.point));
    const summary = cache.summaries.get(key);
    if (summary !== undefined && isSameName(summary.scenario, scenario)) published.push(summary);
  }
  // Nothing may be captured or pruned with the wrong key. Older points may simply belong to a key that was retired.
  const newest = locked.findLast((point) =>
    published.every(({ capturedAt }) => capturedAt <= point.capturedAt),
  );
  if (newest !== undefined)
    throw new NewestKeyMissingError(wrongKeyError(store, newest.name, newest.key, keyring), newest.key);
  return published;
}

/** The key of a scenario's newest point is not installed. */
export class NewestKeyMissingError extends StoreError {
  readonly keyId: string;

  constructor({ code, message }: Pick<StoreError, 'code' | 'message'>, keyId: string) {
    super(code, message);
    this.keyId = keyId;
  }
}

export function summaryOf({ manifest, digest }: PublishedPoint): PointSummary {
  const { name, sequence, capturedAt, scenario, sourceRegion, objective, lastWith } = manifest;
  const carriedFrom =
    manifest.volumes?.flatMap((volume) => [volume.carriedFrom ?? [], volume.reused?.point ?? []].flat()) ??
    [];
  const copied = manifest.volumes?.filter(isCopied) ?? [];
  const isDataInStore = copied.length > 0 && copied.every((volume) => traitsOf(volume)?.location === 'store');
  const pvcs = manifest.volumes?.map(({ claim }) => claim) ?? [];
  const fileBytes = copied.reduce((sum, { restic }) => sum + (restic?.bytes ?? 0), 0);
  return {
    name,
    ...definedFields({ sequence, objective, lastWith }),
    capturedAt,
    objects: manifest.objects.length,
    bytes: manifest.archive.bytes,
    digest,
    scenario,
    sourceRegion,
    ...pointData(manifest),
    ...(carriedFrom.length > 0 && { carriedFrom }),
    ...(isDataInStore && { isDataInStore }),
    ...(pvcs.length > 0 && { pvcs }),
    ...(fileBytes > 0 && { fileBytes }),
  };
}

function isFirstWarning({ warned }: ManifestCache, key: string): boolean {
  const isFirst = !warned.has(key);
  warned.add(key);
  return isFirst;
}

/** Evicts manifests that no longer exist. */
function forget({ summaries, warned, listed }: ManifestCache, prefix: string, keys: readonly string[]): void {
  const [present, known] = [new Set(keys), listed.get(prefix) ?? new Set<string>()];
  for (const key of known)
    if (!present.has(key)) for (const cache of [summaries, warned, known]) cache.delete(key);
  if (known.size === 0) listed.delete(prefix);
}

/**
 * Turns a store error for one recovery point into a message, so that work on the other points continues.
 * @returns the store's error message; undefined on success. @throws any other error, and any error after an abort
 */
export async function storeProblem(
  name: string,
  work: Promise<void>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const error = await orError(work, StoreError, signal);
  return error instanceof StoreError ? `recovery point ${name}: ${error.message}` : undefined;
}

// Holds, which exempt recovery points from retention. Each hold is a file in the store that contains the reason, so
// every operator that prunes the store sees it, even after the objective cluster has been lost.

/** @param reason undefined releases the hold. @throws StoreError */
export async function holdPoint(
  store: Store,
  name: string,
  reason: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (reason === undefined) await store.remove(holdKey(name), signal);
  else await writeRecord(store, RECORDS.hold, holdKey(name), { reason }, signal);
}

/** Lists the points like {@link listPoints}, and adds their hold reasons. @throws StoreError */
export async function surveyWithHolds(
  deps: ListingDeps,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
): Promise<PointListing> {
  const found = await listPoints(deps, scenario, signal);
  const names = new Set((await deps.store.list(`${HOLDS}${nameStem(scenario)}`, signal)).map(nameOfKey));
  return withHolds(found, (name) => names.has(name), deps.store, signal);
}

/** @param mayBeHeld selects the points whose hold is read. @throws StoreError */
export async function withHolds(
  found: PointListing,
  mayBeHeld: (name: string) => boolean,
  store: Store,
  signal: AbortSignal,
): Promise<PointListing> {
  const points = await inParallel(found.points, 16, async (point) => {
    const held = mayBeHeld(point.name) ? await holdReason(store, point.name, signal) : undefined;
    return held === undefined ? point : { ...point, held };
  });
  return { ...found, points };
}

/** @returns undefined if the point is not held. @throws StoreError */
export const holdReason = async (store: Store, name: string, signal: AbortSignal) =>
  (await readRecord(store, RECORDS.hold, holdKey(name), signal))?.reason;
