/**
 * Identifies objects that an operator creates from a custom resource, such as the StatefulSet of a Database. In the
 * recovery region the operator recreates them, and restored copies could come from another operator version and
 * conflict with it. If no operator runs there, those copies are all that is left of the application. Pure.
 */
import { fieldsAt } from '../../../api/fields.ts';
import {
  controllerOf,
  groupOf,
  type KubeObject,
  objectKey,
  ownerKeys,
  parseRefKey,
} from '../../../api/object.ts';
import { memoize } from '../../base/memoize.ts';
import { type Millis, seconds } from '../../base/time.ts';
import { OWNER_RULE } from '../../graph/infer/structure.ts';
import { ownerByLabel } from '../../graph/operators/state.ts';
import { reachable } from '../../graph/ordering/topology.ts';
import { hasSelector } from '../../graph/selection/serving-objects.ts';
import { isCustom, isCustomResource, kindOf } from '../../objects/kinds.ts';
import { isSelectedBy } from '../../objects/labels.ts';
import { keepsPodsRunning, podTemplatesOf } from '../../objects/pod-template.ts';
import type { PointManifest, PointObject, PointView } from '../../objects/point-format/point.ts';
import { isRestoredField } from './status-identity.ts';

type Point = PointView<'objects'>;

/** Operators adopt existing objects of these kinds (passwords, data), so they are restored before the operator starts. */
const STATEFUL_KINDS: ReadonlySet<string> = new Set(['Secret', 'ConfigMap', 'PersistentVolumeClaim']);

/** The Sealed Secrets controller rejects a Secret that it did not create, and always produces the same one. */
const SEALED_SECRET = 'SealedSecret';

/** @returns the key of the custom resource in the point that the object is created from, or undefined if there is none */
export function owningCustomResource(object: KubeObject, point: Pick<Point, 'object'>): string | undefined {
  const owner = controllerOf(object) ?? ownerByLabel(object);
  if (owner === undefined || !isCustom(groupOf(owner.apiVersion))) return undefined;
  if (STATEFUL_KINDS.has(kindOf(object)) && owner.kind !== SEALED_SECRET) return undefined;
  return ownerKeys(object, owner).find((key) => point.object(key) !== undefined);
}

export const hasOperatorStatus = (live: KubeObject): boolean =>
  Object.keys(fieldsAt(live, 'status') ?? {}).some((field) => !isRestoredField(live, field));

/** A running operator is expected to write a restored custom resource's status within this time. */
export const OPERATOR_STATUS_TIMEOUT = seconds(20);

/**
 * True if a restored custom resource still has no status after the timeout, and the point contains objects that its
 * operator created in the source. Waiting for the resource to become ready would then block restoring those objects.
 * @param live the custom resource in the target cluster
 * @param waited the time since it was restored
 */
export function hasNoRunningOperator(live: KubeObject, waited: Millis, point: Point): boolean {
  if (waited < OPERATOR_STATUS_TIMEOUT || !isCustomResource(live)) return false;
  if (hasOperatorStatus(live)) return false;
  const objects = point.manifest.objects.flatMap(({ key }) => point.object(key) ?? []);
  return runsWithoutOperator(
    objects.filter((object) => owningCustomResource(object, point) === objectKey(live)),
    objects,
    point.manifest.objects,
  );
}

/**
 * Whether the copies of a custom resource's objects can stand in for its operator. They cannot if the operator creates
 * the Pods behind its Services itself, as CloudNativePG and Strimzi do, because those Pods are not replicated.
 */
export function runsWithoutOperator(
  owned: readonly KubeObject[],
  all: readonly KubeObject[],
  entries: readonly Pick<PointObject, 'key' | 'pods'>[],
): boolean {
  const services = owned.filter((object) => kindOf(object) === 'Service' && hasSelector(object));
  if (services.length === 0) return owned.length > 0;
  // A database's Services often select labels that its Pods get only at run time.
  if (owned.some((object) => kindOf(object) === 'StatefulSet.apps')) return true;
  const isSelected = (namespace: string | undefined, labels: Readonly<Record<string, string>>): boolean =>
    services.some((one) => one.metadata.namespace === namespace && isSelectedBy(one, labels));
  // A Deployment beside such Pods, like Strimzi's Cruise Control, is only a helper.
  const hasOwnPods = entries.some(
    ({ key, pods = [] }) =>
      pods.some((group) => isSelected(group.namespace, group.labels)) &&
      isCustom(parseRefKey(key)?.group ?? ''),
  );
  return (
    !hasOwnPods &&
    all.some((one) => podTemplatesOf(one).some(({ labels }) => isSelected(one.metadata.namespace, labels)))
  );
}

/** Cached, because the step of every custom resource needs it. */
const ownerEdges = memoize(({ edges }: PointManifest) =>
  Map.groupBy(
    edges.flatMap(({ because }) => because.filter(({ rule }) => rule === OWNER_RULE)),
    ({ to }) => to,
  ),
);

/** Returns the workloads that come after a custom resource because it owns them, directly or through other objects. */
export function workloadsOwnedBy(
  resource: string,
  point: Point & { readonly manifest: PointManifest },
): readonly string[] {
  if (!isCustom(parseRefKey(resource)?.group ?? '')) return [];
  const byOwner = ownerEdges(point.manifest);
  const owned = reachable([resource], (key) => byOwner.get(key)?.map(({ from }) => from));
  return [...owned].slice(1).filter((key) => {
    const object = point.object(key);
    return object !== undefined && podTemplatesOf(object).length > 0 && keepsPodsRunning(object);
  });
}

/**
 * Whether an operator leaves it to the members of this StatefulSet to elect a primary, as Zalando's does, so that their
 * start order matters. Other operators may bootstrap a database, and need all of its members for that.
 */
export const electsItself = (set: KubeObject): boolean =>
  set.kind === 'StatefulSet' && ownerByLabel(set) !== undefined;

export const selfElectingSetsOf = (
  resources: readonly string[],
  point: Point & { readonly manifest: PointManifest },
): readonly KubeObject[] =>
  resources
    .flatMap((key) => workloadsOwnedBy(key, point))
    .flatMap((key) => (resources.includes(key) ? [] : (point.object(key) ?? [])))
    .filter(electsItself);
