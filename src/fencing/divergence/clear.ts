/**
 * Makes a closed region ready for the application's return. When its gate opens, nothing may start
 * with old data or out of order: so workloads are stopped, claims with old data retired, and what
 * was deleted meanwhile is deleted here. Only what is marked as the scenario's is touched.
 */
import { parseRefKey } from '../../api/object.ts';
import { isOurs, RECOVERY_POINT_ANNOTATION } from '../../api/ownership.ts';
import { podTemplatesOf } from '../../domain/graph/pod-template.ts';
import type { PointManifest } from '../../domain/protection/point.ts';
import { stoppingOf } from '../../domain/standby/stopped.ts';
import { isCopied } from '../../domain/volumes/shared.ts';
import { inParallel } from '../../kube/parallel.ts';
import { POD_TEMPLATES, PODS } from '../../kube/resource-types.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import type { GatePlace } from '../fence.ts';
import { parkedName } from '../pods.ts';
import { AT_ONCE, listIn, removeExactly } from '../requests.ts';
import { freeClaim, retireClaim } from './kept-volumes.ts';
import { isClaim, keysIn, liveObjects } from './objects.ts';

export interface Clearing {
  /** Claims that get other data. */
  readonly replaced: readonly string[];
  /** Claims that stay as they are, since the point has no data of them. */
  readonly stale: readonly string[];
  readonly stopped: readonly string[];
  readonly removed: readonly string[];
}

/** Made anew instead of stopped: a CronJob would make up for a run that was made elsewhere, and a Job cannot be changed. */
const MADE_ANEW = /^(CronJob\.batch|Job\.batch|Pod)\//;

/**
 * Pure.
 * @param point that comes, as it is to be there
 * @param departed what has left there; undefined when that is not known
 */
export function clearingFor(
  point: OpenPoint,
  departed: PointManifest | undefined,
  namespaces: readonly string[],
): Clearing {
  const { objects, leftOut, volumes = [], volumesWithoutData, notChosen = 0 } = point.manifest;
  const coming = keysIn(objects, namespaces);
  const unselected = leftOut.filter(({ reason }) => reason !== 'Completed' && reason !== 'BeingDeleted');
  const existing = new Set([...coming, ...unselected.map(({ key }) => key)]);
  const isAllListed = notChosen <= leftOut.filter(({ reason }) => reason === 'NotChosen').length;
  // What was copied only because something refers to it may serve others too.
  const own = isAllListed ? (departed?.objects ?? []).filter(({ why }) => why === undefined) : [];
  const deleted = keysIn(own, namespaces).filter((key) => !existing.has(key));
  const copied = new Set(volumes.filter(isCopied).map(({ claim }) => claim));
  const runsPods = (key: string): boolean => {
    const object = point.object(key);
    return object !== undefined && podTemplatesOf(object).length > 0;
  };
  return {
    replaced: coming.filter((key) => copied.has(key)),
    stale: volumesWithoutData,
    stopped: coming.filter((key) => runsPods(key) && !MADE_ANEW.test(key)),
    removed: [...deleted, ...coming.filter((key) => MADE_ANEW.test(key))],
  };
}

/**
 * Idempotent.
 * @param point name of the one that comes
 * @param until how long retired volumes are kept
 * @returns what is still waited for, for people. @throws KubeError
 */
export async function clear(
  place: GatePlace,
  { replaced, stopped, removed }: Clearing,
  { point, until }: { readonly point: string; readonly until: string },
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { cluster, scenario } = place;
  const ours = async (keys: readonly string[]) => {
    const found = await liveObjects(cluster, keys, signal);
    place.assertLeading();
    return found.filter(({ object }) => isOurs(object, scenario));
  };
  await inParallel(await ours(stopped), AT_ONCE, async ({ type, object }) => {
    const stopping = stoppingOf(object);
    if (stopping.kind === 'patch') await cluster.mergePatch(type, object.metadata, stopping.patch, signal);
  });
  const claims = await ours([...replaced, ...removed.filter(isClaim)]);
  const old = claims.filter(
    ({ object }) => object.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] !== point,
  );
  const namespaces = [...new Set(old.flatMap(({ object }) => object.metadata.namespace ?? []))];
  const pods = await listIn(cluster, PODS, { namespaces }, signal);
  const awaited = await inParallel(old, AT_ONCE, async ({ key, object }) => {
    const user = await freeClaim(place, object, pods, signal);
    if (user !== undefined) return `${key} is used by Pod ${user.metadata.name}, which is not the scenario's`;
    if (object.metadata.deletionTimestamp === undefined) await retireClaim(place, object, until, signal);
    return `${key} makes way`;
  });
  // Owners would take their claims along, before the volumes are retained.
  if (awaited.length > 0) return awaited;
  const gone = await ours(removed.filter((key) => !isClaim(key)));
  await inParallel(gone, AT_ONCE, ({ type, object }) => removeExactly(cluster, type, object, signal));
  for (const ref of removed.map(parseRefKey))
    if (ref?.kind === 'Pod')
      await cluster.remove(POD_TEMPLATES, { ...ref, name: parkedName(ref.name) }, signal);
  return [];
}
