/**
 * Caches which objects were recently absent from the target, so that an empty recovery cluster needs a few lists
 * instead of one lookup per object. Any name not known to be absent is looked up. A stale entry must cost no more
 * than a rejected create. PVCs are therefore always looked up: preparing a new one changes volumes and snapshots.
 */

import { type KubeObject, objectKey } from '../../api/object.ts';
import { memoize } from '../../domain/base/memoize.ts';
import { isStandby } from '../../domain/data/standby/annotation.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { readsOnce } from '../../system/kube/shared-read.ts';
import type { OpenPoint } from '../engine.ts';

/** With fewer objects of one kind and namespace, individual lookups are as cheap as a list. */
const MIN_OBJECTS_TO_LIST = 4;

export class Presence {
  readonly #cluster: Cluster;
  readonly #point: OpenPoint;
  readonly #standby = new Map<string, KubeObject>();
  readonly #names = new Map<string, ReadonlySet<string>>();
  readonly #listOnce = readsOnce<readonly KubeObject[]>();
  /** The keys of objects that may exist whatever a list shows, because a create can take effect after it. */
  readonly #invalidated = new Set<string>();

  constructor(cluster: Cluster, point: OpenPoint) {
    this.#cluster = cluster;
    this.#point = point;
  }

  /**
   * Whether the target has no object of this key, as far as is known.
   * @param key its refKey. @throws KubeError
   */
  async isAbsent(key: string, type: ResourceType, object: KubeObject, signal: AbortSignal): Promise<boolean> {
    const { name, namespace } = object.metadata;
    // Cluster-scoped kinds can have very many unrelated objects, so they are never listed.
    if (namespace === undefined || isPvc(object)) return false;
    const group = groupOfKey(key);
    const size = groupsIn(this.#point).get(group)?.length ?? 0;
    if (!this.#names.has(group) && size >= MIN_OBJECTS_TO_LIST)
      await this.#listOnce(group, signal, (detached) => this.list(key, type, namespace, detached));
    return this.#names.get(group)?.has(name) === false && !this.#invalidated.has(key);
  }

  /** Lists all objects of a kind and namespace, bypassing the cache. @throws KubeError */
  async list(
    key: string,
    type: ResourceType,
    namespace: string,
    signal: AbortSignal,
  ): Promise<readonly KubeObject[]> {
    const { items } = await this.#cluster.list(type, { namespace }, signal);
    for (const item of items) if (isStandby(item) && !isPvc(item)) this.#standby.set(objectKey(item), item);
    this.#names.set(groupOfKey(key), new Set(items.map(({ metadata }) => metadata.name)));
    return items;
  }

  /** Records that the namespace of this refKey does not exist, so it has no objects of that kind. */
  markGroupAbsent(key: string): void {
    this.#names.set(groupOfKey(key), new Set());
  }

  /**
   * Returns the listed copy of a standby object, once. The object must be written in any case, so a stale copy is
   * harmless and saves a lookup.
   */
  takeStandby(key: string): KubeObject | undefined {
    const found = this.#standby.get(key);
    this.#standby.delete(key);
    return found;
  }

  /** Records that an object may exist. Call it before sending a create, whose response may be lost. */
  invalidate(key: string): void {
    this.#invalidated.add(key);
  }
}

const groupsIn = memoize(({ manifest }: OpenPoint) =>
  Map.groupBy(manifest.objects, ({ key }) => groupOfKey(key)),
);

const isPvc = ({ kind }: KubeObject): boolean => kind === 'PersistentVolumeClaim';

/** Returns the kind and namespace part of a refKey. */
export const groupOfKey = (key: string): string => key.slice(0, key.lastIndexOf('/'));
