/** Identifies a cluster by the UID of its kube-system namespace, which lasts as long as the cluster. */

import type { Log } from '../runtime/log.ts';
import type { Cluster } from './cluster.ts';
import { ifPermitted } from './requests.ts';
import { NAMESPACES } from './resource-types.ts';

/** @throws KubeError, with code Forbidden if RBAC denies the read */
export async function readClusterUid(
  cluster: Pick<Cluster, 'get'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  return (await cluster.get(NAMESPACES, { name: 'kube-system' }, signal))?.metadata.uid;
}

/** @returns undefined, after logging a warning, if RBAC denies the read. @throws KubeError for other failures */
export function clusterUid(
  cluster: Pick<Cluster, 'get'>,
  log: Log,
  signal: AbortSignal,
): Promise<string | undefined> {
  const remedy =
    'grant the operator permission to get it, or the recovery points of recreated scenarios are never pruned';
  return ifPermitted(
    () => readClusterUid(cluster, signal),
    (problem) => void log.warn({ problem }, `namespace kube-system cannot be read: ${remedy}`),
  );
}
