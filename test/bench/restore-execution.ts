/**
 * Times complete DRExecutions of an in-memory recovery point, using the operator's reconciler on real clusters. The
 * scenario has no DNS records.
 */

import type { KubeObject } from '../../src/api/object.ts';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import {
  type DRExecutionSpec,
  type DRExecutionStatus,
  drExecutionKind,
  drExecutionStatus,
} from '../../src/api/v1alpha1/dr-execution.ts';
import { drScenarioKind, drScenarioSpec } from '../../src/api/v1alpha1/dr-scenario.ts';
import { drExecutionReconciler } from '../../src/controllers/dr-execution/controller.ts';
import type { ExecutionDeps } from '../../src/controllers/dr-execution/deps.ts';
import { publishStatus, resourceOf } from '../../src/controllers/resources.ts';
import { seconds } from '../../src/domain/base/time.ts';
import { HELPER_NAME } from '../../src/domain/objects/own-names.ts';
import { OPEN_TO_ALL } from '../../src/domain/records/access/grant.ts';
import { externalDnsPublisher } from '../../src/recovery/dns/external-dns.ts';
import type { OpenPoint } from '../../src/replication/engine.ts';
import type { ScenarioIdentity } from '../../src/replication/scenario.ts';
import { systemClock } from '../../src/system/clock.ts';
import { authority } from '../../src/system/dns/authoritative.ts';
import { hostResolver } from '../../src/system/dns/resolve-host.ts';
import type { Cluster } from '../../src/system/kube/cluster.ts';
import type { Store } from '../../src/system/store/store.ts';
import { quiet } from '../e2e/connect.ts';
import { NO_REPLICATOR_SERVICES } from '../support/replicators.ts';
import { type AllServices, servicesOf } from '../support/services.ts';

const never = new AbortController().signal;
const ignore = (): void => undefined;

export interface Measured {
  readonly status: DRExecutionStatus;
  /** From the creation to the last reconcile, in milliseconds. */
  readonly total: number;
  /** From the creation to the last object written in the recovery cluster, in milliseconds. */
  readonly written: number;
  /** From the creation of a DR test's helper until its isolation is verified, in milliseconds. */
  readonly probed: number;
}

interface Storage {
  readonly engine: AllServices;
  readonly store: Store;
}

/** Creates an execution and drives it to its end. */
export type MeasureExecution = (kind: DRExecutionSpec['kind']) => Promise<Measured>;

/**
 * One reconciler runs all executions of the scenario, as in the operator, so later ones may benefit from its caches.
 * @param namespace a new namespace for the scenario in the objective cluster, where the CRDs must be installed
 * @param pointFor builds the recovery point for the scenario
 */
export async function scenarioToMeasure(
  clusters: { readonly objective: Cluster; readonly recovery: Cluster },
  storage: Storage,
  namespace: string,
  pointFor: (scenario: ScenarioIdentity) => OpenPoint,
): Promise<MeasureExecution> {
  const { objective } = clusters;
  const point = await declare(objective, namespace, pointFor);
  const recovery = watched(clusters.recovery);
  const reconcile = drExecutionReconciler(depsOf(objective, recovery.cluster, storage, point));
  let count = 0;
  return async (kind) => {
    count += 1;
    const metadata = { name: `${kind.toLowerCase()}-${count}`, namespace };
    const spec = { scenario: 'load', kind, reason: 'measurement' };
    const execution = { apiVersion: API_VERSION, kind: 'DRExecution', metadata, spec };
    const created = performance.now();
    const timestamps = recovery.begin(created);
    await objective.apply(execution, { fieldManager: 'test' }, never);
    for (let next = await reconcile(metadata, never); next.kind !== 'done';) {
      await systemClock.sleep(next.delay, never);
      next = await reconcile(metadata, never);
    }
    const total = performance.now() - created;
    const { written, probeBegun, probeEnded } = timestamps;
    const status = await statusOf(objective, metadata);
    return { status, total, written: written - created, probed: probeEnded - probeBegun };
  };
}

/** Timestamps within one execution, from `performance.now()`. */
interface Timestamps {
  written: number;
  probeBegun: number;
  probeEnded: number;
}

/** Wraps a cluster to record the times of its calls since the last `begin`. */
function watched(cluster: Cluster): {
  readonly cluster: Cluster;
  readonly begin: (now: number) => Timestamps;
} {
  const at = (now: number): Timestamps => ({ written: now, probeBegun: now, probeEnded: now });
  let timestamps = at(0);
  const noting: Cluster = {
    ...cluster,
    create: async (object, signal, options) => {
      if (object.metadata.name === HELPER_NAME && object.kind === 'Service')
        timestamps.probeBegun = performance.now();
      if (object.metadata.name === HELPER_NAME && object.kind === 'ConfigMap')
        timestamps.probeEnded = performance.now();
      const created = await cluster.create(object, signal, options);
      timestamps.written = performance.now();
      return created;
    },
  };
  const begin = (now: number): Timestamps => {
    timestamps = at(now);
    return timestamps;
  };
  return { cluster: noting, begin };
}

async function declare(
  objective: Cluster,
  namespace: string,
  pointFor: (scenario: ScenarioIdentity) => OpenPoint,
): Promise<OpenPoint> {
  const home: KubeObject = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } };
  await objective.apply(home, { fieldManager: 'test' }, never);
  const spec = drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: [namespace] },
  });
  const scenario = await objective.apply(
    { apiVersion: API_VERSION, kind: 'DRScenario', metadata: { name: 'load', namespace }, spec },
    { fieldManager: 'test' },
    never,
  );
  const point = pointFor({ namespace, name: 'load', uid: scenario.metadata.uid ?? '' });
  const { name, capturedAt, objects } = point.manifest;
  const listed = {
    name,
    capturedAt,
    verifiedAt: capturedAt,
    objects: objects.length,
    bytes: 1,
    digest: point.digest,
  };
  const accepted = {
    activeRegion: 'eu-west',
    acceptedSpec: spec,
    recoveryPoint: listed,
    recoveryPoints: [listed],
  };
  await publishStatus(objective, drScenarioKind, scenario, accepted, never);
  return point;
}

function depsOf(
  objective: Cluster,
  recovery: Cluster,
  { engine, store }: Storage,
  point: OpenPoint,
): ExecutionDeps {
  const unexpected = (): never => {
    throw new Error('an execution unexpectedly used this dependency');
  };
  const withPoint: AllServices = { ...engine, open: async () => point };
  return {
    objective,
    accessPolicy: OPEN_TO_ALL,
    clusters: { objective, region: () => ({ kind: 'available', cluster: recovery }) },
    ...servicesOf(() => withPoint),
    storePlace: () => ({ filesystem: { path: '/nowhere' } }),
    store: () => store,
    replicatorServices: NO_REPLICATOR_SERVICES,
    announcer: externalDnsPublisher(objective),
    authority: authority({ timeout: seconds(1) }),
    resolveHost: hostResolver({ timeout: seconds(1) }),
    hooks: { stateOf: unexpected, forget: ignore },
    evidence: { add: ignore },
    clock: systemClock,
    log: quiet,
    events: { record: ignore },
    observer: { executionStep: ignore, execution: ignore },
    objectiveUid: undefined,
    probeImage: 'antipode',
    lifetime: never,
  };
}

async function statusOf(
  objective: Cluster,
  key: { readonly namespace: string; readonly name: string },
): Promise<DRExecutionStatus> {
  const object = await objective.get(resourceOf(drExecutionKind), key, never);
  return drExecutionStatus.parse(object?.['status'] ?? {});
}
