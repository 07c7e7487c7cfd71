/**
 * Lists a scenario's recovery points in a store. Only summaries are cached, because a manifest lists every object and
 * there can be hundreds of manifests. Published manifests never change, so each is read once per process. The
 * existence of the archive is checked every time, because other tools may use the bucket.
 */
import { pointManifest } from '../../domain/protection/point.ts';
import { pointData } from '../../domain/protection/point-data.ts';
import { newestFirst, nextSequence } from '../../domain/protection/point-order.ts';
import type { Log } from '../../kube/log.ts';
import type { Store } from '../../store/store.ts';
import type { PointSummary } from '../kept-points.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { archiveKey, BACKUPS, MANIFESTS, manifestKey, nameOfKey, nameStem } from './layout.ts';
import { parseJson } from './ownership-marker.ts';
import { pointDigest } from './publish.ts';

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
}

export const createManifestCache = (): ManifestCache => ({ summaries: new Map(), warned: new Set() });

/**
 * Scenarios are matched by namespace and name, not by uid, so that a scenario recreated after the loss of the
 * objective cluster finds its earlier points. An unreadable manifest is logged and skipped.
 * @throws StoreError
 */
export async function listPoints(
  store: Store,
  scenario: ScenarioIdentity,
  cache: ManifestCache,
  log: Log,
  signal: AbortSignal,
): Promise<PointListing> {
  const published = await publishedPoints(store, scenario, cache, log, signal);
  const stem = nameStem(scenario);
  const files = new Set(published.length === 0 ? [] : await store.list(BACKUPS + stem, signal));
  const points: PointSummary[] = [];
  const damaged: PointSummary[] = [];
  for (const summary of published) {
    if (files.has(archiveKey(summary.name))) {
      points.push(summary);
      continue;
    }
    damaged.push(summary);
    warnOnce(cache, manifestKey(summary.name), () =>
      log.warn(
        { point: summary.name, store: store.location },
        'the archive of a recovery point is missing: something else is deleting files from the store',
      ),
    );
  }
  return { points: newestFirst(points), damaged };
}

/** Returns the sequence number for the next point. @throws StoreError */
export const nextPointSequence = async (
  store: Store,
  scenario: ScenarioIdentity,
  cache: ManifestCache,
  log: Log,
  signal: AbortSignal,
): Promise<number> => nextSequence(await publishedPoints(store, scenario, cache, log, signal));

/** Returns the points that have a manifest, whether or not their archive is there. */
async function publishedPoints(
  store: Store,
  scenario: ScenarioIdentity,
  cache: ManifestCache,
  log: Log,
  signal: AbortSignal,
): Promise<readonly PointSummary[]> {
  const prefix = `${MANIFESTS}${nameStem(scenario)}`;
  const keys = await store.list(prefix, signal);
  forget(cache, prefix, keys);
  const published: PointSummary[] = [];
  for (const key of keys) {
    const summary = cache.summaries.get(key) ?? (await read(store, key, cache, log, signal));
    if (summary !== undefined && belongsTo(summary, scenario)) published.push(summary);
  }
  return published;
}

const belongsTo = ({ scenario: of }: PointSummary, { namespace, name }: ScenarioIdentity): boolean =>
  of.namespace === namespace && of.name === name;

async function read(
  store: Store,
  key: string,
  cache: ManifestCache,
  log: Log,
  signal: AbortSignal,
): Promise<PointSummary | undefined> {
  const body = await store.get(key, signal);
  // It was pruned since it was listed.
  if (body === undefined) return undefined;
  const manifest = pointManifest.safeParse(parseJson(body)).data;
  if (manifest === undefined || manifest.name !== nameOfKey(key)) {
    warnOnce(cache, key, () =>
      log.warn({ key, store: store.location }, 'the manifest of a recovery point is damaged'),
    );
    return undefined;
  }
  const { name, sequence, capturedAt, scenario, sourceRegion, objective, lastWith } = manifest;
  const summary: PointSummary = {
    name,
    ...(sequence === undefined ? {} : { sequence }),
    capturedAt,
    objects: manifest.objects.length,
    bytes: manifest.archive.bytes,
    digest: pointDigest(body),
    scenario,
    sourceRegion,
    ...pointData(manifest),
    ...(objective === undefined ? {} : { objective }),
    ...(lastWith === undefined ? {} : { lastWith }),
  };
  cache.summaries.set(key, summary);
  return summary;
}

function warnOnce({ warned }: ManifestCache, key: string, warn: () => void): void {
  if (warned.has(key)) return;
  warned.add(key);
  warn();
}

/** Evicts manifests that no longer exist. */
function forget({ summaries, warned }: ManifestCache, prefix: string, keys: readonly string[]): void {
  const present = new Set(keys);
  for (const cache of [summaries, warned])
    for (const key of cache.keys()) if (key.startsWith(prefix) && !present.has(key)) cache.delete(key);
}
