/**
 * The target cluster as seen by restores and preflights: its served kinds and versions, its namespaces, and lookups
 * that many objects share. Results are cached, and sessions.ts decides for how long.
 */
import { arrayAt, textAt } from '../../api/fields.ts';
import {
  groupOf,
  isPresent,
  type KubeObject,
  type OwnerReference,
  objectKey,
  ownerKeys,
  refKey,
} from '../../api/object.ts';
import { scenarioOf } from '../../api/ownership.ts';
import { memoize } from '../../domain/base/memoize.ts';
import { isCustom, kindOf } from '../../domain/objects/kinds.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { refTo } from '../../system/kube/confined-cluster.ts';
import { CRDS, NAMESPACES } from '../../system/kube/resource-types.ts';
import { readsOnce } from '../../system/kube/shared-read.ts';
import type { OpenPoint } from '../engine.ts';
import { crdKeysByKind } from '../objects/crds.ts';
import { Presence } from './absence-cache.ts';
import {
  beingDeleted,
  namespaceMissing,
  notServed,
  notServedYet,
  type RestoreBlocker,
  versionNotServed,
} from './blockers.ts';
import type { ResolvedOwner } from './prepare.ts';

/**
 * Resolves the owners of restored objects to their uids in the target. Also tracks objects that are restored before an
 * owner that depends on them, because their owner references must be written afterwards.
 */
class Owners {
  readonly #cluster: Cluster;
  readonly #point: OpenPoint;
  /** By refKey of the owner. */
  readonly #uids = new Map<string, Promise<string | undefined>>();

  constructor(cluster: Cluster, point: OpenPoint) {
    this.#cluster = cluster;
    this.#point = point;
  }

