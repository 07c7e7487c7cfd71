/**
 * Merges the contents of a scenario's store with what was known about each recovery point. A newly configured store
 * may be a mistake or unwritable, so the points of the previous store stay available, each with its location, until a
 * point in the new store is verified. Pure.
 */

import { definedFields } from '../../../api/fields.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  MAX_MISSING_POINTS,
  type MissingPoint,
  type PointStatus,
} from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import {
  elapsed,
  fromRfc3339,
  type Instant,
  instant,
  minutes,
  toRfc3339,
} from '../../../domain/base/time.ts';
import { currentAsOf, isAhead } from '../../../domain/data/points/point-age.ts';
import {
  asHistory,
  isSameStore,
  isVerified,
  isVerifiedFor,
  pointStoreUpdater,
  storeOfPoint,
  wasVerified,
} from '../../../domain/data/points/point-data.ts';
import { newestFirst } from '../../../domain/data/points/point-order.ts';
import { lossesIn, pointsOf } from '../../../domain/data/points/source-losses.ts';
import { oldestDataOf } from '../../../domain/data/volumes/carry-forward.ts';
import { objectsDigestOf } from '../../../domain/executions/dr-test/test-scope.ts';
import { DEFAULT_RECENT } from '../../../domain/records/scenario/defaults.ts';
import { type KnownPoints, withoutDeleted } from '../../recovery-point/known-points.ts';
import type { CaptureOutcome, PointInStore, StoreContents } from '../capture/outcome.ts';
import type { Decision } from '../decide.ts';
import type { Findings, StatusFacts } from '../feature.ts';
import { withVolumeDamage } from '../volumes/inspection.ts';
import type { IntegrityResult } from './integrity.ts';

export type PointsAfter = Pick<KnownPoints, 'offered' | 'missing'>;

/**
 * @param accepted the spec that was in effect when the points became known
 * @param current the spec that names the scenario's store from now on
 */
export function pointsAfter(
  known: KnownPoints,
  { capture, discovered, integrity, inspection }: Findings & Pick<StatusFacts, 'capture'>,
  accepted: DRScenarioSpec | undefined,
  current: DRScenarioSpec | undefined,
  now: Instant,
): PointsAfter {
  const placed = pointStoreUpdater(accepted, current);
  const before = {
    offered: known.offered
      .map(placed)
      .map((point) => withDamage(withVolumeDamage(point, inspection), integrity)),
    missing: known.missing.map(placed),
  };
  if (capture?.stored !== undefined) {
    const kept = capture.kind === 'succeeded' ? pointsOf(lossesIn(capture.vanished)) : [];
    const listed = offeredAfter(before, capture, capture.stored, storeOfPoint({}, current), now);
    const offered = [...listed, ...without(keptInFormerStore(before.offered, known, kept, now), listed)];
    const missing = missingAfter(before, capture.stored);
    return { offered: withoutDeleted(offered, known.objects, kept), missing };
  }
  if (discovered === undefined || discovered.points.length === 0) return before;
  const found = discovered.points.map(({ verifiedAt, confirmedAt, sourceCluster, ...point }) => {
    if (verifiedAt === undefined) return listedAs(point, []);
    const { name, digest, sourceRegion } = point;
    const verified = listedAs(point, [{ name, digest, verifiedAt, confirmedAt, sourceCluster }]);
    return current === undefined || sourceRegion === current.source.region ? verified : asHistory(verified);
  });
  const offered = [...without(found, before.offered), ...before.offered];
  return { ...before, offered: withoutDeleted(offered, known.objects) };
}

const WEEK = minutes(DEFAULT_RECENT.daily * 24 * 60);

/**
 * The new store replaces the points of the previous one, except for the last good data and held points. A directory
 * also keeps its week of history, because an installation has to add a bucket for the mover.
 */
function keptInFormerStore(
  points: readonly PointStatus[],
  { objects }: KnownPoints,
  kept: readonly string[],
  now: Instant,
): readonly PointStatus[] {
  const isRecentInDirectory = (point: PointStatus): boolean =>
    point.store?.filesystem !== undefined &&
    wasVerified(point) &&
    elapsed(fromRfc3339(point.capturedAt) ?? now, now) < WEEK;
  return points
    .filter(isFormer)
    .filter(
      (point) =>
        kept.includes(point.name) ||
        objects?.get(point.name)?.keep !== undefined ||
        isRecentInDirectory(point),
    )
    .map(asHistory);
}

