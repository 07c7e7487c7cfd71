/** The dependencies of the execution controller. */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { Clock } from '../../domain/base/time.ts';
import type { Engine } from '../../replication/engine.ts';
import type { Downloads } from '../../replication/inspect/downloads.ts';
import type { ReadSnapshot } from '../../replication/inspect/read-files.ts';
import type { ReplicatorServices } from '../../replication/replicators/replicator.ts';
import type { Mover, Points, Restorer, Services } from '../../replication/services.ts';
import type { Metrics } from '../../reporting/metrics/metrics.ts';
import type { Cluster, Clusters, Principal } from '../../system/kube/cluster.ts';
import type { WorkQueue } from '../../system/kube/controller/work-queue.ts';
import type { SecretReader } from '../../system/store/secrets.ts';
import type { Store } from '../../system/store/store.ts';
import type { Deps, Watched } from '../deps.ts';
import type { FailoverQueue } from '../failover-queue/queue.ts';
import type { RegionOrder } from '../region-order.ts';
import type { ScenarioAccess } from '../scenario-access.ts';
import { hasReleasedFences } from '../scenario-owners.ts';
import type { HookRuns } from './running/hook-runs.ts';
import type { ReadinessWatches } from './running/readiness-watches.ts';
import { createWorkloadThrottle, type WorkloadThrottle } from './running/workload-throttle.ts';

export interface ExecutionDeps
  extends Deps<'objective' | 'cachedObjective' | 'objectiveUid' | 'accessPolicy' | 'transfers' | 'platforms'>,
    Deps<'announcer' | 'authority' | 'resolveHost' | 'clock' | 'log' | 'events' | 'lifetime'>,
    Deps<'agentStore' | 'agentPings'> {
  readonly clusters: Clusters;
  readonly engine: (spec: DRScenarioSpec) => Engine;
  readonly points: (spec: DRScenarioSpec) => Points;
  readonly restorer: (spec: DRScenarioSpec) => Restorer;
  readonly mover: (spec: DRScenarioSpec) => Mover;
  /** Resolves the scenario's store with all defaults applied. The result is recorded in the plan. */
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
  readonly store: (spec: DRScenarioSpec) => Store;
  readonly replicatorServices: ReplicatorServices;
  readonly hooks: Pick<HookRuns, 'stateOf' | 'forget'>;
  /** Absent outside the operator. */
  readonly inspection?: {
    readonly downloads: Downloads;
    readonly secrets: SecretReader;
    readonly readSnapshot: ReadSnapshot;
  };
  /** What executions know about the other scenarios. Absent outside the operator. */
  readonly region?: Pick<RegionOrder, 'order' | 'providersFor'> & {
    readonly watched: Watched;
    readonly operatorNamespace: string;
  };
  /** Whether the scenario with this label is deleted or taken over. */
  readonly isReleased: (label: string, signal: AbortSignal) => Promise<boolean>;
  /** Limits concurrent automatic failovers. */
  readonly turns: Omit<FailoverQueue, 'reconcile'>;
  /** Absent outside the operator, where restored objects are polled. */
  readonly readinessWatches?: ReadinessWatches;
  readonly workloadThrottle: WorkloadThrottle;
  /** This controller's queue, for steps that end or can continue between two passes. */
  readonly executions: Pick<WorkQueue, 'addAfter'>;
  /** Whether the objective cluster can miss moves. `antipode recover` builds its own from the store and the fence. */
  readonly mayMissMoves: boolean;
  /** Set by `antipode recover --rehearsal`, whose report must not advise on fences or DNS. */
  readonly isRehearsal?: boolean;
  /** The image for the isolation probe of a DR test. It must contain Node.js. */
  readonly probeImage: string;
  /** The Secret in the objective cluster with which that image is pulled. */
  readonly probePullSecret: { readonly namespace: string; readonly name: string } | undefined;
  /** The queue for ended executions whose signed report has not been written yet. */
  readonly evidence: Pick<WorkQueue, 'add'>;
  readonly observer: Pick<Metrics, 'executionStep' | 'execution'>;
}

/** The members for executions that run on their own, without the operator's caches, queues and metrics. */
export const standaloneDeps = (objective: Cluster, clock: Clock) =>
  ({
    cachedObjective: objective,
    agentStore: undefined,
    agentPings: new Map(),
    isReleased: (label, signal) => hasReleasedFences(label, objective, signal),
    turns: { requestPreparation: ignore, requestStart: ignore },
    transfers: { of: () => [] },
    workloadThrottle: createWorkloadThrottle(clock),
    executions: { addAfter: ignore },
    evidence: { add: ignore },
    events: { record: ignore },
    observer: { executionStep: ignore, execution: ignore },
    mayMissMoves: false,
    probeImage: '',
    probePullSecret: undefined,
  }) satisfies Partial<ExecutionDeps>;

export const ignore = (): undefined => undefined;

type Confined = 'clusters' | keyof Services | 'store';

/** What the controller has for all executions. Each gets its regions and stores through {@link depsFor}. */
export type ControllerDeps = Omit<ExecutionDeps, Confined> & Pick<ScenarioAccess, Confined>;

export const depsFor = (principal: Principal, deps: ControllerDeps): ExecutionDeps => ({
  ...deps,
  clusters: { objective: deps.clusters.objective, region: (name) => deps.clusters.region(name, principal) },
  engine: (spec) => deps.engine(spec, principal),
  points: (spec) => deps.points(spec, principal),
  restorer: (spec) => deps.restorer(spec, principal),
  mover: (spec) => deps.mover(spec, principal),
  store: (spec) => deps.store(spec, principal),
});
