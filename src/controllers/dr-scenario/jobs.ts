/**
 * Declares the background jobs of a scenario. Each job has its own queue and worker pool, so that a slow store or an
 * unreachable region delays neither the scenario's reconcile nor the other jobs. Queue names are metric labels.
 */

import type { Transfer } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { ConditionUpdate } from '../../domain/base/conditions.ts';
import { createFenceWatch } from '../../recovery/fencing/fence-watch.ts';
import type { ReplicatorDeps } from '../../replication/replicators/replicator.ts';
import type { Transfers } from '../../replication/volumes/transfers.ts';
import type { Principal } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../../system/kube/controller/work-queue.ts';
import type { DeclareJob, JobQueues, WorkerPool } from '../background-jobs.ts';
import type { ScenarioAccess } from '../scenario-access.ts';
import { type CaptureState, createCaptures } from './capture/capture-queue.ts';
import { createDatabasePoller } from './capture/database-poller.ts';
import { createNamespacePoller } from './capture/missing-namespace-poller.ts';
import { type RunCaptureDeps, runCapture } from './capture/run-capture.ts';
import { type DnsChecksDeps, dnsCheckFeature } from './dns/dns-checks.ts';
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
import { createDeletionChecks } from './ownership/deletion-check.ts';
import { createOwnerRecorder } from './ownership/recorder.ts';
import { discoveryFeature, integrityFeature } from './points/features.ts';
import { createGarbageCollection } from './points/garbage-collection.ts';
import { objectLockFeature } from './points/object-lock.ts';
import { storeCheckFeature } from './points/store-check.ts';
import { previewFeature } from './preview/feature.ts';
import { replicatorFeature } from './replicators/job.ts';
import { standbyFeature } from './standby/feature.ts';
import type { StandbyDeps } from './standby/standby.ts';
import { volumeInspectionFeature, volumeMaintenanceFeature } from './volumes/features.ts';
import { retainedVolumesFeature } from './volumes/retained.ts';

export interface ScenarioJobsDeps
  extends RunCaptureDeps,
    ReplicatorDeps,
    Pick<StandbyDeps, 'events'>,
    Pick<FencingDeps, 'store' | 'isGroupBusy' | 'holderOf'>,
    Pick<ScenarioAccess, 'storeAt'>,
    Pick<DnsChecksDeps, 'authority' | 'resolveHost'> {
  /** Receives the key of a scenario when one of its jobs has a new result. */
  readonly scenarios: Pick<WorkQueue, 'add'>;
  readonly transfers: Pick<Transfers, 'of'>;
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
  const withQueue = (queue: WorkQueue): ScenarioJobsDeps & JobQueues => ({
    ...deps,
    queue,
    callers: deps.scenarios,
  });
  const poolOf = ({ copies, ...pool }: JobPool): WorkerPool => ({
    ...pool,
    ...(copies && {
      isProgressing: ({ namespace = '', name }: Key) =>
        deps.transfers.of({ namespace, name }).some(({ operation }) => copies.includes(operation)),
    }),
  });
  const follow = createFenceWatch();
  return {
    captures: declareJob(
      poolOf({
        name: 'captures',
        workers: 8,
        deadline: VOLUME_COPY_DEADLINE,
        copies: ['Snapshot', 'Backup'],
      }),
      (queue) =>
        createCaptures({ ...withQueue(queue), run: (request, signal) => runCapture(request, deps, signal) }),
    ),
    namespacePoller: declareJob({ name: 'appearances', workers: 2 }, (queue) =>
      createNamespacePoller(withQueue(queue)),
    ),
    databasePoller: declareJob({ name: 'profiles', workers: 2 }, (queue) =>
      createDatabasePoller(withQueue(queue)),
    ),
    garbageCollection: declareJob({ name: 'garbage', workers: 2 }, (queue) =>
      createGarbageCollection({ ...deps, queue }),
    ),
    features: FEATURES.map(
      (feature): RunningFeature => ({
        feature,
        job: declareJob(poolOf(feature.pool), (queue) => feature.create(withQueue(queue))),
      }),
    ),
    deletionChecks: declareJob({ name: 'deletions', workers: 2 }, (queue) =>
      createDeletionChecks(withQueue(queue)),
    ),
    ownerRecords: declareJob({ name: 'owners', workers: 2 }, (queue) =>
      createOwnerRecorder(withQueue(queue)),
    ),
    moveRecords: declareJob({ name: 'moves', workers: 8 }, (queue) => createMoveRecorder(withQueue(queue))),
    fencing: declareJob({ name: 'gates', workers: 32, deadline: STORE_READ_DEADLINE }, (queue) => {
      const poller = declareJob({ name: 'lookouts', workers: 4 }, (regions) =>
        createReachabilityPoller({
          ...deps,
          clusters: { region: (name) => deps.clusters.region(name, NO_SCENARIO) },
          queue: regions,
          callers: queue,
        }),
      );
      return createFenceReconciler({ ...withQueue(queue), poller, follow });
    }),
    fenceGuard: declareJob({ name: 'guards', workers: 8 }, (queue) =>
      createFenceGuard({ ...withQueue(queue), follow }),
    ),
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
