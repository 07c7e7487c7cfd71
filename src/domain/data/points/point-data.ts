/**
 * Determines which store holds a point, and where its volume data is stored. Its objects can be restored to any region,
 * but its volume data only where it is available, so a point created for one recovery region is not verified for
 * another. Pure.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { bucketUrl } from '../../objects/point-format/store-url.ts';
import { traitsOf } from '../volumes/methods.ts';
import { isCopied } from '../volumes/storage.ts';

type DataFields = 'unmetNeeds' | 'volumes' | 'volumesWithoutData' | 'recoveryRegion' | 'uncopiedData';

/** The fields of a point's entry in the status that describe its data. */
export type PointData = Readonly<ReturnType<typeof pointData>>;
export function pointData(manifest: Pick<PointManifest, DataFields>) {
  const { volumes = [], volumesWithoutData, recoveryRegion, uncopiedData = [] } = manifest;
  const [unmet, ...more] = manifest.unmetNeeds ?? [];
  const claimsWithData = volumes.filter(isCopied).length;
  const isRegional = volumes.some((volume) => isCopied(volume) && traitsOf(volume)?.location !== 'store');
  // PVCs that are deliberately restored empty do not count.
  const onPurpose = new Set(volumes.flatMap(({ claim, onPurpose: is }) => (is === true ? [claim] : [])));
  const empty = volumesWithoutData.filter((claim) => !onPurpose.has(claim));
  return {
    claimsWithData,
    claims: claimsWithData + empty.length,
    ...(uncopiedData.length > 0 && { uncopiedVolumes: uncopiedData.length }),
    ...(unmet !== undefined && {
      unmetNeeds: more.length === 0 ? unmet : `${unmet} (and ${more.length} more)`,
    }),
    ...(isRegional && recoveryRegion !== undefined ? { dataRegion: recoveryRegion } : {}),
  };
}

type PlacedPoint = Pick<PointStatus, 'dataRegion'>;

/** True if the data is in a different region, so the point is not verified for this recovery region. */
export function isDataElsewhere<Point extends PlacedPoint>(
  point: Point,
  recoveryRegion: string,
): point is Point & { readonly dataRegion: string } {
  return point.dataRegion !== undefined && point.dataRegion !== recoveryRegion;
}

export type VerifiablePoint = Pick<PointStatus, 'verifiedAt' | 'historyOnly'>;

/** Whether it matched the source of its time. That holds wherever the application has moved since. */
export const wasVerified = ({ verifiedAt }: VerifiablePoint): boolean => verifiedAt !== undefined;

/** Whether it was verified against the current source, so that it can stand for the running application. */
export const isVerified = (point: VerifiablePoint): boolean =>
  wasVerified(point) && point.historyOnly !== true;

/** False only if it is known to come from another region. */
export const isOfSource = (
  { sourceRegion: of }: Pick<PointStatus, 'sourceRegion'>,
  sourceRegion: string | undefined,
): boolean => of === undefined || sourceRegion === undefined || of === sourceRegion;

export const asHistory = <Point extends VerifiablePoint>(point: Point): Point => ({
  ...point,
  historyOnly: true,
});

/** Whether a point counts for a recovery region. */
export const isVerifiedFor = (point: VerifiablePoint & PlacedPoint, recoveryRegion: string): boolean =>
  isVerified(point) && !isDataElsewhere(point, recoveryRegion);

type CheckedPoint = VerifiablePoint & Pick<PointStatus, 'damage'>;

/** A point whose volume data is damaged stays verified. */
export const isIntact = (point: CheckedPoint): boolean => wasVerified(point) && point.damage === undefined;

/** Its manifest or archive is damaged. A point with damaged volume data stays verified, and can be restored in part. */
export const isUnreadable = (point: CheckedPoint): boolean =>
  point.damage !== undefined && !wasVerified(point);

// Tracks which store holds each listed point. After a scenario's store changes, the points in the previous store are the
// only ones to fail over to until the new store has a verified point, so each of them records its store.

/** `store` is absent if the point is in the store of the spec that was accepted when it was listed. */
export type StoredPoint = Pick<PointStatus, 'store'>;

/** @param accepted the spec that was accepted when the point was listed */
export const storeOfPoint = ({ store }: StoredPoint, accepted: DRScenarioSpec | undefined): StoreSpec =>
  store ?? accepted?.replication.store ?? {};

/** Compares locations only: rotating a Secret or setting an encryption key does not move any points. */
export function isSameStore(a: StoreSpec, b: StoreSpec): boolean {
  return identityOf(a) === identityOf(b);
}

const identityOf = (store: StoreSpec): string | undefined => bucketUrl(store) ?? store.filesystem?.path;

/** Returns the spec with its store replaced by the point's store, which may differ after a store change. */
export const inStoreOf = (spec: DRScenarioSpec, store: StoreSpec | undefined): DRScenarioSpec =>
  store === undefined ? spec : { ...spec, replication: { ...spec.replication, store } };

/**
 * Returns a function that updates a point's `store` field to be relative to the new spec.
 * @param accepted the previously accepted spec
 */
export function pointStoreUpdater(
  accepted: DRScenarioSpec | undefined,
  current: DRScenarioSpec | undefined,
): <Point extends StoredPoint>(point: Point) => Point {
  return (point) => {
    const store = storeOfPoint(point, accepted ?? current);
    return { ...point, store: isSameStore(store, storeOfPoint({}, current)) ? undefined : store };
  };
}

/** Returns the spec to use for reading a listed point from its store. */
export const specToRead = (
  point: StoredPoint,
  accepted: DRScenarioSpec | undefined,
  current: DRScenarioSpec,
): DRScenarioSpec => inStoreOf(current, pointStoreUpdater(accepted, current)(point).store);

export function describeStore(store: StoreSpec): string {
  const { s3 } = store;
  if (s3 === undefined) return identityOf(store) ?? "the operator's own directory";
  const folder = s3.prefix === undefined ? s3.bucket : `${s3.bucket}/${s3.prefix}`;
  return `bucket ${folder}${s3.endpoint === undefined ? '' : ` at ${s3.endpoint}`}`;
}
