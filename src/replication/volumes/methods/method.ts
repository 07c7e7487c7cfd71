/**
 * A replication method gets the data of a PVC into a recovery point and out of it again. Shared code knows only
 * this interface, and the pure parts in domain/data/volumes (methods.ts, strategy.ts). Every call may be repeated.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Clock, Instant, Millis } from '../../../domain/base/time.ts';
import type { EarlierPoints } from '../../../domain/data/mover/fallback.ts';
import type { VolumeGuard } from '../../../domain/data/mover/set-aside.ts';
import type { PvcDataState } from '../../../domain/data/volumes/pvc-data-state.ts';
import type { Choice } from '../../../domain/data/volumes/strategy.ts';
import type { Verdict } from '../../../domain/executions/deletion/may-delete.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { orRejection } from '../../../system/request-outcome.ts';
import type { Log } from '../../../system/runtime/log.ts';
import type { OnlineBackups } from '../../databases/online-backup.ts';
import type { OpenPoint } from '../../engine.ts';
import type { Maintained, MaintenanceTask } from '../../volume-requests.ts';
import type { SurveyedPvc } from '../choose/facts.ts';
import type { NameConflict } from '../fill/name-conflict.ts';
import type { PvcDataSources } from '../fill/pvc-data-sources.ts';
import type { PointOwner } from '../kinds.ts';
import type { MoverDeps } from '../mover/access.ts';
import type { DriverKnowledge } from '../snapshot/driver-knowledge.ts';
import type { SnapshotScope, TakenSnapshot } from '../snapshot/snapshots.ts';
import type { SampleSchedule } from '../verify/sample-schedule.ts';
import type { VerificationTarget } from '../verify/shared-lists.ts';

/** All methods throw KubeError and StoreError. */
export interface ReplicationMethod {
  /** Gets the PVCs of all rounds: before the first `prepare`, and again after the last, before anything is locked. */
  standBy?(all: readonly Assignment[], context: CopyContext, signal: AbortSignal): Promise<void>;
  /** Does the slow part of a capture that needs no frozen application. It is called even without PVCs. */
  prepare(claims: readonly Assignment[], context: CopyContext, signal: AbortSignal): Promise<PreparedCopy>;
  /** Checks that the copies of a published recovery point exist. */
  verify(volumes: readonly PointVolume[], context: VerifyContext, signal: AbortSignal): Promise<Confirmation>;
  /** Work in the recovery region between captures, such as pre-filling. */
  maintain?(
    volumes: readonly PointVolume[],
    context: MaintainContext,
    signal: AbortSignal,
  ): Promise<Maintained>;
  /**
   * The PVC as it must be written to get its data.
   * @param existing the PVC of that name, if the region has one
   */
  provide(
    volume: PointVolume,
    claim: KubeObject,
    existing: KubeObject | undefined,
    context: ProvideContext,
    signal: AbortSignal,
  ): Promise<PreparedPvc>;
  /** Whether the restored PVC has the data of this recovery point. Being bound is not enough. */
  prove(
    volume: PointVolume,
    manifest: PointManifest,
    target: VerificationTarget,
    signal: AbortSignal,
  ): Promise<PvcDataState>;
  /** Removes what deleted recovery points and killed captures left in a region. @returns what failed */
  clean?(context: CleanContext, region: Cluster, signal: AbortSignal): Promise<readonly KubeError[]>;
}

/** A PVC with the method that was chosen for it. */
export interface Assignment {
  readonly surveyed: SurveyedPvc;
  readonly choice: Exclude<Choice, { kind: 'impossible' }>;
}

export interface CopyContext extends SnapshotScope {
  readonly spec: DRScenarioSpec;
  readonly timeout: Millis;
  /** Keys of the PVCs whose data must be fixed when `untilConsistent` resolves, for a database's lock or order. */
  readonly locked?: ReadonlySet<string>;
  readonly online: OnlineBackups;
  /** Set for the second `standBy`. */
  readonly isPrepared?: boolean;
  /** Shorter timeouts, by key of the PVC. */
  readonly limits?: ReadonlyMap<string, Millis> | undefined;
  readonly clock: Clock;
  readonly trials: DriverKnowledge;
  /** The volumes of the scenario's newest recovery point, in either direction. */
  readonly previous?: readonly PointVolume[] | undefined;
  readonly mover: MoverDeps;
}

/** By key of the PVC. */
export type Problems = ReadonlyMap<string, string>;
/** By key of the PVC: its copy, or why there is none. */
export type Copies = ReadonlyMap<string, PointVolume | string>;

