/** The names of our VolSync objects, and a check that both regions allow us to use them. */

import type { KubeObject } from '../../../api/object.ts';
import { boundedName, LABEL_LIMIT } from '../../../api/ownership.ts';
import { millis } from '../../../domain/base/time.ts';
import { VOLSYNC_API } from '../../../domain/objects/kinds.ts';
import { REPLICATION_DESTINATION, REPLICATION_SOURCE } from '../../../domain/objects/method-kinds.ts';
import type { NamespacedName } from '../../../domain/records/scenario/replicator-subjects.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { isServedNow, typeOf } from '../../../system/kube/requests.ts';
import { DRY_RUN_NAME, mayCreate } from '../kinds.ts';

export type Key = NamespacedName;

/** Returns the key of a PVC's ReplicationSource. Its ReplicationDestination has the same name. */
export const replicationSourceKey = ({ metadata: { namespace = '', name } }: KubeObject): Key => ({
  namespace,
  name: boundedName(`antipode-${name}`, LABEL_LIMIT),
});

/**
 * Returns why VolSync cannot be used, as a clause; undefined if it can.
 * @param namespace the namespace of any protected PVC
 * @throws KubeError
 */
export async function volSyncProblem(
  namespace: string,
  source: Cluster,
  recovery: Cluster | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  const ends = [
    { cluster: source, kind: REPLICATION_SOURCE },
    ...(recovery === undefined ? [] : [{ cluster: recovery, kind: REPLICATION_DESTINATION }]),
  ];
  // Each capture refreshes the source's discovery. The recovery region's is refreshed only where VolSync is in use.
  const isInSource = (await typeOf(source, REPLICATION_SOURCE, signal)) !== undefined;
  const served = await Promise.all(
    ends.map(async ({ cluster, kind }) =>
      isInSource ? isServedNow(cluster, kind, signal) : (await typeOf(cluster, kind, signal)) !== undefined,
    ),
  );
  const missing = ends.filter((_, index) => served[index] === false);
  if (missing.length > 0) return `VolSync is not installed in ${namesOf(missing)}`;
  const allowed = await Promise.all(
    ends.map(({ cluster, kind }) => {
      const metadata = { namespace, name: DRY_RUN_NAME };
      return mayCreate({ apiVersion: VOLSYNC_API, kind: kind.kind, metadata, spec: {} }, cluster, signal);
    }),
  );
  const denied = ends.filter((_, index) => allowed[index] === false);
  return denied.length === 0
    ? undefined
    : `Antipode's user may not create VolSync objects in ${namesOf(denied)}: install the chart there with volumes.volsync=true`;
}

const namesOf = (ends: readonly { readonly cluster: Cluster }[]): string =>
  ends.map(({ cluster }) => cluster.name).join(' and ');

export const POLL_INTERVAL = millis(500);
