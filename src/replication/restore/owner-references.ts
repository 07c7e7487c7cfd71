/**
 * Resolves the owners of restored objects to their uids in the target. Also tracks objects that are restored before an
 * owner that depends on them, because their owner references must be written afterwards.
 */
import {
  groupOf,
  type KubeObject,
  type OwnerReference,
  objectKey,
  ownerKeys,
  refKey,
} from '../../api/object.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import type { OpenPoint } from '../engine.ts';
import type { ResolvedOwner } from './prepare.ts';

export class Owners {
  readonly #cluster: Cluster;
  readonly #point: OpenPoint;
  /** By refKey of the owner. */
  readonly #uids = new Map<string, Promise<string | undefined>>();
  #earlyDependents: ReadonlyMap<string, readonly string[]> | undefined;

  constructor(cluster: Cluster, point: OpenPoint) {
    this.#cluster = cluster;
    this.#point = point;
  }

  /** Returns an object's owners with their uids in the target. @throws KubeError */
  async of(object: KubeObject, signal: AbortSignal): Promise<readonly ResolvedOwner[]> {
    const owners = object.metadata.ownerReferences ?? [];
    return Promise.all(
      owners.map(async (owner) => ({
        owner,
        uid: await this.#uidOf(owner, object.metadata.namespace, signal),
      })),
    );
  }

  /** Records the uid that an object has in the target. */
  learn(object: KubeObject): void {
    this.#uids.set(objectKey(object), Promise.resolve(object.metadata.uid));
  }

  /** Returns the keys of this owner's dependents that precede it in the restore order. */
  ownedBefore(key: string): readonly string[] {
    this.#earlyDependents ??= earlyDependentsByOwner(this.#point);
    return this.#earlyDependents.get(key) ?? [];
  }

  /** Whether the owner comes after the object in the restore order. */
  isStillToCome(owned: KubeObject, owner: OwnerReference): boolean {
    const key = objectKey(owned);
    return ownerKeys(owned, owner).some((candidate) => this.ownedBefore(candidate).includes(key));
  }

  async #uidOf(
    owner: OwnerReference,
    namespace: string | undefined,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const type = await this.#cluster.typeFor({ group: groupOf(owner.apiVersion), kind: owner.kind }, signal);
    if (type === undefined) return undefined;
    const key =
      type.namespaced && namespace !== undefined ? { namespace, name: owner.name } : { name: owner.name };
    const id = refKey({ group: type.group, kind: type.kind, ...key });
    const cached = this.#uids.get(id);
    const uid = cached === undefined ? undefined : await cached;
    // An owner that was missing earlier may exist by now.
    return uid ?? this.#fetchUid(id, type, key, signal);
  }

  #fetchUid(id: string, type: ResourceType, key: Key, signal: AbortSignal): Promise<string | undefined> {
    const pending = this.#cluster.get(type, key, signal).then((found) =>
      // Ignore a terminating owner, because its dependents would be garbage-collected with it.
      found?.metadata.deletionTimestamp === undefined ? found?.metadata.uid : undefined,
    );
    this.#uids.set(id, pending);
    pending.catch(() => this.#uids.delete(id));
    return pending;
  }
}

function earlyDependentsByOwner(point: OpenPoint): ReadonlyMap<string, readonly string[]> {
  const order = point.manifest.units.flatMap(({ objects }) => objects);
  const position = new Map(order.map((key, index) => [key, index]));
  const dependents = new Map<string, string[]>();
  for (const [index, key] of order.entries()) {
    const object = point.object(key);
    for (const owner of object?.metadata.ownerReferences ?? []) {
      const later = object && ownerKeys(object, owner).find((id) => (position.get(id) ?? -1) > index);
      if (later !== undefined) dependents.getOrInsert(later, []).push(key);
    }
  }
  return dependents;
}
