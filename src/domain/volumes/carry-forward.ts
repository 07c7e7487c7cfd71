/** A PVC that cannot be copied does not stop the others: the recovery point gets its last copy, with that copy's age. Pure. */

import type { PointVolume } from '../protection/point.ts';
import { isRestoredByVelero, traitsOf } from './methods.ts';
import { isCopied } from './shared-storage.ts';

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
  const last = previous.find((volume) => volume.claim === claim && isCopied(volume));
  if (last === undefined) {
    // After a move, a transform may have renamed the PVC.
    const mayHaveCopy = copiedBefore.has(claim) || (copiedBefore.size === 0 && previous.some(isCopied));
    return mayHaveCopy ? undefined : { claim, strategy: 'Exclude', reason: copyError, copyError };
  }
  const carriedFrom = last.carriedFrom ?? previousPoint;
  const isReadable =
    !isRestoredByVelero(last) && (copiedBefore.has(claim) || traitsOf(last)?.location === 'store');
  return isReadable && carriedFrom !== undefined && last.instant !== undefined
    ? { ...last, copyError, carriedFrom }
    : undefined;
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
