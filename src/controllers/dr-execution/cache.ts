/**
 * The in-memory state of an execution, divided by lifetime. Losing it only repeats some reads and restarts the step
 * timeouts. Results for the report belong in the journal instead: see `StepContext.record`.
 */

import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { Findings } from '../../api/v1alpha1/dr-execution-report.ts';
import { between, type Millis, millis, type Tick } from '../../domain/base/time.ts';
import type { Refusal } from '../../domain/executions/admission/admit.ts';
import type { StoreFacts } from '../../domain/executions/admission/available-points.ts';
import type { Round } from '../../domain/executions/fencing/orders.ts';
import type { CompiledReadiness } from '../../domain/graph/user-rules/expression.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import type { Observation } from '../../domain/records/journal/reducer.ts';
import type { RefillMemory, RefillState } from '../../recovery/refill/plan.ts';
import type { StartMemory } from '../../recovery/startup/context.ts';
import type { DryRunProgress } from '../../replication/apply-outcome.ts';
import type { Reading } from '../../replication/capture/baselines.ts';
import type { Imported, OpenPoint, TransformedPoint } from '../../replication/engine.ts';
import type { KeptPoint } from '../../replication/kept-points.ts';
import type { Principal } from '../../system/kube/cluster.ts';
import { FINISHED } from '../../system/runtime/deadline.ts';
import { type BackgroundRead, createBackgroundRead } from '../background-read.ts';
import type { ActWorld, FoundScenario } from './gather.ts';
import type { Subscription } from './running/readiness-watches.ts';
import { createStepRuns, type StepRuns } from './running/step-runs.ts';

export interface Cache {
  /** Aborted when the execution is forgotten. It cancels the reads of `point` and `run`. */
  readonly scope: AbortController;
  scenario?: FoundScenario | undefined;
  /** Holds the access rules as of the admission. After a restart, the current rules apply. */
  principal?: Principal;
  admission: AdmissionState;
  readonly point: PointState;
  readonly run: RunState;
  /** By step ID. Use {@link stepState}. */
  readonly steps: Map<string, StepState>;
  /** For a Restore: the keys that its dry run leaves out. They must not change while it continues across passes. */
  notCreated?: ReadonlySet<string> | undefined;
  /** The progress of a planned move's dry run, which may take several passes. */
  dryRun: DryRunProgress | undefined;
  /** When the preflight checks of a planned move passed: those of the store and permissions, and those of each region. */
  readonly preflightPassed: Map<'access' | 'target' | 'source' | 'platform', Tick>;
  readonly readAhead: Set<string>;
  /** The namespaces that those checks have restored. */
  readonly earlyNamespaces: Set<string>;
}

/** Kept until the plan is published. */
export interface AdmissionState {
  /** Aborted when the admission ends. It cancels the reads below. */
  readonly scope: AbortController;
  /** Describes the damage of each recovery point that turned out to be damaged, by name, newest first. */
  damaged: Map<string, string>;
  /** Why damage blocked the last attempt. It stays in the status while the points are read again. */
  blockingDamage?: string | undefined;
  /** The listing of the scenario's points in the store. */
  readonly storedPoints: BackgroundRead<readonly KeptPoint[]>;
  /** The check of the store, and its last result. */
  readonly storeCheck: BackgroundRead<StoreFacts>;
  storeFacts?: StoreFacts & { readonly id: string; readonly at: Tick };
  /** The search for an earlier execution with the same name. */
  readonly earlierRun: BackgroundRead<Refusal | undefined>;
  /** The search for a point that has an object which the chosen one lacks. */
  readonly objectSearch: BackgroundRead<Refusal | undefined>;
  /** The import of the Velero backup named in `spec.recoveryPoint`. */
  readonly backup: BackgroundRead<Imported>;
}

/** The recovery point. The admission and all steps share it because it is large. */
interface PointState {
  readonly read: BackgroundRead<OpenPoint>;
  /** The read of the departure point: the point with which the application left the region that it now returns to. */
  readonly departure: BackgroundRead<OpenPoint | undefined>;
  /** The point as it is restored. The next three fields are set together with it. */
  opened?: TransformedPoint | undefined;
  /** The departure point's manifest and the conflicts from merging with it. */
  returning?: { readonly departed: PointManifest; readonly conflicts: readonly string[] } | undefined;
  /** For a Restore: the keys of the objects that were requested by name. See RestoreOptions. */
  overwrites?: ReadonlySet<string> | undefined;
  /** For a Restore of some objects: the point's volumes, including those that it does not restore. */
  allVolumes?: OpenPoint['manifest']['volumes'];
}

