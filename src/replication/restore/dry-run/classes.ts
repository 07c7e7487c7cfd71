/**
 * Checks that the classes that objects reference (StorageClass, IngressClass and so on) exist in the target or in the
 * recovery point, and can be used there. This needs a lookup, because the API server silently accepts an object whose class is missing.
 */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, refKey } from '../../../api/object.ts';
import { isAllowed } from '../../../domain/data/volumes/provisioning.ts';
import { classesOf, type NeededClass } from '../../../domain/executions/feasibility/feasibility-classes.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { PodGroup } from '../../../domain/objects/point-format/pod-record.ts';
import { DEFAULT_STORAGE_CLASS, isDefaultStorageClass } from '../../../domain/objects/storage-class.ts';
import type { Finding } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { Cluster, ObjectList } from '../../../system/kube/cluster.ts';
import { findOne } from '../../../system/kube/requests.ts';
import { NODES, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import type { OpenPoint } from '../../engine.ts';
import { storageClassesIn } from '../../volumes/place/volume-preflight.ts';

export class ClassesOfTarget {
  readonly #cluster: Cluster;
  readonly #point: OpenPoint;
  readonly #known = new Map<string, Promise<boolean>>();
  #nodes: Promise<ObjectList> | undefined;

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
    return this.#known.getOrInsertComputed(
      refKey(ref),
      async () => (await findOne(this.#cluster, ref, ref, signal)) !== undefined,
    );
  }

  async #willExist(needed: NeededClass, signal: AbortSignal): Promise<boolean> {
    if (needed.kind === 'named')
      return this.#point.object(refKey(needed.ref)) !== undefined || this.has(needed.ref, signal);
    if (storageClassesIn(this.#point).some(isDefaultStorageClass)) return true;
    return this.#known.getOrInsertComputed('the default StorageClass', async () =>
      (await this.#cluster.list(STORAGE_CLASSES, {}, signal)).items.some(isDefaultStorageClass),
    );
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

  /**
   * Returns one finding if no node matches a StorageClass's allowed topologies. The API server accepts a class that
   * allows only the source's zones, but its PVCs would stay Pending forever. @throws KubeError
   */
  async topologyFindings(key: string, object: KubeObject, signal: AbortSignal): Promise<readonly Finding[]> {
    const topologies = arrayAt(object, 'allowedTopologies');
    if (kindOf(object) !== 'StorageClass.storage.k8s.io' || topologies.length === 0) return [];
    this.#nodes ??= this.#cluster.list(NODES, {}, signal);
    const { items: nodes } = await this.#nodes;
    // Without any nodes the zones are unknown, and nodes may still be added.
    if (nodes.length === 0 || nodes.some((node) => isAllowed(node, object))) return [];
    return [
      {
        object: key,
        reason: 'RecoveryRefuses',
        message: `it only allows volumes where ${topologies.map(describeTerm).join(' or ')}, and ${this.#cluster.name} has no such node: its PVCs would never be bound`,
        remedy:
          "map the source zones to the recovery region's with nodeLabels in spec.replication.transforms, or switch to another class with storageClasses",
      },
    ];
  }
}

const describeTerm = (term: unknown): string =>
  arrayAt(term, 'matchLabelExpressions')
    .map((expression) => `${textAt(expression, 'key')} is ${arrayAt(expression, 'values').join(' or ')}`)
    .join(' and ');
