/** Runs the operator's execution controller for one failover, with the user's credentials. */

import { setMaxListeners } from 'node:events';
import { scenarioLabel } from '../../api/ownership.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { drExecutionReconciler } from '../../controllers/dr-execution/controller.ts';
import { type ExecutionDeps, ignore, standaloneDeps } from '../../controllers/dr-execution/deps.ts';
import { createHookRuns, HOOKS_DEADLINE } from '../../controllers/dr-execution/running/hook-runs.ts';
import { platformReads } from '../../controllers/shared-controllers.ts';
import { type Clock, seconds } from '../../domain/base/time.ts';
import { OPEN_TO_ALL } from '../../domain/records/access/grant.ts';
import type { Outside } from '../../outside/outside.ts';
import { externalDnsPublisher } from '../../recovery/dns/external-dns.ts';
import type { OpenPoint, Regions } from '../../replication/engine.ts';
import { createEngines } from '../../replication/engines.ts';
import { summaryOf } from '../../replication/points/list.ts';
import { withConfirmation } from '../../replication/points/ownership-marker.ts';
import { clusterLimits } from '../../replication/restore/cluster-limits.ts';
import { createTransfers } from '../../replication/volumes/transfers.ts';
import type { Cluster, Clusters } from '../../system/kube/cluster.ts';
import { confinedCluster } from '../../system/kube/confined-cluster.ts';
import { runController } from '../../system/kube/controller/controller-loop.ts';
import { after, type Key } from '../../system/kube/controller/reconciler.ts';
import { createWorkQueue, RETRY_BACKOFF } from '../../system/kube/controller/work-queue.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { unobservedReconciles } from '../../system/kube/observers.ts';
import { unlimitedMemory } from '../../system/memory/size-limits.ts';
import { isRejection } from '../../system/request-outcome.ts';
import type { Random } from '../../system/runtime/backoff.ts';
import { FINISHED } from '../../system/runtime/deadline.ts';
import type { Log } from '../../system/runtime/log.ts';
import { createSlots } from '../../system/runtime/slots.ts';
import type { SecretReader } from '../../system/store/secrets.ts';
import type { Store } from '../../system/store/store.ts';
import { isReleasedInStore } from './stored-scenarios.ts';

