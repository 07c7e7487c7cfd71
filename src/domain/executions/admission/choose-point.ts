/**
 * Chooses the recovery point that an execution restores. Points that the scenario has verified take precedence.
 * A store can also hold unverified points, because the scenario or its objective cluster was recreated or because
 * verification failed, and the source may no longer exist to verify them. A manual execution may use such a point.
 * An automatic failover never does. Pure.
 */
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { firstFew } from '../../base/first-few.ts';
import { instant, toRfc3339 } from '../../base/time.ts';
import {
  isDataElsewhere,
  isIntact,
  isUnreadable,
  isVerified,
  wasVerified,
} from '../../data/points/point-data.ts';
import { newestFirst } from '../../data/points/point-order.ts';

/** A recovery point as the scenario's status lists it. */
export type PointFacts = Pick<
  PointStatus,
  'name' | 'sequence' | 'capturedAt' | 'confirmedAt' | 'digest' | 'dataRegion'
> &
  Pick<PointStatus, 'verifiedAt' | 'damage' | 'historyOnly' | 'sourceRegion' | 'store'>;

/** A recovery point that was found by listing the store in the accepted spec. */
export interface FoundPoint
  extends Pick<PointFacts, 'name' | 'sequence' | 'capturedAt' | 'confirmedAt' | 'digest' | 'dataRegion'> {
  /** The region it was captured in. */
  readonly sourceRegion: string;
  /** Set if the point was created by another objective cluster, or by Velero on its own. */
  readonly foreign?: true | undefined;
  /** The UID of the objective cluster that created the point, if known. */
  readonly objective?: string | undefined;
}

export interface ChosenPoint extends PointFacts {
  /** Set if the scenario has not verified the point. It is then accepted if it can be read completely. */
  readonly unproven?: Unverified;
}

export type Unverified = Pick<FoundPoint, 'foreign' | 'objective'>;

export interface Wanted {
  readonly scenario: string;
  /** Name of a point, or `latest`. */
  readonly recoveryPoint: string;
  readonly sourceRegion: string;
  readonly recoveryRegion: string;
  /** For `latest`: a newer point that only the store knows takes precedence over the verified ones. */
  readonly prefersNewer?: boolean;
  /** The point is not restored in the recovery region, so that region need not have the data of the history. */
  readonly staysInSource?: boolean;
}

export type Choice =
  | { readonly kind: 'chosen'; readonly point: ChosenPoint }
  /** No point is usable. The message gives the cause and the remedy. */
  | { readonly kind: 'none'; readonly message: string };

/**
 * @param listed the points that the scenario lists
 * @param found the points in the store; undefined if the store was not listed or must not be used
 */
export function choosePoint(
  wanted: Wanted,
  listed: readonly PointFacts[],
  found: readonly FoundPoint[] | undefined,
): Choice {
  const { recoveryPoint, recoveryRegion } = wanted;
  const isInReach = (point: PointFacts): boolean =>
    (wanted.staysInSource === true && point.historyOnly === true) || !isDataElsewhere(point, recoveryRegion);
  const verified = newestFirst(listed.filter((point) => wasVerified(point) && isInReach(point)));
  if (recoveryPoint === 'latest') {
    const newest = verified.find(isVerified);
    if (newest !== undefined)
      return newerFound(wanted, newest, listed, found ?? []) ?? { kind: 'chosen', point: newest };
    return newestFound(wanted, found ?? []) ?? none(describeNoPoint(wanted, listed, found));
  }
  // No name has a colon.
  if (recoveryPoint.includes(':')) return lastPointUpTo(Date.parse(recoveryPoint), verified.filter(isIntact));
  const named = verified.find(({ name }) => name === recoveryPoint);
  if (named !== undefined) return { kind: 'chosen', point: named };
  const other = found?.find(({ name }) => name === recoveryPoint);
  if (other !== undefined && !isDataElsewhere(other, recoveryRegion)) return chosen(other);
  const known = other ?? listed.find(({ name }) => name === recoveryPoint);
  const why =
    known !== undefined && other === undefined && found !== undefined
      ? 'is not verified and is no longer complete in the store'
      : whyNot(known, recoveryRegion);
  const choice = verified.length === 0 ? 'none' : namesOf(verified);
  return none(`recovery point ${recoveryPoint} of ${wanted.scenario} ${why}; verified points: ${choice}`);
}

/** @param at in epoch milliseconds; NaN for an impossible date */
export function lastPointUpTo<Point extends Pick<PointFacts, 'name' | 'sequence' | 'capturedAt'>>(
  at: number,
  usable: readonly Point[],
): { readonly kind: 'chosen'; readonly point: Point } | Extract<Choice, { kind: 'none' }> {
  if (Number.isNaN(at)) return none('spec.recoveryPoint is not a valid time: correct it');
  const points = newestFirst(usable);
  const point = points.find(({ capturedAt }) => Date.parse(capturedAt) <= at);
  if (point !== undefined) return { kind: 'chosen', point };
  const oldest = points.at(-1);
  const hint = oldest === undefined ? '' : `: the oldest is ${oldest.name}, from ${oldest.capturedAt}`;
  return none(`there is no usable recovery point up to ${toRfc3339(instant(at))}${hint}`);
}

