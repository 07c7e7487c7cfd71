/**
 * Prunes recovery points for every engine. Retention selects the points, and their use is checked again before each
 * removal.
 *
 * An execution chooses from the points in the scenario's published status and records its choice in its own spec or
 * plan. A point can therefore be removed once, in this order, the status no longer lists it and no execution names it
 * or has yet to choose. A later execution cannot choose it any more. So a point that retention drops is first removed
 * from the status, and the next prune deletes it.
 */

import { POINTS_GONE_ANNOTATION } from '../../api/ownership.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { fromRfc3339, type Instant, instant } from '../../domain/base/time.ts';
import { type RetainedPoint, retained } from '../../domain/data/points/retention.ts';
import { mayDelete, type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { Log } from '../../system/runtime/log.ts';
import type { Store } from '../../system/store/store.ts';
import type {
  KeptPoint,
  ListedPoint,
  MissingPoints,
  PointSummary,
  PointUse,
  Pruned,
  PruneRequest,
} from '../kept-points.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { nameOfKey, nameStem, OWNERSHIP_MARKERS } from './layout.ts';
import { type PointListing, storeProblem } from './list.ts';
import { isOwn, type Owner } from './ownership-marker.ts';

export interface Pruning {
  readonly listing: PointListing;
  readonly owner: Owner;
  readonly request: PruneRequest;
  readonly log: Log;
  readonly now: Instant;
  /** Removes all files of one point. */
  readonly remove: (permit: Permit<string>) => Promise<void>;
  /** The listed points that are missing from the store. */
  readonly missing: MissingPoints | undefined;
}

/** @throws whatever `request.use` throws, and any error from `remove` other than a StoreError */
export async function pruneSurveyed(pruning: Pruning, signal: AbortSignal): Promise<Pruned> {
  const { listing, owner, missing } = pruning;
  const toRemove = await droppedOf(pruning, signal);
  const rest = await removeUnused(toRemove, pruning, signal);
  const kept = flagForeignPoints(listing.points, owner).filter(({ name }) => !toRemove.has(name));
  return { kept, ...rest, missing };
}

/** A point's hold in the store matters if retention may drop it, or if no RecoveryPoint has the reason yet. */
export function holdMatters(
  { points }: PointListing,
  owner: Owner,
  request: PruneRequest,
  now: Instant,
): (name: string) => boolean {
  const { dropped } = retained(candidatesOf(points, owner, request), request.policy, new Map(), now);
  return (name) => request.withObject?.has(name) !== true || dropped.some((point) => point.name === name);
}

const candidatesOf = (points: readonly PointSummary[], owner: Owner, request: PruneRequest) =>
  points.filter((point) => isOwn(point, owner)).map((point) => retentionCandidate(point, request));

/** Flags the points that belong to another owner as foreign. */
export const flagForeignPoints = (points: readonly PointSummary[], owner: Owner): readonly KeptPoint[] =>
  points.map((point) => (isOwn(point, owner) ? point : { ...point, foreign: true }));

/** Returns the points to remove, with the reason. Empty while an execution has yet to choose its point. */
async function droppedOf(pruning: Pruning, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
  const { listing, owner, request, log, now, missing } = pruning;
  const held = new Set(missing?.points);
  const lost = listing.damaged.filter((point) => isOwn(point, owner) && !held.has(point.name));
  const own = candidatesOf(listing.points, owner, request);
  if (lost.length + retained(own, request.policy, new Map(), now).dropped.length === 0) return new Map();
  const use = await request.use(signal);
  if (use.undecided !== undefined) return new Map();
  const withHolds = own.map((point) => ({
    ...point,
    held: holdOf(point, use),
    isLastProven: point.name === use.proven,
  }));
  // After a restore of the objective cluster, the store has newer points. They are listed before retention applies.
  const newest = Math.max(0, ...request.listed.map(({ sequence = 0 }) => sequence));
  const unseen = own.filter(({ sequence = 0 }) => newest > 0 && sequence > newest);
  const users = new Map(unseen.map(({ name }) => [name, 'the scenario, which has not listed it yet']));
  // Without the point that was just verified, its capture would have been wasted.
  if (request.justVerified !== undefined)
    users.set(request.justVerified, 'the capture that has just verified it');
  for (const [name, user] of use.inUse) users.set(name, user);
  const { kept, dropped } = retained(withHolds, request.policy, users, now);
  log.debug({ kept: kept.map(({ name, because }) => [name, ...because]) }, 'points to keep');
  return new Map([
    ...dropped.map(({ name, because }) => [name, because] as const),
    ...lost.map(({ name }) => [name, 'its archive is missing'] as const),
  ]);
}

/** @param toRemove the reason for each removal, by point name */
async function removeUnused(
  toRemove: ReadonlyMap<string, string>,
  { request, log, remove }: Pruning,
  signal: AbortSignal,
): Promise<Required<Pick<Pruned, 'removed' | 'problems'>>> {
  const removed: string[] = [];
  const problems: string[] = [];
  for (const [name, because] of toRemove) {
    const use = await request.use(signal);
    if (use.undecided !== undefined) break;
    const verdict = mayDelete(name, {
      kind: 'Point',
      isHeld: use.holds?.get(name) !== undefined,
      isListed: use.offered.has(name),
      need: use.inUse.get(name),
    });
    if (!verdict.isGranted) continue;
    const problem = await storeProblem(name, remove(verdict), signal);
    if (problem !== undefined) {
      problems.push(problem);
      continue;
    }
    removed.push(name);
    log.info({ point: name, because }, 'removed a recovery point');
  }
  return { removed, problems };
}

const holdOf = ({ name, held }: RetainedPoint, { holds }: PointUse): string | undefined =>
  holds?.has(name) === true ? holds.get(name) : held;

/** A point with an invalid timestamp is treated as the oldest. */
export const retentionCandidate = (
  { name, sequence, capturedAt, lastWith, carriedFrom, objects, held, ...data }: PointSummary,
  { verified }: Pick<PruneRequest, 'verified'>,
): RetainedPoint => ({
  name,
  sequence,
  capturedAt: fromRfc3339(capturedAt) ?? instant(0),
  verified: verified.has(name),
  lastWith,
  carriedFrom,
  objects,
  isDeduplicated: data.claimsWithData === 0 || data.isDataInStore,
  fileBytes: data.fileBytes,
  pvcs: data.pvcs,
  isIncomplete: data.unmetNeeds !== undefined,
  held,
});

/** Limits the names in the message. The status lists all of them. */
const MAX_LISTED_POINTS = 5;

/**
 * Detects listed recovery points that are missing from the store. A prune unlists a point before removing it, so a
 * listed point that is missing was not removed by this operator: the directory is not mounted, or the files were
 * deleted. The point's remains, above all its snapshots, cannot be recreated, so they are kept until the files return
 * or an administrator confirms the loss.
 * @throws StoreError
 */
export async function missingPoints(
  listed: readonly ListedPoint[],
  { points, damaged }: PointListing,
  scenario: ScenarioIdentity,
  store: Store,
  signal: AbortSignal,
): Promise<MissingPoints | undefined> {
  const intact = new Set(points.map(({ name }) => name));
  const lost = listed.filter(({ name }) => !intact.has(name));
  if (lost.length === 0) return undefined;
  const withoutArchive = new Map(damaged.map((point) => [point.name, point]));
  const markers = await store.list(`${OWNERSHIP_MARKERS}${nameStem(scenario)}`, signal);
  const withMarker = new Set(markers.map(nameOfKey));
  const names = lost
    .filter(({ name, claimsWithData, isGuarded = false }) => {
      if (isGuarded) return true;
      const manifest = withoutArchive.get(name);
      if ((manifest ?? { claimsWithData }).claimsWithData !== 0) return true;
      // Without volume data, only the point's files can remain. Keep them in case the manifest returns.
      return manifest === undefined && withMarker.has(name);
    })
    .map(({ name }) => name);
  return names.length === 0 ? undefined : { points: names, message: describe(names, store) };
}

const describe = (names: readonly string[], { location }: Store): string =>
  `recovery points ${firstFew(names, MAX_LISTED_POINTS)} are missing or incomplete in ${location}, and Antipode did not remove them. Their remaining data, such as volume snapshots, is kept. Restore the lost files or, if they are permanently lost, list the points in the DRScenario annotation ${POINTS_GONE_ANNOTATION}`;
