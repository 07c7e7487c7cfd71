/**
 * Chooses the StorageClass and node for a PVC that no Pod uses, and decides whether its provisioning has failed. With
 * WaitForFirstConsumer the scheduler would normally pick the node. Without a Pod, this module picks one that runs the
 * CSI driver. Pure.
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isSchedulableNode, taintsOf, ZONE_LABEL } from '../../objects/nodes.ts';
import { isDefaultStorageClass, storageClassOf } from '../../objects/storage-class.ts';
import type { DriverProperties } from './drivers.ts';
import { SELECTED_NODE } from './pvc-data-state.ts';
import { firstPodScheduling, nodesFor, type Placed, volumeOn, type Workload } from './scheduling.ts';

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
  if (name === undefined)
    return missing(`${region} has no default StorageClass, and the PVC does not name one`);
  return missing(
    `${region} has no StorageClass ${name} yet: a recovery will restore it, or you can create it there or map it in spec.replication.transforms`,
  );
}

export const waitsForConsumer = (storageClass: KubeObject | undefined): boolean =>
  textAt(storageClass, 'volumeBindingMode') === 'WaitForFirstConsumer';

export const bindingModeOf = (storageClass: KubeObject): 'Immediate' | 'WaitForFirstConsumer' =>
  waitsForConsumer(storageClass) ? 'WaitForFirstConsumer' : 'Immediate';

/** @param csiNodes the CSINode objects, which list the drivers on each node */
function nodesProvisioning(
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
export const nodesAllowedBy: typeof nodesProvisioning = (storageClass, nodes, csiNodes) => {
  const withDriver = nodesProvisioning(storageClass, nodes, csiNodes);
  return withDriver.length > 0 ? withDriver : nodes.filter((node) => isAllowed(node, storageClass));
};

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
export function isAllowed({ metadata: { labels = {} } }: KubeObject, storageClass: KubeObject): boolean {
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

// Decides from a PVC's Warning Events whether provisioning has failed or may still be in progress.

/** The provisioner's Event reason. Others, such as policy engines, also emit Warnings about PVCs. */
const PROVISIONING_FAILED = 'ProvisioningFailed';

/**
 * Errors after which provisioning may still succeed. A call that exceeds the sidecar's timeout continues in the
 * driver and is retried. The codes are those that external-provisioner treats as "may still be in progress", except
 * ResourceExhausted: a real recovery could run out of space too.
 */
const RETRYABLE_ERROR =
  /code = (Canceled|DeadlineExceeded|Aborted|Unavailable)\b|deadline exceeded|already in progress|\boperation\b.*\balready exists/i;
/** A PVC does not wait for its snapshot. */
const SNAPSHOT_NOT_READY = /\bsnapshot \S+ (is not ready|not bound)/i;

/**
 * @param warnings Events about the PVC, oldest first. The provisioner's latest one decides.
 * @returns why provisioning failed; undefined if the Events show no final failure
 */
export function provisioningFailure(warnings: readonly KubeObject[]): string | undefined {
  const last = warnings.findLast((event) => textAt(event, 'reason') === PROVISIONING_FAILED);
  const message = textAt(last, 'message');
  return message === undefined || RETRYABLE_ERROR.test(message) || SNAPSHOT_NOT_READY.test(message)
    ? undefined
    : message;
}

/**
 * Whether the storage is working on a clone. Longhorn binds a clone first, and refuses to attach it until it is full.
 * @param events about the PVC and its Pod, oldest first
 */
export function isCloneInProgress(
  claim: KubeObject,
  events: readonly KubeObject[],
  clone: DriverProperties['clone'],
): boolean {
  const last = (reason: string) => events.findLast((event) => textAt(event, 'reason') === reason);
  const isRetryable = (event: KubeObject | undefined) => RETRYABLE_ERROR.test(textAt(event, 'message') ?? '');
  if (textAt(claim, 'status', 'phase') === 'Bound')
    return (
      clone === 'BlockCopy' &&
      isRetryable(last('FailedAttachVolume')) &&
      last('SuccessfulAttachVolume') === undefined
    );
  const failure = last(PROVISIONING_FAILED);
  // Without this Event no provisioner is running, or the Pod has no node.
  const hasStarted = last('Provisioning') !== undefined;
  return failure === undefined ? hasStarted : isRetryable(failure);
}

export interface PendingPvc {
  readonly pvc: KubeObject;
  /** Has `volumeBindingMode: WaitForFirstConsumer`. */
  readonly storageClass: KubeObject;
  readonly workload: Workload;
}

/**
 * Chooses the nodes on which volumes are created before their Pods may exist, in place of the scheduler. It follows the
 * workload's node constraints and spread, but knows nothing about free capacity.
 * @returns a choice for each PVC that has no node yet. Its node is undefined if none qualifies.
 */
export function selectNodes(
  pending: readonly PendingPvc[],
  nodes: readonly KubeObject[],
  csiNodes: readonly KubeObject[],
): readonly { readonly pvc: KubeObject; readonly node: string | undefined }[] {
  const zoneOf = new Map(nodes.map(({ metadata }) => [metadata.name, metadata.labels?.[ZONE_LABEL]]));
  const selected = new Map<string, Placed & { readonly node: string }>();
  const pvcsPerNode = new Map<string, number>();
  const record = ({ pvc: { metadata }, workload }: PendingPvc, node: string | undefined): void => {
    if (node === undefined) return;
    const claim = `${metadata.namespace}/${metadata.name}`;
    selected.set(claim, { claim, workload, node, volume: volumeOn(node), isFixed: true });
    pvcsPerNode.set(node, (pvcsPerNode.get(node) ?? 0) + 1);
  };
  for (const one of pending) record(one, one.pvc.metadata.annotations?.[SELECTED_NODE]);
  const open = pending.filter(({ pvc }) => pvc.metadata.annotations?.[SELECTED_NODE] === undefined);
  return open.map((one) => {
    const { pvc, storageClass, workload } = one;
    const among = (ties: Workload['ties']) =>
      [...new Set(ties.map(({ claim }) => claim))].flatMap((claim) => selected.get(claim) ?? []);
    const replicas = among(workload.ties.filter(({ isApart }) => isApart));
    const usable = nodesProvisioning(storageClass, nodes, csiNodes).filter(isSchedulableNode);
    const replicasBeside = (name: string) =>
      replicas.filter(({ node }) => zoneOf.get(node) === zoneOf.get(name)).length;
    const pvcsOn = (name: string) => pvcsPerNode.get(name) ?? 0;
    const around = { placed: among(workload.ties), nodes, open: usable, isAutoscaled: false };
    const [node] = nodesFor(firstPodScheduling(workload, around), usable)
      .map(({ metadata }) => metadata.name)
      .toSorted((a, b) => replicasBeside(a) - replicasBeside(b) || pvcsOn(a) - pvcsOn(b));
    record(one, node);
    return { pvc, node };
  });
}
