/** Creates the operator's reconcilers and passes them their dependencies. */

import { at } from '../api/fields.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { autoscaling } from '../api/v1alpha1/region-health.ts';
import type { DeclareJob } from '../controllers/background-jobs.ts';
import type { Deps } from '../controllers/deps.ts';
import { drExecutionReconciler } from '../controllers/dr-execution/controller.ts';
import { evidenceReconciler } from '../controllers/dr-execution/report/write-signed-report.ts';
import { createHookRuns } from '../controllers/dr-execution/running/hook-runs.ts';
import { createReadinessWatches } from '../controllers/dr-execution/running/readiness-watches.ts';
import { createWorkloadThrottle } from '../controllers/dr-execution/running/workload-throttle.ts';
import { drPolicyReconciler } from '../controllers/dr-policy/controller.ts';
import { drScenarioReconciler } from '../controllers/dr-scenario/controller.ts';
import { createScenarioJobs } from '../controllers/dr-scenario/jobs.ts';
import { createPacing } from '../controllers/dr-scenario/requeue.ts';
import { drTestCleanupReconciler } from '../controllers/dr-test-cleanup.ts';
import { createFailoverQueue } from '../controllers/failover-queue/queue.ts';
import { agentSupervisor } from '../controllers/fence-agent/supervisor.ts';
import { leftoversReconciler } from '../controllers/leftovers.ts';
import { notificationReconcilers } from '../controllers/notifications/notifications.ts';
import { objectiveRegionReader } from '../controllers/objective-region.ts';
import { ensureRecoveryKey, installedKeyring } from '../controllers/recovery-key.ts';
import { recoveryPointReconciler } from '../controllers/recovery-point/controller.ts';
import type { Update } from '../controllers/region-health/access-conditions.ts';
import { regionHealthReconciler } from '../controllers/region-health/controller.ts';
import type { ObserverLinks } from '../controllers/region-health/observer-links.ts';
import { createRegionOrder } from '../controllers/region-order.ts';
import { createScenarioAccess } from '../controllers/scenario-access.ts';
import { createScenarioOwners, hasReleasedFences } from '../controllers/scenario-owners.ts';
import type { IsForeign, Shard } from '../controllers/shard.ts';
import { platformReads } from '../controllers/shared-controllers.ts';
import type { PointOutline } from '../domain/executions/protection/mass-deletion.ts';
import { receiversFor } from '../domain/records/access/receivers.ts';
import type { Outside } from '../outside/outside.ts';
import { externalDnsPublisher } from '../recovery/dns/external-dns.ts';
import type { Downloads } from '../replication/inspect/downloads.ts';
import { clusterLimits } from '../replication/restore/cluster-limits.ts';
import { createMirrors } from '../replication/source/mirrors.ts';
import { createTransfers } from '../replication/volumes/transfers.ts';
import { createWaitingMovers } from '../replication/volumes/waiting-movers.ts';
import type { Metrics } from '../reporting/metrics/metrics.ts';
import { receiverSecrets } from '../reporting/notify/receiver-secrets.ts';
import type { Clusters } from '../system/kube/cluster.ts';
import { createEventRecorder } from '../system/kube/controller/event-recorder.ts';
import type { Leadership } from '../system/kube/controller/leader-election.ts';
import { done, type Reconcile } from '../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../system/kube/controller/work-queue.ts';
import { secretReader } from '../system/kube/requests.ts';
import type { Memory } from '../system/memory/size-limits.ts';
import { proberFor } from '../system/probes/prober.ts';
import type { Random } from '../system/runtime/backoff.ts';
import { createSlots } from '../system/runtime/slots.ts';
import { countedStore } from '../system/store/counted-store.ts';
import { recentReads } from '../system/store/recent-reads.ts';
import { createStores, type OpenStore } from '../system/store/stores.ts';
import { ANTIPODE_VERSION } from '../system/version.ts';
import type { Options } from './options.ts';
import type { Queues } from './triggers.ts';

/** Adds the queues that controllers fill to those that watches fill. The jobs of a scenario declare their own. */
export type AllQueues = Queues &
  Readonly<Record<'hooks' | 'turns' | 'evidence' | 'deliveries' | 'policies' | 'capacity', WorkQueue>>;

