/**
 * Deletes the leftovers of finished or deleted DR tests from a region. They remain if the region was unreachable when
 * the test ended, a failover interrupted the test, or its DRExecution was deleted.
 */
import type { KubeObject } from '../api/object.ts';
import { DR_TEST_LABEL } from '../domain/dr-test/network-policies.ts';
import { seconds } from '../domain/time.ts';
import { drTestOwnerOf } from '../dr-test/ownership.ts';
import { listDrTestNamespaces, removeDrTest } from '../dr-test/remove.ts';
import type { Clusters } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import type { Log } from '../kube/log.ts';
import { after, done, type Reconcile } from '../kube/reconciler.ts';
import { findExecution } from './executions.ts';

export interface DrTestCleanupDeps {
  readonly clusters: Clusters;
  /** The UID of the objective cluster. Other installations may run tests in the same region. */
  readonly objectiveUid: string | undefined;
  readonly log: Log;
}

/** The interval while a deletion is in progress. */
const POLL_INTERVAL = seconds(5);
/** The interval while the region is unreachable. */
const RETRY_DELAY = seconds(30);

/** The reconciler's keys are region names. */
export function drTestCleanupReconciler({ clusters, objectiveUid, log }: DrTestCleanupDeps): Reconcile {
  const isLeftover = async (namespace: KubeObject, signal: AbortSignal): Promise<boolean> => {
    const owner = drTestOwnerOf(namespace);
    if (owner === undefined || owner.objective !== objectiveUid) return false;
    const execution = await findExecution(owner, clusters.objective, signal);
    return execution === undefined || execution.uid !== owner.uid || execution.isEnded;
  };
  return async ({ name: region }, signal) => {
    const access = clusters.region(region);
    if (access.kind === 'unavailable') return done;
    const { cluster } = access;
    try {
      const leftovers = new Set<string>();
      for (const namespace of await listDrTestNamespaces(cluster, undefined, signal))
        if (await isLeftover(namespace, signal))
          leftovers.add(namespace.metadata.labels?.[DR_TEST_LABEL] ?? '');
      for (const id of leftovers) {
        const deleting = await removeDrTest(cluster, id, signal);
        log.info({ cluster: region, drill: id, going: deleting }, 'removing the leftovers of a DR test');
      }
      return leftovers.size === 0 ? done : after(POLL_INTERVAL);
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      // Without permission to list namespaces, no DR test can have run in this region.
      return error.denial === 'rbac' ? done : after(RETRY_DELAY);
    }
  };
}
