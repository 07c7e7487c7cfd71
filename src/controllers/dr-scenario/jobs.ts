/**
 * Declares the background jobs of a scenario. Each job has its own queue and worker pool, so that a slow store or an
 * unreachable region delays neither the scenario's reconcile nor the other jobs. Queue names are metric labels.
 */

import type { Transfer } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { ConditionUpdate } from '../../domain/base/conditions.ts';
import { createFenceWatch } from '../../recovery/fencing/fence-watch.ts';
import type { ReplicatorDeps } from '../../replication/replicators/replicator.ts';
import type { Principal } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../../system/kube/controller/work-queue.ts';
import type { DeclareJob, JobQueues, WorkerPool } from '../background-jobs.ts';
import type { Deps } from '../deps.ts';
import { type RunCaptureDeps, runCapture } from './capture/capture.ts';
import { type CaptureState, createCaptures } from './capture/capture-queue.ts';
import { createDatabasePoller } from './capture/database-poller.ts';
import { createNamespacePoller } from './capture/missing-namespace-poller.ts';
import { dnsCheckFeature } from './dns/dns-checks.ts';
import { feasibilityFeature } from './feasibility/feature.ts';
import {
  type Feature,
  type FeatureJob,
  type FeatureRun,
  type Findings,
  type JobPool,
  STORE_READ_DEADLINE,
  type StatusFacts,
  VOLUME_COPY_DEADLINE,
} from './feature.ts';
import { createFenceGuard } from './fencing/fence-guard.ts';
import { createFenceReconciler } from './fencing/fence-reconciler.ts';
import { createMoveRecorder } from './fencing/move-recorder.ts';
import { createReachabilityPoller } from './fencing/reachability-poller.ts';
import type { FencingDeps } from './fencing/read-fences.ts';
import { createStandingOrders } from './fencing/standing-order.ts';
import { createDeletionChecks } from './ownership/deletion-check.ts';
import { createOwnerRecorder } from './ownership/recorder.ts';
import { discoveryFeature, integrityFeature } from './points/features.ts';
import { createGarbageCollection } from './points/garbage-collection.ts';
import { objectLockFeature } from './points/object-lock.ts';
import { storeCheckFeature } from './points/store-check.ts';
import { previewFeature } from './preview/feature.ts';
import { replicatorFeature } from './replicators/job.ts';
import { standbyFeature } from './standby/standby-view.ts';
import { volumeInspectionFeature, volumeMaintenanceFeature } from './volumes/features.ts';
import { retainedVolumesFeature } from './volumes/retained.ts';

export interface ScenarioJobsDeps
  extends Omit<RunCaptureDeps, 'clusters'>,
    ReplicatorDeps,
    Pick<FencingDeps, 'isGroupBusy' | 'holderOf' | 'platforms'>,
    Deps<
      'restorer' | 'mover' | 'storeAt' | 'authority' | 'resolveHost' | 'transfers' | 'events' | 'agentStore'
    > {
  /** Receives the key of a scenario when one of its jobs has a new result. */
  readonly scenarios: Pick<WorkQueue, 'add'>;
}

/** For work that all scenarios share, and that needs no namespace. */
const NO_SCENARIO: Principal = { namespace: '', name: '' };

/** In the order in which a reconcile starts them. */
export const FEATURES: readonly Feature<(deps: ScenarioJobsDeps & JobQueues) => FeatureJob>[] = [
  feasibilityFeature,
  standbyFeature,
  volumeMaintenanceFeature,
  previewFeature,
  dnsCheckFeature,
  discoveryFeature,
  integrityFeature,
  storeCheckFeature,
  objectLockFeature,
  volumeInspectionFeature,
  replicatorFeature,
  retainedVolumesFeature,
];

export function createScenarioJobs(deps: ScenarioJobsDeps, declareJob: DeclareJob) {
  const poolOf = ({ copies, ...pool }: JobPool): WorkerPool => ({
    ...pool,
    ...(copies && {
      isProgressing: ({ namespace = '', name }: Key) =>
        deps.transfers.of({ namespace, name }).some(({ operation }) => copies.includes(operation)),
    }),
  });
  const job = <Job extends FeatureJob>(pool: JobPool, create: (deps: ScenarioJobsDeps & JobQueues) => Job) =>
    declareJob(poolOf(pool), (queue) => create({ ...deps, queue, callers: deps.scenarios }));
  const follow = createFenceWatch();
  return {
    captures: job(
      { name: 'captures', workers: 8, deadline: VOLUME_COPY_DEADLINE, copies: ['Snapshot', 'Backup'] },
      (queued) => createCaptures({ ...queued, run: (request, signal) => runCapture(request, deps, signal) }),
    ),
    namespacePoller: job({ name: 'appearances', workers: 2 }, createNamespacePoller),
    databasePoller: job({ name: 'profiles', workers: 2 }, createDatabasePoller),
    garbageCollection: job({ name: 'garbage', workers: 2 }, createGarbageCollection),
    features: FEATURES.map(
      (feature): RunningFeature => ({ feature, job: job(feature.pool, feature.create) }),
    ),
    deletionChecks: job({ name: 'deletions', workers: 2 }, createDeletionChecks),
    ownerRecords: job({ name: 'owners', workers: 2 }, createOwnerRecorder),
    moveRecords: job({ name: 'moves', workers: 8 }, createMoveRecorder),
    standingOrders: job({ name: 'orders', workers: 8 }, createStandingOrders),
    fencing: job({ name: 'gates', workers: 32, deadline: STORE_READ_DEADLINE }, (queued) => {
      const clusters = { region: (name: string) => deps.clusters.region(name, NO_SCENARIO) };
      const poller = declareJob({ name: 'lookouts', workers: 4 }, (queue) =>
        createReachabilityPoller({ ...deps, clusters, queue, callers: queued.queue }),
      );
      return createFenceReconciler({ ...queued, poller, follow });
    }),
    fenceGuard: job({ name: 'guards', workers: 8 }, (queued) => createFenceGuard({ ...queued, follow })),
  };
}

interface RunningFeature {
  readonly feature: Feature;
  readonly job: Pick<FeatureJob, 'cancel'>;
}

type DeclaredJobs = Omit<ReturnType<typeof createScenarioJobs>, 'features'>;

/** The jobs as the scenario controller uses them. Only the worker pools call `reconcile`. */
export type ScenarioJobs = {
  readonly [Name in keyof DeclaredJobs]: Omit<DeclaredJobs[Name], 'reconcile'>;
} & {
  readonly features: readonly RunningFeature[];
};

export interface JobResults extends Findings, Pick<StatusFacts, 'capture' | 'announcements'> {
  /** What each feature's `start` has returned. */
  readonly results?: ReadonlyMap<Feature, unknown>;
  /** Updates to the fencing conditions. */
  readonly fences?: readonly ConditionUpdate[];
  readonly transfers?: readonly Transfer[];
  /** Whether a capture is waiting or running. */
  readonly replication: CaptureState;
}

export function startFeatures(
  { features }: ScenarioJobs,
  run: FeatureRun,
): Findings & Pick<JobResults, 'results'> {
  const results = new Map<Feature, unknown>();
  const findings: Findings = {};
  for (const { feature, job } of features) {
    results.set(feature, feature.start(job, { ...run, ...findings }));
    Object.assign(findings, feature.findings?.(results.get(feature)));
  }
  return { ...findings, results };
}
