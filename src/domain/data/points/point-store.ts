/**
 * Tracks which store holds each listed point. After a scenario's store changes, the points in the previous store are the
 * only ones to fail over to until the new store has a verified point, so each of them records its store. Pure.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { bucketUrl } from '../../objects/point-format/store-url.ts';

export interface StoredPoint {
  /** Absent if the point is in the store of the spec that was accepted when it was listed. */
  readonly store?: StoreSpec | undefined;
}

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

/** Describes a store for messages. */
export function describeStore(store: StoreSpec): string {
  const { s3 } = store;
  if (s3 === undefined) return identityOf(store) ?? "the operator's own directory";
  const folder = s3.prefix === undefined ? s3.bucket : `${s3.bucket}/${s3.prefix}`;
  return `bucket ${folder}${s3.endpoint === undefined ? '' : ` at ${s3.endpoint}`}`;
}
