/**
 * Takes back what was made for points that are no more: in the source the
 * snapshots with their data, in the recovery region what a look has left there.
 * What is wanted is found by marks, so that what could not be done, because the
 * source was gone or a capture was killed, is done when this is called again.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import type { KubeError } from '../../../kube/errors.ts';
import type { Log } from '../../../kube/log.ts';
import { inParallel } from '../../../kube/parallel.ts';
import { type Store, StoreError } from '../../../store/store.ts';
import { MANIFESTS, nameOfKey, nameStem } from '../../points/layout.ts';
import { isOfFormer, listOf, type Maker, pointOf, selectorOf } from '../kinds.ts';
import { METHODS } from '../methods/methods.ts';
import type { Trials } from '../snapshot/trials.ts';
import { removeChecks } from './checks.ts';
import type { LateContents } from './late-contents.ts';
import {
  contentNameOf,
  type Family,
  GROUPED,
  removeContent,
  removeLateContents,
  removeObjects,
  SINGLE,
} from './remove-snapshots.ts';
import { describeFailed, tryEach } from './try-each.ts';

const PARALLEL = 16;

/** Whether what was made for a point is to stay. */
type IsNeeded = (point: string, object: KubeObject) => boolean;

export interface Removed {
  /** Names of points of which snapshots were removed. */
  readonly points: readonly string[];
  readonly failed: readonly KubeError[];
}

/**
 * Removes the snapshots of points of this maker for which `isNeeded` is false,
 * with their data. What fails for groups holds up no single ones.
 */
export async function removeSnapshots(
  maker: Maker,
  isNeeded: IsNeeded,
  source: Cluster,
  late: LateContents,
  signal: AbortSignal,
): Promise<Removed> {
  const points = new Set<string>();
  // A group goes as a whole, and takes its members along.
  const families = [GROUPED, SINGLE];
  const all = families.map((family) => async () => {
    for (const point of await removeFamily(family, maker, isNeeded, source, late, signal)) points.add(point);
  });
  const come = families.map((family) => () => removeLateContents(family, source, late, signal));
  const failed = await tryEach([...all, ...come], signal);
  return { points: [...points].toSorted(), failed };
}

async function removeFamily(
  family: Family,
  maker: Maker,
  isNeeded: IsNeeded,
  source: Cluster,
  late: LateContents,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const isGoing = (object: KubeObject): boolean => {
    const point = pointOf(object, maker);
    return point !== undefined && !isNeeded(point, object) && object.metadata.deletionTimestamp === undefined;
  };
  const labelSelector = selectorOf(maker, 'point');
  const snapshots = (await listOf(source, family.snapshot, { labelSelector }, signal)).filter(isGoing);
  const left = (await listOf(source, family.content, { labelSelector }, signal)).filter(isGoing);
  const going = new Set(snapshots.map((object) => contentNameOf(object, family)));
  await removeObjects(snapshots, family, source, late, signal);
  const others = left.filter(({ metadata }) => !going.has(metadata.name));
  await inParallel(others, PARALLEL, (content) => removeContent(content, family, source, signal));
  return [...snapshots, ...others].flatMap((object) => pointOf(object, maker) ?? []);
}

export interface SweepDeps {
  readonly maker: Maker;
  readonly store: Store;
  /** Names of points that this process is making. */
  readonly busy: ReadonlySet<string>;
  /** Names of points that are on offer or missing: that the store has not got them is somebody's mistake. */
  readonly listed: ReadonlySet<string>;
  /** Names of points that this process has removed. */
  readonly removed: ReadonlySet<string>;
  readonly log: Log;
  readonly trials: Pick<Trials, 'lateContents'>;
}

/** Names of the recovery points that are published, listed or being captured. @throws StoreError */
export async function pointsInUse(
  { maker, store, busy, listed }: Pick<SweepDeps, 'maker' | 'store' | 'busy' | 'listed'>,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  // Read first: a point that is published during the listing was busy before it.
  const capturing = [...busy];
  const published = await store.list(`${MANIFESTS}${nameStem(maker.owner)}`, signal);
  return new Set([...capturing, ...published.map(nameOfKey), ...listed]);
}

/**
 * Removes the snapshots in a region of which no published point knows: their
 * point was removed, or its capture was killed. Those made for a scenario of this
 * name that was deleted since may be all that is left of its points, where the
 * store was lost too: of them only what was removed here goes.
 * @returns why some may be left
 */
export async function removeSnapshotsOfNone(
  { maker, store, busy, listed, removed: gone, log, trials }: SweepDeps,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const inUse = await pointsInUse({ maker, store, busy, listed }, signal);
    const isInUse = (point: string): boolean => inUse.has(point) || busy.has(point);
    const isNeeded: IsNeeded = (point, object) =>
      isInUse(point) || (isOfFormer(object, maker) && !gone.has(point));
    const removed = await removeSnapshots(maker, isNeeded, region, trials.lateContents, signal);
    const { points } = removed;
    if (points.length > 0) log.info({ points, cluster: region.name }, 'removed the snapshots of points');
    const failed = [...removed.failed];
    const context = { maker, isNeeded, isBusy: (point: string) => busy.has(point) };
    for (const method of Object.values(METHODS))
      failed.push(...((await method.clean?.(context, region, signal)) ?? []));
    failed.push(...(await removeChecks(maker, isInUse, region, signal)));
    if (failed.length === 0) return undefined;
    signal.throwIfAborted();
    return describeFailed(failed);
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    return error.message;
  }
}
