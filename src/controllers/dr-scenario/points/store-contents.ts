/** Types for the contents of a scenario's store. */
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';

/** A recovery point as the store lists it. */
export interface PointInStore extends Omit<PointStatus, 'verifiedAt' | 'confirmedAt' | 'store'> {
  /** Why the point is exempt from retention. */
  readonly held?: string;
}

/** The contents of a store after a capture and the prune that follows it. */
export interface StoreContents {
  /** The points that are available from now on, newest first. */
  readonly points: readonly PointInStore[];
  /** Default: the store of the spec in effect. */
  readonly store?: StoreSpec;
  /** Names of points that the store has lost. Default: none. */
  readonly missing?: readonly string[];
  /** Explains points that could not be pruned or are missing. */
  readonly problem?: string;
}
