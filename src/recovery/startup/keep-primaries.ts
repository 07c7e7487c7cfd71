/** Prepares CloudNativePG Clusters for the end of a fence, or of a restore in place. See domain/data/cloudnative-pg/restarts.ts. */
import { type KubeObject, objectKey } from '../../api/object.ts';
import { CLUSTER_LABEL } from '../../domain/data/cloudnative-pg/cluster.ts';
import {
  coldStartStatus,
  isOfCluster,
  labelledPrimary,
  stoppedPrimary,
} from '../../domain/data/cloudnative-pg/restarts.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import { CNPG_CLUSTERS } from '../../replication/replicators/cloudnative-pg/site.ts';
import { applyStatus } from '../../replication/restore/apply-status.ts';
import { listOf } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import type { StartContext } from './context.ts';

interface Pvcs {
  /** Those whose Pods were stopped. */
  readonly stopped: readonly KubeObject[];
  /** Those that have got earlier data, with their labels of that time. */
  readonly restored?: readonly KubeObject[] | undefined;
}

/**
 * Idempotent. The application must start again, so a refusal only warns, as does any failure once it is overdue.
 * @throws KubeError
 */
export async function keepPrimaries(
  { stopped, restored = [] }: Pvcs,
  { cluster, warn, isOverdue }: Pick<StartContext, 'cluster' | 'warn'> & { readonly isOverdue: boolean },
  signal: AbortSignal,
): Promise<void> {
  const attempt = async (subject: string, work: Promise<unknown>): Promise<void> => {
    const outcome = await outcomeOf(work, signal);
    if (outcome.kind === 'done') return;
    if (outcome.kind !== 'refused' && !isOverdue) throw outcome.error;
    warn(`${subject} may promote a standby: ${outcome.error.message}. Check that its primary is unchanged`);
  };
  const pvcs = stopped.filter(({ metadata }) => metadata.labels?.[CLUSTER_LABEL] !== undefined);
  const keepIn = async (namespace: string): Promise<void> => {
    const pods = (await listOf(cluster, PODS, { namespace }, signal)).filter((pod) => !hasTerminated(pod));
    for (const live of await listOf(cluster, CNPG_CLUSTERS, { namespace }, signal)) {
      const primary = stoppedPrimary(live, pods, labelledPrimary(live, restored));
      if (primary === undefined || !pvcs.some((pvc) => isOfCluster(pvc, live))) continue;
      await attempt(
        `${objectKey(live)}, whose primary was ${primary},`,
        applyStatus(cluster, live, coldStartStatus(live, primary), signal),
      );
    }
  };
  for (const namespace of new Set(pvcs.flatMap(({ metadata }) => metadata.namespace ?? [])))
    await attempt(`A CloudNativePG Cluster in ${namespace}`, keepIn(namespace));
}
