/**
 * Handles an owned object that differs from the captured one in immutable fields. It is reported or, with
 * `conflicts: Recreate`, deleted and recreated. It is deleted only if the target would accept the replacement, and
 * never if data would be lost or it has returned before. Nothing here waits: the caller retries until it is gone.
 */
import { isDeepStrictEqual } from 'node:util';
import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { VOLUME_KINDS } from '../../domain/graph/selection/omitted-objects.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { Cluster, Propagation } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { normalize } from '../objects/normalize.ts';
import { awaitingDeletion, blockerFromError, unchangeable } from './blockers.ts';
import { offerChoices } from './offer-choices.ts';
import type { ObjectRestore } from './sessions.ts';

export interface Unchangeable extends ObjectRestore {
  /** The existing object, which Antipode owns. */
  readonly existing: KubeObject;
  /** The replacement. */
  readonly object: KubeObject;
  /** The immutable fields that differ. */
  readonly fields: readonly string[];
}

/** Deleting these kinds would destroy data or other users' objects. */
const NEVER_RECREATED: ReadonlySet<string> = new Set([
  'CustomResourceDefinition.apiextensions.k8s.io',
  'Namespace',
  'PersistentVolumeClaim',
  ...VOLUME_KINDS,
]);

const EXCLUDE_REMEDY = 'exclude it with resources.exclude, or with --leave-out in a failover';

/** @returns `gone` if the old object has been deleted. @throws KubeError */
export async function deleteForRecreate(
  conflict: Unchangeable,
  signal: AbortSignal,
): Promise<ApplyOutcome | 'gone'> {
  const { key, type, captured, existing, fields, recreating, options, log } = conflict;
  const { cluster } = conflict.target;
  const reported = (remedy: string): ApplyOutcome => unchangeable(key, fields, cluster.name, remedy);
  if (NEVER_RECREATED.has(kindOf(existing)))
    return reported(
      `${existing.kind}s are never deleted and recreated, because their contents would be lost: change the existing one to match, or exclude it`,
    );
  const deleted = recreating.get(key)?.uid;
  if (deleted !== undefined && deleted !== existing.metadata.uid)
    return reported(`it returned after it was deleted, so it is not deleted again: ${EXCLUDE_REMEDY}`);
  if (options.conflicts === 'Report')
    return reported(
      `delete it there, or set spec.replication.conflicts to Recreate to have it deleted and recreated. If a controller or deployer would create it again, ${EXCLUDE_REMEDY}`,
    );
  const propagation = propagationOf(existing, captured);
  const pvc = propagation === 'Background' ? await pvcOwnedBy(cluster, existing, signal) : undefined;
  if (pvc !== undefined)
    return reported(
      `it is not deleted, because the PVC ${pvc} would be deleted with it: back up the data, then delete it there`,
    );
  const create = (one: KubeObject) => cluster.create(one, signal, { dryRun: true });
  const dryRun = await orError(offerChoices(cluster, conflict.object, create, signal), KubeError, signal);
  // The API server runs all other checks before it detects the name conflict, so AlreadyExists is an acceptance.
  if (dryRun instanceof KubeError && dryRun.code !== 'AlreadyExists') return blockerFromError(key, dryRun);
  const { uid } = existing.metadata;
  if (uid === undefined) throw new KubeError('Malformed', `${key} has no uid`, { cluster: cluster.name });
  const fieldList = fields.join(', ');
  log.warn(
    { object: key, cluster: cluster.name, fields, propagation },
    'deleting an object to recreate it, because immutable fields differ',
  );
  const note = `was deleted and recreated in ${cluster.name}, because ${fieldList} cannot be changed`;
  recreating.set(key, { uid, note });
  await cluster.remove(type, existing.metadata, signal, { uid, propagation });
  const remaining = await cluster.get(type, existing.metadata, signal);
  return remaining === undefined || remaining.metadata.uid !== uid
    ? 'gone'
    : awaitingDeletion(key, remaining, cluster.name);
}

/**
 * Orphans the old object's dependents if the replacement will adopt them. With a different selector they are deleted,
 * because its Pods would otherwise keep running unmanaged beside the new ones.
 */
function propagationOf(existing: KubeObject, captured: KubeObject): Propagation {
  const selector = (object: KubeObject): unknown => at(object, 'spec', 'selector');
  return isDeepStrictEqual(selector(existing), selector(normalize(captured))) ? 'Orphan' : 'Background';
}

/**
 * Returns the name of one PVC that the object owns. A StatefulSet can own PVCs, depending on its retention policy.
 * @throws KubeError
 */
async function pvcOwnedBy(
  cluster: Cluster,
  { metadata: { namespace, uid } }: KubeObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (namespace === undefined) return undefined;
  const { items } = await cluster.list(PVCS, { namespace }, signal);
  const owned = items.find(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid));
  return owned?.metadata.name;
}