  /** Returns an object's owners with their uids in the target. @throws KubeError */
  async of(object: KubeObject, signal: AbortSignal): Promise<readonly ResolvedOwner[]> {
    const owners = object.metadata.ownerReferences ?? [];
    return Promise.all(
      owners.map(async (owner) => ({ owner, uid: await this.#uidOf(owner, object, signal) })),
    );
  }

  /** Records the uid that an object has in the target. */
  learn(object: KubeObject): void {
    this.#uids.set(objectKey(object), Promise.resolve(object.metadata.uid));
  }

  /** Returns the keys of this owner's dependents that precede it in the restore order. */
  ownedBefore(key: string): readonly string[] {
    return earlyDependentsByOwner(this.#point).get(key) ?? [];
  }

  /** Whether the owner comes after the object in the restore order. */
  isStillToCome(owned: KubeObject, owner: OwnerReference): boolean {
    const key = objectKey(owned);
    return ownerKeys(owned, owner).some((candidate) => this.ownedBefore(candidate).includes(key));
  }

  async #uidOf(owner: OwnerReference, owned: KubeObject, signal: AbortSignal): Promise<string | undefined> {
    const type = await this.#cluster.typeFor({ group: groupOf(owner.apiVersion), kind: owner.kind }, signal);
    if (type === undefined) return undefined;
    const key = refTo(type, { ...owned.metadata, name: owner.name });
    const id = refKey(key);
    const cached = this.#uids.get(id);
    const uid = cached === undefined ? undefined : await cached;
    // An owner that was missing earlier may exist by now.
    if (uid !== undefined) return uid;
    const pending = this.#cluster.get(type, key, signal).then((found) =>
      // Ignore a terminating owner, because its dependents would be garbage-collected with it.
      found?.metadata.deletionTimestamp === undefined ? found?.metadata.uid : undefined,
    );
    this.#uids.set(id, pending);
    pending.catch(() => this.#uids.delete(id));
    return pending;
  }
}

const earlyDependentsByOwner = memoize((point: OpenPoint): ReadonlyMap<string, readonly string[]> => {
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
});

const crdsIn = memoize((point: OpenPoint) =>
  crdKeysByKind(
    point.manifest.objects.map(({ key }) => key),
    point,
  ),
);

export type Served =
  /** `apiVersion` is the version to write. It differs from the captured one only if the two are interchangeable. */
  | { readonly kind: 'served'; readonly type: ResourceType; readonly apiVersion: string }
  | { readonly kind: 'obstacle'; readonly obstacle: RestoreBlocker };

export class Target {
  readonly cluster: Cluster;
  readonly owners: Owners;
  readonly presence: Presence;
  readonly #point: OpenPoint;
  readonly #types = new Map<string, Promise<ServedType>>();
  readonly #definitions = readsOnce<boolean>();

  constructor(cluster: Cluster, point: OpenPoint) {
    this.cluster = cluster;
    this.#point = point;
    this.owners = new Owners(cluster, point);
    this.presence = new Presence(cluster, point);
  }

  /** @throws KubeError */
  async serves(key: string, object: KubeObject, signal: AbortSignal): Promise<Served> {
    const found = await this.#typeOf(object, signal);
    if (found.kind === 'served') return found;
    const [what, { name }] = [`${object.apiVersion} ${object.kind}`, this.cluster];
    const unserved =
      found.kind === 'otherwise'
        ? versionNotServed(key, object, found.apiVersion, name)
        : notServed(key, what, name);
    return { kind: 'obstacle', obstacle: this.defines(object) ? notServedYet(key, what, name) : unserved };
  }

  /** Whether the target has a CRD for this kind that no recovery installed. @throws KubeError */
  hasOwnCrd({ resource, group }: ResourceType, signal: AbortSignal): Promise<boolean> {
    const name = `${resource}.${group}`;
    return this.#definitions(name, signal, async () => {
      const found = await this.cluster.get(CRDS, { name }, signal);
      return found !== undefined && scenarioOf(found) === undefined;
    });
  }

  /** Whether the point contains the CRD for the object's kind. */
  defines(object: KubeObject): boolean {
    return crdsIn(this.#point).has(kindOf(object));
  }

  /** Not cached. @throws KubeError */
  namespace(name: string, signal: AbortSignal): Promise<KubeObject | undefined> {
    return this.cluster.get(NAMESPACES, { name }, signal);
  }

  /** Returns why nothing can be created in a namespace, or undefined if it is usable. */
  namespaceBlocker(
    key: string,
    namespace: string,
    found: KubeObject | undefined,
  ): RestoreBlocker | undefined {
    if (found === undefined) return namespaceMissing(key, namespace, this.cluster.name);
    const isTerminating = !isPresent(found) || textAt(found, 'status', 'phase') === 'Terminating';
    return isTerminating ? beingDeleted(key, `namespace ${namespace}`, found, this.cluster.name) : undefined;
  }

  /** Concurrent callers share one lookup, because each unserved kind makes the client repeat API discovery. */
  #typeOf(object: KubeObject, signal: AbortSignal): Promise<ServedType> {
    const id = `${object.apiVersion} ${object.kind}`;
    const cached = this.#types.get(id);
    if (cached !== undefined) return cached;
    const pending = servedType(this.cluster, object, signal);
    this.#types.set(id, pending);
    const forget = (): boolean => this.#types.delete(id);
    // Do not cache an unserved kind, because it may be served shortly.
    pending.then(({ kind }) => kind === 'served' || forget(), forget);
    return pending;
  }
}

type ServedType =
  | { readonly kind: 'served'; readonly type: ResourceType; readonly apiVersion: string }
  /** The kind is served only in a version that cannot replace the captured one. */
  | { readonly kind: 'otherwise'; readonly apiVersion: string }
  | { readonly kind: 'not-at-all' };

/**
 * Chooses the apiVersion to write. If the CRD lists the captured version but no longer serves it, a served version is
 * used, provided that the conversion strategy is `None`. Any other substitution would be a guess, so it is refused.
 * @throws KubeError
 */
async function servedType(cluster: Cluster, object: KubeObject, signal: AbortSignal): Promise<ServedType> {
  const { apiVersion, kind } = object;
  const type = await cluster.typeFor(object, signal);
  if (type !== undefined) return { kind: 'served', type, apiVersion };
  const group = groupOf(apiVersion);
  const other = await cluster.typeFor({ group, kind }, signal);
  if (other === undefined) return { kind: 'not-at-all' };
  const otherVersion = group === '' ? other.version : `${group}/${other.version}`;
  const name = `${other.resource}.${group}`;
  const crd = isCustom(group) ? await cluster.get(CRDS, { name }, signal) : undefined;
  const version = apiVersion.slice(group.length + 1);
  const isKnown = arrayAt(crd, 'spec', 'versions').some((candidate) => textAt(candidate, 'name') === version);
  return isKnown && (textAt(crd, 'spec', 'conversion', 'strategy') ?? 'None') === 'None'
    ? { kind: 'served', type: other, apiVersion: otherVersion }
    : { kind: 'otherwise', apiVersion: otherVersion };
}
