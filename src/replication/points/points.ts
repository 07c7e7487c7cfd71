/** Opens recovery points with every digest checked, and removes points that were never published. */
import { createHash } from 'node:crypto';
import { type KubeObject, objectKey } from '../../api/object.ts';
import {
  between,
  type Clock,
  elapsed,
  fromRfc3339,
  type Instant,
  type Millis,
  millis,
  minutes,
} from '../../domain/base/time.ts';
import { mayDelete } from '../../domain/executions/deletion/may-delete.ts';
import { markSpared } from '../../domain/executions/fencing/spared-objects.ts';
import type { ArchiveRead } from '../../domain/executions/report/network-figures.ts';
import type { PointManifest, PointVolume } from '../../domain/objects/point-format/point.ts';
import { sizeOf } from '../../system/memory/object-size.ts';
import type { Memory } from '../../system/memory/size-limits.ts';
import { DecryptionError, decryptChunks } from '../../system/store/age.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import { type OpenPoint, PointDamagedError, type PublishedPoint } from '../engine.ts';
import type { Pruned } from '../kept-points.ts';
import { objectDigest } from '../objects/digest.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { eachObject } from './archive.ts';
import { nameOfKey, nameStem, OWNERSHIP_MARKERS, storedArchiveKey } from './layout.ts';
import { type ListingDeps, listPoints, manifestKeys, storeProblem } from './list.ts';
import { decryptManifest } from './manifest-file.ts';
import { isOwn, type Owner, readMarker } from './ownership-marker.ts';
import { erasePoint } from './publish.ts';

/** An unpublished point younger than this may still be in progress. It far exceeds the duration of any capture. */
export const HALF_WRITTEN_AGE: Millis = minutes(60);

/** An archive is downloaded in parts of this size, so that its size does not affect memory use. */
export const ARCHIVE_PART_BYTES = 4 * 1024 * 1024;

/** Returns the scenario's newest point with its full manifest, or undefined if there is none. @throws StoreError */
export async function newestPoint(
  deps: ListingDeps,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
): Promise<PublishedPoint | undefined> {
  const { points } = await listPoints(deps, scenario, signal);
  const [newest] = points;
  return newest && publishedPoint(deps.store, newest.name, signal);
}

/**
 * Returns the volumes of the points that the same operator captured in the same region before this one, newest first.
 * @param oldest volumes with earlier data are omitted
 * @throws StoreError
 */
export async function volumesBefore(
  { scenario, sourceRegion, objective, sequence = 0 }: PointManifest,
  oldest: Instant,
  deps: ListingDeps,
  signal: AbortSignal,
): Promise<readonly (readonly PointVolume[])[]> {
  const isRecent = (time = ''): boolean => (fromRfc3339(time) ?? 0) >= oldest;
  const { points } = await listPoints(deps, scenario, signal);
  const volumes: (readonly PointVolume[])[] = [];
  for (const point of points.filter(
    (other) => other.objective === objective && (other.sequence ?? sequence) < sequence,
  )) {
    if (point.sourceRegion !== sourceRegion || !isRecent(point.capturedAt)) break;
    volumes.push((await publishedPoint(deps.store, point.name, signal))?.manifest.volumes ?? []);
  }
  return volumes.map((ofPoint) => ofPoint.filter((volume) => isRecent(volume.instant)));
}

/** Reads a point's manifest; undefined if it is missing, invalid or unsigned. @throws StoreError */
export async function publishedPoint(
  store: Store,
  name: string,
  signal: AbortSignal,
): Promise<PublishedPoint | undefined> {
  const file = await decryptManifest(store, name, signal);
  return file?.kind === 'valid' ? file.point : undefined;
}

/**
 * Reads a whole point and verifies it against its digests.
 * @param expectedDigest the published manifest digest, if known
 * @param retain returns the form in which an object is kept in memory
 * @throws PointDamagedError, StoreError
 */
