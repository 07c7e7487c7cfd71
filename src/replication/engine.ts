/**
 * The replication engine, which creates, removes and restores a scenario's recovery points, and the types that it
 * shares with the other services. The native and Velero engines both implement it.
 */
import type { KubeObject } from '../api/object.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { VolumesSpec } from '../api/v1alpha1/dr-scenario-volumes.ts';
import type { Instant } from '../domain/base/time.ts';
import type { SecondCopy } from '../domain/data/mover/repository-health.ts';
import type { VolumeGuard } from '../domain/data/mover/set-aside.ts';
import type { Guard } from '../domain/data/points/last-good-data.ts';
import type { ScenarioBaselines } from '../domain/data/readiness-baseline/baseline.ts';
import { type Permit } from '../domain/executions/deletion/may-delete.ts';
import type { ArchiveRead } from '../domain/executions/report/network-figures.ts';
import type { GraphResult } from '../domain/graph/types.ts';
import type { PointManifest, ResticCopy } from '../domain/objects/point-format/point.ts';
import type { Grant } from '../domain/records/access/grant.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import type { ApplyOutcome, RestoreOptions } from './apply-outcome.ts';
import type { PointSummary, Pruned, PruneRequest } from './kept-points.ts';
import type { CapturedScenario, RestoringScenario, ScenarioIdentity } from './scenario.ts';
import type { MaintenanceTask } from './volume-requests.ts';

// The results of reconciling or removing a warm standby.

export interface Difference {
  readonly object: string;
  readonly message: string;
}

export interface StandbyReport {
  /** Number of objects in the recovery point. */
  readonly objects: number;
  /** Number of standby objects that matched the desired state at the last check. */
  readonly applied: number;
  /** Number of objects held back until a failover, by reason. */
  readonly heldBack: ReadonlyMap<string, number>;
  /** Objects that had drifted and were repaired. Each message lists the fields. */
  readonly repaired: readonly Difference[];
  /** Keys of the removed objects. */
  readonly pruned: readonly string[];
  /** Objects that do not match the desired state, with the reason. */
  readonly differences: readonly Difference[];
  /** Objects with the same names that Antipode does not own. If there are any, nothing was changed. */
  readonly collisions: readonly Difference[];
  /** Keys of objects that an execution has activated. They are left unchanged. */
  readonly inUse: readonly string[];
  /** The kinds that may have standby objects in the cluster, to be scanned next time. */
  readonly kinds: ReadonlySet<string>;
}

/** The result of removing standby objects. */
export interface Removal {
  /** Keys of the removed objects. */
  readonly removed: readonly string[];
  readonly problems: readonly Difference[];
}

/** A manifest with the digest it was published under. */
export interface PublishedPoint {
  readonly manifest: PointManifest;
  /** `sha256:<hex>` of the manifest, before encryption. */
  readonly digest: string;
  /** The ID of the recovery key that signed it, if any. */
  readonly key?: string;
}

/** The clusters that a scenario replicates from and to. */
export interface Regions {
  /**
   * The read must show what was written before this time. The source's watches then answer if they have got that far,
   * also for a preview or a first capture, which would otherwise list every kind.
   */
  readonly notBefore?: Instant | undefined;
  readonly source: Cluster;
  /** Undefined while the recovery region is unreachable. Nothing can be verified there in that case. */
  readonly recovery: Cluster | undefined;
  /** Whether the source is Healthy. Only then does an unready object become part of the readiness baseline. */
  readonly isSourceHealthy?: boolean;
  /** Whether someone waits for a point of this moment, so that nothing is taken from watches. */
  readonly isRequested?: boolean;
  /** Throws if what was read must not become a point. A failover can use even an unverified point in the store. */
  readonly beforePublish?: () => Promise<void>;
  /**
   * Whether the application has been stopped for a planned move. The capture must then contain every write, so it
   * reuses no point or cached object and resumes no earlier capture. It runs no hooks, because no Pods are running.
   */
  readonly isSourceFenced?: boolean;
  /** What the move saw before it stopped the application, which a fenced source no longer shows. */
  readonly baselines?: ScenarioBaselines | undefined;
  /** For a failover's final capture: the point that it replaces. Workloads that were stopped since will start. */
  readonly lastGood?: OpenPoint | undefined;
  /** What the recovery region has of the PVC with this refKey. Default: its data. */
  readonly secondCopyOf?: (claim: string) => SecondCopy;
}

export type CaptureResult =
  | { readonly kind: 'captured'; readonly point: PublishedPoint }
  /** The newest point still matched the source at `asOf`, from which its age now counts. Nothing was published. */
  | { readonly kind: 'unchanged'; readonly point: PublishedPoint; readonly asOf: Instant }
  /** A hook or a volume copy failed, or the scenario exceeds a size limit. Nothing was published. */
  | {
      readonly kind: 'incomplete';
      readonly messages: readonly string[];
      /** Why each PVC was not copied, by refKey. */
      readonly copyErrors?: ReadonlyMap<string, string>;
      readonly isDatabaseLocked?: true;
    }
  /** There is no restore order, because of a cycle or an edge that matches no object. Nothing was published. */
  | { readonly kind: 'unorderable'; readonly problem: Exclude<GraphResult, { kind: 'graph' }> }
  /** No object matches the selection. */
  | { readonly kind: 'nothing-selected'; readonly missingNamespaces: readonly string[] };

