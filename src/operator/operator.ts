/** Wires up the operator: leader election, the HTTP endpoint, work queues and their workers. */

import { setMaxListeners } from 'node:events';
import type { DeclareJob, WorkerPool } from '../controllers/background-jobs.ts';
import { crdMismatch, readCrds } from '../controllers/crd-versions.ts';
import { HOOKS_DEADLINE } from '../controllers/dr-execution/running/hook-runs.ts';
import { runFenceAgent } from '../controllers/fence-agent/agent.ts';
import { objectiveRegionReader } from '../controllers/objective-region.ts';
import { regionHealthReconciler } from '../controllers/region-health/controller.ts';
import { createObserverLinks } from '../controllers/region-health/observer-links.ts';
import { createShard, type ShardDeps } from '../controllers/shard.ts';
import { platformReads } from '../controllers/shared-controllers.ts';
import type { ProxyFor } from '../domain/base/proxy.ts';
import { minutes, seconds } from '../domain/base/time.ts';
import { leaseNameOf } from '../domain/records/scenario/shards.ts';
import { guardedOutside } from '../outside/guarded-outside.ts';
import { serveDownloads } from '../replication/inspect/downloads.ts';
import { createMetrics, type Metrics } from '../reporting/metrics/metrics.ts';
import { createCluster, type RenewableCluster } from '../system/kube/client/cluster-client.ts';
import type { Connection } from '../system/kube/client/kubeconfig.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { clusterUid } from '../system/kube/cluster-uid.ts';
import { type Controller, RUN_DEADLINE, runController } from '../system/kube/controller/controller-loop.ts';
import { createEventRecorder } from '../system/kube/controller/event-recorder.ts';
import { type Leadership, runAsLeader } from '../system/kube/controller/leader-election.ts';
import { leaseLock } from '../system/kube/controller/lease-lock.ts';
import { createWorkQueue, RETRY_BACKOFF, type WorkQueue } from '../system/kube/controller/work-queue.ts';
import { unobservedClient } from '../system/kube/observers.ts';
import { startRegionClusters } from '../system/kube/regions/region-clusters.ts';
import type { LoginSources } from '../system/kube/regions/region-logins.ts';
import { LEASES } from '../system/kube/resource-types.ts';
import { createReadCache } from '../system/kube/watch/read-cache.ts';
import { proberFor } from '../system/probes/prober.ts';
import type { BackoffPolicy } from '../system/runtime/backoff.ts';
import { linkAbort } from '../system/runtime/deadline.ts';
import { closing } from '../system/runtime/disposal.ts';
import { createWriteGuard } from '../system/write-guard.ts';
import { serve } from './endpoints.ts';
import type { Options } from './options.ts';
import { createReconcilers, type ReconcilerDeps } from './reconcilers.ts';
import { startTriggers, triggerPolicies, triggerRegions } from './triggers.ts';

export interface Ambient extends Pick<ReconcilerDeps, 'clock' | 'random' | 'log' | 'outside' | 'memory'> {
  /** The proxy for API servers. Default: direct connections. */
  readonly proxyFor?: ProxyFor | undefined;
}

/** For a notification receiver that does not respond. */
const DELIVERY_BACKOFF: BackoffPolicy = { base: seconds(2), max: minutes(5) };

/**
 * Runs until `signal` aborts or leadership is lost. A former leader exits, so that none of its in-memory work can
 * continue.
 * @throws if the operator cannot run, for example because the address cannot be bound
 */