export async function openPoint(
  store: Store,
  name: string,
  signal: AbortSignal,
  expectedDigest?: string,
  retain: (object: KubeObject) => KubeObject = (object) => object,
): Promise<OpenPoint> {
  const { manifest, digest } = await checkedManifest(store, name, expectedDigest, signal);
  const objects = new Map<string, KubeObject>();
  const digests = new Map<string, string>();
  const visit = (stored: KubeObject): void => {
    const object = retain(stored);
    // Computing all digests at the end would block the event loop for a large point.
    digests.set(objectKey(object), objectDigest(object, manifest.formatVersion));
    objects.set(objectKey(object), object);
  };
  await eachArchived(store, manifest, visit, signal);
  const problem = findArchiveProblem(manifest, digests);
  if (problem !== undefined) throw damagedPointError(store, name, problem);
  const object = (key: string) => objects.get(key);
  // Points of earlier releases, and imported ones, lack the marks.
  return { manifest: { ...manifest, objects: markSpared(manifest, object) }, digest, object };
}

/** See Points.check. @throws PointDamagedError, StoreError */
export async function checkPoint(
  store: Store,
  name: string,
  digest: string,
  signal: AbortSignal,
): Promise<void> {
  const { manifest } = await checkedManifest(store, name, digest, signal);
  await checkArchive(store, manifest, signal);
}

async function checkedManifest(
  store: Store,
  name: string,
  expectedDigest: string | undefined,
  signal: AbortSignal,
): Promise<PublishedPoint> {
  const file = await decryptManifest(store, name, signal);
  if (file === undefined) throw damagedPointError(store, name, 'it does not exist');
  if (file.kind === 'damaged') throw damagedPointError(store, name, file.problem);
  const { point } = file;
  if (expectedDigest !== undefined && point.digest !== expectedDigest)
    throw damagedPointError(store, name, 'its manifest differs from the published one');
  if (file.kind === 'valid') return point;
  throw new PointDamagedError(
    `recovery point ${name} in ${store.location} is not signed, so anyone with access to the store could have written it. If it predates the recovery key and you trust it, run: kubectl dr key trust ${point.digest}`,
  );
}

/**
 * Visits the objects of a published point, and checks that its manifest and archive match their published digests.
 * The objects can be trusted only once this has returned.
 * @throws PointDamagedError, StoreError
 */
export async function eachStoredObject(
  store: Store,
  { manifest, digest }: PublishedPoint,
  visit: (object: KubeObject) => unknown,
  signal: AbortSignal,
): Promise<void> {
  await checkedManifest(store, manifest.name, digest, signal);
  await eachArchived(store, manifest, visit, signal);
}

async function eachArchived(
  store: Store,
  manifest: PointManifest,
  visit: (object: KubeObject) => unknown,
  signal: AbortSignal,
): Promise<void> {
  try {
    await eachObject(archiveParts(store, manifest, signal), visit);
  } catch (error) {
    // Unpacking fails before the digest is known. A mismatch is the better explanation, and it names the point.
    if (error instanceof PointDamagedError) await checkArchive(store, manifest, signal);
    throw error;
  }
}

/** @throws PointDamagedError, StoreError */
export async function checkArchive(store: Store, manifest: PointManifest, signal: AbortSignal) {
  for await (const _ of archiveParts(store, manifest, signal)) signal.throwIfAborted();
}

/**
 * Downloads and decrypts an archive. The last part is yielded only if the whole archive matches its digest.
 * @throws PointDamagedError, StoreError
 */
export async function* archiveParts(
  store: Store,
  manifest: PointManifest,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { name, archive } = manifest;
  const keyring = archive.encrypted && (await store.keyring?.(signal));
  const stored = storedParts(store, name, storedArchiveKey(manifest), signal);
  const hash = createHash('sha256');
  let bytes = 0;
  try {
    for await (const part of keyring ? decryptChunks(stored, keyring.keys) : stored) {
      hash.update(part);
      bytes += part.byteLength;
      if (bytes > archive.bytes || (bytes === archive.bytes && hash.copy().digest('hex') !== archive.sha256))
        break;
      yield part;
    }
  } catch (error) {
    if (!(error instanceof DecryptionError)) throw error;
    throw damagedPointError(store, name, 'its archive cannot be decrypted, so it was modified in the store');
  }
  if (hash.digest('hex') !== archive.sha256)
    throw damagedPointError(store, name, 'its archive does not match its digest');
}

/** Downloads the archive of the point or backup `name`, unchecked. @throws PointDamagedError, StoreError */
export async function* storedParts(
  store: Store,
  name: string,
  key: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for (let offset = 0; ; offset += ARCHIVE_PART_BYTES) {
    const range = { offset, length: ARCHIVE_PART_BYTES };
    const part = await store.getRange(key, range, signal);
    if (part === undefined) throw damagedPointError(store, name, 'its archive is missing');
    yield part;
    if (part.byteLength !== ARCHIVE_PART_BYTES) return;
  }
}