function offeredAfter(
  before: PointsAfter,
  capture: CaptureOutcome,
  { points, store: capturedInto }: StoreContents,
  currentStore: StoreSpec,
  now: Instant,
): readonly PointStatus[] {
  const known = [...before.offered, ...before.missing];
  const store = capturedInto ?? currentStore;
  const stored = points.map((point) => {
    const { store: _, ...updated } = withVerification(listedAs(point, known), capture, now);
    return isSameStore(store, currentStore) ? updated : { ...updated, store };
  });
  if (isSameStore(store, currentStore)) {
    const isStaying = (point: PointStatus): boolean => isFormer(point) && isVerified(point);
    const former = capture.kind === 'failed' ? before.offered.filter(isStaying) : [];
    return [...without(stored, former), ...former];
  }
  // The store was changed while the capture was running.
  const inCurrentStore = before.offered.filter((point) => !isFormer(point));
  return inCurrentStore.some(isVerified)
    ? inCurrentStore
    : [...without(inCurrentStore, stored), ...stored.filter(isVerified)];
}

/** Lists the missing points with their last known details. */
function missingAfter(
  { offered, missing }: PointsAfter,
  { missing: lost = [] }: StoreContents,
): readonly MissingPoint[] {
  const known = new Map<string, MissingPoint>([...missing, ...offered].map((point) => [point.name, point]));
  return lost.slice(0, MAX_MISSING_POINTS).map((name) => known.get(name) ?? { name });
}

const isFormer = ({ store }: PointStatus): boolean => store !== undefined;

/** Removes duplicates by name. */
function without(points: readonly PointStatus[], others: readonly PointStatus[]): readonly PointStatus[] {
  const names = new Set(others.map(({ name }) => name));
  return points.filter(({ name }) => !names.has(name));
}

function listedAs(point: PointInStore, known: readonly MissingPoint[]): PointStatus {
  const { name, sequence, capturedAt, objects, bytes, digest } = point;
  const { claimsWithData, claims, uncopiedVolumes, unmetNeeds, dataRegion, sourceRegion, foreign } = point;
  return {
    ...known.find((candidate) => isSame(candidate, point)),
    name,
    capturedAt,
    objects,
    bytes,
    digest,
    ...definedFields({ sequence, claimsWithData, claims, uncopiedVolumes, unmetNeeds }),
    ...definedFields({ dataRegion, sourceRegion, foreign }),
  };
}

function withVerification(listed: PointStatus, capture: CaptureOutcome, now: Instant): PointStatus {
  if (capture.kind === 'failed') return listed;
  if (!isSame(listed, { name: capture.point.manifest.name, digest: capture.point.digest })) return listed;
  if (capture.kind === 'unchanged') return confirmed(listed, capture.asOf, now);
  const confirmedAt = listed.confirmedAt ?? oldestDataOf(capture.point.manifest) ?? listed.capturedAt;
  const { damage: _damage, damagedClaims: _claims, historyOnly: _history, ...intact } = listed;
  const { verifiedAt, sourceCluster } = capture;
  return {
    ...intact,
    objectsDigest: objectsDigestOf(capture.point.manifest),
    verifiedAt: toRfc3339(verifiedAt),
    confirmedAt,
    ...(sourceCluster !== undefined && { sourceCluster }),
  };
}

function withDamage(point: PointStatus, integrity: IntegrityResult | undefined): PointStatus {
  const damage = integrity?.damaged.get(point.digest);
  if (damage === undefined) return point;
  const { provenAt: _provenAt, verifiedAt: _at, confirmedAt: _until, ...unverified } = point;
  return { ...unverified, damage };
}

/** Compares the digest too, because a later point may reuse the name of a lost one. */
const isSame = (
  candidate: Pick<MissingPoint, 'name' | 'digest'>,
  other: Pick<PointStatus, 'name' | 'digest'>,
): boolean => candidate.name === other.name && candidate.digest === other.digest;

/** Only moves `confirmedAt` forward, unless the previous value came from a clock that was ahead. */
function confirmed(point: PointStatus, asOf: Instant, now: Instant): PointStatus {
  const before = currentAsOf(point);
  const isKnown = before !== undefined && !isAhead(elapsed(before, now));
  return { ...point, confirmedAt: toRfc3339(instant(isKnown ? Math.max(asOf, before) : asOf)) };
}

/** The schema's limit. */
const MAX_POINTS = 100;

/** Prefers verified points, because only they can be chosen for a recovery. */
export function limitPoints(points: readonly PointStatus[]): PointStatus[] {
  const others = points.filter((point) => !wasVerified(point));
  const chosen = new Set([...points.filter(wasVerified), ...others].slice(0, MAX_POINTS));
  return points.filter((point) => chosen.has(point));
}

/** The newest point that is verified for the recovery region. */
export function currentPoint(
  { recoveryPoint, acceptedSpec }: DRScenarioStatus,
  points: readonly PointStatus[],
  { effectiveSpec }: Decision,
): PointStatus | undefined {
  // A point that has dropped out of the list is no longer available.
  const candidates =
    points.length === 0 && recoveryPoint !== undefined
      ? [pointStoreUpdater(acceptedSpec, effectiveSpec)(recoveryPoint)]
      : points;
  return newestFirst(candidates).find(
    (point) => effectiveSpec === undefined || isVerifiedFor(point, effectiveSpec.recovery.region),
  );
}
