/** Rolls a scenario's files in a versioned bucket back to the moment when one of its points was published. */

import { textAt } from '../../api/fields.ts';
import { groupBy } from '../../domain/graph/group-by.ts';
import type { Instant } from '../../domain/time.ts';
import { inParallel } from '../../runtime/parallel.ts';
import type { Store, Version, Versions } from '../../store/store.ts';
import type { PublishedPoint } from '../engine.ts';
import type { ScenarioName } from '../scenario.ts';
import { MANIFESTS, nameOfKey } from './layout.ts';
import { parseManifestFile } from './manifest-file.ts';
import { CONCURRENT_REQUESTS, listVersions, versionsAt } from './object-lock.ts';
import { parseJson, parseRecord } from './record-file.ts';
import { kindOfKey } from './records.ts';

export type VersionedStore = Store & { readonly versions: Versions };

export interface Rollback {
  readonly point: PublishedPoint;
  /** The versions to make current again. */
  readonly restore: readonly Version[];
  /** The keys of later points and volume data. Their versions stay in the bucket. */
  readonly hide: readonly string[];
}

const isManifest = ({ key }: Version): boolean => key.startsWith(MANIFESTS);

const isOf = (value: unknown, { namespace, name }: ScenarioName): boolean =>
  textAt(value, 'scenario', 'namespace') === namespace && textAt(value, 'scenario', 'name') === name;

/**
 * @param name default: the newest point with a valid manifest
 * @returns undefined if the bucket has no version of such a point
 * @throws StoreError
 */
export async function planRollback(
  store: VersionedStore,
  scenario: ScenarioName,
  wantedPoint: string | Instant | undefined,
  signal: AbortSignal,
): Promise<Rollback | undefined> {
  const { points, volumes, records } = await listVersions(store.versions, scenario, signal);
  const manifests = points.filter((version) => isManifest(version) && !version.isDeleteMarker);
  const found = await findPoint(
    store,
    scenario,
    manifests.filter(({ key, at }) =>
      typeof wantedPoint === 'string' ? nameOfKey(key) === wantedPoint : at <= (wantedPoint ?? at),
    ),
    signal,
  );
  if (found === undefined) return undefined;
  const wanted = new Map(versionsAt([...points, ...volumes], found.version.at)).set(
    found.version.key,
    found.version,
  );
  const isLater = ({ key, isLatest, isDeleteMarker }: Version): boolean =>
    isLatest && !isDeleteMarker && !wanted.has(key);
  const laterPoints = await inParallel(manifests.filter(isLater), CONCURRENT_REQUESTS, async (version) =>
    isOf(parseJson(await store.versions.get(version, signal)), scenario) ? [version] : [],
  );
  return {
    point: found.point,
    restore: [...wanted.values(), ...(await newestReadable(store, records, found.version.at, signal))].filter(
      ({ isLatest }) => !isLatest,
    ),
    hide: [...laterPoints.flat(), ...volumes.filter(isLater)].map(({ key }) => key),
  };
}

/** Returns the version to keep of each record that existed at the moment, or was written later. */
async function newestReadable(
  store: VersionedStore,
  records: readonly Version[],
  moment: Instant,
  signal: AbortSignal,
): Promise<readonly Version[]> {
  const keyring = await store.keyring?.(signal);
  const existing = versionsAt(records, moment);
  const histories = [
    ...groupBy(
      records.filter(({ isDeleteMarker }) => !isDeleteMarker),
      ({ key }) => key,
    ),
  ].filter(([key, versions]) => existing.has(key) || versions.some(({ at }) => at > moment));
  const found = await inParallel(histories, CONCURRENT_REQUESTS, async ([key, versions]) => {
    const kind = kindOfKey(key);
    if (kind === undefined || !('schema' in kind) || !key.endsWith('.json')) return versions[0];
    for (const version of versions) {
      const file = parseRecord(kind, await store.versions.get(version, signal), keyring);
      if (file.state === 'valid' && (version.at <= moment || kind.isUndoneByUndelete?.(file.value) !== true))
        return version;
    }
    return existing.get(key);
  });
  return found.filter((version) => version !== undefined);
}

/** Only the first version of a manifest counts. A later copy of it would claim a later state of the volume data. */
async function findPoint(
  store: VersionedStore,
  scenario: ScenarioName,
  manifests: readonly Version[],
  signal: AbortSignal,
) {
  const keyring = await store.keyring?.(signal);
  const firstVersions = [...new Map(manifests.map((version) => [version.key, version])).values()];
  // Names end with the capture time, which an attacker cannot change in a signed manifest.
  for (const version of firstVersions.toSorted((a, b) => (nameOfKey(a.key) < nameOfKey(b.key) ? 1 : -1))) {
    const file = await parseManifestFile(
      nameOfKey(version.key),
      await store.versions.get(version, signal),
      keyring,
    );
    if (file.kind === 'valid' && isOf(file.point.manifest, scenario)) return { version, point: file.point };
  }
  return undefined;
}

/** Can be repeated after an interruption. Manifests come last, so that no incomplete point is listed. @throws StoreError */
export async function rollBack(
  store: VersionedStore,
  { restore, hide }: Rollback,
  signal: AbortSignal,
): Promise<void> {
  await inParallel(hide, CONCURRENT_REQUESTS, (key) => store.remove(key, signal));
  for (const versions of [restore.filter((version) => !isManifest(version)), restore.filter(isManifest)])
    await inParallel(versions, CONCURRENT_REQUESTS, (version) => store.versions.restore(version, signal));
}
