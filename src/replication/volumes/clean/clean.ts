/**
 * Deletes the objects of recovery points that no longer exist: snapshots and their data in the source region, and
 * verification leftovers in the recovery region. Objects are found by their labels, so the next call finishes
 * whatever an unreachable source or a killed capture left undone.
 */

import { isPresent, type KubeObject } from '../../../api/object.ts';
import { type Data, mayDelete, type Permit } from '../../../domain/executions/deletion/may-delete.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { type KindName, listOf } from '../../../system/kube/requests.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { StoreError } from '../../../system/store/store.ts';
import { nameOfKey } from '../../points/layout.ts';
import { type ListingDeps, manifestKeys, publishedPoints } from '../../points/list.ts';
import { isFromDeletedScenario, type PointOwner, pointOf, selectorOf } from '../kinds.ts';
import { METHODS } from '../methods/methods.ts';
import type { DriverKnowledge } from '../snapshot/driver-knowledge.ts';
import type { LateContents } from './late-contents.ts';
import {
  contentNameOf,
  describeFailed,
  GROUPED,
  removeContent,
  removeLateContents,
  removeObjects,
  SINGLE,
  tryEach,
} from './remove-snapshots.ts';
import { removeVerificationLeftovers } from './verification-leftovers.ts';

const CONCURRENCY = 16;

/** What is known about an object that was created for a recovery point. Undefined while the point needs it. */
type EvidenceOf = (point: string, object: KubeObject) => Data | undefined | Promise<Data | undefined>;

/**
 * Deletes this owner's snapshots, with their data, where the evidence allows it. A failure to delete group
 * snapshots does not block the deletion of single ones.
 * @returns the names of the recovery points whose snapshots were removed, and the errors
 */
export async function removeSnapshots(
  creator: PointOwner,
  evidenceOf: EvidenceOf,
  source: Cluster,
  late: LateContents,
  signal: AbortSignal,
) {
  const points = new Set<string>();
  const labelSelector = selectorOf(creator, 'point');
  const obsolete = async (kind: KindName): Promise<readonly Permit<KubeObject>[]> => {
    const found: Permit<KubeObject>[] = [];
    for (const object of await listOf(source, kind, { labelSelector }, signal)) {
      const point = isPresent(object) ? pointOf(object, creator) : undefined;
      const data = point === undefined ? undefined : await evidenceOf(point, object);
      const verdict = data && mayDelete(object, data);
      if (verdict?.isGranted === true) found.push(verdict);
    }
    return found;
  };
  // Groups come first, because deleting a group deletes its members.
  const families = [GROUPED, SINGLE];
  const steps = families.map((family) => async () => {
    const [snapshots, contents] = [await obsolete(family.snapshot), await obsolete(family.content)];
    const boundContents = new Set(snapshots.map(({ subject }) => contentNameOf(subject, family)));
    await removeObjects(snapshots, family, source, late, signal);
    const others = contents.filter(({ subject }) => !boundContents.has(subject.metadata.name));
    await inParallel(others, CONCURRENCY, (content) => removeContent(content, family, source, signal));
    for (const point of [...snapshots, ...others].flatMap(({ subject }) => pointOf(subject, creator) ?? []))
      points.add(point);
  });
  const lateSteps = families.map((family) => () => removeLateContents(family, source, late, signal));
  const failed = await tryEach([...steps, ...lateSteps], signal);
  return { points: [...points].toSorted(), failed };
}

export interface SweepDeps extends ListingDeps {
  readonly creator: PointOwner;
  /** Names of the recovery points that this process is capturing. */
  readonly busy: ReadonlySet<string>;
  /** Names of the recovery points listed as available or missing. Their absence from the store may be an accident. */
  readonly listed: ReadonlySet<string>;
  /** Names of the recovery points that this process has deleted. */
  readonly removed: ReadonlySet<string>;
  readonly trials: Pick<DriverKnowledge, 'lateContents'>;
}

export interface PointsInUse {
  /** The points that are published, listed or being captured, and those whose data they carry forward. */
  readonly names: ReadonlySet<string>;
  /** The listed points without a readable manifest. They may use the data of any earlier point. */
  readonly incomplete: readonly string[];
}

/** @throws StoreError */
export async function pointsInUse(
  { creator, store, busy, listed, removed, manifests, log }: Omit<SweepDeps, 'trials'>,
  signal: AbortSignal,
): Promise<PointsInUse> {
  // Read first: a point that is published during the listing was busy before it.
  const capturing = [...busy];
  const published = await manifestKeys(store, creator.owner, signal);
  const points = await publishedPoints({ store, manifests, log }, creator.owner, published, signal);
  const carried = points.flatMap(({ carriedFrom = [] }) => carriedFrom);
  const readable = new Set(points.map(({ name }) => name));
  return {
    names: new Set([...capturing, ...carried, ...published.map(nameOfKey), ...listed]),
    incomplete: [...listed].filter((name) => !readable.has(name) && !removed.has(name)),
  };
}

/**
 * Deletes a region's orphaned snapshots: those whose recovery point was deleted or whose capture was killed.
 * Snapshots of an earlier, deleted scenario with the same name are kept unless this process deleted their recovery
 * point, because they may be the only remaining copy if the store was lost too.
 * @returns why some snapshots may remain
 */
export async function removeOrphanedSnapshots(
  deps: SweepDeps,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { creator, busy, listed, removed: deletedPoints, log, trials } = deps;
  try {
    let inUse: Promise<PointsInUse> | undefined;
    // Usually the region has no object of an unlisted point, and the store is not read.
    const unused = async (point: string): Promise<Data | undefined> => {
      if (listed.has(point) || busy.has(point)) return undefined;
      inUse ??= pointsInUse(deps, signal);
      const { names, incomplete } = await inUse;
      if (names.has(point) || busy.has(point)) return undefined;
      return { kind: 'Unused', incomplete: incomplete.filter((name) => name > point) };
    };
    const isKept = (data: Data | undefined): boolean =>
      data === undefined || !mayDelete(creator, data).isGranted;
    const isInUse = async (point: string) => isKept(await unused(point));
    const evidenceOf: EvidenceOf = (point, object) =>
      isFromDeletedScenario(object, creator) && !deletedPoints.has(point) ? undefined : unused(point);
    const isNeeded = async (point: string, object: KubeObject) => isKept(await evidenceOf(point, object));
    const removed = await removeSnapshots(creator, evidenceOf, region, trials.lateContents, signal);
    const { points } = removed;
    if (points.length > 0)
      log.info({ points, cluster: region.name }, 'deleted the snapshots of removed recovery points');
    const failed = [...removed.failed];
    const context = { creator, isNeeded, isBusy: (point: string) => busy.has(point) };
    for (const method of Object.values(METHODS))
      failed.push(...((await method.clean?.(context, region, signal)) ?? []));
    failed.push(...(await removeVerificationLeftovers(creator, isInUse, region, signal)));
    if (failed.length === 0) return undefined;
    signal.throwIfAborted();
    return describeFailed(failed);
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    return error.message;
  }
}