export async function runOperator(
  options: Options,
  connection: Connection,
  ambient: Ambient,
  signal: AbortSignal,
): Promise<void> {
  const { clock, random, log, proxyFor } = ambient;
  const guard = createWriteGuard();
  const outside = guardedOutside(ambient.outside, guard);
  const metrics = createMetrics(clock);
  const client = { clock, random, log, observer: metrics.client, openPool: outside.openPool };
  // A Pod reaches its own API server directly, even if NO_PROXY omits it.
  const route = options.kubeconfig === undefined ? {} : { proxyFor };
  const connect = (to: Connection, name: string): RenewableCluster =>
    createCluster(to, {
      ...client,
      name,
      ...(to.kubeConfig === connection.kubeConfig ? route : { proxyFor }),
      beforeWrite: guard.check,
      offload: ambient.memory.offload,
    });
  const objective = createCluster(connection, {
    ...client,
    ...route,
    name: 'objective',
    // The only Leases that this client writes are those of the elections.
    beforeWrite: ({ kind }) => (kind === LEASES.kind ? undefined : guard.check()),
  });
  // A replica that is not the leader has nothing to sync, so it is ready immediately.
  const missing = new Set<string>();
  const server = await serve(outside.listen, options.listen, () => [...missing], metrics);
  log.info({ listen: server.address, objective: objective.server }, 'started');
  const election = {
    lock: leaseLock(objective, { namespace: options.namespace, name: leaseNameOf(options.sharding.own) }),
    identity: options.identity,
    timing: options.lease,
    ...ambient,
  };
  const stop = new AbortController();
  const unfollow = linkAbort(signal, stop);
  const quit = (): void => stop.abort();
  metrics.expectLeaders(options.sharding.names.length + 1);
  try {
    const lead = async (leadership: Leadership) => {
      guard.dependOn(leadership);
      metrics.leading(true);
      missing.add('initial sync with the objective cluster');
      const run = options.isObserver ? runObserver : runControllers;
      const running = { ...ambient, outside, guard, objective, metrics, connect, leadership, election, quit };
      const loginSources = { ...options.logins, issue: outside.issueToken, own: connection };
      await run(options, { ...running, loginSources }, () => missing.clear());
    };
    await runAsLeader(election, lead, stop.signal);
  } finally {
    unfollow();
    metrics.leading(false);
    await server.close();
    await objective.close();
  }
}

