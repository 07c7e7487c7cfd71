/**
 * Runs the RegionHealth controller in the test process against the lab's objective cluster,
 * with real clients, informers, work queue and probes.
 */
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import {
  type RegionHealthStatus,
  regionHealthStatus,
  type Verdict,
} from '../../../src/api/v1alpha1/region-health.ts';
import { regionHealthReconciler } from '../../../src/controllers/region-health/controller.ts';
import { OPEN_TO_ALL } from '../../../src/domain/records/access/grant.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { createCluster } from '../../../src/system/kube/client/cluster-client.ts';
import { createConnectionPool } from '../../../src/system/kube/client/system-pool.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { runController } from '../../../src/system/kube/controller/controller-loop.ts';
import { createWorkQueue } from '../../../src/system/kube/controller/work-queue.ts';
import { unobservedClient, unobservedReconciles } from '../../../src/system/kube/observers.ts';
import { startRegionClusters } from '../../../src/system/kube/regions/region-clusters.ts';
import { REGIONS } from '../../../src/system/kube/resource-types.ts';
import { proberFor } from '../../../src/system/probes/prober.ts';
import { systemNetwork } from '../../../src/system/probes/system-network.ts';
import { applyCrds } from '../api/kubectl.ts';
import { connect, quiet } from '../connect.ts';

export const NAMESPACE = 'antipode-health';
const never = new AbortController().signal;
const [clock, random] = [systemClock, Math.random];

export interface Observer {
  /** Returns the verdicts published for a region, in order, without consecutive repeats. */
  verdicts(name: string): readonly Verdict[];
  /** `reason: message` of every Event about a region. */
  events(name: string): readonly string[];
  /** Returns how often a region has been reconciled. */
  rounds(name: string): number;
  status(name: string): Promise<RegionHealthStatus>;
  /** Applies a RegionHealth. */
  put(name: string, spec: object): Promise<void>;
  secret(name: string, kubeconfig: string): Promise<void>;
  stop(): Promise<void>;
}

export async function startObserver(lab: Lab): Promise<Observer> {
  await applyCrds(lab.objective);
  const objective = await connect(lab.objective);
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } };
  await objective.apply(namespace, { fieldManager: 'test' }, never);
  const stop = new AbortController();
  const queue = createWorkQueue({ name: 'regions', clock, random, observer: unobservedReconciles });
  const log = quiet;
  const clusters = startRegionClusters(
    {
      objective,
      namespace: NAMESPACE,
      clock,
      log,
      connect: (connection, name) =>
        createCluster(connection, {
          name,
          clock,
          random,
          log,
          openPool: createConnectionPool,
          observer: unobservedClient,
        }),
      onChange: (name) => queue.add(name),
    },
    stop.signal,
  );
  await clusters.synced(stop.signal);
  const seen = {
    verdicts: new Map<string, Verdict[]>(),
    events: new Map<string, string[]>(),
    rounds: new Map<string, number>(),
  };
  const reconcile = regionHealthReconciler({
    accessPolicy: OPEN_TO_ALL,
    objectiveRegion: async () => undefined,
    objective,
    clusters,
    clock,
    log,
    events: {
      record: ({ metadata: { name } }, _type, reason, message) =>
        seen.events.set(name, [...(seen.events.get(name) ?? []), `${reason}: ${message}`]),
    },
    probes: proberFor(clock, systemNetwork(clock)),
    observer: {
      region: (name, verdict) => {
        const before = seen.verdicts.get(name) ?? [];
        if (before.at(-1) !== verdict) seen.verdicts.set(name, [...before, verdict]);
      },
      regionConditions: () => undefined,
      zone: () => undefined,
      forgetRegion: (name) => seen.verdicts.delete(name),
    },
    observerName: 'objective',
    objectiveUid: 'objective',
    observerLinks: { read: async () => new Map(), close: async () => undefined },
    watched: { scenarios: () => [] },
    lifetime: stop.signal,
  });
  const counting: typeof reconcile = async (key, signal) => {
    const next = await reconcile(key, signal);
    seen.rounds.set(key.name, (seen.rounds.get(key.name) ?? 0) + 1);
    return next;
  };
  const running = runController(
    { name: 'regions', queue, workers: 4, reconcile: counting, log, clock, observer: unobservedReconciles },
    stop.signal,
  );
  return {
    verdicts: (name) => seen.verdicts.get(name) ?? [],
    events: (name) => seen.events.get(name) ?? [],
    rounds: (name) => seen.rounds.get(name) ?? 0,
    status: (name) => statusOf(objective, name),
    put: async (name, spec) => {
      await objective.apply(
        { apiVersion: API_VERSION, kind: 'RegionHealth', metadata: { name }, spec },
        { fieldManager: 'test' },
        never,
      );
    },
    secret: async (name, kubeconfig) => {
      const data = { kubeconfig: Buffer.from(kubeconfig).toString('base64') };
      const metadata = { name, namespace: NAMESPACE };
      await objective.apply(
        { apiVersion: 'v1', kind: 'Secret', metadata, data },
        { fieldManager: 'test' },
        never,
      );
    },
    stop: async () => {
      stop.abort();
      await running;
      await lab.objective.kubectl(['delete', 'regionhealths', '--all', '--ignore-not-found']);
      await lab.objective.kubectl(['-n', NAMESPACE, 'delete', 'secrets', '--all', '--ignore-not-found']);
      await objective.close();
    },
  };
}

async function statusOf(objective: Cluster, name: string): Promise<RegionHealthStatus> {
  const object = await objective.get(REGIONS, { name }, never);
  return regionHealthStatus.parse(object?.['status'] ?? {});
}

/** Builds a RegionHealth spec for a lab region, with short timings and one probe per zone. */
export function specFor(cluster: LabCluster, secretName: string): object {
  return {
    region: cluster.region,
    clusterRef: { secretName },
    interval: '1s',
    probeTimeout: '1s',
    probes: cluster.zones.map((zone) => ({ name: zone.name, zone: zone.name, http: { url: zone.probeUrl } })),
    failure: { zones: 2, for: '5s', recoverAfter: '8s' },
  };
}
