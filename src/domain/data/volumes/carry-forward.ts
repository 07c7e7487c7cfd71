/** A PVC that cannot be copied does not stop the others: the recovery point gets its last copy, with that copy's age. Pure. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Millis, millis, seconds } from '../../base/time.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';
import { isRestoredByVelero, traitsOf } from './methods.ts';
import { isCopied } from './storage.ts';

export interface LastCopies {
  /** The name of the scenario's newest recovery point, in either direction, and its volumes. */
  readonly previousPoint?: string | undefined;
  readonly previous?: readonly PointVolume[] | undefined;
  /** Keys of the PVCs whose data that point has, if it is of the same regions. */
  readonly copiedBefore: ReadonlySet<string>;
}

/** @returns the entry for a PVC that was not copied, or undefined if a point would drop data that the newest one has */
export function carriedForward(
  claim: string,
  copyError: string,
  { previousPoint, previous = [], copiedBefore }: LastCopies,
): PointVolume | undefined {
  const failures = (previous.find((volume) => volume.claim === claim)?.failures ?? 0) + 1;
  const last = previous.find((volume) => volume.claim === claim && isCopied(volume));
  if (last === undefined) {
    // After a move, a transform may have renamed the PVC.
    const mayHaveCopy = copiedBefore.has(claim) || (copiedBefore.size === 0 && previous.some(isCopied));
    return mayHaveCopy ? undefined : { claim, strategy: 'Exclude', reason: copyError, copyError, failures };
  }
  const carriedFrom = last.carriedFrom ?? previousPoint;
  const isReadable =
    !isRestoredByVelero(last) && (copiedBefore.has(claim) || traitsOf(last)?.location === 'store');
  return isReadable && carriedFrom !== undefined && last.instant !== undefined
    ? { ...last, copyError, carriedFrom, failures }
    : undefined;
}

const MIN_WAIT = seconds(20);
const FULL_WAIT_EVERY = 10;

/**
 * A capture waits for its slowest PVC, so one that failed last time gets only a part of the RPO to start. Now and then
 * it gets the usual time, in case it is merely slow.
 * @param claims the keys of the PVCs that this capture copies
 * @returns the limit by key
 */
export function shortWaits(
  claims: ReadonlySet<string>,
  previous: readonly PointVolume[],
  rpo: Millis,
): ReadonlyMap<string, Millis> {
  const current = previous.filter(({ claim }) => claims.has(claim));
  if (current.every(({ failures }) => failures !== undefined)) return new Map();
  const limit = millis(Math.max(MIN_WAIT, rpo / 4));
  return new Map(
    current.flatMap(({ claim, failures = 0 }) => (failures % FULL_WAIT_EVERY === 0 ? [] : [[claim, limit]])),
  );
}

type Volumes = { readonly volumes?: readonly PointVolume[] | undefined };

/** The time of the oldest data that was carried forward (RFC 3339), from which the point's age counts. */
export const oldestDataOf = ({ volumes = [] }: Volumes): string | undefined =>
  volumes
    .flatMap(({ carriedFrom, instant }) => (carriedFrom === undefined ? [] : (instant ?? [])))
    .toSorted((a, b) => Date.parse(a) - Date.parse(b))[0];

export const copyErrorsOf = ({ volumes = [] }: Volumes): readonly string[] =>
  volumes.flatMap(({ claim, copyError }) => (copyError === undefined ? [] : [`${claim}: ${copyError}`]));

export const carriedWarnings = ({ volumes = [] }: Volumes): readonly string[] =>
  volumes.flatMap(({ claim, carriedFrom, instant }) =>
    carriedFrom === undefined
      ? []
      : [
          `${claim} could not be copied, so it has the data of ${instant}. If it must match the other PVCs, use recovery point ${carriedFrom}.`,
        ],
  );

/**
 * Finds the PVCs whose data is in the newest recovery point. A capture must not silently omit that data, because
 * new recovery points without it would push the ones that have it out of retention.
 * @param newest undefined if there is no recovery point
 * @returns refKeys; none if the recovery point belongs to another pair of regions, where its data is unusable
 */
export function previouslyCopiedPvcs(
  newest: PointManifest | undefined,
  { source, recovery }: Pick<DRScenarioSpec, 'source' | 'recovery'>,
): ReadonlySet<string> {
  const { sourceRegion, recoveryRegion, volumes = [] } = newest ?? {};
  if (sourceRegion !== source.region || recoveryRegion !== recovery.region) return new Set();
  return new Set(volumes.flatMap(({ claim, strategy }) => (isCopied({ strategy }) ? [claim] : [])));
}
