/**
 * Where the data of a point's claims is. The objects of a point are restored to
 * any region; its data only where that is, so a point made for one recovery
 * region proves nothing for another. Pure.
 */
import { traitsOf } from '../volumes/methods.ts';
import { isCopied } from '../volumes/shared.ts';
import type { PointManifest } from './point.ts';

export interface PointData {
  /** Claims whose data is in the point. */
  readonly claimsWithData: number;
  /** All claims in the point, but those that come back empty on purpose. */
  readonly claims: number;
  /** The one recovery region that has it, or was seen to read it; absent when it is kept where every region reads it, or not known. */
  readonly dataRegion?: string;
}

export function pointData({
  volumes = [],
  volumesWithoutData,
  recoveryRegion,
}: Pick<PointManifest, 'volumes' | 'volumesWithoutData' | 'recoveryRegion'>): PointData {
  const claimsWithData = volumes.filter(isCopied).length;
  const isOfRegion = volumes.some((volume) => isCopied(volume) && traitsOf(volume)?.location !== 'store');
  const onPurpose = new Set(volumes.flatMap(({ claim, onPurpose: is }) => (is === true ? [claim] : [])));
  const empty = volumesWithoutData.filter((claim) => !onPurpose.has(claim));
  return {
    claimsWithData,
    claims: claimsWithData + empty.length,
    ...(isOfRegion && recoveryRegion !== undefined ? { dataRegion: recoveryRegion } : {}),
  };
}

interface PlacedPoint {
  readonly dataRegion?: string | undefined;
}

/** Whether another region than this recovery region has the data: then the point is not verified for it. */
export function isDataElsewhere<Point extends PlacedPoint>(
  point: Point,
  recoveryRegion: string,
): point is Point & { readonly dataRegion: string } {
  return point.dataRegion !== undefined && point.dataRegion !== recoveryRegion;
}

interface ProvenPoint {
  /** When it was read back and compared with the source. */
  readonly verifiedAt?: string | undefined;
}

export const isVerified = ({ verifiedAt }: ProvenPoint): boolean => verifiedAt !== undefined;

/** Whether a point counts for a recovery region. */
export const isVerifiedFor = (point: ProvenPoint & PlacedPoint, recoveryRegion: string): boolean =>
  isVerified(point) && !isDataElsewhere(point, recoveryRegion);
