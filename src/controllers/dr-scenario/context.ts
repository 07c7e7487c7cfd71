/** What the phases of a scenario's reconcile depend on, and keep between reconciles. */

import type { Tick } from '../../domain/base/time.ts';
import type { PastCaptures } from '../../domain/executions/protection/past-captures.ts';
import type { Engines } from '../../replication/engines.ts';
import { type Key, keyText } from '../../system/kube/controller/reconciler.ts';
import type { Deps } from '../deps.ts';
import type { RegionOrder } from '../region-order.ts';
import type { ScenarioOwners } from '../scenario-owners.ts';
import type { CaptureDeps } from './capture/capture-with-spec.ts';
import type { GatherDeps } from './gather.ts';
import type { ScenarioJobs } from './jobs.ts';
import type { SyncPointsDeps } from './points/sync-points.ts';
import type { ReportDeps } from './report.ts';
import type { Pacing } from './requeue.ts';

export interface DRScenarioDeps
  extends CaptureDeps,
    GatherDeps,
    SyncPointsDeps,
    ReportDeps,
    Deps<'transfers'> {
  readonly jobs: ScenarioJobs;
  readonly regionOrder: Pick<RegionOrder, 'standingOf' | 'isGroupBusy'>;
  readonly owners: Pick<ScenarioOwners, 'standingOf' | 'shortfallOf' | 'successorAsOf'>;
  readonly pacing: Pacing;
  readonly engines: Omit<Engines, 'of'>;
}

export interface Context extends DRScenarioDeps {
  /** The recent captures of each scenario, by `namespace/name`. */
  readonly histories: Map<string, PastCaptures>;
  /** When this process begins to reconcile each scenario. */
  readonly starts: Map<string, Tick>;
}

/** Cancels every job that depends on the direction of replication, and drops what is cached about the source and recovery regions. */
export function resetReplication(key: Key, { jobs, histories, engines }: Context): void {
  histories.delete(keyText(key));
  const { fencing: _fencing, fenceGuard: _guard, moveRecords: _records, ...others } = jobs;
  const { standingOrders: _orders, features, ...replicationJobs } = others;
  for (const job of Object.values(replicationJobs)) job.cancel(key);
  for (const { job } of features) job.cancel(key);
  engines.releaseLogs(key);
  engines.forget({ ...key, namespace: key.namespace ?? '' });
}
