/**
 * The services through which controllers use replication. Each works on one store. Only the `Engine` depends on the
 * scenario's choice of native or Velero.
 */

import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { SetAsideVolume } from '../api/v1alpha1/dr-scenario-volumes.ts';
import type { PvcDataState } from '../domain/data/volumes/pvc-data-state.ts';
import type { PointManifest } from '../domain/objects/point-format/point.ts';
import type { Observation } from '../domain/records/journal/reducer.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import type { DryRunBudget, DryRunProgress } from './apply-outcome.ts';
import type {
  CapturePreview,
  ComparisonRequest,
  Engine,
  FillRequest,
  Imported,
  MaintenanceRequest,
  OpenPoint,
  PointAccess,
  PublishedPoint,
  Regions,
  Removal,
  VerifyResult,
} from './engine.ts';
import type { KeptPoint, NewerPoints, NewerPointsQuery } from './kept-points.ts';
import type { Verification } from './points/ownership-marker.ts';
import type { RestoringScenario, ScenarioIdentity, ScenarioName } from './scenario.ts';
import type {
  HandOverState,
  Maintained,
  MoveStart,
  PutBackRequest,
  SqliteCheck,
  SqliteCheckState,
  StagingProgress,
  Tending,
} from './volume-requests.ts';

export interface Services {
  readonly engine: Engine;
  readonly points: Points;
  readonly restorer: Restorer;
  readonly mover: Mover;
}

/** Reads, checks and holds the recovery points in one store. Both engines write the same format. */
export interface Points {
  /** The access rules that it attaches to the points that it opens. */
  readonly access?: PointAccess;
  /**
   * Previews a capture without changing the store or any region.
   * @throws KubeError, InvalidRulesError, ScenarioTooLargeError
   */
  preview(
    scenario: ScenarioIdentity,
    spec: DRScenarioSpec,
    regions: Regions,
    signal: AbortSignal,
  ): Promise<CapturePreview>;
  /** Returns the baselines that a capture would record now, or undefined if it would fail. @throws KubeError, StoreError */
  baselines(
    scenario: ScenarioIdentity,
    spec: DRScenarioSpec,
    regions: Pick<Regions, 'source' | 'isSourceHealthy'>,
    signal: AbortSignal,
  ): Promise<Regions['baselines']>;
  /**
   * Reads the point back from the store and compares it with the source.
   * @param spec the spec that the point was captured with
   * @throws KubeError, StoreError, ScenarioTooLargeError
   */
  verify(
    point: PublishedPoint,
    spec: DRScenarioSpec,
    regions: Regions,
    signal: AbortSignal,
  ): Promise<VerifyResult>;
  /**
   * Lists the scenario's published points, newest first, including those of other operators that share the store.
   * Incomplete points and points whose archive is missing are omitted.
   * @throws StoreError
   */
  list(scenario: ScenarioIdentity, signal: AbortSignal): Promise<readonly KeptPoint[]>;
  /** Finds this operator's points that are newer than those that the scenario lists. @throws StoreError */
  newerPoints(scenario: ScenarioIdentity, query: NewerPointsQuery, signal: AbortSignal): Promise<NewerPoints>;
  /** Lets {@link newerPoints} report the point as verified. A failure is logged, because the point stays usable. */
  recordVerification(name: string, verification: Verification, signal: AbortSignal): Promise<void>;
  /**
   * Exempts a point from retention, whichever operator prunes the store.
   * @param reason undefined releases the hold
   * @throws StoreError
   */
  hold(name: string, reason: string | undefined, signal: AbortSignal): Promise<void>;
  /** Reads a point's manifest; undefined if the point does not exist. @throws StoreError */
  manifest(name: string, signal: AbortSignal): Promise<PointManifest | undefined>;
  /**
   * Returns the point with this name, importing the Velero backup of the same name if necessary. Absent if the store
   * is not shared with Velero.
   * @throws StoreError, InvalidRulesError
   */
  importBackup?(
    name: string,
    scenario: ScenarioIdentity,
    spec: DRScenarioSpec,
    signal: AbortSignal,
  ): Promise<Imported>;
  /**
   * Checks that a point's manifest and archive still match their digests, without unpacking the archive.
   * @param digest the published manifest digest, `sha256:<hex>`
   * @throws PointDamagedError, StoreError
   */
  check(name: string, digest: string, signal: AbortSignal): Promise<void>;
  /** Reads and checks a whole point. @throws PointDamagedError, StoreError */
  open(name: string, signal: AbortSignal): Promise<OpenPoint>;
  /** Drops the in-memory state for a scenario that will not be captured again. Its points are kept. */
  forget(scenario: ScenarioName): void;
}