const none = (message: string): Extract<Choice, { kind: 'none' }> => ({ kind: 'none', message });

function chosen({ foreign, objective, ...found }: FoundPoint): Choice {
  const { name, sequence, capturedAt, confirmedAt, digest, dataRegion } = found;
  const unproven = { foreign, objective };
  return { kind: 'chosen', point: { name, sequence, capturedAt, confirmedAt, digest, dataRegion, unproven } };
}

/**
 * An objective cluster that was restored from a backup has forgotten its latest points. A point that is listed but
 * unverified is not forgotten, and may have failed its verification.
 */
function newerFound(
  wanted: Wanted,
  verified: PointFacts,
  listed: readonly PointFacts[],
  found: readonly FoundPoint[],
): Choice | undefined {
  if (wanted.prefersNewer !== true) return undefined;
  const known = new Set(listed.map(({ name }) => name));
  const isNewer = (point: FoundPoint): boolean =>
    // The sequence numbers of different stores are unrelated.
    verified.store === undefined
      ? newestFirst([verified, point])[0] === point
      : point.capturedAt > verified.capturedAt;
  const forgotten = found.filter(
    (point) => point.foreign !== true && !known.has(point.name) && isNewer(point),
  );
  return newestFound(wanted, forgotten);
}

/**
 * Returns the candidates for `latest` among the points in a store: the newest of this objective cluster, or else the
 * newest of each other one. That may be a lost cluster, or one that shares the store and has a scenario with the same
 * name, so if there are several candidates, the user must choose.
 */
export function latestCandidates<Point extends Omit<FoundPoint, 'digest' | 'sourceRegion'>>(
  points: readonly Point[],
): readonly Point[] {
  const ordered = newestFirst(points);
  const own = ordered.find(({ foreign }) => foreign !== true);
  if (own !== undefined) return [own];
  return ordered.filter((point) => point === ordered.find(({ objective }) => objective === point.objective));
}

/** @returns undefined when there is nothing to choose from */
function newestFound(wanted: Wanted, found: readonly FoundPoint[]): Choice | undefined {
  const { scenario, sourceRegion, recoveryRegion } = wanted;
  const usable = newestFirst(
    found.filter((point) => point.sourceRegion === sourceRegion && !isDataElsewhere(point, recoveryRegion)),
  );
  const [newest, ...others] = latestCandidates(usable);
  if (newest === undefined) return undefined;
  if (others.length === 0) return chosen(newest);
  return none(
    `${scenario} has no verified recovery point, and its store has points from several objective clusters. Create another DRExecution with one of these in spec.recoveryPoint: ${namesOf(usable)}`,
  );
}

function describeNoPoint(
  wanted: Wanted,
  listed: readonly PointFacts[],
  found: readonly FoundPoint[] = [],
): string {
  const { scenario, recoveryRegion } = wanted;
  const candidates = [...listed.filter(isVerified), ...found];
  const [elsewhere] = newestFirst(candidates.filter((point) => isDataElsewhere(point, recoveryRegion)));
  if (elsewhere !== undefined) {
    const { name, dataRegion } = elsewhere;
    return `${scenario} has no point that is verified for ${recoveryRegion}: the volume data of ${name} is in ${dataRegion}. Wait for a capture for ${recoveryRegion}, or set spec.recovery.region back to ${dataRegion}`;
  }
  const unreadable = new Set(listed.filter(isUnreadable).map(({ name }) => name));
  const others = newestFirst([...listed, ...found].filter(({ name }) => !unreadable.has(name)));
  if (others.length === 0)
    return `${scenario} has no verified recovery point yet, so there is nothing to restore: check its Protected condition`;
  return `${scenario} has no verified recovery point, only ${listed.some(wasVerified) ? 'those from before its last move' : 'unverified ones'}. To restore one, create a DRExecution with its name in spec.recoveryPoint: ${namesOf(others)}`;
}

/** A full list would be unreadable, and might exceed the message limit. */
const MAX_LISTED_POINTS = 10;

/** @param points newest first */
function namesOf(points: readonly { readonly name: string }[]): string {
  const names = [...new Set(points.map(({ name }) => name))];
  const where = names.length > MAX_LISTED_POINTS ? ', see status.recoveryPoints of the DRScenario' : '';
  return `${firstFew(names, MAX_LISTED_POINTS)}${where}`;
}

function whyNot(point: Pick<PointFacts, 'verifiedAt' | 'dataRegion'> | undefined, region: string): string {
  if (point === undefined) return 'does not exist';
  return isDataElsewhere(point, region)
    ? `has its volume data in ${point.dataRegion}, not in ${region}`
    : 'is not verified';
}

/** Builds the warning that asks the user to review what was restored from an unverified point. */
export function describeUnverifiedPoint(name: string, { foreign, objective }: Unverified): string {
  const base = `Recovery point ${name} was read completely and its digests match, but this DRScenario has not verified it against the source. Check that nothing is missing from the restored application.`;
  if (foreign !== true) return base;
  const origin = objective === undefined ? '' : `, ${objective}`;
  return `${base} It was created by another objective cluster${origin}. Check that this is the lost cluster, and not another one with a scenario of the same name.`;
}
