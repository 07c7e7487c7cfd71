/** The dependencies of the execution controller. */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { type Clock, type Millis } from '../../domain/base/time.ts';
import type { AccessPolicy } from '../../domain/records/access/grant.ts';
import type { DnsPublisher } from '../../recovery/dns/external-dns.ts';
import type { Engine } from '../../replication/engine.ts';
import type { Downloads } from '../../replication/inspect/downloads.ts';
import type { ReadSnapshot } from '../../replication/inspect/read-files.ts';
import type { ReplicatorServices } from '../../replication/replicators/replicator.ts';
import type { Mover, Points, Restorer, Services } from '../../replication/services.ts';
import type { Transfers } from '../../replication/volumes/transfers.ts';
import type { Authority } from '../../system/dns/authoritative.ts';
import type { HostResolver } from '../../system/dns/resolve-host.ts';
import type { Cluster, Clusters, Principal } from '../../system/kube/cluster.ts';
import type { EventRecorder } from '../../system/kube/controller/events.ts';
import type { WorkQueue } from '../../system/kube/controller/work-queue.ts';
import type { Log } from '../../system/runtime/log.ts';
import type { SecretReader } from '../../system/store/secrets.ts';
import type { Store } from '../../system/store/store.ts';
import type { FailoverQueue } from '../failover-queue/queue.ts';
import type { Watched } from '../notifications/audience.ts';
import type { RegionOrder } from '../region-order.ts';
import type { ScenarioAccess } from '../scenario-access.ts';
import type { HookRuns } from './running/hook-runs.ts';
import type { ReadinessWatches } from './running/readiness-watches.ts';
import type { WorkloadThrottle } from './running/workload-throttle.ts';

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
  readonly points: (spec: DRScenarioSpec) => Points;
  readonly restorer: (spec: DRScenarioSpec) => Restorer;
  readonly mover: (spec: DRScenarioSpec) => Mover;
  /** Resolves the scenario's store with all defaults applied. The result is recorded in the plan. */
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
  readonly store: (spec: DRScenarioSpec) => Store;
  readonly replicatorServices: ReplicatorServices;
  readonly announcer: DnsPublisher;
  readonly authority: Authority;
  readonly resolveHost: HostResolver;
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
  /** Whether the scenario with this label is deleted or taken over. Default: the objective cluster is asked. */
  readonly isReleased?: (label: string, signal: AbortSignal) => Promise<boolean>;
  /** Limits concurrent automatic failovers. Default: no limit. */
  readonly turns?: Omit<FailoverQueue, 'reconcile'>;
  /** The objective cluster, read through its watches. It always shows this process's writes. Default: `objective`. */
  readonly cachedObjective?: Cluster;
  /** Default: the final capture of a planned move shows no progress. */
  readonly transfers?: Pick<Transfers, 'of'>;
  /** Default: restored objects are polled. */
  readonly readinessWatches?: ReadinessWatches;
  /** Default: workloads are applied regardless of priority. */
  readonly workloadThrottle?: WorkloadThrottle;
  /** This controller's queue, for steps that end or can continue between two passes. Default: the next poll finds them. */
  readonly executions?: Pick<WorkQueue, 'addAfter'>;
  /** The UID of the objective cluster, or undefined if it could not be read. */
  readonly objectiveUid: string | undefined;
  /** Whether the objective cluster can miss moves. `antipode recover` builds its own from the store and the fence. */
  readonly mayMissMoves?: true;
  /** The image for the isolation probe of a DR test. It must contain Node.js. */
  readonly probeImage: string;
  /** The Secret in the objective cluster with which that image is pulled. */
  readonly probePullSecret?: { readonly namespace: string; readonly name: string } | undefined;
  /** The queue for ended executions whose signed report has not been written yet. */
  readonly evidence: Pick<WorkQueue, 'add'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventRecorder;
  readonly observer: ExecutionObserver;
  /** Aborted when this process stops being the leader. It cancels work that outlasts a pass. */
  readonly lifetime: AbortSignal;
}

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