export interface EmergencyDeps extends Pick<ExecutionDeps, 'agentPings' | 'isRehearsal'> {
  readonly objective: Cluster;
  /** Named after the recovery region. */
  readonly target: Cluster;
  /** Named after its context. Undefined if it does not answer, or must be left alone. */
  readonly source: Cluster | undefined;
  readonly point: OpenPoint;
  readonly store: Store;
  /** The same store as mover Pods reach it. */
  readonly place: StoreSpec;
  /** Provides the recovery key and the credentials that `place` names. */
  readonly secrets: SecretReader;
  readonly outside: Outside;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

const RETRY_DELAY = seconds(2);
export const WITHOUT_RULES = 'the recovery point does not record which objects the scenario may read';

/** Resolves when the execution has ended. @throws KubeError if retrying cannot help, or the signal's reason */
export async function runExecution(key: Key, deps: EmergencyDeps, signal: AbortSignal): Promise<void> {
  const { clock, random, log } = deps;
  const stop = new AbortController();
  const lifetime = AbortSignal.any([signal, stop.signal]);
  setMaxListeners(0, lifetime);
  const loop = { name: 'hooks', clock, log, observer: unobservedReconciles };
  const queue = createWorkQueue({ ...loop, random, backoff: RETRY_BACKOFF });
  const hooks = createHookRuns({ hooks: queue, executions: { add: ignore }, clock });
  const hookLoop = runController(
    { ...loop, queue, workers: 8, reconcile: hooks.reconcile, runDeadline: HOOKS_DEADLINE },
    lifetime,
  );
  const reconcile = drExecutionReconciler({ ...executionDeps(deps), hooks, lifetime });
  try {
    for (;;) {
      const next = await reconcile(key, lifetime).catch((error: unknown) => {
        if (lifetime.aborted || !isTransient(error)) throw error;
        log.warn({}, `${error.message}; retrying`);
        return after(RETRY_DELAY);
      });
      if (next.kind === 'done') return;
      await clock.sleep(next.delay, lifetime);
    }
  } finally {
    stop.abort(FINISHED);
    await hookLoop;
  }
}

/** A conflict means that another run has taken over the journal. */
const isTransient = (error: unknown): error is KubeError =>
  error instanceof KubeError && !isRejection(error) && error.code !== 'Conflict';

export function executionDeps(deps: EmergencyDeps): Omit<ExecutionDeps, 'hooks' | 'lifetime'> {
  const { objective, target, source, point, store, place, secrets, clock, random, log, outside } = deps;
  const { objective: objectiveUid, name, scenario: owner, sourceRegion } = point.manifest;
  const { scenarioRecord: record } = point.manifest;
  // The user's credentials reach other teams' objects, so the final capture keeps the rules that the point has signed.
  const rules = record?.sourceRules ?? [];
  const grant = rules !== 'open' && { region: sourceRegion, namespace: owner.namespace, rules };
  const confined = (from: Regions): Regions =>
    grant ? { ...from, source: confinedCluster(from.source, grant, [scenarioLabel(owner)]) } : from;
  const regions = [target, source && { ...source, name: sourceRegion }];
  const clusters: Clusters = {
    objective,
    region: (region) => {
      const cluster = regions.find((one) => one?.name === region);
      return cluster
        ? { kind: 'available', cluster }
        : { kind: 'unavailable', reason: 'RegionNotFound', message: 'it does not answer in your kubeconfig' };
    },
  };
  const engines = createEngines({
    stores: { place: () => place, locate: () => place, at: () => store },
    clusters,
    clock,
    log,
    limits: clusterLimits(clock),
    mirrors: undefined,
    memory: unlimitedMemory(),
    moverServices: {
      secrets,
      random,
      slots: createSlots(),
      transfers: createTransfers(clock, ignore),
      renewals: new Map(),
      autoscalingOf: () => undefined,
    },
    // Acting as the operator that made the point lets the recovery use its pre-filled volumes.
    objective: objectiveUid,
  });
  return {
    ...standaloneDeps(objective, clock),
    objective,
    objectiveUid,
    clusters,
    clock,
    log,
    accessPolicy: OPEN_TO_ALL,
    engine: (spec) => {
      const { engine } = engines.of(spec);
      // The final capture must record the whole scenario, and the one that runs here lacks its DNS records.
      const capture: typeof engine.capture = async (scenario, used, from, signal) =>
        record?.sourceRules === undefined
          ? { kind: 'incomplete', messages: [WITHOUT_RULES] }
          : engine.capture({ ...scenario, record }, used, confined(from), signal);
      return { ...engine, capture };
    },
    restorer: (spec) => engines.of(spec).restorer,
    mover: (spec) => engines.of(spec).mover,
    points: (spec) => {
      const { points } = engines.of(spec);
      // The point is chosen and open already, and other points must not be able to block it.
      return {
        ...points,
        verify: (final, used, from, signal) => points.verify(final, used, confined(from), signal),
        list: async (_, reading) => [await withConfirmation(summaryOf(point), store, reading)],
        open: async (wanted, opening) => (wanted === name ? point : points.open(wanted, opening)),
      };
    },
    storePlace: () => place,
    store: () => store,
    agentStore: store,
    agentPings: deps.agentPings,
    isRehearsal: deps.isRehearsal === true,
    isReleased: (label, signal) => isReleasedInStore(label, store, signal),
    announcer: externalDnsPublisher(objective),
    platforms: platformReads(clock),
    replicatorServices: {
      secrets,
      random,
      network: outside.network,
      openBucket: outside.openBucket,
      allowedUrls: () => undefined,
      objectiveUid: undefined,
      signingKey: async (_, secretName) => ({
        kind: 'unreadable',
        message: `Secret ${secretName} is in the objective cluster`,
      }),
    },
    authority: outside.authority,
    resolveHost: outside.resolveHost,
  };
}
