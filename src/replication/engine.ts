/**
 * What an engine does for a scenario: make recovery points, prove them, list
 * and prune them, and put their objects back. Native and Velero fulfil the
 * same interface; controllers know only this.
 */
import type { KubeObject } from '../api/object.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { GraphResult } from '../domain/graph/types.ts';
import type { PointManifest } from '../domain/protection/point.ts';
import type { Instant, Millis } from '../domain/time.ts';
import type { Evidence } from '../domain/volumes/evidence.ts';
import type { Cluster } from '../kube/cluster.ts';
import type { ApplyOutcome, Rehearsal, RehearsalBudget, RestoreOptions } from './apply-outcome.ts';
import type { KeptPoint, Pruned, PruneRequest } from './kept-points.ts';
import type { ScenarioIdentity, ScenarioName } from './scenario.ts';
import type { Removal, StandbyReport } from './standby-report.ts';
import type { MaintainContext, Maintained } from './volumes/methods/method.ts';

/** A manifest with the digest it was published under. */
export interface PublishedPoint {
  readonly manifest: PointManifest;
  /** `sha256:<hex>` of the manifest file. */
  readonly digest: string;
}

/** Where a scenario's copy is taken from, and where it is to work. */
export interface Regions {
  readonly source: Cluster;
  /** Undefined while it cannot be reached: then nothing can be confirmed there. */
  readonly recovery: Cluster | undefined;
  /** Whether the source is judged Healthy: only then what is not ready there counts as how it is. Default: not known. */
  readonly isSourceHealthy?: boolean;
  /** The application is stopped for a planned move, and waits for this copy. */
  readonly isSourceFenced?: boolean;
}

export type CaptureResult =
  /** `isResumed`: an earlier call had begun it, so it is of the source as it was then. */
  | { readonly kind: 'captured'; readonly point: PublishedPoint; readonly isResumed?: true }
  /** The newest point is still what the source has: it was so at `asOf`, which is its new age. Nothing was published. */
  | { readonly kind: 'unchanged'; readonly point: PublishedPoint; readonly asOf: Instant }
  /** Hooks or volumes did not do what was asked of them. Nothing was published. */
  | { readonly kind: 'incomplete'; readonly messages: readonly string[] }
  /** The selection cannot be replayed: a cycle or an edge that names nothing. Nothing was published. */
  | { readonly kind: 'unorderable'; readonly problem: Exclude<GraphResult, { kind: 'graph' }> }
  /** No object matches the selection; `namespaces` are those that do not exist. */
  | { readonly kind: 'nothing-selected'; readonly missingNamespaces: readonly string[] };

/** What a capture would have published, without its archive. */
export type SurveyResult =
  | { readonly kind: 'seen'; readonly draft: Omit<PointManifest, 'archive'> }
  | Extract<CaptureResult, { kind: 'nothing-selected' | 'unorderable' }>;

export type VerifyResult =
  | {
      readonly kind: 'verified';
      readonly at: Instant;
      readonly compared: number;
      readonly changedSince: number;
      /** What could not be seen of it, for people. */
      readonly warnings: readonly string[];
      /** Keys of the PVCs for whose method the recovery region has restored a volume. */
      readonly restored: readonly string[];
    }
  /** The stored copy is not what was captured, or lacks something the source had. */
  | { readonly kind: 'mismatch'; readonly differences: readonly string[] };

/** What came of making a point of a backup that Velero made by itself. */
export type Imported =
  | { readonly kind: 'imported'; readonly point: PublishedPoint }
  /** The store has no finished backup of that name. */
  | { readonly kind: 'not-found' }
  | { readonly kind: 'unusable'; readonly message: string };

/** The objects of one point, read and checked once, for any number of restores. */
export interface OpenPoint {
  readonly manifest: PointManifest;
  /** `sha256:<hex>` of the manifest as it was read: what it was published under, unless it was tampered with. */
  readonly digest: string;
  /** As captured, by refKey. */
  object(key: string): KubeObject | undefined;
  /** How its archive came; absent when nobody noted it. */
  readonly read?: ArchiveRead | undefined;
}

