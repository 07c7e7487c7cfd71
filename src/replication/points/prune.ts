/**
 * Prunes recovery points for every engine. Retention selects the points, and their use is checked again before each
 * removal.
 *
 * An execution chooses from the points in the scenario's published status and records its choice in its own spec or
 * plan. A point can therefore be removed once, in this order, the status no longer lists it and no execution names it
 * or has yet to choose. A later execution cannot choose it any more. So a point that retention drops is first removed
 * from the status, and the next prune deletes it.
 */

import { fromRfc3339, type Instant, instant } from '../../domain/base/time.ts';
import {
  describeDropped,
  describeKept,
  type RetainedPoint,
  retained,
} from '../../domain/data/points/retention.ts';
import { mayDelete, type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { Log } from '../../system/runtime/log.ts';
import type {
  KeptPoint,
  MissingPoints,
  PointSummary,
  PointUse,
  Pruned,
  PruneRequest,
} from '../kept-points.ts';
import type { PointListing } from './list.ts';
import { isOwn, type Owner } from './ownership-marker.ts';
import { storeProblem } from './store-problem.ts';

export interface PruneDeps {
  readonly log: Log;
  readonly now: Instant;
  /** Removes all files of one point. */
  readonly remove: (permit: Permit<string>) => Promise<void>;
  /** The listed points that are missing from the store. */
  readonly missing: MissingPoints | undefined;
}

/** @throws whatever `request.use` throws, and any error from `remove` other than a StoreError */
export async function pruneSurveyed(
  survey: PointListing,
  owner: Owner,
  request: PruneRequest,
  deps: PruneDeps,
  signal: AbortSignal,
): Promise<Pruned> {
  const toRemove = await droppedOf(survey, owner, request, deps, signal);
  const rest = await removeUnused(toRemove, request, deps, signal);
  const kept = flagForeignPoints(survey.points, owner).filter(({ name }) => !toRemove.has(name));
  return { kept, ...rest, missing: deps.missing };
}

/** A point's hold in the store matters if retention may drop it, or if no RecoveryPoint has the reason yet. */
export function holdMatters(
  { points }: PointListing,
  owner: Owner,
  request: PruneRequest,
  now: Instant,
): (name: string) => boolean {
  const own = points
    .filter((point) => isOwn(point, owner))
    .map((point) => retentionCandidate(point, request));
  const { dropped } = retained(own, request.policy, new Map(), now);
  return (name) => request.withObject?.has(name) !== true || dropped.some((point) => point.name === name);
}

/** Flags the points that belong to another owner as foreign. */
export const flagForeignPoints = (points: readonly PointSummary[], owner: Owner): readonly KeptPoint[] =>
  points.map((point) => (isOwn(point, owner) ? point : { ...point, foreign: true }));

/** Returns the points to remove, with the reason. Empty while an execution has yet to choose its point. */
async function droppedOf(
  { points, damaged }: PointListing,
  owner: Owner,
  request: PruneRequest,
  { log, now, missing }: PruneDeps,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const held = new Set(missing?.points);
  const lost = damaged.filter((point) => isOwn(point, owner) && !held.has(point.name));
  const own = points
    .filter((point) => isOwn(point, owner))
    .map((point) => retentionCandidate(point, request));
  const noUsers: ReadonlyMap<string, string> = new Map();
  if (lost.length + retained(own, request.policy, noUsers, now).dropped.length === 0) return new Map();
  const use = await request.use(signal);
  if (use.undecided !== undefined) return new Map();
  const withHolds = own.map((point) => ({
    ...point,
    held: holdOf(point, use),
    isLastProven: point.name === use.proven,
  }));
  const { kept, dropped } = retained(
    withHolds,
    request.policy,
    new Map([...unseen(own, request), ...withJustVerified(use.inUse, request)]),
    now,
  );
  log.debug(
    { kept: kept.map(({ name, because }) => [name, ...because.map(describeKept)]) },
    'points to keep',
  );
  return new Map([
    ...dropped.map(({ name, because }) => [name, describeDropped(because)] as const),
    ...lost.map(({ name }) => [name, 'its archive is missing'] as const),
  ]);
}

/** @param toRemove the reason for each removal, by point name */
async function removeUnused(
  toRemove: ReadonlyMap<string, string>,
  request: PruneRequest,
  { log, remove }: Pick<PruneDeps, 'log' | 'remove'>,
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
    const problem = await storeProblem(name, () => remove(verdict), signal);
    if (problem !== undefined) {
      problems.push(problem);
      continue;
    }
    removed.push(name);
    log.info({ point: name, because }, 'removed a recovery point');
  }
  return { removed, problems };
}

/** After a restore of the objective cluster, the store has newer points. They are listed before retention applies. */
function unseen(
  own: readonly RetainedPoint[],
  { listed }: PruneRequest,
): readonly (readonly [string, string])[] {
  const newest = Math.max(0, ...listed.map(({ sequence = 0 }) => sequence));
  return own
    .filter(({ sequence = 0 }) => newest > 0 && sequence > newest)
    .map(({ name }) => [name, 'the scenario, which has not listed it yet']);
}

/** Protects the point that was just verified from retention. Otherwise its capture would have been wasted. */
const withJustVerified = (
  inUse: ReadonlyMap<string, string>,
  { justVerified }: PruneRequest,
): ReadonlyMap<string, string> =>
  justVerified === undefined
    ? inUse
    : new Map([[justVerified, 'the capture that has just verified it'], ...inUse]);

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