/** The results for objects that cannot become a point. */
export type Unorderable = Extract<CaptureResult, { kind: 'nothing-selected' | 'unorderable' }>;

/** What a capture would have published, without its archive. */
export type CapturePreview =
  { readonly kind: 'seen'; readonly draft: Omit<PointManifest, 'archive'> } | Unorderable;

export type VerifyResult =
  | {
      readonly kind: 'verified';
      readonly at: Instant;
      readonly compared: number;
      readonly changedSince: number;
      /** Describes what could not be verified. */
      readonly warnings: readonly string[];
      /** Keys of the PVCs whose replication method has been verified by restoring a volume in the recovery region. */
      readonly restored: readonly string[];
    }
  /** The stored point differs from what was captured, or lacks an object that the source had. */
  | { readonly kind: 'mismatch'; readonly differences: readonly string[] };

/** The result of importing a Velero backup that Antipode did not create. */
export type Imported =
  | { readonly kind: 'imported'; readonly point: PublishedPoint }
  /** The store has no finished backup of that name. */
  | { readonly kind: 'not-found' }
  | { readonly kind: 'unusable'; readonly message: string };

/** The objects of one point, read and checked once, for any number of restores. */
export interface OpenPoint {
  readonly manifest: PointManifest;
  /** `sha256:<hex>` of the manifest as read. It equals the published digest unless the manifest was tampered with. */
  readonly digest: string;
  /** Returns the captured object with this refKey. */
  object(key: string): KubeObject | undefined;
  /** Download statistics for the archive, if they were measured. */
  readonly read?: ArchiveRead | undefined;
  /** Set if the point was read from its regional copy: why it was not read from the store. */
  readonly storeProblem?: string | undefined;
  /** Absent if no region has access rules. A view that comes before the transforms must pass it on. */
  readonly access?: PointAccess | undefined;
}