/** @param what describes the damage */
export const damagedPointError = (store: Store, name: string, what: string): PointDamagedError =>
  new PointDamagedError(`recovery point ${name} in ${store.location}: ${what}; use another point`);

/** @param digests those of the objects in the archive, by refKey */
export function findArchiveProblem(
  { objects, archive }: PointManifest,
  digests: ReadonlyMap<string, string>,
): string | undefined {
  const expected = archive.objects ?? objects.length;
  if (digests.size !== expected)
    return `its archive contains ${digests.size} objects, but its manifest lists ${expected}`;
  for (const { key, digest } of objects) {
    const stored = digests.get(key);
    if (stored === undefined) return `${key} is missing from its archive`;
    if (stored !== digest) return `${key} does not match its digest`;
  }
  return undefined;
}

/**
 * Removes the leftovers of this owner's interrupted captures and prunes: old points that have an ownership marker but
 * no manifest.
 * @param isNeeded whether this process is writing the point, or it is listed and its manifest may return
 * @throws StoreError if the store cannot be listed
 */
export async function collectHalfWritten(
  store: Store,
  owner: Owner,
  isNeeded: (name: string) => boolean,
  now: Instant,
  signal: AbortSignal,
): Promise<Required<Pick<Pruned, 'removed' | 'problems'>>> {
  const stem = nameStem(owner);
  const withMarker = (await store.list(`${OWNERSHIP_MARKERS}${stem}`, signal)).map(nameOfKey);
  const published = new Set((await manifestKeys(store, owner, signal)).map(nameOfKey));
  const removed: string[] = [];
  const problems: string[] = [];
  for (const name of withMarker) {
    if (published.has(name) || isNeeded(name)) continue;
    const marker = await readMarker(store, name, signal);
    const startedAt =
      marker !== undefined && isOwn(marker, owner) ? fromRfc3339(marker.startedAt) : undefined;
    if (startedAt === undefined || elapsed(startedAt, now) <= HALF_WRITTEN_AGE) continue;
    const erasing = erasePoint(store, mayDelete(name, { kind: 'Scratch' }), signal);
    const problem = await storeProblem(name, erasing, signal);
    if (problem === undefined) removed.push(name);
    else problems.push(problem);
  }
  return { removed, problems };
}

/**
 * Opens a recovery point and measures the download of its archive, which is nearly all of its size.
 * Times only the download, not unpacking or checking. @throws PointDamagedError, StoreError
 */
export async function openTimed(
  store: Store,
  name: string,
  clock: Pick<Clock, 'now' | 'tick'>,
  signal: AbortSignal,
  retain?: (object: KubeObject) => KubeObject,
): Promise<OpenPoint> {
  let read: ArchiveRead | undefined;
  // Only the archive is read in ranges.
  const getRange: Store['getRange'] = async (key, range, until) => {
    const begunAt = clock.tick();
    const part = await store.getRange(key, range, until);
    const took = millis((read?.took ?? 0) + between(begunAt, clock.tick()));
    const bytes = (read?.bytes ?? 0) + (part?.byteLength ?? 0);
    read = { from: store.location, bytes, took, at: clock.now() };
    return part;
  };
  const point = await openPoint({ ...store, getRange }, name, signal, undefined, retain);
  return { ...point, read };
}

/**
 * Decides how the objects of an opened point are held in memory.
 * Returns a function that offloads the objects of one point. The size limits do not apply, because a stored point must
 * stay restorable. Only a point that cannot be offloaded and would exhaust the heap fails, with a StoreError.
 */
export function retainer(memory: Memory, point: string): (object: KubeObject) => KubeObject {
  let inMemory = 0;
  return (object) => {
    const retained = memory.offload(object);
    inMemory += sizeOf(retained).inMemory;
    const problem = memory.problem();
    if (problem !== undefined && inMemory > memory.limits.scenario.inMemory)
      throw new StoreError(
        'StoreUnavailable',
        `recovery point ${point} is too large to open in memory, and ${problem}: fix the operator's scratch volume, or raise its resources.limits.memory`,
      );
    return retained;
  };
}
