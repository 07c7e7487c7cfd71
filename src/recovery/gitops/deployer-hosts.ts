/** The clusters in which a region's deployers run: the region itself, and its management cluster. */

import type { Clock, Millis } from '../../domain/base/time.ts';
import type { Destination } from '../../domain/graph/gitops/deployers.ts';
import type { Cluster, ClusterAccess } from '../../system/kube/cluster.ts';
import { NAMESPACES } from '../../system/kube/resource-types.ts';
import { outcomeOf, withSecondAttempt } from '../../system/request-outcome.ts';
import { withinDeadline } from '../../system/runtime/deadline.ts';

export type DeployedRegion = Pick<Extract<ClusterAccess, { kind: 'available' }>, 'cluster' | 'management'>;

export interface DeployerHost extends Destination {
  readonly cluster: Cluster;
}

/** The Argo CD that EKS manages refers to a cluster by its ARN, and calls its own `local-cluster`. */
const defaultNames = ({ name, server, arn }: Cluster): readonly string[] =>
  [name, `${name}-kubeconfig`, server].concat(arn ?? []);

export const localHost = (cluster: Cluster): DeployerHost => ({
  cluster,
  isLocal: true,
  names: [...defaultNames(cluster), 'local-cluster'],
});

export interface TimeLimit {
  readonly clock: Clock;
  readonly time: Millis;
  /** A cluster that gives no answer at all for this long does not get the rest of `time`. */
  readonly silence?: Millis | undefined;
}

/**
 * Runs `work` if the region has a management cluster. That may have failed together with the source region, so its
 * errors are a result and never hold up a recovery. `work` must be idempotent.
 */
export async function inManagementCluster<T>(
  { cluster, management }: DeployedRegion,
  { clock, time, silence }: TimeLimit,
  signal: AbortSignal,
  work: (host: DeployerHost, signal: AbortSignal) => Promise<T>,
): Promise<{ readonly value?: T; readonly problem?: string }> {
  if (management === undefined) return {};
  const { access, destinations: names = defaultNames(cluster) } = management;
  const failed = (cause: string) => ({
    problem: `the management cluster of ${cluster.name} cannot be used: ${cause}`,
  });
  if (access.kind === 'unavailable') return failed(access.message);
  const host = { cluster: access.cluster, isLocal: false, names };
  // Any other outcome than silence, even a refusal, is left to `work`.
  const ping = (bounded: AbortSignal) =>
    outcomeOf(host.cluster.get(NAMESPACES, { name: 'kube-system' }, bounded, { isUrgent: true }), bounded);
  const run = async (): Promise<T> => {
    if (silence !== undefined) await withinDeadline(clock, silence, signal, ping);
    return withinDeadline(clock, time, signal, (bounded) =>
      withSecondAttempt(() => work(host, bounded), bounded),
    );
  };
  const outcome = await outcomeOf(run(), signal);
  if (outcome.kind === 'done') return { value: outcome.value };
  return failed(
    outcome.from === 'deadline' ? `${host.cluster.name} did not respond in time` : outcome.error.message,
  );
}
