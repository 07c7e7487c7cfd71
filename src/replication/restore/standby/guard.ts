/**
 * A cluster wrapper that can modify only standby objects. An execution can activate an object at any time, even while
 * a standby request is in flight. Every change therefore carries the resourceVersion at which the object was seen to
 * be a standby, and the API server rejects it if that is stale. Creates need no guard, as they cannot overwrite.
 */

import { fieldsAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { isStandby } from '../../../domain/data/standby/annotation.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';

export function onlyStandby(cluster: Cluster): Cluster {
  /** The last seen resourceVersion of each object, or undefined if it was no standby object then. */
  const observed = new Map<string, string | undefined>();
  const record = (object: KubeObject): KubeObject => {
    observed.set(objectKey(object), isStandby(object) ? object.metadata.resourceVersion : undefined);
    return object;
  };
  /** @throws KubeError code 'Conflict' when the object is not known to be a standby */
  const versionOf = (key: string): string => {
    const resourceVersion = observed.get(key);
    if (resourceVersion !== undefined) return resourceVersion;
    const message = `${key} in ${cluster.name} is no longer a standby object, so it is left unchanged`;
    throw new KubeError('Conflict', message, { cluster: cluster.name });
  };
  return {
    ...cluster,
    get: async (type, key, signal) => {
      const found = await cluster.get(type, key, signal);
      return found && record(found);
    },
    list: async (type, options, signal) => {
      const found = await cluster.list(type, options, signal);
      for (const object of found.items) record(object);
      return found;
    },
    create: async (object, signal, options) => {
      const created = await cluster.create(object, signal, options);
      return options?.dryRun === true ? created : record(created);
    },
    apply: async (object, options, signal) => {
      const resourceVersion = versionOf(objectKey(object));
      const bound = { ...object, metadata: { ...object.metadata, resourceVersion } };
      return record(await cluster.apply(bound, options, signal));
    },
    mergePatch: async (type, key, patch, signal) => {
      const resourceVersion = versionOf(refKey({ group: type.group, kind: type.kind, ...key }));
      const bound = { ...patch, metadata: { ...fieldsAt(patch, 'metadata'), resourceVersion } };
      return record(await cluster.mergePatch(type, key, bound, signal));
    },
    remove: async (type, key, signal, options) => {
      const resourceVersion = versionOf(refKey({ group: type.group, kind: type.kind, ...key }));
      return cluster.remove(type, key, signal, { ...options, resourceVersion });
    },
  };
}
