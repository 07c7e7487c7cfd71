/**
 * Computes the write-order constraints that the Kubernetes API imposes within one restore. All other objects can be
 * written concurrently. Readiness is not awaited here; that happens between units.
 */
import { textAt } from '../../api/fields.ts';
import { groupOf, type KubeObject, ownerKeys, refKey } from '../../api/object.ts';
import { tokenServiceAccountOf } from '../../domain/graph/selection/account-token.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { OpenPoint } from '../engine.ts';
import { crdKeysByKind } from './crds.ts';

/**
 * Passive kinds, whose creation triggers nothing that depends on other objects. All other kinds, including every
 * custom kind, are active and wait for the objects that precede them in their unit.
 */
const PASSIVE: ReadonlySet<string> = new Set([
  'ConfigMap',
  'Endpoints',
  'EndpointSlice.discovery.k8s.io',
  'HorizontalPodAutoscaler.autoscaling',
  'Ingress.networking.k8s.io',
  'IngressClass.networking.k8s.io',
  'LimitRange',
  'NetworkPolicy.networking.k8s.io',
  'PersistentVolumeClaim',
  'PodDisruptionBudget.policy',
  'PodTemplate',
  'PriorityClass.scheduling.k8s.io',
  'ResourceQuota',
  'RuntimeClass.node.k8s.io',
  'Secret',
  'Service',
  'ServiceAccount',
  'StorageClass.storage.k8s.io',
  'ClusterRole.rbac.authorization.k8s.io',
  'ClusterRoleBinding.rbac.authorization.k8s.io',
  'Role.rbac.authorization.k8s.io',
  'RoleBinding.rbac.authorization.k8s.io',
]);

/**
 * @param keys in the point's restore order, with prerequisites first
 * @param unitOf returns the unit of a key
 * @returns for each key, the keys that must be written first. These are always earlier keys, so there are no cycles.
 */
export function writePrerequisites(
  keys: readonly string[],
  point: OpenPoint,
  unitOf: (key: string) => string | undefined,
): ReadonlyMap<string, readonly string[]> {
  const crds = crdKeysByKind(keys, point);
  /** Per unit, what the next active object must wait for: the last active object and everything after it. */
  const pendingByUnit = new Map<string, string[]>();
  const waits = new Map<string, readonly string[]>();
  for (const key of keys) {
    const object = point.object(key);
    const unit = unitOf(key) ?? key;
    const before = pendingByUnit.get(unit) ?? [];
    const isActive = object !== undefined && !PASSIVE.has(kindOf(object));
    const named = object === undefined ? [] : prerequisitesOf(object, crds);
    const wanted = isActive ? [...named, ...before] : named;
    const earlier = [...new Set(wanted)].filter((other) => waits.has(other));
    waits.set(key, earlier);
    pendingByUnit.set(unit, isActive ? [key] : [...before, key]);
  }
  return waits;
}

/** Returns the objects that the API server, garbage collector or token controller requires to exist first. */
function prerequisitesOf(object: KubeObject, crds: ReadonlyMap<string, string>): readonly string[] {
  const { namespace, ownerReferences = [] } = object.metadata;
  const inNamespace = namespace === undefined ? {} : { namespace };
  const keys: string[] = ownerReferences.flatMap((owner) => ownerKeys(object, owner));
  if (namespace !== undefined) keys.push(`Namespace/${namespace}`);
  const account = tokenServiceAccountOf(object);
  if (account !== undefined)
    keys.push(refKey({ group: '', kind: 'ServiceAccount', name: account, ...inNamespace }));
  const crd = crds.get(kindOf(object));
  if (crd !== undefined) keys.push(crd);
  const role = textAt(object, 'roleRef', 'name');
  const roleKind = textAt(object, 'roleRef', 'kind');
  if (role === undefined || roleKind === undefined) return keys;
  const ref = { group: groupOf(object.apiVersion), kind: roleKind, name: role };
  return [...keys, refKey(roleKind === 'Role' ? { ...ref, ...inNamespace } : ref)];
}