/** Runs a region's fence agent until `signal` aborts. It needs no Lease, because all its writes can be repeated. */
export async function runAgent(
  connection: Connection,
  ambient: Ambient,
  signal: AbortSignal,
): Promise<number> {
  const { clock, random, log } = ambient;
  const { openPool, openStore } = ambient.outside;
  const client = { clock, random, log, observer: unobservedClient, openPool };
  await using cluster = closing(createCluster(connection, { ...client, name: 'this region' }));
  try {
    return await runFenceAgent({ ...ambient, cluster, openStore, platforms: platformReads(clock) }, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    return 0;
  }
}

interface Running extends Ambient, Pick<ShardDeps, 'election' | 'guard' | 'quit'> {
  readonly objective: Cluster;
  readonly metrics: Metrics;
  readonly connect: (connection: Connection, name: string) => RenewableCluster;
  readonly leadership: Leadership;
  readonly loginSources: LoginSources;
}

type Loop = WorkerPool & Pick<Controller, 'queue' | 'reconcile'>;

/** @throws before a status is written that would lose fields. A missing CRD is being uninstalled. */
async function requireOwnCrds(objective: Cluster, signal: AbortSignal): Promise<void> {
  const [mismatch] = (await readCrds(objective, signal)).flatMap(
    ({ crd }) => (crd && crdMismatch(crd)) ?? [],
  );
  if (mismatch !== undefined)
    throw new Error(`${mismatch}. Nothing is protected until you apply the CRDs of this version's chart`);
}

async function runControllers(options: Options, uncached: Running, onSynced: () => void): Promise<void> {
  const { live, cached } = createReadCache(uncached.objective, uncached.clock);
  const running = { ...uncached, objective: live, cachedObjective: cached };
  const { clock, random, log, metrics, leadership } = running;
  const { signal } = leadership;
  // Every informer and reconcile listens to this signal, so a large number of listeners is not a leak.
  setMaxListeners(0, signal);
  const observer = metrics.reconciles;
  const queue = (name: string, backoff = RETRY_BACKOFF): WorkQueue =>
    createWorkQueue({ name, clock, random, observer, backoff });
  const queues = {
    regions: queue('regions'),
    scenarios: queue('scenarios'),
    points: queue('points'),
    drills: queue('drills'),
    leftovers: queue('leftovers'),
    agents: queue('agents'),
    executions: queue('executions'),
    hooks: queue('hooks'),
    evidence: queue('evidence'),
    turns: queue('turns'),
    policies: queue('policies'),
    capacity: queue('capacity'),
    news: queue('news'),
    deliveries: queue('deliveries', DELIVERY_BACKOFF),
  };
  const triggers = startTriggers(running.objective, queues, signal);
  triggerPolicies(running.objective, queues.policies, signal);
  const clusters = startRegionClusters(
    { ...running, namespace: options.namespace, onChange: (region) => triggers.regionChanged(region) },
    signal,
  );
  await Promise.all([triggers.synced(signal), clusters.synced(signal)]);
  await requireOwnCrds(running.objective, signal);
  onSynced();
  const objectiveUid = await clusterUid(running.objective, log, signal);
  const { watched } = triggers;
  const observerLinks = createObserverLinks({ ...running, namespace: options.namespace });
  const loops: Loop[] = [];
  const declareJob: DeclareJob = (pool, create) => {
    const jobQueue = queue(pool.name);
    const job = create(jobQueue);
    loops.push({ ...pool, queue: jobQueue, reconcile: job.reconcile });
    return job;
  };
  const service =
    options.downloadService === undefined
      ? undefined
      : { namespace: options.namespace, name: options.downloadService };
  const downloads = await serveDownloads(running.outside.listen, service, signal);
  const { sharding, namespace } = options;
  const shard =
    sharding.names.length === 0
      ? undefined
      : createShard(sharding, {
          ...running,
          namespace,
          regions: watched.regions,
          onGained: triggers.regionGained,
        });
  const deps = { ...running, shard, downloads, objectiveUid, watched, observerLinks, declareJob };
  const reconcilers = createReconcilers(options, deps, clusters, queues);
  const addLoop = (name: keyof typeof queues, workers: number, deadline = RUN_DEADLINE): void => {
    loops.push({ name, workers, deadline, queue: queues[name], reconcile: reconcilers[name] });
  };
  for (const name of ['regions', 'agents'] as const) addLoop(name, 16);
  addLoop('hooks', 8, HOOKS_DEADLINE);
  addLoop('deliveries', 4);
  for (const name of ['scenarios', 'executions'] as const) addLoop(name, 8);
  for (const name of ['points', 'drills', 'leftovers', 'evidence', 'capacity'] as const) addLoop(name, 2);
  for (const name of ['turns', 'policies', 'news'] as const) addLoop(name, 1);
  const work = Promise.all(
    loops.map(({ deadline = RUN_DEADLINE, ...loop }) =>
      runController({ ...loop, log, clock, observer, runDeadline: deadline }, signal),
    ),
  );
  await Promise.all([work, shard?.holdRegions(work, signal)]);
  await observerLinks.close();
}

/**
 * Wires up observer mode, which runs only the RegionHealth controller.
 * Runs for as long as this replica is the leader.
 */
async function runObserver(options: Options, running: Running, onSynced: () => void): Promise<void> {
  const { clock, random, log, metrics, objective } = running;
  const { namespace, identity } = options;
  const { signal } = running.leadership;
  setMaxListeners(0, signal);
  const loop = { name: 'regions', clock, observer: metrics.reconciles };
  const queue = createWorkQueue({ ...loop, random });
  const clusters = startRegionClusters(
    { ...running, namespace, onChange: (name) => queue.add(name) },
    signal,
  );
  await Promise.all([triggerRegions(objective, queue, signal).synced(signal), clusters.synced(signal)]);
  onSynced();
  const onFailed = (): void => metrics.eventFailed();
  const reconcile = regionHealthReconciler({
    ...running,
    clusters,
    accessPolicy: options.access,
    objectiveRegion: objectiveRegionReader(objective, clock),
    objectiveUid: await clusterUid(objective, log, signal),
    events: createEventRecorder({ cluster: objective, clock, log, identity, onFailed }, signal),
    probes: proberFor(clock, running.outside.network),
    observer: metrics,
    observerName: objective.name,
    observerLinks: undefined,
    watched: { scenarios: () => [] },
    lifetime: signal,
  });
  await runController({ ...loop, queue, workers: 16, reconcile, log }, signal);
}
