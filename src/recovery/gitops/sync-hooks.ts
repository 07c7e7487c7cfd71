/** Cleans up after the Argo CD syncs that a suspension has cancelled. */

import { HOOK_FINALIZER, hasHadPods } from '../../domain/graph/gitops/deployers.ts';
import { describeTracker, trackerOf } from '../../domain/graph/gitops/tracking.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listIn, removeExactly } from '../../system/kube/requests.ts';
import { JOBS } from '../../system/kube/resource-types.ts';

/**
 * Removes the finalizer from hook Jobs, and deletes those that never had a Pod: they would run an earlier release's
 * hook on the restored data, or block the next sync. Idempotent.
 * @param titles of the suspended Applications
 * @throws KubeError
 */
export async function releaseHooks(
  cluster: Cluster,
  namespaces: readonly string[],
  titles: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (titles.length === 0) return;
  for (const job of await listIn(cluster, JOBS, { namespaces }, signal)) {
    const { finalizers = [], uid } = job.metadata;
    const tracker = trackerOf(job);
    const isSuspended = tracker !== undefined && titles.includes(describeTracker(tracker));
    if (!isSuspended || !finalizers.includes(HOOK_FINALIZER)) continue;
    // The finalizer goes last, because a retry finds the Job by it.
    if (!hasHadPods(job)) await removeExactly(cluster, JOBS, job, signal);
    const metadata = { uid, finalizers: finalizers.filter((name) => name !== HOOK_FINALIZER) };
    await cluster.mergePatch(JOBS, job.metadata, { metadata }, signal);
  }
}