/** The progress of the journal as a whole. */
interface RunState {
  /** Whether this process has started the execution, or found that nothing has superseded its journal. */
  isJournalCurrent?: boolean;
  readonly runs: StepRuns;
  /** The plan's readiness rules, compiled. */
  rules?: readonly CompiledReadiness[];
  /** The scenario's objects in the target of a move, as the prepare step found them before the downtime. */
  surveyed?: Pick<PointManifest, 'objects'>;
  /** Set once the step `close` has tried to read what serves in the source. */
  served?: Reading;
  /** When it last let the replicas of the source's databases catch up. */
  drainedAt?: Tick;
  /** When that step first found the source's Pods stopped. */
  stoppedAt?: Tick;
  /** The final capture of a planned move. */
  readonly finalCapture: BackgroundRead<FinalCapture>;
  /** For a group: the dry runs of its connected scenarios. */
  readonly memberChecks: Map<string, MemberCheck>;
  /** By namespace. */
  readonly refills: Map<string, NamespaceRefill>;
  /** The waits and findings of the joining of database members that follows the last step. */
  ending?: { readonly memory: StartMemory; readonly found: Findings[] };
  /** The journal with the progress that has not been published yet, and since when it differs. */
  deferred?:
    | { readonly steps: readonly StepStatus[]; readonly findings: Findings | undefined; readonly since: Tick }
    | undefined;
  /** The progress of the last pass if a conflict kept it from being published, and the status that it builds on. */
  unpublished?:
    | {
        readonly base: DRExecutionStatus;
        readonly deferred: RunState['deferred'];
        readonly observations: ReadonlyMap<string, Observation>;
      }
    | undefined;
}

/** What one step remembers between its runs. */
export interface StepState {
  /** When this process first tried the step. The step timeout counts from here. */
  triedSince?: Tick;
  /** When this process first saw the step's objects applied. */
  appliedSince?: Tick;
  lastTried?: Tick;
  /** The numbers of the attempts in which the step has moved volume data. */
  progressedIn?: Set<number>;
  /** When the step's requests began to fail. */
  failingSince?: Tick | undefined;
  /** How often progress of the final capture has reset that time. */
  retryRenewals?: number | undefined;
  /** The subscriptions to the objects that the step waits for. Absent if the step is polled. */
  watches?: readonly Subscription[] | undefined;
  /** The keys of the objects that were not ready, or had a remark, at the last check. Absent until then. */
  unready?: readonly string[];
  start?: StartMemory;
  round?: Round;
  /** For the clear step: since when it updates the operators' leftovers, and when it first saw each state of them. */
  operated?: { readonly since: Tick; readonly templates: Map<string, Tick>; isRestored?: boolean };
  /** When the verify step last saw a broken database. */
  lastBroken?: Tick | undefined;
  /** Set if no mover could run the SQLite check, so that no further Pod is started for it. */
  isCheckedByScript?: true | undefined;
  /** The addresses that the authoritative servers returned when the new DNS record was published. */
  servedBefore?: readonly string[] | undefined;
}

export interface NamespaceRefill {
  readonly memory: RefillMemory;
  /** The IDs of the steps that attend to it. They share one run. */
  readonly steps: Set<string>;
  run?: Promise<void>;
  state?: RefillState;
  checkedAt?: Tick;
  /** The cluster has no plan, so it need not be read. */
  isKnownIdle?: boolean;
}

export interface MemberCheck {
  readonly result?: Observation;
  /** Absent once the result is final. `world` is set after the admission. */
  readonly work?: { readonly cache: Cache; readonly since: Tick; world?: ActWorld };
}

export type FinalCapture =
  | { readonly kind: 'copied'; readonly point: OpenPoint; readonly trustsTimestamps: boolean }
  | { readonly kind: 'failed'; readonly message: string };

export function emptyCache(): Cache {
  const scope = new AbortController();
  const read = <T>(): BackgroundRead<T> => createBackgroundRead(scope.signal);
  return {
    scope,
    admission: emptyAdmission(),
    point: { read: read(), departure: read() },
    run: { runs: createStepRuns(), finalCapture: read(), memberChecks: new Map(), refills: new Map() },
    steps: new Map(),
    dryRun: undefined,
    preflightPassed: new Map(),
    readAhead: new Set(),
    earlyNamespaces: new Set(),
  };
}

function emptyAdmission(): AdmissionState {
  const scope = new AbortController();
  const read = <T>(): BackgroundRead<T> => createBackgroundRead(scope.signal);
  return {
    scope,
    damaged: new Map(),
    storedPoints: read(),
    storeCheck: read(),
    earlierRun: read(),
    objectSearch: read(),
    backup: read(),
  };
}

export function endAdmission(cache: Cache): void {
  cache.admission.scope.abort(FINISHED);
  cache.admission = emptyAdmission();
}

export async function stopBackgroundWork({ scope, admission, run, steps }: Cache): Promise<void> {
  await run.runs.abort();
  admission.scope.abort(FINISHED);
  scope.abort(FINISHED);
  for (const step of steps.values()) endWatches(step);
  for (const { work } of run.memberChecks.values())
    if (work !== undefined) await stopBackgroundWork(work.cache);
}

export function stepState({ steps }: Cache, { id }: Pick<StepStatus, 'id'>): StepState {
  return steps.getOrInsertComputed(id, () => ({}));
}

export function endWatches(step: StepState): void {
  for (const { end } of step.watches ?? []) end();
  step.watches = undefined;
}

/** Resets a step so that its timeout restarts with the next attempt. Its watches and its evidence are kept. */
export function resetAttempts(cache: Cache, step: StepStatus): void {
  const { watches, retryRenewals, lastBroken, isCheckedByScript, servedBefore } = stepState(cache, step);
  cache.steps.set(step.id, { watches, retryRenewals, lastBroken, isCheckedByScript, servedBefore });
}

export function ageOf({ steps }: Cache, stepId: string, tick: Tick): Millis {
  const since = steps.get(stepId)?.triedSince;
  return since === undefined ? millis(0) : between(since, tick);
}
