/** Types for listing and pruning the recovery points in a store. */
import { type PointStatus } from '../api/v1alpha1/dr-scenario-points.ts';
import { type Millis } from '../domain/base/time.ts';
import type { PointData } from '../domain/data/points/point-data.ts';
import type { RetentionPolicy } from '../domain/data/points/retention.ts';
import type { ScenarioIdentity } from './scenario.ts';

/** A published point without the list of its objects, of which there may be thousands. */
export interface PointSummary extends PointData {
  readonly name: string;
  /** Orders the points. Absent for Velero backups that Antipode did not create. */
  readonly sequence?: number | undefined;
  /** RFC 3339. */
  readonly capturedAt: string;
  readonly objects: number;
  /** The size of the archive. */
  readonly bytes: number;
  /** `sha256:<hex>` of the manifest file. */
  readonly digest: string;
  readonly scenario: ScenarioIdentity;
  /** The region it was captured in. */
  readonly sourceRegion: string;
  /** The uid of the objective cluster whose operator created it, if known. */
  readonly objective?: string;
  /** Earlier points that contain objects which the user has since excluded. */
  readonly lastWith?: readonly string[];
  /** Earlier points whose volume data it uses. That data outlives them. */
  readonly carriedFrom?: readonly string[];
  /** Set if it has volume data, and all of that is in the store. */
  readonly isDataInStore?: true;
  /** The size of the files that the mover copied. */
  readonly fileBytes?: number;
  /** The refKeys of its PVCs. */
  readonly pvcs?: readonly string[];
  /** Why the point is exempt from retention. See {@link Points.hold}. */
  readonly held?: string;
}

/** Describes which of a scenario's recovery points are currently needed. */
export interface PointUse {
  /** The last point that passed a DR test. */
  readonly proven?: string | undefined;
  /** The user of each point, by point name. */
  readonly inUse: ReadonlyMap<string, string>;
  /** The points listed in the scenario's status. An execution can choose any of them at any time. */
  readonly offered: ReadonlySet<string>;
  /** An execution that has not chosen its point yet and may therefore need any of them. */
  readonly undecided: string | undefined;
  /** Hold reasons by point name; undefined means released. These take precedence over the holds in the store. */
  readonly holds?: ReadonlyMap<string, string | undefined>;
}

/** One of this operator's points that the scenario's status lists as available or missing, so it was not pruned. */
export interface ListedPoint {
  readonly name: string;
  readonly sequence?: number | undefined;
  /** It has `spec.keep` or precedes an unconfirmed loss, so its disappearance is reported even if it has no volume data. */
  readonly isGuarded?: boolean;
  /** Undefined if unknown. */
  readonly claimsWithData?: number | undefined;
  readonly unmetNeeds?: string | undefined;
}

export interface PruneRequest {
  readonly listed: readonly ListedPoint[];
  readonly policy: RetentionPolicy;
  /** The names of the points that passed verification. */
  readonly verified: ReadonlySet<string>;
  /** The point that was just created or found current, and verified. It is never removed. */
  readonly justVerified?: string | undefined;
  /** The names of the points that have a RecoveryPoint. Default: none. */
  readonly withObject?: Pick<ReadonlySet<string>, 'has'> | undefined;
  /** Called before each removal. It must not answer from a cache. @throws KubeError */
  use(signal: AbortSignal): Promise<PointUse>;
}

export interface Pruned {
  /** The points to list from now on, newest first, including those of other operators that share the store. */
  readonly kept: readonly KeptPoint[];
  /** The names of the removed points. A point that is not kept but still listed is removed by a later prune. */
  readonly removed: readonly string[];
  /** One sentence for each failed removal. A later prune retries them. */
  readonly problems?: readonly string[];
  /** Undefined if every listed point is in the store. */
  readonly missing?: MissingPoints | undefined;
}

export interface KeptPoint extends PointSummary {
  /** Set if the point belongs to another operator. */
  readonly foreign?: true;
}

/** Listed points that were deleted from the store by something else, or lost. */
export interface MissingPoints {
  /** The names of the points. Their remains must not be removed. */
  readonly points: readonly string[];
  /** A user-facing message that includes the remedy. */
  readonly message: string;
}

/** Selects a scenario's own points that are newer than all that it lists. */
export interface NewerPointsQuery {
  /** The names of the listed points. They are not read. */
  readonly listed: readonly string[];
  /** The highest sequence number among them. */
  readonly after: number;
  readonly sourceRegion: string;
  /** The point with which the application moved to `sourceRegion`. No other point of another region is selected. */
  readonly arrivedWith?: string | undefined;
  /** The time limit for the store's first response. Default: one minute. */
  readonly timeout?: Millis;
}

/** It has `verifiedAt` only if the store has a record of its verification. */
export type NewerPoint = PointSummary & Pick<PointStatus, 'verifiedAt' | 'confirmedAt' | 'sourceCluster'>;

export interface NewerPoints {
  /** Newest first. */
  readonly points: readonly NewerPoint[];
  /** Describes a still newer point that needs a recovery key which is not installed. */
  readonly locked?: string | undefined;
}
