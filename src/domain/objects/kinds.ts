/**
 * Facts about kinds: their version-independent names, which of them are built into Kubernetes, and the order in
 * which they are applied when no reference determines it.
 */

import {
  groupOf,
  type KubeObject,
  type ObjectRef,
  type OwnerReference,
  ownerKeys,
} from '../../api/object.ts';
import { memoize } from '../base/memoize.ts';

/**
 * Returns the kind with its group and without a version, such as `Deployment.apps` or `Secret`. Cached, because every
 * rule needs it.
 */
export const kindOf = memoize((object: KubeObject): string =>
  kindName(groupOf(object.apiVersion), object.kind),
);

export function kindName(group: string, kind: string): string {
  return group === '' ? kind : `${kind}.${group}`;
}

/** The inverse of {@link kindName}. */
export function parseKindName(text: string): Pick<ObjectRef, 'group' | 'kind'> {
  const [kind = '', ...group] = text.split('.');
  return { group: group.join('.'), kind };
}

/** Like {@link kindOf}, for a reference. */
export const kindOfRef = (ref: Pick<ObjectRef, 'group' | 'kind'>): string => kindName(ref.group, ref.kind);

/**
 * Returns a cluster's discovery information for a kind, or undefined if the cluster does not serve it. It can be
 * implemented with `find` on a list of `ResourceType`s.
 */
export type KindLookup = ((
  group: string,
  kind: string,
) =>
  | {
      readonly resource: string;
      readonly namespaced: boolean;
      /** Other names that kubectl accepts: the singular and the short names. */
      readonly names?: readonly string[];
    }
  | undefined) & {
  /** The plural names of a group's kinds. Only a cluster's discovery knows them all. */
  readonly resourcesOf?: (group: string) => readonly string[];
};

export const NO_LOOKUP: KindLookup = () => undefined;

/**
 * The API groups built into the API server (k8s.io/api v0.35, `k8s.io/kubernetes/pkg/apis`). Kinds in any other
 * group are custom, even if the group ends in k8s.io, like Gateway API or VolumeSnapshot.
 */
const BUILT_IN_GROUPS: ReadonlySet<string> = new Set([
  '',
  'admissionregistration.k8s.io',
  'apiextensions.k8s.io',
  'apiregistration.k8s.io',
  'apps',
  'authentication.k8s.io',
  'authorization.k8s.io',
  'autoscaling',
  'batch',
  'certificates.k8s.io',
  'coordination.k8s.io',
  'discovery.k8s.io',
  'events.k8s.io',
  'extensions',
  'flowcontrol.apiserver.k8s.io',
  'internal.apiserver.k8s.io',
  'networking.k8s.io',
  'node.k8s.io',
  'policy',
  'rbac.authorization.k8s.io',
  'resource.k8s.io',
  'scheduling.k8s.io',
  'storage.k8s.io',
  'storagemigration.k8s.io',
]);

export const isCustom = (group: string): boolean => !BUILT_IN_GROUPS.has(group);

export const isCustomResource = ({ apiVersion }: KubeObject): boolean => isCustom(groupOf(apiVersion));

/**
 * The apply order for objects that do not refer to each other. Objects that limit or admit pods come before
 * workloads, and objects that send traffic to them come after.
 */
const APPLY_ORDER: readonly string[] = [
  'CustomResourceDefinition.apiextensions.k8s.io',
  'Namespace',
  'StorageClass.storage.k8s.io',
  'PriorityClass.scheduling.k8s.io',
  'RuntimeClass.node.k8s.io',
  'IngressClass.networking.k8s.io',
  'ResourceQuota',
  'LimitRange',
  'NetworkPolicy.networking.k8s.io',
  'ServiceAccount',
  'Secret',
  'ConfigMap',
  'PersistentVolumeClaim',
  'ClusterRole.rbac.authorization.k8s.io',
  'Role.rbac.authorization.k8s.io',
  'ClusterRoleBinding.rbac.authorization.k8s.io',
  'RoleBinding.rbac.authorization.k8s.io',
  'Service',
  'Endpoints',
  'EndpointSlice.discovery.k8s.io',
  'DaemonSet.apps',
  'StatefulSet.apps',
  'ReplicaSet.apps',
  'ReplicationController',
  'Deployment.apps',
  'Pod',
  'Job.batch',
  'CronJob.batch',
];
/** These are applied after every workload. Custom resources and unknown kinds come between the two lists. */
const APPLY_LAST: readonly string[] = [
  'HorizontalPodAutoscaler.autoscaling',
  'PodDisruptionBudget.policy',
  'Ingress.networking.k8s.io',
];

const RANKS: ReadonlyMap<string, number> = new Map([
  ...APPLY_ORDER.map((kind, rank) => [kind, rank] as const),
  ...APPLY_LAST.map((kind, rank) => [kind, APPLY_ORDER.length + 1 + rank] as const),
]);

/** Kinds with a lower rank are applied earlier. */
export const applyRank = (kind: string): number => RANKS.get(kind) ?? APPLY_ORDER.length;

export const VOLSYNC_API = 'volsync.backube/v1alpha1';

const inRbac = (kind: string): string => `${kind}.rbac.authorization.k8s.io`;
export const BINDING_KINDS: readonly string[] = ['RoleBinding', 'ClusterRoleBinding'].map(inRbac);
export const RBAC_KINDS: readonly string[] = [...['Role', 'ClusterRole'].map(inRbac), ...BINDING_KINDS];

/** The key of an owner in the object's own namespace. */
export const ownerKey = (object: KubeObject, owner: OwnerReference): string =>
  ownerKeys(object, owner)[0] ?? '';
