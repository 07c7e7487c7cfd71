/** Creates the operator's reconcilers and passes them their dependencies. */

import { at } from '../api/fields.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { autoscaling } from '../api/v1alpha1/region-health.ts';
import type { DeclareJob } from '../controllers/background-jobs.ts';
import { drExecutionReconciler } from '../controllers/dr-execution/controller.ts';
import { evidenceReconciler } from '../controllers/dr-execution/report/write-signed-report.ts';
import { createHookRuns } from '../controllers/dr-execution/running/hook-runs.ts';
import { createReadinessWatches } from '../controllers/dr-execution/running/readiness-watches.ts';
import { createWorkloadThrottle } from '../controllers/dr-execution/running/workload-throttle.ts';
import { drPolicyReconciler } from '../controllers/dr-policy/controller.ts';
import { drScenarioReconciler } from '../controllers/dr-scenario/controller.ts';
import type { CaptureDeps } from '../controllers/dr-scenario/deps.ts';
import { createScenarioJobs } from '../controllers/dr-scenario/jobs.ts';
import { createPacing } from '../controllers/dr-scenario/new-scenarios.ts';
import { drTestCleanupReconciler } from '../controllers/dr-test-cleanup.ts';
import { createFailoverQueue } from '../controllers/failover-queue/queue.ts';
import { leftoversReconciler } from '../controllers/leftovers.ts';
import type { Watched } from '../controllers/notifications/audience.ts';
import { notificationReconcilers } from '../controllers/notifications/notifications.ts';
import { objectiveRegionReader } from '../controllers/objective-region.ts';
import { ensureRecoveryKey, installedKeyring } from '../controllers/recovery-key.ts';
import { recoveryPointReconciler } from '../controllers/recovery-point/controller.ts';
import { regionHealthReconciler } from '../controllers/region-health/controller.ts';
import type { ObserverLinks } from '../controllers/region-health/observer-links.ts';
import { createRegionOrder } from '../controllers/region-order.ts';
import { createScenarioAccess } from '../controllers/scenario-access.ts';
import { createScenarioOwners } from '../controllers/scenario-owners.ts';
import type { IsForeign, Shard } from '../controllers/shard.ts';
import { type Clock } from '../domain/base/time.ts';
import type { PointOutline } from '../domain/executions/protection/mass-deletion.ts';
import { receiversFor } from '../domain/records/access/receivers.ts';
import type { Outside } from '../outside/outside.ts';
import { externalDnsPublisher } from '../recovery/dns/external-dns.ts';
import type { Downloads } from '../replication/inspect/downloads.ts';
import { clusterLimits } from '../replication/restore/cluster-limits.ts';
import { createMirrors } from '../replication/source/mirrors.ts';
import { createTransfers } from '../replication/volumes/transfers.ts';
import { createWaitingMovers } from '../replication/volumes/waiting-movers.ts';
import { type Metrics } from '../reporting/metrics/metrics.ts';
import { signingKeys } from '../reporting/notify/signing-keys.ts';
import type { Cluster, Clusters } from '../system/kube/cluster.ts';
import { createEventRecorder } from '../system/kube/controller/event-recorder.ts';
import { type Leadership } from '../system/kube/controller/leader-election.ts';
import { done, type Reconcile } from '../system/kube/controller/reconciler.ts';
import { type WorkQueue } from '../system/kube/controller/work-queue.ts';
import { secretReader } from '../system/kube/secrets.ts';
import type { Memory } from '../system/memory/size-limits.ts';
import { proberFor } from '../system/probes/prober.ts';
import type { Random } from '../system/runtime/backoff.ts';
import type { Log } from '../system/runtime/log.ts';
import { createSlots } from '../system/runtime/slots.ts';
import { countedStore } from '../system/store/counted-store.ts';
import { createStores, type OpenStore } from '../system/store/stores.ts';
import { ANTIPODE_VERSION } from '../system/version.ts';
import type { Options } from './options.ts';
import type { Queues } from './triggers.ts';

/** Adds the queues that controllers fill to those that watches fill. The jobs of a scenario declare their own. */
export type AllQueues = Queues &
  Readonly<Record<'hooks' | 'turns' | 'evidence' | 'deliveries' | 'policies' | 'capacity', WorkQueue>>;

export interface ReconcilerDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly outside: Outside;
  readonly memory: Memory;
  readonly metrics: Metrics;
  readonly objective: Cluster;
  /** The same cluster, read through the watches. */
  readonly cachedObjective: Cluster;
  /** Undefined when it could not be read. */
  readonly objectiveUid: string | undefined;
  readonly leadership: Leadership;
  readonly watched: Watched;
  readonly observerLinks: ObserverLinks;
  readonly declareJob: DeclareJob;
  readonly downloads: Downloads;
  /** Undefined if this operator is the only one. */
  readonly shard: Shard | undefined;
}

const unless = (isForeign: IsForeign | undefined, reconcile: Reconcile): Reconcile =>
  isForeign === undefined
    ? reconcile
    : async (key, signal) => ((await isForeign(key, signal)) ? done : reconcile(key, signal));