export const problemsIn = (copies: Copies): Problems =>
  new Map([...copies].flatMap(([claim, copy]) => (typeof copy === 'string' ? [[claim, copy]] : [])));

export interface PreparedCopy {
  readonly problems: Problems;
  /** Called after the BeforeCapture hooks. */
  start(signal: AbortSignal): Promise<StartedCopy>;
}

/** The CSI snapshots that a capture took in the source. They are taken together for all methods. */
export interface Snapshots {
  readonly taken: ReadonlyMap<string, TakenSnapshot>;
  /** Whether it is in a group with a snapshot that is itself the copy, and so must stay. */
  readonly isInKeptGroup: (snapshot: TakenSnapshot) => boolean;
}

export interface StartedCopy {
  /** No later than the instant of any copy that is not made from {@link Snapshots}. */
  readonly at?: Instant | undefined;
  /** Resolves when the AfterCapture hooks may run. Called only if there are hooks or locks. */
  untilConsistent?(signal: AbortSignal): Promise<Problems>;
  /** @param claims may have more than were prepared: those whose snapshots the recovery region cannot read */
  finish(claims: readonly Assignment[], snapshots: Snapshots, signal: AbortSignal): Promise<Copies>;
}

/** For a method that has nothing to do before it finishes. */
export const finishingWith = (finish: StartedCopy['finish']): PreparedCopy => ({
  problems: new Map(),
  start: async () => ({ finish }),
});

export interface VerifyContext {
  readonly manifest: PointManifest;
  readonly spec: DRScenarioSpec;
  /** Undefined while it is known to be unreachable. */
  readonly recovery: Cluster | undefined;
  readonly clock: Clock;
  readonly creator: PointOwner;
  readonly samples: SampleSchedule;
  readonly log: Log;
  readonly mover: MoverDeps;
  /** The PVC as the source has it now. */
  readonly claim: (key: string) => KubeObject | undefined;
}

export interface Confirmation {
  /** Any of these makes the recovery point unusable. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  /** Keys of the PVCs for whose method and driver the recovery region has restored a volume. */
  readonly restored: readonly string[];
}

export const confirmation = (problems: readonly string[] = []): Confirmation => ({
  problems,
  warnings: [],
  restored: [],
});

export interface MaintainContext extends MaintenanceTask {
  /** Of the newest verified recovery point. */
  readonly manifest: PointManifest;
  /** Opens that point, transformed for the region. */
  readonly open: (signal: AbortSignal) => Promise<OpenPoint>;
  readonly creator: PointOwner;
  readonly region: Cluster;
  readonly mover: MoverDeps;
  /** Whether all snapshots may go, except those of these recovery points. */
  readonly mayForget: (signal: AbortSignal) => Promise<Verdict<{ readonly except: string[] }>>;
}

/** Returns the earlier recovery points that may be used. */
export type EarlierVolumes = (signal: AbortSignal) => Promise<EarlierPoints>;

export interface ProvideContext extends VerificationTarget {
  readonly point: OpenPoint;
  readonly creator: PointOwner;
  /** Imports the snapshots of the recovery point. */
  readonly data: PvcDataSources;
  readonly mover: MoverDeps;
  readonly guard?: VolumeGuard | undefined;
  readonly isPlannedMove?: boolean | undefined;
  readonly execution?: string | undefined;
  /** Set if a damaged copy may be replaced by an earlier one. */
  readonly earlier?: EarlierVolumes | undefined;
  /** The current spec. Default: the spec at the time of the capture. */
  readonly request?: VolumesSpec | undefined;
}

/** Why a PVC cannot be created yet. */
export type NotProvided =
  | NameConflict
  | { readonly kind: 'waiting'; readonly message: string; readonly isProgressing?: boolean }
  | { readonly kind: 'failed'; readonly message: string };

export interface PreparedPvc {
  readonly object: KubeObject;
  /** For the report. */
  readonly note?: string;
  /** Creates what must exist before the PVC. @returns undefined when the PVC may be created. @throws KubeError */
  readonly provide?: (signal: AbortSignal) => Promise<NotProvided | undefined>;
}

export interface CleanContext {
  readonly creator: PointOwner;
  /** Whether an object that was created for a recovery point must stay. */
  readonly isNeeded: (point: string, object: KubeObject) => boolean | Promise<boolean>;
  /** Whether that recovery point is being captured right now. */
  readonly isBusy: (point: string) => boolean;
}

/** Turns a permanent refusal of the API server into a message, so that the PVC can be named with it. */
export async function orRefusal<T>(work: () => Promise<T | string>): Promise<T | string> {
  const result = await orRejection(work());
  return result instanceof KubeError ? result.message : result;
}
