/** Looks in the source as whom the movers of a claim must run, at both ends of its copy. */
import { type Fields, fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { hasPrivilegedMovers, userOf } from '../../../domain/volumes/mover-user.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { getOne, listOf, NAMESPACE, POD } from '../kinds.ts';
import { originKey, REPLICATION_SOURCE } from './kinds.ts';

export interface Mover {
  readonly isPrivileged: boolean;
  /** Security context for its Pod; undefined when it is privileged, or when nobody tells. */
  readonly user: Fields | undefined;
}

/** @throws KubeError */
export async function moverOf(claim: KubeObject, source: Cluster, signal: AbortSignal): Promise<Mover> {
  const { namespace = '', name } = claim.metadata;
  const found = await getOne(source, NAMESPACE, { name: namespace }, signal);
  if (hasPrivilegedMovers(found)) return { isPrivileged: true, user: undefined };
  const user = userOf(name, await listOf(source, POD, { namespace }, signal));
  if (user !== undefined) return { isPrivileged: false, user };
  // An application that is scaled to nothing has the files of the one that ran.
  const before = await getOne(source, REPLICATION_SOURCE, originKey(claim), signal);
  return { isPrivileged: false, user: fieldsAt(before, 'spec', 'rsyncTLS', 'moverSecurityContext') };
}