export interface ArchiveRead {
  /** Location of the store. */
  readonly from: string;
  readonly bytes: number;
  readonly took: Millis;
  readonly at: Instant;
}

/** What is to be kept ready in the recovery region. */
export interface StandbyRequest {
  readonly scenario: ScenarioIdentity;
  /** What of the point is left out, and how it is transformed. */
  readonly spec: DRScenarioSpec;
  /** Name of a point. */
  readonly point: string;
  /** Kinds of earlier standbys; undefined when that is not known: then every kind is looked at. */
  readonly kinds: ReadonlySet<string> | undefined;
  /** Whether what the point does not have is taken away. */
  readonly isPruning: boolean;
}

export interface MaintenanceRequest extends Pick<MaintainContext, 'task' | 'spec' | 'isCheckDue'> {
  readonly scenario: ScenarioIdentity;
  /** Name of the newest verified recovery point. */
  readonly point: string;
  /** Names of all recovery points that the scenario lists. */
  readonly listed: ReadonlySet<string>;
}

export interface Engine {
  /** @throws KubeError, StoreError */
  capture(
    scenario: ScenarioIdentity,
    spec: DRScenarioSpec,
    regions: Regions,
    signal: AbortSignal,
  ): Promise<CaptureResult>;
  /** What a capture would find, by reading alone: neither the store nor a region is changed. @throws KubeError, InvalidRulesError */
  survey(
    scenario: ScenarioIdentity,
    spec: DRScenarioSpec,
    regions: Regions,
    signal: AbortSignal,
  ): Promise<SurveyResult>;
  /**
   * Reads the point back from the store and compares with the source.
   * @param spec the one the point was captured with
   * @throws KubeError, StoreError
   */
  verify(
    point: PublishedPoint,
    spec: DRScenarioSpec,
    regions: Regions,
    signal: AbortSignal,
  ): Promise<VerifyResult>;
  /**
   * Published points of the scenario, newest first, with those of other operators on the same store;
   * half-written ones and those whose archive is gone are not listed.
   * @throws StoreError
   */
  points(scenario: ScenarioIdentity, signal: AbortSignal): Promise<readonly KeptPoint[]>;
  /**
   * Removes points of this operator that the policy does not keep, unless
   * something needs them, and what its killed captures have left in the store.
   * What cannot be removed of one point holds up no other.
   * @throws StoreError when the store cannot be looked through, and what `request.use` throws
   */
  prune(scenario: ScenarioIdentity, request: PruneRequest, signal: AbortSignal): Promise<Pruned>;
  /**
   * Removes from a region, its source or its recovery region, what was made for
   * points that are not there any more: snapshots with their data, and what killed captures and
   * restores have left. Nothing that a point in the making needs, nor of one that is listed, for
   * a store may be empty by mistake.
   * @param listed names of all points that are on offer or missing
   * @returns why some of it is still there, to be found by the next call; undefined when nothing is
   */
  collectGarbage(
    scenario: ScenarioIdentity,
    region: Cluster,
    listed: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<string | undefined>;
  /**
   * Pre-fills volumes in the recovery region, or prunes their repositories.
   * @throws KubeError, StoreError, PointDamagedError, InvalidTransformsError
   */
  maintainVolumes(request: MaintenanceRequest, recovery: Cluster, signal: AbortSignal): Promise<Maintained>;
  /**
   * Has a point kept beyond all retention, whoever prunes.
   * @param reason undefined: not any more
   * @throws StoreError
   */
  hold(name: string, reason: string | undefined, signal: AbortSignal): Promise<void>;
  /**
   * Removes one point of this operator, whatever retention says; what its volumes have left is then
   * found by {@link collectGarbage}. Idempotent.
   * @returns false when it is another operator's, and nothing was done
   * @throws StoreError
   */
  remove(scenario: ScenarioIdentity, name: string, signal: AbortSignal): Promise<boolean>;
  /** What a point has, without its objects; undefined when it is not there. @throws StoreError */
  manifest(name: string, signal: AbortSignal): Promise<PointManifest | undefined>;
  /**
   * The point of that name, made now of the Velero backup of that name if need be. Absent
   * where no store is shared with Velero.
   * @throws StoreError, InvalidRulesError
   */
  importBackup?(
    name: string,
    scenario: ScenarioIdentity,
    spec: DRScenarioSpec,
    signal: AbortSignal,
  ): Promise<Imported>;
  /** Reads and checks a whole point. @throws PointDamagedError, StoreError */
  open(name: string, signal: AbortSignal): Promise<OpenPoint>;
  /**
   * What would stand in the way of restoring the whole point, found by reading
   * only: foreign objects, namespaces being deleted, kinds that are not served.
   * Empty when nothing is; never has an `applied`.
   */
  preflight(
    point: OpenPoint,
    scenario: ScenarioIdentity,
    target: Cluster,
    signal: AbortSignal,
  ): Promise<readonly ApplyOutcome[]>;
  /**
   * Asks the target what it would do with every object of the point, by
   * server-side dry-run, prepared as for a restore; nothing is written. Goes on
   * from `before` until the budget is used up; complete when `done` is `total`.
   * @throws KubeError when the target cannot be asked (unreachable, overloaded, credentials)
   */
  rehearse(
    point: OpenPoint,
    scenario: ScenarioIdentity,
    target: Cluster,
    before: Rehearsal | undefined,
    budget: RehearsalBudget,
    signal: AbortSignal,
  ): Promise<Rehearsal>;
  /**
   * Applies the named objects of a point, ownership rebuilt and server-set
   * fields left out; many at once, but none before what stands earlier in `keys`
   * and must be there first (namespace, definition, owner, role; for what is
   * active, all of its unit). Idempotent. What has to come after an object that
   * is not applied is not begun, and nothing more once the target does not answer;
   * outcomes are in the order of `keys`, without those that were not begun.
   */
  restore(
    point: OpenPoint,
    keys: readonly string[],
    scenario: ScenarioIdentity,
    target: Cluster,
    options: RestoreOptions,
    signal: AbortSignal,
  ): Promise<readonly ApplyOutcome[]>;
  /**
   * Gives the fields of restored objects to those who had them in the source, so that the next release
   * finds them as its own; idempotent. Absent where restores do so by themselves.
   * @returns why some are still Antipode's, a sentence each
   */
  handOver?(point: OpenPoint, target: Cluster, signal: AbortSignal): Promise<readonly string[]>;
  /**
   * Whether restored claims have the data of the point, by key; those of which
   * the point has no data are left out. What served as proof may be removed once it was given.
   * @param keys of claims. @throws KubeError
   */
  prove(
    point: OpenPoint,
    keys: readonly string[],
    target: Cluster,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, Evidence>>;
  /**
   * Keeps the objects of a point in a region, stopped, so that a failover only has to start them. Absent
   * where the engine changes nothing that is there already, and so could not start them.
   * @throws KubeError, StoreError, PointDamagedError, InvalidTransformsError
   */
  readonly keepStandby?: (
    request: StandbyRequest,
    target: Cluster,
    signal: AbortSignal,
  ) => Promise<StandbyReport>;
  /** Takes what is kept so away, whichever engine has made it. @throws KubeError */
  endStandby(scenario: ScenarioIdentity, target: Cluster, signal: AbortSignal): Promise<Removal>;
  /** No capture of the scenario is to be expected: what is kept in memory for the next one goes. Its points stay. */
  forget(scenario: ScenarioName): void;
}

/** A published point that no longer matches its digests. Never restored from. */
export class PointDamagedError extends Error {
  override readonly name = 'PointDamagedError';
  readonly code = 'PointDamaged';
  readonly retry = 'never';
}
