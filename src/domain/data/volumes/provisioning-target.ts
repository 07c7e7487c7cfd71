/**
 * Chooses the StorageClass and node for a PVC that no Pod uses, as in a sample restore. With WaitForFirstConsumer
 * the scheduler would normally pick the node. Without a Pod, this module picks one that runs the CSI driver. Pure.
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isSchedulableNode, taintsOf } from '../../objects/nodes.ts';
import { isDefaultStorageClass, storageClassOf } from '../../objects/storage-class.ts';

/** `message` is a clause that names the region and gives the fix. */
export interface MissingPrerequisite {
  readonly kind: 'missing';
  readonly message: string;
}

/** Returns the default StorageClass. If there are several, the newest wins, as in the API server. */
export function defaultStorageClass(classes: readonly KubeObject[]): KubeObject | undefined {
  const createdAt = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? '';
  return classes
    .filter(isDefaultStorageClass)
    .toSorted(
      (a, b) => createdAt(b).localeCompare(createdAt(a)) || a.metadata.name.localeCompare(b.metadata.name),
    )
    .at(0);
}

/**
 * @param pvc the PVC to create in the region
 * @param classes the region's StorageClasses
 */
export function storageClassFor(
  pvc: KubeObject,
  classes: readonly KubeObject[],
  region: string,
): { readonly kind: 'class'; readonly object: KubeObject } | MissingPrerequisite {
  const name = storageClassOf(pvc)?.name;
  const missing = (message: string): MissingPrerequisite => ({ kind: 'missing', message });
  if (name === '') return missing('the PVC requests no StorageClass, so no volume can be provisioned');
  const object =
    name === undefined
      ? defaultStorageClass(classes)
      : classes.find(({ metadata }) => metadata.name === name);
  if (object !== undefined) return { kind: 'class', object };
  return name === undefined
    ? missing(`${region} has no default StorageClass, and the PVC does not name one`)
    : missing(
        `${region} has no StorageClass ${name} yet: a recovery will restore it, or you can create it there or map it in spec.replication.transforms`,
      );
}

export const waitsForConsumer = (storageClass: KubeObject | undefined): boolean =>
  textAt(storageClass, 'volumeBindingMode') === 'WaitForFirstConsumer';

/** @param csiNodes the CSINode objects, which list the drivers on each node */
export function nodesProvisioning(
  storageClass: KubeObject,
  nodes: readonly KubeObject[],
  csiNodes: readonly KubeObject[],
): readonly KubeObject[] {
  const driver = textAt(storageClass, 'provisioner') ?? '';
  const withDriver = new Set(
    csiNodes
      .filter((node) => arrayAt(node, 'spec', 'drivers').some((entry) => textAt(entry, 'name') === driver))
      .map(({ metadata }) => metadata.name),
  );
  return nodes.filter((node) => withDriver.has(node.metadata.name) && isAllowed(node, storageClass));
}

/** Like {@link nodesProvisioning}, but also for provisioners that have no CSI driver, such as local-path. */
export function nodesAllowedBy(
  storageClass: KubeObject,
  nodes: readonly KubeObject[],
  csiNodes: readonly KubeObject[],
): readonly KubeObject[] {
  const withDriver = nodesProvisioning(storageClass, nodes, csiNodes);
  return withDriver.length > 0 ? withDriver : nodes.filter((node) => isAllowed(node, storageClass));
}

export function provisioningNodeFor(
  storageClass: KubeObject,
  nodes: readonly KubeObject[],
  csiNodes: readonly KubeObject[],
  region: string,
): { readonly kind: 'node'; readonly name: string } | MissingPrerequisite {
  const driver = textAt(storageClass, 'provisioner') ?? '';
  const working = nodesProvisioning(storageClass, nodes, csiNodes).filter(isSchedulableNode);
  // No Pod mounts the volume, so a taint is no obstacle.
  const eligible = working.find((node) => taintsOf(node).length === 0) ?? working[0];
  if (eligible !== undefined) return { kind: 'node', name: eligible.metadata.name };
  return {
    kind: 'missing',
    message: `${region} has no ready, schedulable node that runs the CSI driver ${driver} and matches the allowedTopologies of StorageClass ${storageClass.metadata.name}`,
  };
}

/** At least one `allowedTopologies` term must match, with all of its expressions. */
function isAllowed({ metadata: { labels = {} } }: KubeObject, storageClass: KubeObject): boolean {
  const terms = arrayAt(storageClass, 'allowedTopologies');
  return (
    terms.length === 0 ||
    terms.some((term) =>
      arrayAt(term, 'matchLabelExpressions').every((expression) =>
        arrayAt(expression, 'values').includes(labels[textAt(expression, 'key') ?? '']),
      ),
    )
  );
}
