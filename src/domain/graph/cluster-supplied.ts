/** Recognises the objects that every cluster provides under a fixed name. They must not be copied. */
import { type KubeObject, type ObjectRef, refOf } from '../../api/object.ts';
import { creatorsOf, isUserManager } from '../gitops/field-managers.ts';
import { kindOfRef } from './kinds.ts';

const SUPPLIED: Readonly<Record<string, RegExp>> = {
  // Roles of the RBAC bootstrap policy.
  'ClusterRole.rbac.authorization.k8s.io': /^(cluster-admin|admin|edit|view|system:.*)$/,
  'ClusterRoleBinding.rbac.authorization.k8s.io': /^(cluster-admin|system:.*)$/,
  'PriorityClass.scheduling.k8s.io': /^system-/,
  Namespace: /^(default|kube-system|kube-public|kube-node-lease)$/,
  ConfigMap: /^kube-root-ca\.crt$/,
  // Nodes own objects such as the mirrors of static Pods.
  Node: /.*/,
};

export const isSuppliedByCluster = (ref: ObjectRef): boolean =>
  isSystemPermission(ref)
    ? /^(system:|extension-apiserver-authentication-reader$)/.test(ref.name)
    : (SUPPLIED[kindOfRef(ref)]?.test(ref.name) ?? false);

const DISTRIBUTION_LABEL =
  /^(kubernetes\.io\/(bootstrapping|cluster-service)$|addonmanager\.kubernetes\.io\/|addon\.kops\.k8s\.io\/|eks\.amazonaws\.com\/component$|components\.gke\.io\/|kubernetes\.azure\.com\/managedby$|include\.release\.openshift\.io\/|apf\.kubernetes\.io\/)/;

export const hasDistributionLabel = ({ metadata: { labels, annotations } }: KubeObject): boolean =>
  Object.keys({ ...labels, ...annotations }).some((key) => DISTRIBUTION_LABEL.test(key));

/** Add-ons such as metrics adapters use the reserved prefix for their own ClusterRoles and bindings. */
export function isAddedPermission(object: KubeObject): boolean {
  if (!object.kind.startsWith('ClusterRole') || !object.metadata.name.startsWith('system:')) return false;
  const creators = creatorsOf(object);
  return creators.length > 0 && creators.every(isUserManager) && !hasDistributionLabel(object);
}

/** More exact than {@link isSuppliedByCluster}, which knows only the name. */
export const isSuppliedObject = (object: KubeObject): boolean =>
  isSuppliedByCluster(refOf(object)) && !isAddedPermission(object);

export const KUBE_SYSTEM = 'kube-system';

/** The cluster runs from these namespaces, so no scenario owns one as a whole. */
export const isSystemNamespace = (name = ''): boolean =>
  /^(kube-(system|public|node-lease)|openshift(-.*)?|gke-managed-.*)$/.test(name);

/** An application's Role or RoleBinding in kube-system does not make that one of its namespaces. */
export const isSystemPermission = ({ group, namespace }: Omit<ObjectRef, 'name'>): boolean =>
  namespace === KUBE_SYSTEM && group === 'rbac.authorization.k8s.io';
