/**
 * Checks that the classes that objects reference (StorageClass, IngressClass and so on) exist in the target or in the
 * recovery point. This needs a lookup, because the API server silently accepts an object whose class is missing.
 */

import { type KubeObject, type ObjectRef, parseRefKey, refKey } from '../../../api/object.ts';
import { classesOf, type NeededClass } from '../../../domain/executions/feasibility/feasibility-classes.ts';
import type { PodGroup } from '../../../domain/objects/point-format/pod-record.ts';
import { DEFAULT_STORAGE_CLASS, isDefaultStorageClass } from '../../../domain/objects/storage-class.ts';
import type { Finding } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import type { OpenPoint } from '../../engine.ts';

export class ClassesOfTarget {
  readonly #cluster: Cluster;
  readonly #point: OpenPoint;
  readonly #known = new Map<string, Promise<boolean>>();

  constructor(cluster: Cluster, point: OpenPoint) {
    this.#cluster = cluster;
    this.#point = point;
  }

  /** Returns one finding for each class that the object needs and that will be missing. @throws KubeError */
  async findings(
    key: string,
    object: KubeObject,
    pods: readonly PodGroup[],
    signal: AbortSignal,
  ): Promise<readonly Finding[]> {
    const findings: Finding[] = [];
    for (const needed of classesOf(object, pods)) {
      if (!(await this.#willExist(needed, signal)))
        findings.push({ object: key, reason: 'RecoveryRefuses', ...this.#explain(needed) });
    }
    return findings;
  }

  /** Whether the object exists in the target now. @throws KubeError */
  has(ref: ObjectRef, signal: AbortSignal): Promise<boolean> {
    return this.#known.getOrInsertComputed(refKey(ref), async () => {
      const type = await this.#cluster.typeFor(ref, signal);
      if (type === undefined) return false;
      return (await this.#cluster.get(type, ref, signal)) !== undefined;
    });
  }

  async #willExist(needed: NeededClass, signal: AbortSignal): Promise<boolean> {
    if (needed.kind === 'named')
      return this.#point.object(refKey(needed.ref)) !== undefined || this.has(needed.ref, signal);
    return this.#pointHasDefault() || this.#targetHasDefault(signal);
  }

  #pointHasDefault(): boolean {
    return this.#point.manifest.objects.some(({ key }) => {
      if (parseRefKey(key)?.kind !== 'StorageClass') return false;
      const object = this.#point.object(key);
      return object !== undefined && isDefaultStorageClass(object);
    });
  }

  #targetHasDefault(signal: AbortSignal): Promise<boolean> {
    return this.#known.getOrInsertComputed('the default StorageClass', async () => {
      const type = await this.#cluster.typeFor(STORAGE_CLASSES, signal);
      return (
        type !== undefined && (await this.#cluster.list(type, {}, signal)).items.some(isDefaultStorageClass)
      );
    });
  }

  #explain(needed: NeededClass): Pick<Finding, 'message' | 'remedy'> {
    const { name: cluster } = this.#cluster;
    if (needed.kind === 'default-storage')
      return {
        message: `${needed.field} is not set and ${cluster} has no default StorageClass, so its volume would never be bound`,
        remedy: `annotate a StorageClass in that cluster with ${DEFAULT_STORAGE_CLASS}, or set the class explicitly`,
      };
    const { kind, name } = needed.ref;
    return {
      message: `${needed.field} names ${kind} ${name}, which ${cluster} does not have`,
      remedy: `create the ${kind} ${name} there, or add the source's ${kind} to the selection`,
    };
  }
}
