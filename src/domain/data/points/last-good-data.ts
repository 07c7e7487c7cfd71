/**
 * The guard for the last good data. While a loss in the source is unconfirmed, newer points have the loss too, so the
 * copies from before it may be all that is left. Whatever overwrites or repairs a copy asks here first, and so does the rule for deleting. Pure.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_VOLUME_FINDINGS, type PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { pvcNameFromKey } from '../volumes/unprotected.ts';
import { isIntact, wasVerified } from './point-data.ts';
import { newestFirst } from './point-order.ts';
import { hasDeletionMarker, MASS_DELETION_MARKER, openLosses, pointsOf } from './source-losses.ts';
import { COLLAPSE_FACTOR } from './volume-destruction.ts';

/** The part of a scenario's status that the guard reads. It is published together with the point that has the loss. */
export type Guard = Pick<DRScenarioStatus, 'vanished'>;

/**
 * @param claim the PVC's refKey in the active region
 * @returns the last point with good data of the PVC, or undefined if its copies may be overwritten and removed
 */
export function lastGoodPoint({ vanished }: Guard, claim: string): string | undefined {
  const { point, volumes } = vanished ?? {};
  // Version 0.3.0 did not record which PVCs were affected.
  const isComplete = volumes !== undefined && volumes.length < MAX_VOLUME_FINDINGS;
  return volumes?.find((finding) => finding.claim === claim)?.point ?? (isComplete ? undefined : point);
}

/** The points from before the unconfirmed losses, oldest first. */
export const keptPoints = ({ vanished }: Guard): readonly string[] => [
  ...new Set([vanished?.point ?? [], pointsOf(openLosses(vanished))].flat()),
];

/**
 * Whether the deletion of a point must wait. Its marker counts too, because the status may be lost or written later.
 * @param keep its `spec.keep`
 * @param kept see {@link keptPoints}
 */
export const awaitsConfirmation = (
  point: string,
  keep: string | undefined,
  kept: readonly string[],
): boolean => kept.includes(point) || hasDeletionMarker(keep, MASS_DELETION_MARKER);

/** The points from before a loss that are damaged. A user may have put packs back to rescue one. */
export const damagedKeptPoints = (guard: Guard, points: readonly PointStatus[]): readonly string[] =>
  keptPoints(guard).filter((point) => intactPointUpTo(point, points) !== point);

type Listed = Omit<PointStatus, 'objects' | 'bytes'>;

function upTo(point: string, points: readonly Listed[]): readonly Listed[] {
  const ordered = newestFirst(points);
  const index = ordered.findIndex(({ name }) => name === point);
  // Only the time in its name dates a point that is missing from the store.
  return index < 0 ? ordered.filter(({ name }) => name < point) : ordered.slice(index);
}

/**
 * Returns the point that advice may name in place of this one: itself, or else the last intact one before it.
 * @param claim the refKey of the only PVC whose data is needed
 */
export const intactPointUpTo = (
  point: string,
  points: readonly Listed[],
  claim?: string,
): string | undefined =>
  upTo(point, points).find(
    (other) =>
      (wasVerified(other) || (other.name === point && other.damage === undefined)) &&
      (other.damage === undefined ||
        (claim !== undefined && other.damagedClaims?.includes(pvcNameFromKey(claim)) === false)),
  )?.name;

/** The points that restore the volumes which were set aside. A refresh may have lagged behind the kept point. */
export const setAsidePoints = ({ setAside = [] }: Pick<DRScenarioStatus, 'setAside'>): readonly string[] =>
  setAside.flatMap(({ point }) => point ?? []);

/** Like {@link intactPointUpTo}, for a failover: a volume that was set aside in its target makes up for damaged data. */
export function failoverPointUpTo(
  point: string,
  points: readonly Listed[],
  { setAside = [] }: Pick<DRScenarioStatus, 'setAside'>,
  target: string,
): string | undefined {
  const inTarget = setAside.filter(({ region }) => region === target);
  const isRescued = ({ name, damagedClaims }: Listed): boolean =>
    damagedClaims?.every((pvc) =>
      inTarget.some((volume) => volume.point === name && pvcNameFromKey(volume.claim ?? '') === pvc),
    ) === true;
  return intactPointUpTo(
    point,
    points.map((other) => (wasVerified(other) && isRescued(other) ? { ...other, damage: undefined } : other)),
  );
}

/**
 * Returns the points that retention must keep whatever its settings are: those from before a loss and, where they or
 * the newest point are damaged, the last undamaged point of each PVC.
 * @param kept see {@link keptPoints}
 */
export function indispensablePoints(
  kept: readonly string[],
  points: readonly PointStatus[],
): ReadonlySet<string> {
  const newest = newestFirst(points).find(wasVerified)?.name ?? [];
  const substitutes = [kept, newest].flat().flatMap((name) => {
    const candidates = upTo(name, points).filter(wasVerified);
    const [first] = candidates;
    const perPvc = (first?.damagedClaims ?? []).map((pvc) =>
      candidates.find((point) => isIntact(point) || point.damagedClaims?.includes(pvc) === false),
    );
    return [first, candidates.find(isIntact), ...perPvc].flatMap((point) =>
      point === undefined || point.name === name ? [] : point.name,
    );
  });
  return new Set([...kept, ...substitutes]);
}

/**
 * Whether a scenario may stop capturing in favour of another, which has no earlier points to compare its first with.
 * If a volume has shrunk in between, its own next capture decides whether that is a loss.
 */
export function mayGiveWay(
  current: Guard & Pick<DRScenarioStatus, 'volumes'>,
  next: Pick<DRScenarioStatus, 'volumes'>,
): boolean {
  const sizes = new Map(next.volumes?.map(({ claim, bytes }) => [claim, bytes]));
  const hasShrunk = (current.volumes ?? []).some(
    ({ claim, bytes = 0 }) => (sizes.get(claim) ?? bytes) < bytes / COLLAPSE_FACTOR,
  );
  return keptPoints(current).length === 0 && !hasShrunk;
}
