/** Reads from the source region which user the VolSync movers must run as, at both ends of a PVC's sync. */
import { type Fields, fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { hasPrivilegedMovers, moverSecurityContextFor } from '../../../domain/volumes/volsync-user.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { getOne, listOf, NAMESPACE, POD } from '../kinds.ts';
import { REPLICATION_SOURCE, replicationSourceKey } from './kinds.ts';

export interface VolSyncMoverUser {
  readonly isPrivileged: boolean;
  /** The mover Pod's security context; undefined if it is privileged or no user is known. */
  readonly user: Fields | undefined;
}

/** @throws KubeError */
export async function readMoverUser(
  pvc: KubeObject,
  source: Cluster,
  signal: AbortSignal,
): Promise<VolSyncMoverUser> {
  const { namespace = '', name } = pvc.metadata;
  const namespaceObject = await getOne(source, NAMESPACE, { name: namespace }, signal);
  if (hasPrivilegedMovers(namespaceObject)) return { isPrivileged: true, user: undefined };
  const user = moverSecurityContextFor(name, await listOf(source, POD, { namespace }, signal));
  if (user !== undefined) return { isPrivileged: false, user };
  // The files of an application that is scaled to zero still belong to the user of the last sync.
  const previous = await getOne(source, REPLICATION_SOURCE, replicationSourceKey(pvc), signal);
  return { isPrivileged: false, user: fieldsAt(previous, 'spec', 'rsyncTLS', 'moverSecurityContext') };
}