export function createReconcilers(
  options: Options,
  deps: ReconcilerDeps,
  clusters: Clusters,
  queues: AllQueues,
): Readonly<Record<keyof AllQueues, Reconcile>> {
  const { clock, random, log, outside, metrics, objective, objectiveUid, leadership, watched } = deps;
  const secrets = secretReader(objective, options.namespace);
  const keyring = installedKeyring(objective, options.namespace, clock);
  const openStore: OpenStore = (...place) => countedStore(outside.openStore(...place), metrics.storeRequest);
  const stores = createStores(options.stores, {
    secrets,
    keyring,
    openStore,
    createKey: (...args) => ensureRecoveryKey({ objective, namespace: options.namespace, keyring }, ...args),
  });
  const limits = clusterLimits(clock);
  const mirrors = createMirrors({ clock, log, limit: deps.memory.limits.scenario }, leadership.signal);
  const transfers = createTransfers(clock, (scenario) => queues.scenarios.add(scenario));
  const autoscalingOf = (name: string) => {
    const region = watched.regions().find(({ metadata }) => metadata.name === name);
    return autoscaling.optional().safeParse(at(region, 'spec', 'autoscaling')).data;
  };
  const waiting = createWaitingMovers(clock, leadership.signal);
  const [slots, format] = [createSlots(), outside];
  const moverServices = { autoscalingOf, secrets, random, slots, transfers, waiting, format };
  const access = createScenarioAccess({
    regions: watched.regions,
    policy: options.access,
    storeDir: options.stores.directory,
    stores,
    clusters,
    clock,
    log,
    limits,
    captures: { mirrors, memory: deps.memory },
    moverServices,
    objective: objectiveUid,
  });
  const events = createEventRecorder(
    { cluster: objective, clock, log, identity: options.identity, onFailed: () => metrics.eventFailed() },
    leadership.signal,
  );
  const ensureKey: CaptureDeps['ensureKey'] = async (spec, scenario, signal) =>
    access.store(spec, scenario).ensureKey?.(signal);
  const common = {
    objective,
    cachedObjective: deps.cachedObjective,
    accessPolicy: options.access,
    objectiveRegion: objectiveRegionReader(objective, clock),
    ...access,
    clock,
    log,
    events,
    transfers,
    announcer: externalDnsPublisher(objective),
    replicatorServices: {
      secrets,
      random,
      signingKey: signingKeys(objective, options.namespace),
      allowedUrls: (namespace: string) => receiversFor({ namespace, policy: options.access }),
      network: outside.network,
      openBucket: outside.openBucket,
      objectiveUid,
    },
    storePlace: (spec: DRScenarioSpec) => stores.place(spec),
    outlines: new Map<string, readonly PointOutline[]>(),
    removed: new Set<string>(),
  };
  const dns = { authority: outside.authority, resolveHost: outside.resolveHost };

  const regionOrder = createRegionOrder({ watched, clusters, clock, queue: queues.capacity });
  const owners = createScenarioOwners(watched, queues.scenarios, clock);
  const jobs = createScenarioJobs(
    {
      ...common,
      ...dns,
      ensureKey,
      isGroupBusy: regionOrder.isGroupBusy,
      holderOf: owners.holderOf,
      scenarios: queues.scenarios,
    },
    deps.declareJob,
  );
  const hooks = createHookRuns({ ...queues, clock });
  const workloadThrottle = createWorkloadThrottle(clock);
  const turns = createFailoverQueue({
    order: regionOrder.order,
    ...queues,
    clock,
    watched,
    workloadThrottle,
    limits: options.failovers,
  });
  const { notify, namespace } = options;
  const foreign = deps.shard?.isForeign;
  const { news, deliveries } = notificationReconcilers({
    ...common,
    ...queues,
    watched,
    notify,
    namespace,
    network: outside.network,
    addressesOf: outside.addressesOf,
  });
  return {
    news: unless(foreign?.shared, news),
    deliveries,
    hooks: hooks.reconcile,
    turns: turns.reconcile,
    evidence: evidenceReconciler({
      ...common,
      namespace: options.namespace,
      makeKeyPair: outside.makeKeyPair,
      version: ANTIPODE_VERSION,
    }),
    regions: unless(
      foreign?.region,
      regionHealthReconciler({
        ...common,
        clusters,
        probes: proberFor(clock, outside.network),
        watched,
        observer: metrics,
        observerName: objective.name,
        operator: { namespace: options.namespace, shard: options.sharding.own },
        objectiveUid,
        observerLinks: deps.observerLinks,
        lifetime: leadership.signal,
      }),
    ),
    scenarios: drScenarioReconciler({
      ...common,
      metrics,
      jobs,
      keyring,
      ensureKey,
      namespace,
      stores: options.stores,
      regionOrder,
      owners,
      pacing: createPacing(queues.scenarios),
      isForeign: foreign?.scenario,
    }),
    policies: unless(
      foreign?.shared,
      drPolicyReconciler({ ...common, watched, metrics, lifetime: leadership.signal }),
    ),
    capacity: regionOrder.reconcile,
    points: unless(foreign?.point, recoveryPointReconciler(common)),
    drills: unless(foreign?.region, drTestCleanupReconciler({ ...common, clusters, objectiveUid })),
    leftovers: unless(foreign?.region, leftoversReconciler({ ...common, clusters, objectiveUid, watched })),
    executions: drExecutionReconciler({
      isForeign: foreign?.execution,
      mayMissMoves: true,
      region: { ...regionOrder, watched, operatorNamespace: namespace },
      inspection: { readSnapshot: outside.readSnapshot, downloads: deps.downloads, secrets },
      ...common,
      ...dns,
      observer: metrics,
      hooks,
      turns,
      readinessWatches: createReadinessWatches(clock, leadership.signal),
      executions: queues.executions,
      workloadThrottle,
      objectiveUid,
      probeImage: options.probeImage,
      probePullSecret:
        options.probePullSecret === undefined
          ? undefined
          : { namespace: options.namespace, name: options.probePullSecret },
      evidence: queues.evidence,
      lifetime: leadership.signal,
    }),
  };
}
