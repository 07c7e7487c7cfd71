/**
 * A feature is a background job of a scenario, with the part of the status that reports it. jobs.ts lists the features.
 * Capture, fencing and ownership are not features: the controller calls them itself, because their order matters.
 */
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { Transfer } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { ConditionUpdate } from '../../domain/base/conditions.ts';
import { type Instant, millis, minutes } from '../../domain/base/time.ts';
import type { PastCaptures } from '../../domain/executions/protection/past-captures.ts';
import type { Observed } from '../../domain/records/scenario/observed-problems.ts';
import { RUN_DEADLINE } from '../../system/kube/controller/controller-loop.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { describeError } from '../../system/runtime/log.ts';
import { StoreError } from '../../system/store/store.ts';
import type { BackgroundJobs, WorkerPool } from '../background-jobs.ts';
import { isPermanentError, MAX_READ_DURATION } from '../background-read.ts';
import type { RegionOrder } from '../region-order.ts';
import type { CaptureOutcome } from './capture/outcome.ts';
import type { Decision } from './decide.ts';
import type { DnsOutcome } from './dns/dns-state.ts';
import type { ScenarioInputs } from './inputs.ts';
import type { Discovered } from './points/discovery.ts';
import type { IntegrityResult } from './points/integrity.ts';
import type { Preview } from './preview/preview.ts';
import type { Inspection } from './volumes/inspection.ts';
import type { MaintenanceResult } from './volumes/maintenance.ts';

export interface JobPool extends WorkerPool {
  /** A transfer ends itself when it stalls, so the deadline counts from the last transfer of these kinds. */
  readonly copies?: readonly Transfer['operation'][];
}

/** Copying large volumes takes hours. */
export const VOLUME_COPY_DEADLINE = minutes(6 * 60);
/** For jobs that may spend most of a run reading from a slow store. */
export const STORE_READ_DEADLINE = millis(MAX_READ_DURATION + RUN_DEADLINE);

export type FeatureJob = Pick<BackgroundJobs<never, unknown>, 'cancel' | 'reconcile'>;

/** The results that are also needed outside their own feature. */
export interface Findings {
  readonly maintenance?: MaintenanceResult | undefined;
  /** The preview of a suspended scenario. */
  readonly preview?: Preview | undefined;
  /** The points in the store that are not listed. Undefined until a search has finished. */
  readonly discovered?: Discovered | undefined;
  readonly integrity?: IntegrityResult | undefined;
  readonly inspection?: Inspection | undefined;
}

/** What the phases of a reconcile after `decide` work on. */
export interface Run {
  readonly key: Key;
  readonly inputs: ScenarioInputs;
  readonly decision: Decision;
}

/** Includes the findings of the features that are listed earlier. */
export interface FeatureRun extends Run, Findings {
  /** The capture that has ended since the last reconcile. */
  readonly capture: CaptureOutcome | undefined;
  readonly durations: PastCaptures['durations'];
  readonly regionOrder: Pick<RegionOrder, 'standingOf' | 'isGroupBusy'>;
}

/** Includes the findings of all features. */
export interface StatusFacts extends Omit<Run, 'key'>, Findings, Pick<DnsOutcome, 'announcements'> {
  readonly capture: CaptureOutcome | undefined;
  readonly points: readonly PointStatus[];
  /** The newest point that is verified for the recovery region. */
  readonly recoveryPoint: PointStatus | undefined;
  readonly now: Instant;
}

export interface StatusPart {
  /** An omitted field keeps its value, and an undefined one is removed. */
  readonly fields?: Partial<DRScenarioStatus>;
  /** A condition without an update is kept. Updates are ignored while no spec is in effect. */
  readonly conditions?: readonly (ConditionUpdate | undefined)[];
  /** The types of the conditions to remove unless they have an update. */
  readonly removes?: readonly string[];
  /** Unlike a condition, one that is omitted is removed. */
  readonly problems?: readonly (Observed | undefined)[];
}

/** Each method receives only the job or the result of its own feature, so features of different types share a list. */
export interface Feature<
  Create extends (deps: never) => FeatureJob = (deps: never) => FeatureJob,
  Result = unknown,
> {
  readonly pool: JobPool;
  readonly create: Create;
  /** Passes the current request to the job, and returns the result that it has so far. */
  start(job: Omit<ReturnType<Create>, 'reconcile'>, run: FeatureRun): Result | undefined;
  findings?(result: Result | undefined): Findings;
  /** Pure. */
  status?(result: Result | undefined, facts: StatusFacts): StatusPart;
}

/** Formats an error from a background job for a condition. Expected errors keep their own message. */
export function explainFailure(error: unknown): string {
  const isExpected = error instanceof KubeError || error instanceof StoreError || isPermanentError(error);
  return isExpected ? error.message : `internal error, see the operator's log: ${describeError(error)}`;
}
