/** What the execution controller is given, and what it remembers of an execution between passes. */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { NetworkFigure } from '../../api/v1alpha1/dr-execution-report.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { Authority } from '../../dns/authoritative.ts';
import type { Announcer } from '../../dns/external-dns.ts';
import type { HostResolver } from '../../dns/resolve-host.ts';
import type { AccessPolicy } from '../../domain/access.ts';
import { subjectOf } from '../../domain/execution/step-kinds.ts';
import type { CompiledReadiness } from '../../domain/graph/user-rules/compile.ts';
import { type PointManifest } from '../../domain/protection/point.ts';
import { between, type Clock, type Millis, millis, type Tick } from '../../domain/time.ts';
import type { Evidence } from '../../domain/volumes/evidence.ts';
import type { Cluster, Clusters } from '../../kube/cluster.ts';
import type { EventRecorder } from '../../kube/events.ts';
import type { Log } from '../../kube/log.ts';
import type { WorkQueue } from '../../kube/work-queue.ts';
import type { Engine, Imported, OpenPoint } from '../../replication/engine.ts';
import type { KeptPoint } from '../../replication/kept-points.ts';
import type { TransformedPoint } from '../../replication/points/transformed-point.ts';
import { type LongRead, unread } from '../background-read.ts';
import type { FailoverTurns } from '../failover-queue/turns.ts';
import { type Watched } from '../notifications/audience.ts';
import type { HookRuns } from './hook-runs.ts';
import { type FoundScenario } from './scenario-of.ts';

export interface ExecutionObserver {
  /** `scenario` is `namespace/name`. */
  executionStep(
    scenario: string,
    kind: string,
    result: 'succeeded' | 'failed' | 'skipped',
    took: Millis,
  ): void;
  execution(scenario: string, kind: string, phase: string): void;
}

export interface ExecutionDeps {
  readonly objective: Cluster;
  readonly accessPolicy: AccessPolicy;
  readonly clusters: Clusters;
  readonly engine: (spec: DRScenarioSpec) => Engine;
  /** Where a scenario's recovery points are, said in full; recorded in the plan. */
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
  readonly announcer: Announcer;
  readonly authority: Authority;
  readonly resolveHost: HostResolver;
  readonly hooks: Pick<HookRuns, 'stateOf' | 'forget'>;
  /** Of automatic failovers. Default: there are no limits. */
  readonly turns?: Omit<FailoverTurns, 'reconcile'>;
  /** Default: the scenario is read in every pass. */
  readonly watched?: Pick<Watched, 'scenarios'>;
  /** Uid of the objective cluster; undefined when it could not be read. */
  readonly objectiveUid: string | undefined;
  /** With node; a test looks with it whether it is isolated. */
  readonly probeImage: string;
  /** Told of executions that have ended and whose report is still to be written. */
  readonly evidence: Pick<WorkQueue, 'add'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventRecorder;
  readonly observer: ExecutionObserver;
  /** @throws when this process does not hold the lease any more; called before every effect */
  readonly assertLeading: () => void;
  /** Of this process as the leader: what outlasts a pass ends with it. */
  readonly lifetime: AbortSignal;
}

/**
 * What this process knows of an execution beyond its journal. Losing it
 * costs a second look and a longer patience, never correctness.
 */
export interface Cache {
  scenario: FoundScenario | undefined;
  point: TransformedPoint | undefined;
  /** Of a restore: keys of what was asked for by name; see RestoreOptions. */
  overwrites: ReadonlySet<string> | undefined;
  /** By all steps together, for it is large. */
  readonly read: LongRead<OpenPoint>;
  /** Of what its scenario has in the store. */
  readonly found: LongRead<readonly KeptPoint[]>;
  /** Of a backup that was named, which is made into a point first. */
  readonly backup: LongRead<Imported>;
  /** Of a planned move. */
  readonly lastCopy: LongRead<LastCopy>;
  /** Of the point by which the application left the region that it returns to. */
  readonly departure: LongRead<OpenPoint | undefined>;
  /** What has left by that point, and what could not be merged with it; set with `point`. */
  returning: { readonly departed: PointManifest; readonly conflicts: readonly string[] } | undefined;
  /** What was seen last of the data of claims, by refKey. */
  readonly claims: Map<string, Evidence>;
  /** What else is to be said at the end of what was restored. */
  dataNotes: readonly string[];
  /** What was measured, of a test. */
  network: readonly NetworkFigure[];
  /** Of the plan, ready for use. */
  rules: readonly CompiledReadiness[] | undefined;
  /** When this process first tried the step; what its patience counts from. */
  readonly triedSince: Map<string, Tick>;
  readonly lastTried: Map<string, Tick>;
  /** By hostname: the addresses that its servers gave when it was announced. */
  readonly servedBefore: Map<string, readonly string[]>;
  /** By unit: keys of the objects that were not ready when last seen, or no better than in the source. Absent: none was looked at yet. */
  readonly unready: Map<string, readonly string[]>;
}

export type LastCopy =
  | { readonly kind: 'copied'; readonly point: OpenPoint }
  | { readonly kind: 'failed'; readonly message: string };

export const emptyCache = (): Cache => ({
  scenario: undefined,
  point: undefined,
  overwrites: undefined,
  read: unread(),
  found: unread(),
  backup: unread(),
  lastCopy: unread(),
  departure: unread(),
  returning: undefined,
  claims: new Map(),
  dataNotes: [],
  network: [],
  rules: undefined,
  triedSince: new Map(),
  lastTried: new Map(),
  servedBefore: new Map(),
  unready: new Map(),
});

export function noteTried({ triedSince }: Cache, stepId: string, tick: Tick): void {
  if (!triedSince.has(stepId)) triedSince.set(stepId, tick);
}

/** Its patience begins anew with the next try. */
export function forgetTries(
  { triedSince, lastTried, unready }: Cache,
  step: Pick<StepStatus, 'id' | 'kind'>,
): void {
  triedSince.delete(step.id);
  lastTried.delete(step.id);
  unready.delete(subjectOf(step));
}

export function ageOf(cache: Cache, stepId: string, tick: Tick): Millis {
  const since = cache.triedSince.get(stepId);
  return since === undefined ? millis(0) : between(since, tick);
}
