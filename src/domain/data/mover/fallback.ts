/** Chooses the earlier copies that a failover uses instead of a damaged one. Pure. */
import { z } from 'zod';
import { type PointVolume, type ResticCopy, resticCopy } from '../../objects/point-format/point.ts';

export const fallback = z.object({
  /** The snapshot in the execution's recovery point. */
  instead: z.string(),
  restic: resticCopy,
  instant: z.string(),
  /** The other PVCs of its database have been filled with matching copies. */
  isMatched: z.literal(true).optional(),
});
export type Fallback = z.infer<typeof fallback>;

/** The volumes of each earlier recovery point, newest first. */
export type EarlierPoints = readonly (readonly PointVolume[])[];

const asFallback = (own: ResticCopy, { restic, instant }: PointVolume): readonly Fallback[] =>
  restic?.repository === own.repository &&
  (restic.blocks === undefined) === (own.blocks === undefined) &&
  instant !== undefined
    ? [{ instead: own.snapshot, restic, instant }]
    : [];

export function nextFallback(
  own: ResticCopy,
  current: Fallback | undefined,
  points: EarlierPoints,
): Fallback | undefined {
  const copies = points
    .flat()
    .flatMap((volume) => asFallback(own, volume))
    .filter(({ restic }) => restic.snapshot !== own.snapshot);
  return copies[copies.findLastIndex(({ restic }) => restic.snapshot === current?.restic.snapshot) + 1];
}

export interface DatabaseVolume {
  readonly volume: PointVolume;
  readonly restic: ResticCopy;
  readonly current: Fallback | undefined;
  /** No other PVC of the database may have newer data. */
  readonly isLeading: boolean;
}

/** The members start in the order of the execution's point, so an earlier one must have the same. */
const rolesOf = ({ databases = [] }: PointVolume): string =>
  databases.map(({ health }) => health?.role === 'primary').join();

/** Returns the PVCs that must go back to match the oldest leading one, or undefined if one has no such copy. */
export function matchingCopies<V extends DatabaseVolume>(
  members: readonly V[],
  points: EarlierPoints,
): ReadonlyMap<V, Fallback> | undefined {
  const indexOf = ({ current }: V): number =>
    current === undefined
      ? -1
      : points.findIndex((point) => point.some(({ restic }) => restic?.snapshot === current.restic.snapshot));
  const oldest = Math.max(...members.filter(({ isLeading }) => isLeading).map(indexOf));
  const changes = new Map<V, Fallback>();
  for (const member of members.filter((one) => indexOf(one) <= oldest)) {
    const [copy] = (points[oldest] ?? [])
      .filter((volume) => rolesOf(volume) === rolesOf(member.volume))
      .flatMap((volume) => asFallback(member.restic, volume));
    if (copy === undefined) return undefined;
    if (copy.restic.snapshot !== (member.current ?? member).restic.snapshot) changes.set(member, copy);
  }
  return changes;
}
