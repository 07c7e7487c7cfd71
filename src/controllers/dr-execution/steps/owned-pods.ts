/** Finds the Pods that an operator has created for a restored custom resource, and gets missing ones started. */
import { arrayAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, mainOwnerOf, objectKey, ownerKeys } from '../../../api/object.ts';
import { isOurs, UNFENCED_ANNOTATION } from '../../../api/ownership.ts';
import { seconds } from '../../../domain/base/time.ts';
import { workloadsOwnedBy } from '../../../domain/data/operators/operator-managed.ts';
import { isStandby } from '../../../domain/data/standby/annotation.ts';
import { GENERATED_BY_OPERATORS, POD_SET } from '../../../domain/graph/operators.ts';
import { kindName, kindOf } from '../../../domain/objects/kinds.ts';
import { liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import type { ApplyOutcome } from '../../../replication/apply-outcome.ts';
import { listOf, patchOne, unlessCode, unlessForbidden } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import type { RestoreContext } from './in-region.ts';
import { manifestEntry } from './readiness-context.ts';

/** Ends a cycle of owner references. */
const MAX_OWNERS = 8;

/** As in the Pod record, a Pod belongs to its nearest owner that is in the point. @throws KubeError */
export async function ownedPods(
  owner: KubeObject,
  { reader: { cluster }, point: { manifest } }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const key = objectKey(owner);
  const isOwned = async (object: KubeObject, namespace: string, depth: number): Promise<boolean> => {
    const ref = mainOwnerOf(object);
    if (ref === undefined || depth > MAX_OWNERS) return false;
    const known = ownerKeys(object, ref).find((one) => manifestEntry(manifest, one) !== undefined);
    if (known !== undefined) return known === key;
    const kind = { group: groupOf(ref.apiVersion), kind: ref.kind };
    const isNamespaced = (await cluster.typeFor(kind, signal))?.namespaced === true;
    // The Pods behind an unreadable owner are reported as missing.
    const all = isNamespaced ? await unlessForbidden(listOf(cluster, kind, { namespace }, signal), []) : [];
    const next = all.find(({ metadata }) => metadata.name === ref.name);
    return next !== undefined && isOwned(next, namespace, depth + 1);
  };
  const recorded = (manifestEntry(manifest, key)?.pods ?? []).map((group) => group.namespace);
  const found: KubeObject[] = [];
  for (const namespace of owner.metadata.namespace ? [owner.metadata.namespace] : new Set(recorded))
    for (const pod of await listOf(cluster, PODS, { namespace }, signal))
      if (await isOwned(pod, namespace, 0)) found.push(pod);
  return found;
}

const NUDGE_INTERVAL = seconds(10);

/**
 * An operator that starts beside the Pod set of an earlier stay can miss it, until it changes or for five minutes.
 * @returns how many Pods the owner's sets define. @throws KubeError
 */
export async function nudgePodSets(
  owner: KubeObject,
  { reader, target, age, world }: Pick<RestoreContext, 'reader' | 'target' | 'age' | 'world'>,
  signal: AbortSignal,
): Promise<number> {
  const { namespace = '', uid } = owner.metadata;
  if (!GENERATED_BY_OPERATORS.get(kindName(POD_SET.group, POD_SET.kind))?.includes(kindOf(owner))) return 0;
  const all = await unlessForbidden(listOf(reader.cluster, POD_SET, { namespace }, signal), []);
  const sets = all.filter((set) => mainOwnerOf(set)?.uid === uid);
  const pods = await listOf(reader.cluster, PODS, { namespace }, signal);
  const mark = `${world.execution.name}/${Math.floor(age / NUDGE_INTERVAL)}`;
  const patch = { metadata: { annotations: { [UNFENCED_ANNOTATION]: mark } } };
  for (const set of sets)
    if (
      set.metadata.annotations?.[UNFENCED_ANNOTATION] !== mark &&
      !pods.some((pod) => mainOwnerOf(pod)?.uid === set.metadata.uid)
    )
      await unlessCode(patchOne(target, set, patch, signal), 'Conflict', undefined);
  return sets.flatMap((set) => arrayAt(set, 'spec', 'pods')).length;
}

/**
 * Starts the workloads of a restored custom resource that the clear step or a warm standby has stopped. Their own
 * steps wait until the resource is ready, which it never becomes if its operator does not scale them up again.
 * Idempotent. @param unit has been applied, and is not ready. @throws KubeError
 */
export async function startOwnedWorkloads(
  unit: string,
  { engine, point, identity, target, options }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly ApplyOutcome[]> {
  const owned = workloadsOwnedBy(unit, point);
  if (owned.length === 0) return [];
  const stopped = (await liveObjects(target, owned, signal))
    .filter(({ object }) => isStandby(object) && isOurs(object, identity))
    .map(({ key }) => key);
  return stopped.length === 0 ? [] : engine.restore(point, stopped, identity, target, options, signal);
}