export interface ReconcilerDeps
  extends Deps<'clock' | 'log' | 'objective' | 'cachedObjective' | 'objectiveUid' | 'watched'> {
  readonly random: Random;
  readonly outside: Outside;
  readonly memory: Memory;
  readonly metrics: Metrics;
  readonly leadership: Leadership;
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
  const { namespace, notify } = options;
  const secrets = secretReader(objective, namespace);
  const keyring = installedKeyring(objective, namespace, clock);
  const [withRecall, { storeRequest }] = [recentReads(clock), metrics];
  const openStore: OpenStore = (...args) =>
    withRecall(countedStore(outside.openStore(...args), storeRequest));
  const stores = createStores(options.stores, {
    secrets,
    keyring,
    openStore,
    createKey: (...args) => ensureRecoveryKey({ objective, namespace, keyring }, ...args),
  });
  const limits = clusterLimits(clock);
  const mirrors = createMirrors({ clock, log, limit: deps.memory.limits.scenario }, leadership.signal);
  const transfers = createTransfers(clock, (scenario) => queues.scenarios.add(scenario));
  const autoscalingOf = (name: string) => {
    const region = watched.regions().find(({ metadata }) => metadata.name === name);
    return autoscaling.optional().safeParse(at(region, 'spec', 'autoscaling')).data;
  };
  const waiting = createWaitingMovers(clock, leadership.signal);
  const kept = { process: leadership.signal, byScenario: new Map() };
  const [slots, format, renewals] = [createSlots(), outside, new Map()];
  const moverServices = { autoscalingOf, secrets, random, slots, transfers, renewals, waiting, kept, format };
  const access = createScenarioAccess({
    regions: watched.regions,
    policy: options.access,
    storeDir: options.stores.directory,
    stores,
    clusters,
    clock,
    log,
    limits,
    mirrors,
    memory: deps.memory,
    moverServices,
    objective: objectiveUid,
  });
  const events = createEventRecorder(
    { cluster: objective, clock, log, identity: options.identity, onFailed: () => metrics.eventFailed() },
    leadership.signal,
  );
  const { bucket } = options.stores;
  const agents = new Map<string, Update>();
  const common = {
    agentStore: bucket && stores.at(bucket),
    agentPings: new Map(),
    objective,
    cachedObjective: deps.cachedObjective,
    objectiveUid,
    namespace,
    watched,
    keyring,
    metrics,
    lifetime: leadership.signal,
    authority: outside.authority,
    resolveHost: outside.resolveHost,
    accessPolicy: options.access,
    objectiveRegion: objectiveRegionReader(objective, clock),
    ...access,
    clock,
    log,
    events,
    transfers,
    announcer: externalDnsPublisher(objective),
    platforms: platformReads(clock),
    replicatorServices: {
      secrets,
      random,
      signingKey: receiverSecrets(objective, namespace),
      allowedUrls: (team: string) => receiversFor({ namespace: team, policy: options.access }),
      network: outside.network,
      openBucket: outside.openBucket,
      objectiveUid,
    },
    storePlace: (spec: DRScenarioSpec) => stores.place(spec),
    outlines: new Map<string, readonly PointOutline[]>(),
    removed: new Set<string>(),
  };

  const regionOrder = createRegionOrder({ watched, clusters, clock, queue: queues.capacity });
  const owners = createScenarioOwners(watched, queues.scenarios, clock);
  const jobs = createScenarioJobs(
    {
      ...common,
      isGroupBusy: regionOrder.isGroupBusy,
      holderOf: owners.holderOf,
      scenarios: queues.scenarios,
    },
    deps.declareJob,
  );
  const hooks = createHookRuns({ ...queues, clock });
  const workloadThrottle = createWorkloadThrottle(clock);
  const { order } = regionOrder;
  const turns = createFailoverQueue({
    ...common,
    ...queues,
    order,
    workloadThrottle,
    limits: options.failovers,
  });
  const foreign = deps.shard?.isForeign;
  const { news, deliveries } = notificationReconcilers({
    ...common,
    ...queues,
    notify,
    network: outside.network,
    addressesOf: outside.addressesOf,
  });
  return {
    news: unless(foreign?.shared, news),
    deliveries,
    hooks: hooks.reconcile,
    turns: turns.reconcile,
    evidence: evidenceReconciler({ ...common, makeKeyPair: outside.makeKeyPair, version: ANTIPODE_VERSION }),
    regions: unless(
      foreign?.region,
      regionHealthReconciler({
        ...common,
        clusters,
        probes: proberFor(clock, outside.network),
        observer: metrics,
        observerName: objective.name,
        operator: { namespace, shard: options.sharding.own },
        observerLinks: deps.observerLinks,
        agents,
      }),
    ),
    scenarios: drScenarioReconciler({
      ...common,
      jobs,
      stores: options.stores,
      regionOrder,
      owners,
      pacing: createPacing(queues.scenarios),
      isForeign: foreign?.scenario,
    }),
    policies: unless(foreign?.shared, drPolicyReconciler(common)),
    capacity: regionOrder.reconcile,
    points: unless(foreign?.point, recoveryPointReconciler(common)),
    drills: unless(foreign?.region, drTestCleanupReconciler({ ...common, clusters })),
    leftovers: unless(foreign?.region, leftoversReconciler({ ...common, clusters })),
    agents: unless(
      foreign?.region,
      agentSupervisor({ ...common, clusters, place: bucket, stores, secrets, random, conditions: agents }),
    ),
    executions: drExecutionReconciler({
      isForeign: foreign?.execution,
      mayMissMoves: true,
      isReleased: (label, signal) => hasReleasedFences(label, objective, signal),
      region: { ...regionOrder, watched, operatorNamespace: namespace },
      inspection: { readSnapshot: outside.readSnapshot, downloads: deps.downloads, secrets },
      ...common,
      observer: metrics,
      hooks,
      turns,
      readinessWatches: createReadinessWatches(clock, leadership.signal),
      executions: queues.executions,
      workloadThrottle,
      probeImage: options.probeImage,
      probePullSecret:
        options.probePullSecret === undefined ? undefined : { namespace, name: options.probePullSecret },
      evidence: queues.evidence,
    }),
  };
}
