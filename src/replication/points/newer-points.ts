/**
 * Finds the points that a scenario has captured but does not list, as after its objective cluster was restored from an
 * older backup. Normally there are none, and the search is a single request.
 */
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import { type Clock, formatDuration, minutes } from '../../domain/base/time.ts';
import { newestFirst } from '../../domain/data/points/point-order.ts';
import { oldestDataOf } from '../../domain/data/volumes/carry-forward.ts';
import { MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { DeadlineExceededError, orError, withinDeadline } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { exists, type Store, StoreError } from '../../system/store/store.ts';
import type { NewerPoints, NewerPointsQuery } from '../kept-points.ts';
import { manifestKey, nameOfKey, storedArchiveKey } from './layout.ts';
import { type ListingDeps, manifestKeys, summaryOf } from './list.ts';
import { readManifest, wrongKeyError } from './manifest-file.ts';
import { isOwn, type Owner, readMarker, withConfirmation } from './ownership-marker.ts';

/** @returns undefined if the scenario lists no point of its own in its current store, so that none can be newer */
export function newerThan(
  listed: readonly Pick<PointStatus, 'name' | 'sequence' | 'foreign' | 'store'>[],
  sourceRegion: string,
): NewerPointsQuery | undefined {
  const own = listed.filter(({ foreign, store }) => foreign !== true && store === undefined);
  const after = Math.max(0, ...own.map(({ sequence = 0 }) => sequence));
  return after === 0 ? undefined : { listed: listed.map(({ name }) => name), after, sourceRegion };
}

/** @throws StoreError */
export async function findNewerPoints(
  owner: Owner,
  query: NewerPointsQuery,
  { store, manifests, clock }: ListingDeps & { readonly clock: Clock },
  signal: AbortSignal,
): Promise<NewerPoints> {
  const { timeout = minutes(1) } = query;
  const listing = withinDeadline(clock, timeout, signal, (bounded) => manifestKeys(store, owner, bounded));
  const keys = await orError(listing, DeadlineExceededError, signal);
  if (keys instanceof DeadlineExceededError)
    throw new StoreError(
      'StoreUnavailable',
      `${store.location} could not be listed within ${formatDuration(timeout)}`,
    );
  const mayBeNewer = (name: string): boolean => {
    const known = manifests.summaries.get(manifestKey(name));
    return known === undefined || (isOwn(known, owner) && (known.sequence ?? 0) > query.after);
  };
  const names = keys.map(nameOfKey).filter((name) => !query.listed.includes(name) && mayBeNewer(name));
  const found = await inParallel(names, MAX_PARALLEL_REQUESTS, (name) =>
    examine(name, owner, query, store, signal),
  );
  const points = newestFirst(found.flatMap((result) => result.points));
  // Only the time in its name dates a point that cannot be decrypted. Older ones may belong to a retired key.
  const readable = [...query.listed, ...points.map(({ name }) => name)];
  const isNewest = (name = ''): boolean => readable.every((other) => other < name);
  return {
    points,
    locked: found.findLast(({ locked }, index) => locked !== undefined && isNewest(names[index]))?.locked,
  };
}

const NONE: NewerPoints = { points: [] };

async function examine(
  name: string,
  owner: Owner,
  { after, sourceRegion, arrivedWith }: NewerPointsQuery,
  store: Store,
  signal: AbortSignal,
): Promise<NewerPoints> {
  const marker = await readMarker(store, name, signal);
  if (marker !== undefined && !isOwn(marker, owner)) return NONE;
  const file = await readManifest(store, name, signal);
  if (file?.kind === 'other-key' && isOwn(file, owner))
    return {
      points: [],
      locked: wrongKeyError(store, name, file.key, await store.keyring?.(signal)).message,
    };
  if (file?.kind !== 'valid') return NONE;
  const { manifest, digest } = file.point;
  if (!isOwn(manifest, owner) || (manifest.sequence ?? 0) <= after) return NONE;
  if (manifest.sourceRegion !== sourceRegion && name !== arrivedWith) return NONE;
  if (!(await exists(store, storedArchiveKey(manifest), signal))) return NONE;
  const summary = summaryOf(file.point);
  if (marker?.verified?.digest !== digest) return { points: [summary] };
  const { at: verifiedAt, sourceCluster } = marker.verified;
  // The marker is not signed, so the age of the data does not come from it.
  const confirmedAt = oldestDataOf(manifest) ?? manifest.capturedAt;
  return {
    points: [await withConfirmation({ ...summary, verifiedAt, confirmedAt, sourceCluster }, store, signal)],
  };
}
