/**
 * Checks that a restored StorageClass can provision volumes in the target. The API server accepts a class that allows
 * only the source's zones, but its PVCs would stay Pending forever.
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { Finding } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';

type Labels = Readonly<Record<string, string>>;

export class NodesOfTarget {
  readonly #cluster: Cluster;
  #labels: Promise<readonly Labels[]> | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns one finding if no node matches the StorageClass's allowed topologies. @throws KubeError */
  async findings(key: string, object: KubeObject, signal: AbortSignal): Promise<readonly Finding[]> {
    const topologies = arrayAt(object, 'allowedTopologies');
    if (kindOf(object) !== 'StorageClass.storage.k8s.io' || topologies.length === 0) return [];
    this.#labels ??= this.#listNodeLabels(signal);
    const nodes = await this.#labels;
    // Without any nodes the zones are unknown, and nodes may still be added.
    if (nodes.length === 0 || topologies.some((term) => nodes.some((labels) => allows(term, labels))))
      return [];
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

  async #listNodeLabels(signal: AbortSignal): Promise<readonly Labels[]> {
    const type = await this.#cluster.typeFor({ apiVersion: 'v1', kind: 'Node' }, signal);
    if (type === undefined) return [];
    const { items } = await this.#cluster.list(type, {}, signal);
    return items.map(({ metadata }) => metadata.labels ?? {});
  }
}

/** Whether all expressions of a term match (k8s.io/api core/v1 TopologySelectorTerm). */
function allows(term: unknown, labels: Labels): boolean {
  return arrayAt(term, 'matchLabelExpressions').every((expression) =>
    arrayAt(expression, 'values').includes(labels[textAt(expression, 'key') ?? '']),
  );
}

const describeTerm = (term: unknown): string =>
  arrayAt(term, 'matchLabelExpressions')
    .map((expression) => `${textAt(expression, 'key')} is ${arrayAt(expression, 'values').join(' or ')}`)
    .join(' and ');
