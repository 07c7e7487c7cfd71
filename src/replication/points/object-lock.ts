/**
 * Object Lock protects versions, not keys: anyone who can write to the bucket can still hide a locked version behind a
 * delete marker or a newer one. So every version that a point may need is locked, and undelete.ts finds the right ones
 * by their content.
 */

import type { ObjectLockSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { type Instant, laterBy, millis, parseDuration } from '../../domain/base/time.ts';
import { REPOSITORIES, repositoryPrefix } from '../../domain/data/mover/repository.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { StoreError, type Version, type Versions } from '../../system/store/store.ts';
import type { ScenarioName } from '../scenario.ts';
import {
  BACKUPS,
  ENCRYPTED_ARCHIVES,
  encryptedArchiveKey,
  manifestKey,
  nameOfFile,
  nameOfKey,
  nameStem,
  recordPrefix,
} from './layout.ts';
import { kindOfKey, RECORD_KINDS, RECORDS } from './records.ts';

export const CONCURRENT_REQUESTS = 16;

export interface ScenarioVersions {
  /** They include the files of other scenarios whose point names start alike. */
  readonly points: readonly Version[];
  readonly volumes: readonly Version[];
  /** The JSON records, which also change between two points. */
  readonly records: readonly Version[];
}

/** @throws StoreError */
export async function listVersions(
  versions: Versions,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<ScenarioVersions> {
  const list = async (group: keyof ScenarioVersions, ...data: readonly string[]) => {
    const kinds = RECORD_KINDS.filter((kind) => ('schema' in kind ? 'records' : kind.keptWith) === group);
    const prefixes = [...kinds.map((kind) => recordPrefix(kind, scenario)), ...data];
    return (await Promise.all(prefixes.map((prefix) => versions.list(prefix, signal)))).flat();
  };
  const [points, volumes, records] = await Promise.all([
    list('points', ENCRYPTED_ARCHIVES + nameStem(scenario), BACKUPS + nameStem(scenario)),
    list('volumes', REPOSITORIES + repositoryPrefix(scenario)),
    list('records'),
  ]);
  // restic's own lock files hold no data.
  return { points, records, volumes: volumes.filter(({ key }) => !key.includes('/locks/')) };
}

export interface LockRequest {
  readonly scenario: ScenarioName;
  readonly settings: ObjectLockSpec;
  /** The names of the points to lock, newest first. */
  readonly points: readonly string[];
  /** When the newest was captured. */
  readonly capturedAt?: Instant | undefined;
}

/** When the lock on each version ends, by key and version ID. It saves a request for each version that is still locked. */
export type KnownLocks = Map<string, Instant>;

/** Locks last a quarter longer than the period, so that each file needs only four requests per period. */
export const LOCK_MARGIN = 1.25;

/**
 * Locks the points, and the volume data that has existed since the newest was captured. Deduplicated data is shared
 * by old and new points, so its locks are extended.
 * @param known is updated, also if an error ends the run early
 * @returns when the first of these locks ends
 * @throws StoreError
 */
export async function lockPoints(
  versions: Versions,
  { scenario, settings, points, capturedAt }: LockRequest,
  known: KnownLocks,
  now: Instant,
  signal: AbortSignal,
): Promise<Instant> {
  const listed = await listVersions(versions, scenario, signal);
  const [newest = ''] = points;
  const published = listed.points.findLast(
    ({ key, isDeleteMarker }) => key === manifestKey(newest) && !isDeleteMarker,
  );
  if (published === undefined)
    throw new StoreError('StoreUnavailable', `recovery point ${newest} is not in the bucket`);
  const [names, archives] = [new Set(points), new Set(points.map(encryptedArchiveKey))];
  const isOwn = ({ key }: Version): boolean => {
    const kind = kindOfKey(key);
    if (kind !== undefined) return kind.scope !== 'point' || names.has(nameOfKey(key));
    return key.startsWith(BACKUPS) ? names.has(nameOfFile(key)) : archives.has(key);
  };
  // Locks may move the manifest's time forward, and the two clocks may differ. In doubt, more is locked.
  const since = Math.min(published.at, capturedAt ?? published.at);
  const pruned = new Set(
    [...listed.points.filter(({ key }) => kindOfKey(key) === RECORDS.divergence), ...listed.volumes]
      .filter(({ isLatest, isDeleteMarker, at }) => isLatest && isDeleteMarker && at < since)
      .map(({ key }) => key),
  );
  const files = [...listed.points.filter(isOwn), ...listed.volumes].filter(
    ({ key, isDeleteMarker }) => !isDeleteMarker && !pruned.has(key),
  );
  const needed = [
    // A repository's marker is empty, and earlier releases wrote it again with every copy.
    ...[...Map.groupBy(files, ({ key }) => key)].flatMap(([key, all]) =>
      kindOfKey(key) === RECORDS.repositoryMarker ? all.slice(0, 1) : all,
    ),
    ...listed.records.filter((version) => version.isLatest && !version.isDeleteMarker && isOwn(version)),
  ];
  const idOf = ({ key, id }: Version): string => `${settings.mode} ${key} ${id}`;
  const ids = new Set(needed.map(idOf));
  for (const id of known.keys()) if (!ids.has(id)) known.delete(id);
  const period = parseDuration(settings.period) ?? 0;
  const until = laterBy(now, millis(Math.ceil(period * LOCK_MARGIN)));
  const due = needed.filter((version) => (known.get(idOf(version)) ?? 0) < now + period);
  await inParallel(due, CONCURRENT_REQUESTS, async (version) => {
    await versions.lock(version, settings.mode, until, signal);
    known.set(idOf(version), until);
  });
  return [...known.values()].reduce((first, end) => (end < first ? end : first), until);
}