/** The work before and after a restore that is the same with either engine. */
export interface Restorer {
  /**
   * Runs a server-side dry run of every object in the point, prepared as for a restore. Resumes from `before` and
   * stops when the budget is spent. The dry run is complete when `done` equals `total`.
   * @throws KubeError if the target is unreachable, overloaded or rejects the credentials
   */
  dryRun(
    point: OpenPoint,
    scenario: RestoringScenario,
    target: Cluster,
    before: DryRunProgress | undefined,
    budget: DryRunBudget,
    signal: AbortSignal,
  ): Promise<DryRunProgress>;
  /**
   * Transfers the fields of restored objects to their field managers in the source, so that the next deployment owns
   * them. Idempotent.
   * @returns one sentence for each failure that left fields with Antipode
   */
  transferFields(point: OpenPoint, target: Cluster, signal: AbortSignal): Promise<readonly string[]>;
  /**
   * Verifies that restored PVCs contain the point's data. PVCs without data in the point are omitted from the result.
   * Objects used for the verification may be removed afterwards.
   * @param keys the keys of the PVCs. @throws KubeError
   */
  verifyVolumes(
    point: OpenPoint,
    keys: readonly string[],
    target: Cluster,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, PvcDataState>>;
  /** Removes the standby objects, whichever engine created them. @throws KubeError */
  removeStandby(scenario: ScenarioIdentity, target: Cluster, signal: AbortSignal): Promise<Removal>;
}

/** Work on volume data outside a capture. The optional methods are absent if the store is not a bucket. */
export interface Mover {
  /**
   * Pre-fills volumes in the recovery region, or checks or prunes their repositories.
   * @throws KubeError, StoreError, PointDamagedError, InvalidTransformsError
   */
  maintainVolumes(request: MaintenanceRequest, recovery: Cluster, signal: AbortSignal): Promise<Maintained>;
  /**
   * Does the next step of comparing the pre-filled volumes with a point, and repairs what differs.
   * @returns undefined once all have been compared
   * @throws KubeError, StoreError
   */
  compareVolumes(
    request: ComparisonRequest & { readonly scenario: ScenarioIdentity },
    recovery: Cluster,
    signal: AbortSignal,
  ): Promise<StagingProgress | undefined>;
  /** Starts the Pods for a move's final capture. @returns false while they read ahead. @throws KubeError, StoreError */
  startMovers(
    request: MoveStart & { readonly scenario: ScenarioIdentity },
    source: Cluster,
    signal: AbortSignal,
  ): Promise<boolean>;
  /**
   * Does the next step of filling a new volume with the mover's copy, and reserves it for a PVC that need not exist yet.
   * @param owner labels the volume. @throws KubeError, StoreError
   */
  fillVolume?(request: FillRequest, owner: ScenarioIdentity, signal: AbortSignal): Promise<HandOverState>;
  /** Deletes the volume of {@link fillVolume}, unless its PVC has been bound to it. @throws KubeError */
  discardVolume?(request: FillRequest, owner: ScenarioIdentity, signal: AbortSignal): Promise<void>;
  /** Does the next step of checking SQLite files with mover Pods. @throws KubeError, StoreError */
  checkSqlite?(request: SqliteCheck, owner: ScenarioIdentity, signal: AbortSignal): Promise<SqliteCheckState>;
  /** Does the next step of putting files back into a live volume. @throws KubeError, StoreError */
  putBack?(request: PutBackRequest, owner: ScenarioIdentity, signal: AbortSignal): Promise<Observation>;
  /** Lists, uploads and releases the pre-filled volumes that were set aside in a region. @throws KubeError, StoreError */
  tendSetAside?(request: Tending, scenario: ScenarioIdentity, signal: AbortSignal): Promise<SetAsideVolume[]>;
}