/** A point with the scenario's transforms applied. */
export interface TransformedPoint extends OpenPoint {
  /** The stored manifest, which describes the source. */
  readonly captured: PointManifest;
  /** Why a transform failed, by the object's key in the recovery region. `object()` omits these objects. */
  readonly failures: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/** The access rules under which a point is restored. */
export interface PointAccess {
  /** By region. */
  readonly grants: ReadonlyMap<string, Grant | undefined>;
  /** The region that is restored into. */
  readonly target: string;
}

/** Describes the warm standby to maintain in the recovery region. */
export interface StandbyRequest extends Pick<OpenPoint, 'access'> {
  readonly scenario: ScenarioIdentity;
  /** Provides the exclusions and transforms to apply to the point. */
  readonly spec: DRScenarioSpec;
  /** The name of the recovery point. */
  readonly point: string;
  /** The kinds in earlier standbys. If undefined, every kind is scanned. */
  readonly kinds: ReadonlySet<string> | undefined;
  /** Whether to delete standby objects that are not in the point. */
  readonly isPruning: boolean;
}

export interface MaintenanceRequest extends MaintenanceTask, Pick<OpenPoint, 'access'> {
  readonly scenario: ScenarioIdentity;
  /** Name of the newest verified recovery point. */
  readonly point: string;
  /** Names of all recovery points that the scenario lists. */
  readonly listed: ReadonlySet<string>;
  /** Those of them that have volume data and belong in this store. Default: all. */
  readonly withData?: readonly string[];
  /** Adjusts the transformed point to what an execution would restore. Default: no change. */
  readonly asRestored?: (point: TransformedPoint, signal: AbortSignal) => Promise<OpenPoint>;
}

export interface ComparisonRequest {
  /** As it is to be in the region. */
  readonly point: OpenPoint;
  readonly volumes: VolumesSpec | undefined;
  /** The whole content must have been compared since then. Default: only as much as a hand-over needs. */
  readonly since?: Instant;
  readonly guard: VolumeGuard | undefined;
  /** Only reports the repositories that are known to be damaged, and touches no volume. */
  readonly isDryRun?: boolean;
}

export interface FillRequest {
  readonly region: Cluster;
  /** As it is to be in the region. */
  readonly point: OpenPoint;
  readonly claim: KubeObject;
  readonly restic: ResticCopy;
  readonly volumes: VolumesSpec | undefined;
  /** For a restore of a PVC, whose point has no workloads: the PersistentVolume that the original has now. */
  readonly replaces?: string | undefined;
  /** The node that the scheduler has chosen for the PVC's Pod, and that Pod's tolerations. */
  readonly place?: { readonly node: string; readonly tolerations: readonly unknown[] } | undefined;
}

/** Every method throws KubeError, and StoreError if the recovery key cannot be read. */
export interface RegionalCopies {
  /**
   * Copies the newest point and the departure point from the store, and replaces damaged copies. It keeps the copy of
   * an earlier point until the pre-filled volumes have the newest data.
   * @returns undefined if the mover is not enabled in the region
   */
  sync(wanted: WantedCopies, signal: AbortSignal): Promise<CopyState | undefined>;
  /** Returns the points with an intact copy whose volume data is all pre-filled, newest first. */
  complete(signal: AbortSignal): Promise<readonly PointSummary[]>;
  /** @returns undefined if the region has no intact copy of the point */
  open(name: string, signal: AbortSignal): Promise<OpenPoint | undefined>;
  /** Keeps the copies while a mass deletion is unconfirmed. */
  remove(guard: Guard, signal: AbortSignal): Promise<void>;
}

export interface WantedCopies {
  readonly guard: Guard;
  readonly newest: string;
  readonly departure: string | undefined;
  /** The point from before an unconfirmed loss. Its copy is kept, even if the store has lost the point. */
  readonly lastGood?: string | undefined;
  /** The copy of any other point is removed. */
  readonly listed: ReadonlySet<string>;
}

export interface CopyState {
  /** Why the newest point cannot be restored without the store. */
  readonly problem: string | undefined;
}

/** What differs between the native engine and Velero. The other services are in `services.ts`. */
export interface Engine {
  /** @throws KubeError, StoreError */
  capture(
    scenario: CapturedScenario,
    spec: DRScenarioSpec,
    regions: Regions,
    signal: AbortSignal,
  ): Promise<CaptureResult>;
  /** Describes a change that must be captured before the next point is due. Absent if the engine watches no source. */
  readonly urgentChange?: (
    scenario: ScenarioIdentity,
    spec: DRScenarioSpec,
    source: Cluster,
  ) => string | undefined;
  /**
   * Removes this operator's points that are neither retained by the policy nor in use, and the leftovers of
   * interrupted captures. A failure to remove one point does not block the others.
   * @throws StoreError if the store cannot be listed, and whatever `request.use` throws
   */
  prune(scenario: ScenarioIdentity, request: PruneRequest, signal: AbortSignal): Promise<Pruned>;
  /**
   * Removes one of this operator's points regardless of retention. {@link collectGarbage} later removes its volume
   * data. Idempotent.
   * @returns false if the point belongs to another operator, in which case nothing is removed
   * @throws StoreError
   */
  remove(scenario: ScenarioIdentity, point: Permit<string>, signal: AbortSignal): Promise<boolean>;
  /**
   * Cleans up a source or recovery region: removes the snapshots and data of points that no longer exist, and the
   * leftovers of interrupted captures and restores. It keeps everything that belongs to a point in progress or to a
   * listed point, because the store may be empty by mistake.
   * @param listed the names of all available and missing points
   * @returns why some objects remain for the next call to retry, or undefined if none do
   */
  collectGarbage(
    scenario: ScenarioIdentity,
    region: Cluster,
    listed: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<string | undefined>;
  /**
   * A read-only check for anything that would block a restore of the whole point: conflicting objects, terminating
   * namespaces and unserved kinds. Returns only blockers, never an `applied` outcome.
   */
  preflight(
    point: OpenPoint,
    scenario: RestoringScenario,
    target: Cluster,
    signal: AbortSignal,
  ): Promise<readonly ApplyOutcome[]>;
  /**
   * Applies the given objects of a point, with owner references rebuilt and server-set fields removed. Idempotent.
   *
   * Objects are applied concurrently, but each waits for its prerequisites earlier in `keys`: its namespace, CRD,
   * owner and role and, for active kinds, the rest of its unit. An object is skipped if a prerequisite was not
   * applied, and all remaining objects are skipped once the target stops responding. Outcomes follow the order of
   * `keys` and omit skipped objects.
   */
  restore(
    point: OpenPoint,
    keys: readonly string[],
    scenario: RestoringScenario,
    target: Cluster,
    options: RestoreOptions,
    signal: AbortSignal,
  ): Promise<readonly ApplyOutcome[]>;
  /** The copies of the scenario's points in a region. Absent if the engine cannot restore without the store. */
  readonly regionalCopies?: (scenario: ScenarioIdentity, region: Cluster) => RegionalCopies;
  /**
   * Maintains a stopped copy of a point's objects in a region, so that a failover only has to start them. Absent if
   * the engine never updates existing objects and therefore could not start them.
   * @throws KubeError, StoreError, PointDamagedError, InvalidTransformsError
   */
  readonly reconcileStandby?: (
    request: StandbyRequest,
    target: Cluster,
    signal: AbortSignal,
  ) => Promise<StandbyReport>;
}

/** A published point no longer matches its digests. Such a point is never restored. */
export class PointDamagedError extends Error {
  override readonly name = 'PointDamagedError';
  readonly code = 'PointDamaged';
}
